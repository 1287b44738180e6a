import type { Core, Effect, NodeId, Random } from "@coterie/host";
import type { Proposal, SynodMessage, SynodRecord } from "../../gen/paxos.ts";
import { type Ballot, ballotAfter, isBefore, later, noBallot } from "../ballot.ts";
import type { Quorums } from "../quorums.ts";
import { type Acceptor, accept, newAcceptor, promise } from "./acceptor.ts";
import { chosen, type Learner, newLearner, noteAccepted } from "./learner.ts";
import { begin, type Proposer, promised } from "./proposer.ts";

export interface SynodCoreOptions {
  readonly id: NodeId;
  /** Different in each process of this node, so that a process never reuses an earlier process's ballots. */
  readonly life: number;
  /** How often this node has started. Stored in the node's record. */
  readonly lives: number;
  readonly acceptors: readonly NodeId[];
  /** Nodes that acceptors inform of every accepted proposal. */
  readonly learners: readonly NodeId[];
  readonly quorums: Quorums;
  /** A node that proposes for the other nodes. The other nodes only make proposals if this node does not succeed. */
  readonly distinguished: NodeId | undefined;
  /** The shortest time between two attempts. A random part is added, which grows to 16 times this time. */
  readonly retryMs: number;
  /** Whether a slow link or disk may still delay the messages that were sent at `askedAt`, or the responses. Default: never. */
  readonly mayArrive?: (askedAt: number, now: number) => boolean;
  /** Called for each message of a node with other acceptors or quorums. */
  readonly ignored?: (from: NodeId, quorums: string) => void;
}

/** This value was chosen. No other value will ever be chosen. */
export interface ChosenEffect {
  readonly type: "chosen";
  readonly value: Uint8Array;
}

export type SynodEffect = Effect<SynodMessage, SynodRecord, ChosenEffect>;

/** How many times the random part of the retry delay can double. */
const doublingsMax = 4;

/** One node that takes part in an agreement on one value. The node proposes and learns, and may be an acceptor. */
export class SynodCore implements Core<SynodMessage, SynodRecord, ChosenEffect> {
  readonly #options: SynodCoreOptions;
  readonly #random: Random;
  /** Identifies this node's acceptors and quorums. Every message contains this string. */
  readonly #quorums: string;
  #acceptor: Acceptor;
  #learner: Learner = newLearner;
  #proposer: Proposer | undefined;
  #chosen: Uint8Array | undefined;
  /** The highest known ballot. This node's next ballot must be higher. */
  #seen: Ballot = noBallot;
  #wanted: Uint8Array | undefined;
  /** Whether a caller on this node is waiting for the chosen value. */
  #isLearning = false;
  #attempts = 0;
  #askedAt = 0;
  #retryAt: number = Number.POSITIVE_INFINITY;
  #effects: SynodEffect[] = [];

  constructor(options: SynodCoreOptions, random: Random, record: SynodRecord | undefined) {
    this.#options = options;
    this.#random = random;
    this.#quorums = quorumsText(options.acceptors, options.quorums);
    this.#acceptor = record
      ? { promised: record.promised ?? noBallot, accepted: record.accepted && acceptedOf(record.accepted) }
      : newAcceptor;
    this.#chosen = record?.chosen;
    this.#seen = this.#acceptor.promised;
  }

  get chosen(): Uint8Array | undefined {
    return this.#chosen;
  }

  get acceptor(): Acceptor {
    return this.#acceptor;
  }

  get deadline(): number {
    return this.#chosen === undefined ? this.#retryAt : Number.POSITIVE_INFINITY;
  }

