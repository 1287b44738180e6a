import { TendermintCore, type TendermintParts } from "../../src/core/rounds/tendermint-core.ts";
import { ValidatorSet } from "../../src/core/validators.ts";
import { type Block, type Vote, VoteKind } from "../../src/gen/bft.ts";

const names = ["proposal", "prevote", "precommit"];
const ids = ["a", "b", "c", "d"];

/** Blocks are identified by a letter. */
export function block(letter: string): Block {
  return { height: 1, previous: letter, time: 0, batches: [], validators: [] };
}

/** One member, and three others whose votes the test determines. Powers are equal, so a proposes in round 0, b in round 1. */
export class SingleMember {
  now = 0;
  /** The votes that the member has cast: `prevote B@0`, `precommit nil@0`. */
  readonly votes: string[] = [];
  readonly invalidBlocks: Set<string> = new Set();
  readonly core: TendermintCore;
  readonly me: string;

  constructor(me = "a", over: Partial<TendermintParts> = {}) {
    this.me = me;
    this.core = new TendermintCore({
      me,
      height: 1,
      validators: ValidatorSet.first(ids.map((id) => ({ id, publicKey: id, power: 1 }))),
      timeouts: { proposeTimeoutMs: 100, voteTimeoutMs: 50, roundTimeoutMs: 10 },
      isAbsent: () => false,
      hashOf: ({ previous }) => previous,
      validate: ({ previous }) => !this.invalidBlocks.has(previous),
      create: () => block("A"),
      vote: (vote) => {
        const since = vote.since === undefined ? "" : ` since ${vote.since}`;
        this.votes.push(`${names[vote.kind]} ${vote.block || "nil"}@${vote.round}${since}`);
        return { ...vote, signature: new Uint8Array() };
      },
      ...over,
    });
    this.core.wake(0);
    this.core.step(0);
  }

  /** The votes since the last call. */
  get newVotes(): string[] {
    return this.votes.splice(0);
  }

  /** Delivers a proposal of the round's proposer. `since`: the round in which a quorum of the others has prevoted it. */
  propose(
    hash: string,
    round: number = this.core.round,
    since?: number,
    validator: string = ids[round % 4]!,
  ): this {
    const proof = since === undefined ? [] : this.#votes(VoteKind.PREVOTE, hash, since, this.others);
    const vote = { ...this.#vote(VoteKind.PROPOSAL, hash, round, validator), since };
    this.core.addProposal({ block: block(hash), vote, proof, references: [] });
    return this.#step();
  }

  get others(): string {
    return ids.filter((id) => id !== this.me).join("");
  }

  prevote(hash: string, voters: string = this.others, round: number = this.core.round): this {
    return this.#deliver(VoteKind.PREVOTE, hash, round, voters);
  }

  precommit(hash: string, voters: string = this.others, round: number = this.core.round): this {
    return this.#deliver(VoteKind.PRECOMMIT, hash, round, voters);
  }

  #deliver(kind: VoteKind, hash: string, round: number, voters: string): this {
    for (const vote of this.#votes(kind, hash, round, voters)) this.core.addVote(vote);
    return this.#step();
  }

  #votes(kind: VoteKind, hash: string, round: number, voters: string): Vote[] {
    return [...voters].map((validator) => this.#vote(kind, hash, round, validator));
  }

  #vote(kind: VoteKind, hash: string, round: number, validator: string): Vote {
    return { kind, height: 1, round, block: hash, since: undefined, validator, signature: new Uint8Array() };
  }

  #step(): this {
    this.core.step(this.now);
    return this;
  }

  /** Advances time to the next timeout. */
  wait(): this {
    this.now = this.core.deadline;
    this.core.advance(this.now);
    return this;
  }

  /** All other members precommit nil, and time advances until the next round begins. */
  fail(): this {
    const { round } = this.core;
    this.precommit("", this.others);
    while (this.core.round === round) this.wait();
    return this;
  }
}
