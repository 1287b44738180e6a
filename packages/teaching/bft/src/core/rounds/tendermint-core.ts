import type { NodeId } from "@coterie/ports";
import { type Block, type Proposal, type Vote, VoteKind } from "../../gen/bft.ts";
import type { ValidatorSet } from "../validators.ts";
import { Tally } from "../votes/tally.ts";

/** Timeouts of a round, in milliseconds. */
export interface Timeouts {
  /** Time to wait for a proposal. */
  readonly proposeTimeoutMs: number;
  /** Time to wait for further votes, once a quorum has voted without agreement. */
  readonly voteTimeoutMs: number;
  /** Additional timeout for each further round at the same height. */
  readonly roundTimeoutMs: number;
}

/** A block with a quorum of prevotes in one round, as seen by this member. */
export interface QuorumBlock {
  readonly round: number;
  readonly hash: string;
  readonly block: Block;
  /** The quorum's prevotes. */
  readonly proof: readonly Vote[];
}

/** The functions and data that the algorithm needs. */
export interface TendermintParts {
  readonly me: NodeId;
  readonly height: number;
  readonly validators: ValidatorSet;
  readonly timeouts: Timeouts;
  /** Whether a validator has not voted lately. If so, members wait less time for this validator's proposal. */
  readonly isAbsent: (validator: NodeId) => boolean;
  readonly hashOf: (block: Block) => string;
  /** Whether a block is valid. `isFresh`: it has no prevotes yet. Undefined if that cannot be determined yet. */
  readonly validate: (block: Block, isFresh: boolean) => boolean | undefined;
  /** Creates a block to propose; undefined if that is not possible yet. */
  readonly create: () => Block | undefined;
  /**
   * Signs a vote and sends it to all members once it is durable together with the lock. Returns undefined if this member is
   * not a validator, or has already signed this step or a later one.
   */
  readonly vote: (
    vote: Omit<Vote, "signature">,
    proposed?: Pick<Proposal, "block" | "proof">,
  ) => Vote | undefined;
}

/** The decision of a height: a block and a quorum of precommits for it. */
export interface Decided {
  readonly block: Block;
  readonly hash: string;
  readonly commit: readonly Vote[];
}

interface Round {
  /** Proposals by hash. Only a Byzantine proposer makes more than one. */
  readonly proposals: Map<string, Proposal>;
  readonly prevotes: Tally;
  readonly precommits: Tally;
}

const never = Number.POSITIVE_INFINITY;
/** A member waits only for this fraction of the timeout if waiting longer would hardly help. */
const shortShare = 0.1;

/**
 * One height of Tendermint: Buchman, Kwon and Milosevic, _The latest gossip on BFT consensus_ (2018), algorithm 1. Incoming
 * votes must be for this height, with valid signatures of its validators. `step` applies all rules that are enabled, regardless
 * of the order in which messages arrived.
 */
export class TendermintCore {
  readonly #parts: TendermintParts;
  readonly #rounds: Map<number, Round> = new Map();
  readonly #blocks: Map<string, Block> = new Map();
  /** The latest round of each validator that is more than one round ahead of this member. */
  readonly #laterRounds: Map<NodeId, number> = new Map();
  round = 0;
  /** This member's last step in this round; PROPOSAL while it waits for a proposal. */
  #step: VoteKind = VoteKind.PROPOSAL;
  locked: QuorumBlock | undefined;
  valid: QuorumBlock | undefined;
  decided: Decided | undefined;
  /** Timeouts start only once there is something to decide. */
  isAwake = false;
  /** When the timeouts started. */
  wokenAt = 0;
  #proposeAt: number = never;
  #prevoteAt: number = never;
  #precommitAt: number = never;

  constructor(parts: TendermintParts) {
    this.#parts = parts;
  }

  /** Restores the state from before a crash: this member's votes and its lock. */
  resume(votes: readonly Vote[], locked: QuorumBlock | undefined, now: number): void {
    this.locked = locked;
    this.valid = locked;
    if (locked) this.#blocks.set(locked.hash, locked.block);
    const last = votes.at(-1);
    if (last) this.#enter(last.round, now);
    for (const vote of [...(locked?.proof ?? []), ...votes])
      if (vote.kind !== VoteKind.PROPOSAL) this.addVote(vote);
    if (last && last.kind !== VoteKind.PROPOSAL) this.#step = last.kind;
    if (last) this.wake(now);
  }

