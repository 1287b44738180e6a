import type {
  Configuration,
  Entry,
  FetchEffect,
  LogCoreEffect,
  LogInspection,
  OrderingCore,
  RecoveredLog,
  SnapshotJudge,
  StoredEffect,
} from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { CommandTooLargeError, ForkedError, OlderFolderError } from "../errors.ts";
import {
  type Batch,
  type Decision,
  type Lock,
  type Message,
  type Proposal,
  type Validator,
  type Vote,
  VoteKind,
} from "../gen/bft.ts";
import { BatchPool } from "./batches/batch-pool.ts";
import { Batches } from "./batches/batches.ts";
import { Requests } from "./batches/requests.ts";
import { Applier } from "./blocks/applier.ts";
import { Chain } from "./blocks/chain.ts";
import { hasShortSignature, NextBlock, type NextBlockOptions } from "./blocks/next-block.ts";
import { CatchUp } from "./catch-up/catch-up.ts";
import { StatusExchange } from "./catch-up/status-exchange.ts";
import { AdaptiveTimeouts } from "./rounds/adaptive-timeouts.ts";
import { ProposalDelay } from "./rounds/proposal-delay.ts";
import { type Decided, type QuorumBlock, TendermintCore, type Timeouts } from "./rounds/tendermint-core.ts";
import type { Signatures } from "./signatures.ts";
import type { BftEffect, Evidence } from "./votes/evidence.ts";
import { Outbox } from "./votes/outbox.ts";
import { Signer } from "./votes/signer.ts";
import { VoteLog, type VotingHeight } from "./votes/vote-log.ts";

export interface BftCoreOptions extends Timeouts, NextBlockOptions {
  readonly id: NodeId;
  /** A number that increases with each start of this member. */
  readonly incarnation: number;
  /** The first request id, a random 52-bit number. */
  readonly ids: number;
  readonly validators: readonly Validator[];
  readonly commandBytesMax: number;
  /** Whether to keep blocks that no member needs. */
  readonly history: "all" | "needed";
  /** Interval at which a member asks others for missing messages while a block is being decided. */
  readonly askMs: number;
}

/** Internal state for tests and status pages. */
export interface BftInspection extends LogInspection {
  readonly height: number;
  readonly round: number;
  /** The last block's hash. */
  readonly previous: string;
  readonly validators: readonly Validator[];
  /** Number of votes received. Changes whenever `votes` changes. */
  readonly votesReceived: number;
  /** Whether all of this member's votes and decisions are on disk. Other members see them only once they are on disk. */
  readonly isDurable: boolean;
}

type Body = NonNullable<Message["body"]>;

/** Maximum number of messages for the next height that are kept per sender. */
const nextHeightMax = 8;
const incompleteMax = 4;
/** Applied entries up to this size stay in memory, for members that are slightly behind. */
const residentBytes = 1_048_576;

/**
 * A member of a BFT group. Orders commands with Tendermint, one block at a time. Every message is verified, regardless of its
 * sender. The sender only determines where replies go.
 */
export class BftCore implements OrderingCore<Message, BftEffect> {
  readonly #options: BftCoreOptions;
  readonly #chain: Chain;
  readonly #signer: Signer;
  readonly #voteLog: VoteLog;
  readonly #outbox: Outbox;
  readonly #pool: BatchPool = new BatchPool();
  readonly #delay: ProposalDelay;
  readonly #requests: Requests;
  readonly #next: NextBlock;
  readonly #batches: Batches;
  readonly #catchUp: CatchUp;
  readonly #statusExchange: StatusExchange;
  readonly #applier: Applier;
  readonly #effects: LogCoreEffect<Message, BftEffect>[] = [];
  #height: TendermintCore;
  /** The last decided height and the hash of its block, to detect a different decision at the same height. */
  #previousHeight: (VotingHeight & { readonly hash: string }) | undefined;
  /** Proposals with references to batches that have not arrived yet. */
  readonly #incomplete: Proposal[] = [];
  #forNextHeight: { readonly from: NodeId; readonly body: Body }[] = [];
  readonly #timeouts: AdaptiveTimeouts;
  #now: number;

