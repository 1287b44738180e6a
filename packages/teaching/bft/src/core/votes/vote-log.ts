import { equalBytes, type NodeId } from "@coterie/ports";
import { type Vote, VoteKind } from "../../gen/bft.ts";
import { type Signatures, textOfVote } from "../signatures.ts";
import type { ValidatorSet } from "../validators.ts";
import { contradict, type Evidence, findEvidence } from "./evidence.ts";

export interface VotingHeight {
  readonly height: number;
  readonly validators: ValidatorSet;
}

interface Deferred {
  readonly vote: Vote;
  readonly at: VotingHeight;
  readonly isPrevious: boolean;
}

/** Maximum number of stored votes per validator and height. Honest validators exceed it only after hundreds of rounds. */
const votesMax = 1_000;
/** Maximum number of deferred votes per validator. */
const deferredMax = 4;
const hashLengthMax = 64;
const signatureBytesMax = 64;

/** Verifies votes, and stores the votes of two heights to find validators that contradict themselves. */
export class VoteLog {
  readonly #signatures: Signatures;
  readonly #chain: string;
  #votes: Map<NodeId, Vote[]> = new Map();
  #previousVotes: Map<NodeId, Vote[]> = new Map();
  /** Votes that no quorum needs, and that are not verified yet. None of them contradicts another stored vote. */
  readonly #deferred: Map<NodeId, Deferred[]> = new Map();
  readonly #reported: Set<string> = new Set();
  /** Number of votes stored. */
  received = 0;

  constructor(signatures: Signatures, chain: string) {
    this.#signatures = signatures;
    this.#chain = chain;
  }

  /** Votes of the current and the previous height. */
  get votes(): Vote[] {
    return [...this.before, ...[...this.#votes.values()].flat(), ...this.#validDeferred(false)];
  }

  /** Whether a validator has not voted at either height, although others voted at the previous height. */
  isAbsent(validator: NodeId): boolean {
    if (this.#previousVotes.size <= 1 || this.#previousVotes.has(validator) || this.#votes.has(validator))
      return false;
    return !this.#deferred.get(validator)?.some(({ vote, at }) => this.isValid(vote, at));
  }

  /** Votes of the previous height. */
  get before(): Vote[] {
    return [...[...this.#previousVotes.values()].flat(), ...this.#validDeferred(true)];
  }

  #validDeferred(ofPrevious: boolean): Vote[] {
    return [...this.#deferred.values()]
      .flat()
      .filter(({ vote, at, isPrevious }) => isPrevious === ofPrevious && this.isValid(vote, at))
      .map(({ vote }) => vote);
  }

  /** Called when the height was decided. */
  next(): void {
    this.#previousVotes = this.#votes;
    this.#votes = new Map();
    this.#reported.clear();
    for (const [validator, all] of this.#deferred) {
      const kept = all.filter(({ isPrevious }) => !isPrevious).map((one) => ({ ...one, isPrevious: true }));
      if (kept.length > 0) this.#deferred.set(validator, kept);
      else this.#deferred.delete(validator);
    }
  }

  /**
   * Stores a vote that no quorum needs, without verifying it. Such a vote only matters as evidence, so it is verified once
   * another vote contradicts it. Returns false if the caller must verify and add the vote now.
   */
  defer(vote: Vote, at: VotingHeight, isPrevious: boolean): boolean {
    const { validator, block, signature } = vote;
    if (vote.height !== at.height || at.validators.get(validator) === undefined) return false;
    if (block.length > hashLengthMax || signature.length > signatureBytesMax) return false;
    const deferred = this.#deferred.get(validator) ?? [];
    const said = (isPrevious ? this.#previousVotes : this.#votes).get(validator) ?? [];
    const all = [...said, ...deferred.map((one) => one.vote)];
    if (all.some((known) => isSame(known, vote))) return true;
    if (deferred.length >= deferredMax || all.some((known) => contradict(known, vote))) return false;
    // The copy does not keep the vote's whole message in memory.
    const copy = { ...vote, signature: Uint8Array.from(signature) };
    this.#deferred.set(validator, [...deferred, { vote: copy, at, isPrevious }]);
    this.received++;
    return true;
  }

  /** Verifies and stores the deferred votes that contradict or repeat a valid vote. */
  #verifyDeferred(vote: Vote): void {
    const all = this.#deferred.get(vote.validator) ?? [];
    const due = all.filter((one) => contradict(one.vote, vote) || isSame(one.vote, vote));
    if (due.length === 0) return;
    this.#deferred.set(
      vote.validator,
      all.filter((one) => !due.includes(one)),
    );
    for (const one of due)
      if (!isSame(one.vote, vote) && this.isValid(one.vote, one.at)) this.#store(one.vote, one.isPrevious);
  }

  /** Whether a vote has a valid signature of a validator at this height. Known votes are not verified again. */
  isValid(vote: Vote, { height, validators }: VotingHeight): boolean {
    if (vote.height !== height || !(vote.kind in kinds)) return false;
    for (const stored of [this.#votes, this.#previousVotes])
      if (stored.get(vote.validator)?.some((known) => isSame(known, vote))) return true;
    const key = validators.get(vote.validator)?.publicKey;
    return key !== undefined && this.#signatures.verify(key, textOfVote(this.#chain, vote), vote.signature);
  }

  /** Whether these are valid votes of a quorum for the same block in the same step. */
  isQuorum(votes: readonly Vote[], place: Pick<Vote, "kind" | "round" | "block">, at: VotingHeight): boolean {
    const voters = new Set<NodeId>();
    let power = 0;
    for (const vote of votes) {
      const isHere = vote.kind === place.kind && vote.round === place.round && vote.block === place.block;
      if (!isHere || voters.has(vote.validator) || !this.isValid(vote, at)) return false;
      voters.add(vote.validator);
      power += at.validators.get(vote.validator)!.power;
    }
    return at.validators.isQuorum(power);
  }

  /** Stores a valid vote of the last two heights. Returns evidence the first time that a validator contradicts itself. */
  add(vote: Vote, isPrevious = false): Evidence | undefined {
    this.#verifyDeferred(vote);
    return this.#store(vote, isPrevious);
  }

  #store(vote: Vote, isPrevious: boolean): Evidence | undefined {
    const { validator } = vote;
    const received = isPrevious ? this.#previousVotes : this.#votes;
    const said = received.get(validator) ?? [];
    if (said.some((known) => isSame(known, vote))) return undefined;
    const other = said.find((known) => contradict(known, vote));
    // One proof is enough. A Byzantine validator could send any number of votes.
    if (said.length >= votesMax || (other && this.#reported.has(validator))) return undefined;
    received.set(validator, [...said, vote]);
    this.received++;
    if (other === undefined) return undefined;
    this.#reported.add(validator);
    return { validator, votes: [other, vote] };
  }

  /** Returns evidence against validators that signed both decisions of the previous height, as far as this member has proof. */
  findEvidence(commit: readonly Vote[]): Evidence[] {
    return [...findEvidence([...this.before, ...commit]).values()];
  }
}

const kinds: Readonly<Record<number, true>> = {
  [VoteKind.PROPOSAL]: true,
  [VoteKind.PREVOTE]: true,
  [VoteKind.PRECOMMIT]: true,
};

function isSame(one: Vote, other: Vote): boolean {
  return (
    one.kind === other.kind &&
    one.round === other.round &&
    one.height === other.height &&
    one.block === other.block &&
    one.since === other.since &&
    equalBytes(one.signature, other.signature)
  );
}