  get deadline(): number {
    if (!this.isAwake || this.decided) return never;
    const own = this.#step === VoteKind.PROPOSAL ? this.#proposeAt : never;
    return Math.min(own, this.#step === VoteKind.PREVOTE ? this.#prevoteAt : never, this.#precommitAt);
  }

  /** Starts the timeouts. Called when there is something to decide. */
  wake(now: number): void {
    if (this.isAwake) return;
    this.isAwake = true;
    this.wokenAt = now;
    this.#enter(this.round, now, this.#step);
  }

  /** Returns the state of a round, and creates it if necessary. */
  at(round: number): Round {
    const known = this.#rounds.get(round);
    if (known) return known;
    const { validators } = this.#parts;
    const made = { proposals: new Map(), prevotes: new Tally(validators), precommits: new Tally(validators) };
    this.#rounds.set(round, made);
    return made;
  }

  addVote(vote: Vote, isProven = false): void {
    if (vote.round > this.round + 1 && !isProven) {
      this.#laterRounds.set(vote.validator, Math.max(vote.round, this.#laterRounds.get(vote.validator) ?? 0));
      return;
    }
    const { prevotes, precommits } = this.at(vote.round);
    (vote.kind === VoteKind.PREVOTE ? prevotes : precommits).add(vote, isProven);
  }

  /** Whether a quorum has already agreed in this vote's step, so that the vote cannot change the result. */
  isSettled({ kind, round }: Vote): boolean {
    const known = kind === VoteKind.PROPOSAL ? undefined : this.#rounds.get(round);
    return (kind === VoteKind.PREVOTE ? known?.prevotes : known?.precommits)?.winner !== undefined;
  }

  /** Whether the sender is the proposer of the round, and the round is not too far ahead. */
  isTurn({ round, validator }: Pick<Vote, "round" | "validator">): boolean {
    return round <= this.round + 1 && this.#parts.validators.proposer(round) === validator;
  }

  /** Adds a proposal whose proof was verified. */
  addProposal(proposal: Proposal): void {
    const { block, vote, proof } = proposal;
    if (!block || !vote || !this.isTurn(vote) || (vote.since ?? -1) >= vote.round) return;
    const { proposals } = this.at(vote.round);
    if (proposals.has(vote.block) || proposals.size > 1) return;
    proposals.set(vote.block, proposal);
    this.#blocks.set(vote.block, block);
    for (const one of proof) this.addVote(one, true);
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    if (this.#step === VoteKind.PROPOSAL && now >= this.#proposeAt) this.#castVote(VoteKind.PREVOTE, "");
    else if (this.#step === VoteKind.PREVOTE && now >= this.#prevoteAt)
      this.#castVote(VoteKind.PRECOMMIT, "");
    else if (now >= this.#precommitAt) this.#enter(this.round + 1, now);
    this.step(now);
  }

  step(now: number): void {
    while (!this.#decide() && this.isAwake && (this.#skip(now) || this.#act(now)));
  }

  #enter(round: number, now: number, step: VoteKind = VoteKind.PROPOSAL): void {
    const { proposeTimeoutMs, roundTimeoutMs } = this.#parts.timeouts;
    this.round = round;
    this.#step = step;
    const { validators, isAbsent } = this.#parts;
    const share = isAbsent(validators.proposer(round)) ? shortShare : 1;
    this.#proposeAt = now + proposeTimeoutMs * share + round * roundTimeoutMs;
    this.#prevoteAt = never;
    this.#precommitAt = never;
  }

  /** Decides a block if a quorum has precommitted it in any round. */
  #decide(): boolean {
    if (this.decided) return true;
    for (const { precommits } of this.#rounds.values()) {
      const hash = precommits.winner;
      const block = hash && this.#blocks.get(hash);
      if (!block) continue;
      this.decided = { block, hash, commit: precommits.votes(hash) };
      return true;
    }
    return false;
  }

  /** Skips to a later round that more than a third of the power has reached, which includes at least one honest validator. */
  #skip(now: number): boolean {
    const { validators } = this.#parts;
    let power = 0;
    for (const [id, round] of [...this.#laterRounds].sort(([, a], [, b]) => b - a)) {
      if (round <= this.round) break;
      power += validators.get(id)!.power;
      if (!validators.hasHonest(power)) continue;
      this.#enter(round, now);
      return true;
    }
    const { prevotes, precommits } = this.at(this.round + 1);
    const voters = new Set([...prevotes.votes(), ...precommits.votes()].map(({ validator }) => validator));
    for (const id of voters)
      power += (this.#laterRounds.get(id) ?? 0) > this.round ? 0 : validators.get(id)!.power;
    if (!validators.hasHonest(power)) return false;
    this.#enter(this.round + 1, now);
    return true;
  }

  #act(now: number): boolean {
    const { prevotes, precommits } = this.at(this.round);
    const { voteTimeoutMs, roundTimeoutMs } = this.#parts.timeouts;
    const timeoutMs = voteTimeoutMs + this.round * roundTimeoutMs;
    // After a quorum of precommits for nil, no block can be decided in this round.
    const share = precommits.winner === "" ? shortShare : 1;
    if (precommits.isFull) this.#precommitAt = Math.min(this.#precommitAt, now + timeoutMs * share);
    if (this.#step === VoteKind.PROPOSAL) return this.#prevote();
    if (this.#lock()) return true;
    if (this.#step !== VoteKind.PREVOTE) return false;
    if (prevotes.winner === "") return this.#castVote(VoteKind.PRECOMMIT, "");
    if (prevotes.isFull && this.#prevoteAt === never) this.#prevoteAt = now + timeoutMs;
    return false;
  }

  #prevote(): boolean {
    const { validators, me } = this.#parts;
    const { proposals } = this.at(this.round);
    if (proposals.size === 0 && validators.proposer(this.round) === me) this.#proposeBlock();
    const [proposal] = proposals.values();
    if (proposal === undefined) return false;
    const { block, since } = proposal.vote!;
    const hasQuorum = since !== undefined;
    if (hasQuorum && this.at(since).prevotes.winner !== block) return false;
    const isValid = this.#parts.validate(proposal.block!, !hasQuorum);
    if (isValid === undefined) return false;
    return this.#castVote(VoteKind.PREVOTE, isValid && this.#mayPrevote(block, since) ? block : "", since);
  }

  /** Allows only the locked block, unless a later quorum of prevotes proves that the locked block was not decided. */
  #mayPrevote(hash: string, since: number | undefined): boolean {
    const { locked } = this;
    return locked === undefined || locked.hash === hash || (since !== undefined && locked.round <= since);
  }

  /** Proposes a block. A block that already has a quorum of prevotes takes precedence over a new one. */
  #proposeBlock(): void {
    const { valid } = this;
    const block = valid?.block ?? this.#parts.create();
    if (block === undefined) return;
    const hash = valid?.hash ?? this.#parts.hashOf(block);
    const proof = [...(valid?.proof ?? [])];
    const vote = this.#sign(VoteKind.PROPOSAL, hash, valid?.round, { block, proof });
    if (vote) this.addProposal({ block, vote, proof, references: [] });
  }

  /** Locks a block if a quorum has prevoted it in this round. */
  #lock(): boolean {
    const { prevotes, proposals } = this.at(this.round);
    const hash = prevotes.winner;
    const block = hash && proposals.get(hash)?.block;
    if (!block || this.valid?.round === this.round) return false;
    this.valid = { round: this.round, hash, block, proof: prevotes.votes(hash) };
    if (this.#step === VoteKind.PREVOTE) {
      this.locked = this.valid;
      this.#castVote(VoteKind.PRECOMMIT, hash);
    }
    return true;
  }

  #castVote(kind: VoteKind, hash: string, since?: number): true {
    const locked = kind === VoteKind.PREVOTE && this.locked?.hash === hash ? this.locked.round : -1;
    const latest = Math.max(locked, since ?? -1);
    this.#step = kind;
    const vote = this.#sign(kind, hash, hash === "" || latest < 0 ? undefined : latest);
    if (vote) this.addVote(vote);
    return true;
  }

  #sign(
    kind: VoteKind,
    block: string,
    since: number | undefined,
    proposed?: Pick<Proposal, "block" | "proof">,
  ): Vote | undefined {
    const { me, height, vote } = this.#parts;
    return vote({ kind, height, round: this.round, block, since, validator: me }, proposed);
  }
}