  constructor(options: BftCoreOptions, signatures: Signatures, recovered: RecoveredLog, now: number) {
    const { id, chain, validators, incarnation, askMs, blockBytesMax } = options;
    this.#options = options;
    this.#chain = new Chain(chain, validators, recovered, now);
    this.#signer = new Signer(signatures, chain, this.#chain.signed);
    this.#voteLog = new VoteLog(signatures, chain);
    this.#outbox = new Outbox(this.#chain.log.lastIndex);
    this.#requests = new Requests({ ids: options.ids, after: incarnation * 2 ** 32 }, blockBytesMax / 8);
    this.#delay = new ProposalDelay(this.#pool, options);
    this.#next = new NextBlock(options, signatures, this.#chain, this.#pool);
    const asked = { pool: this.#pool, requests: this.#requests, next: this.#next };
    this.#batches = new Batches({ id, name: chain, signatures, chain: this.#chain, ...asked });
    const ask = (effect: FetchEffect): void => void this.#effects.push(effect);
    this.#catchUp = new CatchUp(this.#chain, this.#outbox, ask);
    this.#applier = new Applier(id, this.#chain, this.#outbox, recovered.applied, ask);
    const deps = { chain: this.#chain, outbox: this.#outbox, voteLog: this.#voteLog, catchUp: this.#catchUp };
    this.#statusExchange = new StatusExchange({ id, incarnation, askMs, ...deps }, now);
    this.#now = now;
    this.#timeouts = new AdaptiveTimeouts(options);
    this.#height = this.#begin();
    const { signed, lock } = this.#chain;
    this.#height.resume(signed, lock && this.#quorumBlock(lock), now);
  }

  #begin(): TendermintCore {
    const { id: me } = this.#options;
    const { height, validators } = this.#chain;
    return new TendermintCore({
      me,
      height,
      validators,
      timeouts: this.#timeouts.timeouts,
      isAbsent: (validator) => this.#voteLog.isAbsent(validator),
      hashOf: (block) => this.#next.hashOf(block),
      validate: (block, isFresh) =>
        this.#next.validate(block, isFresh, this.#now, this.#applier.hasAppliedAll),
      create: () =>
        this.#delay.shouldWait(this.#now)
          ? undefined
          : this.#next.create(this.#now, this.#applier.hasAppliedAll),
      vote: (vote, proposed) => this.#vote(vote, proposed),
    });
  }

  #quorumBlock({ round, block, proof }: Lock): QuorumBlock {
    return { round, block: block!, hash: this.#next.hashOf(block!), proof };
  }

  get inspection(): BftInspection {
    const { log, height, previous, validators } = this.#chain;
    return {
      term: height,
      leader: null,
      commitIndex: log.lastIndex,
      log,
      height,
      round: this.#height.round,
      previous,
      validators: validators.members,
      votesReceived: this.#voteLog.received,
      isDurable: this.#outbox.isDurable(log),
    };
  }

  /** The votes of the current and the previous height. */
  get votes(): readonly Vote[] {
    return this.#voteLog.votes;
  }

  get deadline(): number {
    const { mayVote, deadline } = this.#statusExchange;
    return mayVote ? Math.min(this.#height.deadline, this.#delay.deadline, deadline) : deadline;
  }

  advance(now: number): void {
    this.#now = now;
    this.#delay.advance(now);
    if (this.#statusExchange.mayVote) this.#height.advance(now);
    if (now >= this.#statusExchange.deadline) {
      this.#statusExchange.ask(this.#height, now);
      for (const batch of this.#batches.inFlight()) this.#broadcast({ $case: "batch", value: batch });
    }
    this.#step();
  }

  // Requests to this member.

  propose(data: Uint8Array, now: number): number {
    this.#now = now;
    const { commandBytesMax } = this.#options;
    if (data.length > commandBytesMax) throw new CommandTooLargeError(data.length, commandBytesMax);
    return this.#requests.command(data);
  }

  forgetProposal(id: number): boolean {
    return this.#requests.cancel(id);
  }

  read(now: number): number {
    this.#now = now;
    return this.#requests.read();
  }

  forgetRead(ticket: number): void {
    this.#requests.cancel(ticket);
  }

  #wake(): void {
    if (this.#height.isAwake) return;
    this.#height.wake(this.#now);
    this.#statusExchange.askSoon(this.#now);
  }

  #broadcast(body: Body): void {
    for (const id of this.#statusExchange.others) this.#outbox.send(id, body);
  }

  // Messages from other members.

  receive(from: NodeId, { body }: Message, now: number): void {
    this.#now = now;
    if (body) this.#handle(from, body);
    this.#step();
  }

  #handle(from: NodeId, body: Body): void {
    switch (body.$case) {
      case "batch":
        return this.#onBatch(body.value);
      case "proposal":
        if (!this.#isEarly(from, body, body.value.vote?.height)) this.#onProposal(body.value);
        return;
      case "votes":
        if (this.#isEarly(from, body, body.value.votes[0]?.height)) return;
        for (const vote of body.value.votes) this.#onVote(vote);
        return;
      case "decisions":
        for (const decision of body.value.decisions) this.#onDecision(decision);
        if (body.value.height > this.#chain.height) this.#statusExchange.send(from, this.#height);
        return;
      case "status":
        return this.#statusExchange.receive(from, body.value, this.#height, this.#now);
    }
  }

  /** Other members may already have decided this height, so their messages for the next height are kept. */
  #isEarly(from: NodeId, body: Body, height = 0): boolean {
    if (height <= this.#chain.height) return false;
    const isNext = height === this.#chain.height + 1;
    if (isNext && this.#forNextHeight.filter((early) => early.from === from).length < nextHeightMax)
      this.#forNextHeight.push({ from, body });
    this.#statusExchange.askSoon(this.#now);
    return true;
  }

  #onBatch(batch: Batch): void {
    if (!this.#batches.receive(batch)) return;
    this.#wake();
    for (const proposal of this.#incomplete.splice(0)) this.#onProposal(proposal);
  }

  #onProposal(proposal: Proposal): void {
    const { vote, proof, references } = proposal;
    if (!proposal.block || vote?.kind !== VoteKind.PROPOSAL || !this.#onVote(vote)) return;
    if (!this.#height.isTurn(vote)) return;
    const batches = references.length > 0 ? this.#next.resolve(references) : proposal.block.batches;
    if (batches === undefined) {
      // If the batches do not arrive, the whole proposal is requested from another member.
      if (this.#incomplete.length < incompleteMax) this.#incomplete.push(proposal);
      return;
    }
    const block = { ...proposal.block, batches };
    if (vote.block !== this.#next.hashOf(block)) return;
    const prevotes = { kind: VoteKind.PREVOTE, round: vote.since ?? 0, block: vote.block };
    if (vote.since === undefined ? proof.length > 0 : !this.#voteLog.isQuorum(proof, prevotes, this.#chain))
      return;
    for (const one of proof) this.#reportEvidence(this.#voteLog.add(one));
    this.#height.addProposal({ block, vote, proof, references: [] });
  }

  /** Handles a vote. Returns whether it counts at the current height. */
  #onVote(vote: Vote): boolean {
    if (vote.height === this.#previousHeight?.height) {
      if (this.#voteLog.defer(vote, this.#previousHeight, true)) return false;
      if (this.#voteLog.isValid(vote, this.#previousHeight))
        this.#reportEvidence(this.#voteLog.add(vote, true));
      return false;
    }
    const { height, validators } = this.#chain;
    const isOwn = vote.validator === this.#options.id;
    if (!isOwn && this.#height.isSettled(vote) && this.#voteLog.defer(vote, { height, validators }, false))
      return false;
    if (!this.#voteLog.isValid(vote, this.#chain)) return false;
    if (isOwn && this.#signer.isNext(vote)) throw new OlderFolderError(vote.height);
    this.#reportEvidence(this.#voteLog.add(vote));
    this.#wake();
    if (vote.kind !== VoteKind.PROPOSAL) this.#height.addVote(vote);
    return true;
  }

  #reportEvidence(evidence: Evidence | undefined): void {
    if (evidence) this.#effects.push({ type: "evidence", evidence });
  }

  /** Handles another member's proof that the current or the previous height was decided. */
  #onDecision({ block, commit }: Decision): void {
    const [first] = commit;
    if (!block || !first || !block.batches.every(hasShortSignature)) return;
    const hash = this.#next.hashOf(block);
    const place = { kind: VoteKind.PRECOMMIT, round: first.round, block: hash };
    const { height, previous } = this.#chain;
    const isOther = block.height === this.#previousHeight?.height && hash !== this.#previousHeight.hash;
    if (isOther && this.#voteLog.isQuorum(commit, place, this.#previousHeight!)) this.#forked(commit);
    if (block.height !== height || !this.#voteLog.isQuorum(commit, place, this.#chain)) return;
    if (block.previous !== previous) this.#forked([]);
    this.#decide({ block, hash, commit });
  }

  /** Stops this member, because any further vote would contradict one of the two histories. */
  #forked(commit: readonly Vote[]): never {
    const guilty = this.#voteLog.findEvidence(commit).map(({ validator }) => validator);
    throw new ForkedError(this.#chain.height - 1, guilty);
  }

  // This member's votes and decisions.

  #vote(unsigned: Omit<Vote, "signature">, proposed?: Pick<Proposal, "block" | "proof">): Vote | undefined {
    if (this.#chain.validators.get(this.#options.id) === undefined) return undefined;
    const vote = this.#signer.sign(unsigned);
    if (vote === undefined) return undefined;
    this.#outbox.isDirty = true;
    this.#voteLog.add(vote);
    this.#delay.voted(this.#now);
    if (vote.round === 0) this.#statusExchange.postpone(this.#now);
    if (proposed === undefined) this.#broadcast({ $case: "votes", value: { votes: [vote] } });
    else {
      const block = { ...proposed.block!, batches: [] };
      const references = this.#next.referencesOf(proposed.block!.batches);
      this.#broadcast({ $case: "proposal", value: { block, vote, proof: proposed.proof, references } });
    }
    return vote;
  }

  #step(): void {
    if (!this.#statusExchange.mayVote) return;
    this.#height.step(this.#now);
    while (this.#height.decided) {
      this.#decide(this.#height.decided);
      this.#height.step(this.#now);
    }
  }

  #decide(decided: Decided): void {
    const { height, validators } = this.#chain;
    this.#previousHeight = { height, validators, hash: decided.hash };
    this.#timeouts.learn(this.#height.round, this.#now - this.#height.wokenAt);
    this.#chain.append(decided, this.#now);
    this.#outbox.isDirty = true;
    this.#voteLog.next();
    this.#incomplete.length = 0;
    const { lastIndex: index } = this.#chain.log;
    for (const ticket of this.#batches.decided(decided.block.batches))
      this.#outbox.push({ type: "read-ready", ticket, index });
    this.#delay.decided(this.#now);
    this.#height = this.#begin();
    this.#statusExchange.askLater(this.#now);
    if (!this.#pool.isEmpty) this.#wake();
    for (const { from, body } of this.#forNextHeight.splice(0)) this.#handle(from, body);
  }

  // Storage and state machine.

  stored(effect: StoredEffect, now: number): void {
    this.#now = now;
    this.#outbox.stored(effect, this.#chain.log);
  }

  applied(index: number): void {
    this.#applier.done(index);
    if (this.#next.changesValidators(this.#applier.hasAppliedAll)) this.#wake();
    this.#step();
  }

  fetched(effect: FetchEffect, entries: Entry[], now: number): void {
    this.#now = now;
    if (effect.reader === this.#options.id) this.#applier.fetched(effect, entries);
    else this.#catchUp.fetched(effect, entries);
  }

  /** Discards whole blocks that a snapshot includes and that no validator may still request. */
  compact(index: number): void {
    if (this.#options.history === "all") return;
    const height = Math.min(this.#chain.log.term(index) ?? 0, this.#statusExchange.lowest);
    const to = Math.min(this.#chain.placeOf(height).first - 1, this.#outbox.stable);
    if (to <= this.#chain.log.base.index) return;
    this.#chain.log.compact(to);
    this.#outbox.compacted = this.#chain.log.base;
  }

  /** Unlike blocks, snapshots cannot be verified, so members neither send nor accept them. */
  validate(): SnapshotJudge {
    return { add: () => {}, holds: () => false };
  }

  install(): void {}

  transferred(): void {}

  membersAt(): { readonly configuration: Configuration; readonly index: number } {
    const voters = this.#chain.validators.members.map(({ id }) => ({ id, address: "" }));
    return { configuration: { voters, outgoing: [], learners: [] }, index: 0 };
  }

  drain(): readonly LogCoreEffect<Message, BftEffect>[] {
    // Until it may vote, this member signs nothing: its disk may have lost votes that it signed before a restart.
    for (const batch of this.#statusExchange.mayVote ? this.#batches.signNew() : []) {
      // A batch says nothing about this member's votes, so it need not wait for the disk.
      const message: Message = { body: { $case: "batch", value: batch } };
      for (const to of this.#statusExchange.others) this.#effects.push({ type: "send", to, message });
      this.#wake();
    }
    this.#step();
    const { log } = this.#chain;
    this.#effects.push(...this.#outbox.take(log, () => this.#state()));
    const apply = this.#applier.next();
    if (apply) this.#effects.push(apply);
    log.evict(Math.min(this.#applier.index, this.#outbox.stable), residentBytes, this.#applier.index);
    return this.#effects.splice(0);
  }

  #state(): Uint8Array {
    const { locked } = this.#height;
    const lock = locked && { round: locked.round, block: locked.block, proof: [...locked.proof] };
    return this.#chain.encode(this.#signer.signed, lock);
  }
}
