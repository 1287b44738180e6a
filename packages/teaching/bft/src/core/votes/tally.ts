import type { NodeId } from "@coterie/ports";
import type { Vote } from "../../gen/bft.ts";
import type { ValidatorSet } from "../validators.ts";

/** Maximum number of different votes of one validator in one step, unless they belong to a proven quorum. */
const votesMax = 2;

/** The votes of one kind in one round. */
export class Tally {
  readonly #validators: ValidatorSet;
  readonly #votes: Map<NodeId, Vote[]> = new Map();
  readonly #powers: Map<string, number> = new Map();
  #power = 0;

  constructor(validators: ValidatorSet) {
    this.#validators = validators;
  }

  /** `isProven`: the vote is part of a quorum that another member has sent as proof. */
  add(vote: Vote, isProven = false): void {
    const { power } = this.#validators.get(vote.validator)!;
    const votes = this.#votes.get(vote.validator) ?? [];
    if (votes.some(({ block }) => block === vote.block)) return;
    if (votes.length >= votesMax && !isProven) return;
    if (votes.length === 0) this.#power += power;
    this.#votes.set(vote.validator, [...votes, vote]);
    this.#powers.set(vote.block, (this.#powers.get(vote.block) ?? 0) + power);
  }

  /** Returns all votes, or the votes for one block. */
  votes(block?: string): Vote[] {
    const votes = [...this.#votes.values()].flat();
    return block === undefined ? votes : votes.filter((vote) => vote.block === block);
  }

  /** Whether a quorum has voted, even if for different blocks. */
  get isFull(): boolean {
    return this.#validators.isQuorum(this.#power);
  }

  /** The hash of the block that a quorum has voted for, "" for nil, or undefined if there is no such quorum. */
  get winner(): string | undefined {
    for (const [block, power] of this.#powers) if (this.#validators.isQuorum(power)) return block;
    return undefined;
  }
}