  /** Proposes `value`. If this node has already proposed another value, the earlier value is kept. */
  propose(value: Uint8Array, now: number): void {
    if (this.#chosen !== undefined || this.#wanted !== undefined) return;
    this.#wanted = value;
    const { distinguished, id } = this.#options;
    if (distinguished === undefined || distinguished === id) return this.#attempt(value, now);
    this.#send(distinguished, { $case: "suggest", value });
    this.#wait(now);
  }

  /** Requests the chosen value until it is known. */
  learn(now: number): void {
    if (this.#chosen !== undefined || this.#isLearning) return;
    this.#isLearning = true;
    this.#inquire(now);
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    const { mayArrive, retryMs } = this.#options;
    if (mayArrive?.(this.#askedAt, now))
      this.#retryAt = now + retryMs + this.#random.float() * (now - this.#askedAt);
    else if (this.#wanted !== undefined) this.#attempt(this.#wanted, now);
    else this.#inquire(now);
  }

  receive(from: NodeId, { body, quorums }: SynodMessage, now: number): void {
    // If nodes have different options, their quorums might not intersect, and two values could be chosen.
    if (quorums !== this.#quorums) return this.#options.ignored?.(from, quorums);
    if (body === undefined) return;
    if (this.#chosen !== undefined) {
      // Nodes that are still asking get the chosen value. All other messages are outdated.
      if (asks.has(body.$case)) this.#send(from, { $case: "chosen", value: this.#chosen });
      return;
    }
    switch (body.$case) {
      case "prepare":
        return this.#onPrepare(from, body.value);
      case "promise":
        return this.#onPromise(from, body.value.ballot, body.value.accepted);
      case "accept":
        return this.#onAccept(from, body.value);
      case "accepted":
        return this.#onAccepted(from, body.value);
      case "refused":
        return this.#onRefused(body.value, now);
      case "inquire":
        return this.#onInquire(from);
      case "chosen":
        return this.#choose(body.value);
      case "suggest":
        return this.propose(body.value, now);
    }
  }

  drain(): readonly SynodEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  // The acceptor.

  #onPrepare(from: NodeId, ballot: Ballot): void {
    if (!this.#isAcceptor) return;
    this.#seen = later(this.#seen, ballot);
    const next = promise(this.#acceptor, ballot);
    if (next === undefined) return this.#refuse(from);
    this.#acceptor = next;
    const { accepted } = next;
    this.#persist([this.#message(from, { $case: "promise", value: { ballot, accepted } })]);
  }

  #onAccept(from: NodeId, proposal: Proposal): void {
    if (!this.#isAcceptor || proposal.ballot === undefined) return;
    this.#seen = later(this.#seen, proposal.ballot);
    const next = accept(this.#acceptor, acceptedOf(proposal));
    if (next === undefined) return this.#refuse(from);
    this.#acceptor = next;
    const learners = new Set([from, ...this.#options.learners]);
    this.#persist([...learners].map((to) => this.#message(to, { $case: "accepted", value: proposal })));
  }

  /** Refuses a ballot. This needs no write, because the refusal is correct even if the higher promise is lost in a crash. */
  #refuse(from: NodeId): void {
    this.#send(from, { $case: "refused", value: this.#acceptor.promised });
  }

  #onInquire(from: NodeId): void {
    const { accepted } = this.#acceptor;
    if (accepted !== undefined) this.#persist([this.#message(from, { $case: "accepted", value: accepted })]);
  }

  // The proposer.

  #attempt(value: Uint8Array, now: number): void {
    const { id, life, acceptors } = this.#options;
    const ballot = ballotAfter(this.#seen, id, life);
    this.#seen = ballot;
    this.#proposer = begin(ballot, value);
    for (const to of acceptors) this.#send(to, { $case: "prepare", value: ballot });
    this.#wait(now);
  }

  #onPromise(from: NodeId, ballot: Ballot | undefined, accepted: Proposal | undefined): void {
    const before = this.#proposer;
    if (before === undefined || ballot === undefined) return;
    const after = promised(before, from, ballot, accepted && acceptedOf(accepted), this.#options.quorums);
    this.#proposer = after;
    if (before.proposal !== undefined || after.proposal === undefined) return;
    for (const to of this.#options.acceptors) this.#send(to, { $case: "accept", value: after.proposal });
  }

  /** Two proposers could keep outbidding each other, so each waits for a random time before its next attempt. */
  #onRefused(promisedBallot: Ballot, now: number): void {
    this.#seen = later(this.#seen, promisedBallot);
    if (this.#proposer === undefined || !isBefore(this.#proposer.ballot, promisedBallot)) return;
    this.#proposer = undefined;
    this.#wait(now);
  }

  #wait(now: number): void {
    this.#askedAt = now;
    const longest = this.#options.retryMs * 2 ** Math.min(this.#attempts++, doublingsMax);
    this.#retryAt = now + this.#options.retryMs + this.#random.float() * longest;
  }

  // The learner.

  #onAccepted(from: NodeId, proposal: Proposal): void {
    if (proposal.ballot === undefined || !this.#options.acceptors.includes(from)) return;
    this.#learner = noteAccepted(this.#learner, from, acceptedOf(proposal));
    const value = chosen(this.#learner, this.#options.quorums);
    if (value === undefined) return;
    this.#choose(value);
    const { id, acceptors, learners } = this.#options;
    const isProposer = this.#proposer !== undefined;
    if (isProposer)
      for (const to of new Set([...acceptors, ...learners]))
        if (to !== id) this.#send(to, { $case: "chosen", value });
  }

  #inquire(now: number): void {
    for (const to of this.#options.acceptors) this.#send(to, { $case: "inquire", value: true });
    this.#wait(now);
  }

  #choose(value: Uint8Array): void {
    this.#chosen = value;
    this.#persist([{ type: "chosen", value }]);
  }

  get #isAcceptor(): boolean {
    return this.#options.acceptors.includes(this.#options.id);
  }

  #persist(whenDurable: readonly SynodEffect[]): void {
    const { promised: ballot, accepted } = this.#acceptor;
    const record = { promised: ballot, accepted, chosen: this.#chosen, lives: this.#options.lives };
    this.#effects.push({ type: "persist", records: [record], whenDurable });
  }

  #message(to: NodeId, body: NonNullable<SynodMessage["body"]>): SynodEffect {
    return { type: "send", to, message: { body, quorums: this.#quorums } };
  }

  #send(to: NodeId, body: NonNullable<SynodMessage["body"]>): void {
    this.#effects.push(this.#message(to, body));
  }
}

export function quorumsText(acceptors: readonly NodeId[], { prepare, accept }: Quorums): string {
  return `${[...acceptors].sort().join()}/${prepare}/${accept}`;
}

const asks: ReadonlySet<string> = new Set(["prepare", "accept", "inquire", "suggest"]);

/** Every proposal in a message has a ballot, although the generated type allows it to be missing. */
function acceptedOf({ ballot = noBallot, value }: Proposal): { ballot: Ballot; value: Uint8Array } {
  return { ballot, value };
}
