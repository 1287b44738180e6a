import type { Core, Effect, Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Proposal, Seat, Standing, SynodMessage, SynodRecord } from "../../gen/synod.ts";
import { type Ballot, ballotAfter, isBefore, later, noBallot } from "../ballot.ts";
import type { Quorums } from "../quorums.ts";
import { type Acceptor, accept, promise } from "./acceptor.ts";
import { chosen, type Learner, newLearner, noteAccepted } from "./learner.ts";
import { begin, type Proposer, promised } from "./proposer.ts";
import { Roll, votesUnder } from "./roll.ts";
import { asksAll } from "./seat.ts";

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
  /** Whether a later folder has taken the place of this mark. Default: never. */
  readonly isReplaced?: (mark: number) => boolean;
  /** Called for each message of a node with other acceptors or quorums. */
  readonly ignored?: (from: NodeId, quorums: string) => void;
}

/** This value was chosen. No other value will ever be chosen. */
export interface ChosenEffect {
  readonly type: "chosen";
  readonly value: Uint8Array;
}

/** Asks whether a peer has this agreement. If none has, the driver calls `found` with `marks`. */
export interface AskPeersEffect {
  readonly type: "ask-peers";
  readonly marks: string;
}

export type OwnEffect = ChosenEffect | AskPeersEffect;
export type SynodEffect = Effect<SynodMessage, SynodRecord, OwnEffect>;

/** How many times the random part of the retry delay can double. */
const doublingsMax = 4;
/** After this many roll calls, an acceptor takes a charter under which only a quorum votes. */
const patientAttempts = 4;

/** One node that takes part in an agreement on one value. The node proposes and learns, and may be an acceptor. */
export class SynodCore implements Core<SynodMessage, SynodRecord, OwnEffect> {
  readonly #options: SynodCoreOptions;
  readonly #random: Random;
  /** Identifies this node's acceptors and quorums. Every message contains this string. */
  readonly #quorums: string;
  readonly #roll: Roll;
  #seat: Seat;
  /** The acceptors' marks after which no peer has objected. */
  #unopposed = "";
  #acceptor: Acceptor;
  #learner: Learner = newLearner;
  #proposer: Proposer | undefined;
  /** The charter of the latest attempt. Empty if that attempt still waits for one. */
  #charter: string | undefined;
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

  constructor(options: SynodCoreOptions, random: Random, record: SynodRecord & { readonly seat: Seat }) {
    this.#options = options;
    this.#random = random;
    this.#quorums = quorumsText(options.acceptors, options.quorums);
    this.#roll = new Roll(options.acceptors, options.quorums, options.isReplaced);
    this.#seat = record.seat;
    this.#acceptor = {
      promised: record.promised ?? noBallot,
      accepted: record.accepted && acceptedOf(record.accepted),
    };
    this.#chosen = record.chosen;
    this.#seen = this.#acceptor.promised;
  }

  get chosen(): Uint8Array | undefined {
    return this.#chosen;
  }

  get acceptor(): Acceptor {
    return this.#acceptor;
  }

  get seat(): Seat {
    return this.#seat;
  }

  /** The acceptors whose folders are known not to count. */
  get replaced(): readonly NodeId[] {
    return this.#roll.replaced(this.#seat);
  }

  get deadline(): number {
    return this.#chosen === undefined ? this.#retryAt : Number.POSITIVE_INFINITY;
  }

  /** An acceptor looks for a charter at once, so that a later proposal does not need all acceptors. */
  start(now: number): void {
    if (!this.#seeksCharter) return;
    this.#callRoll();
    this.#wait(now);
  }

  /** No peer has objected since this node heard these marks. */
  found(marks: string, now: number): void {
    this.#unopposed = marks;
    if (this.#chosen === undefined) this.#review(now);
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
    else {
      this.#retryAt = Number.POSITIVE_INFINITY;
      if (this.#isLearning) this.#inquire(now);
      this.start(now);
    }
  }

  receive(from: NodeId, { body, quorums, charter = "" }: SynodMessage, now: number): void {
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
        return this.#admit(from, charter) ? this.#onPrepare(from, body.value) : undefined;
      case "promise":
        return this.#onPromise(from, body.value.ballot, body.value.accepted);
      case "accept":
        return this.#admit(from, charter) ? this.#onAccept(from, body.value) : undefined;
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
      case "rollCall":
        this.#onStanding(from, body.value, now);
        return this.#sendStanding(from);
      case "standing":
        return this.#onStanding(from, body.value, now);
    }
  }

  drain(): readonly SynodEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  // The charter.

  get #seeksCharter(): boolean {
    return this.#isAcceptor && !this.#seat.isBound && this.#chosen === undefined;
  }

  get #standing(): Standing {
    const { mark, charter, isBound } = this.#seat;
    if (!this.#isAcceptor) return { mark: 0, charter: "", isBound: false, heard: "", hasAccepted: false };
    if (isBound) return { mark, charter, isBound, heard: "", hasAccepted: false };
    return {
      mark,
      charter,
      isBound,
      heard: this.#roll.heard,
      hasAccepted: this.#acceptor.accepted !== undefined,
    };
  }

  #callRoll(): void {
    for (const to of this.#options.acceptors) this.#send(to, { $case: "rollCall", value: this.#standing });
  }

  #sendStanding(to: NodeId): void {
    if (this.#isAcceptor) this.#send(to, { $case: "standing", value: this.#standing });
  }

  #onStanding(from: NodeId, standing: Standing, now: number): void {
    if (standing.mark === 0) return;
    const before = this.#roll.heard;
    this.#roll.note(from, standing);
    this.#review(now);
    const marks = this.#roll.heard;
    if (marks === before || !this.#seeksCharter || this.#roll.hasBegun) return;
    this.#callRoll();
    this.#effects.push({ type: "ask-peers", marks });
  }

  #review(now: number): void {
    const roll = this.#roll;
    const { viable } = roll;
    const founded = roll.heard === this.#unopposed ? roll.founded : undefined;
    const charter = viable === undefined || this.#hopesForBetter(viable) ? founded : viable;
    if (charter !== undefined && this.#seeksCharter) {
      this.#seat = { ...this.#seat, charter, isBound: true };
      this.#attempts = 0;
      const value = this.#standing;
      this.#persist(this.#options.acceptors.map((to) => this.#message(to, { $case: "standing", value })));
    }
    if ((charter ?? viable) === undefined) return;
    if (this.#wanted !== undefined && this.#charter === "") this.#attempt(this.#wanted, now);
  }

  /** A record may list a lost folder. So the other acceptors get some time to answer, and to found a charter in which all vote. */
  #hopesForBetter(charter: string): boolean {
    return !this.#roll.hasBegun && !this.#roll.isUnanimous(charter) && this.#attempts <= patientAttempts;
  }

  // The acceptor.

  /** Binds this folder to a charter under which it votes. The binding is stored with the vote. */
  #admit(from: NodeId, charter: string): boolean {
    const { acceptors, id } = this.#options;
    // Once this acceptor has reported all marks, the others may found a charter. A split could leave both without a quorum.
    const maySplit = this.#roll.heard !== "" && this.#hopesForBetter(charter);
    const declines = !this.#seat.isBound && (maySplit || this.#roll.isOutdated(charter));
    const votes = this.#isAcceptor && !declines && votesUnder(charter, acceptors, id, this.#seat);
    if (votes) this.#seat = { ...this.#seat, charter, isBound: true };
    else this.#sendStanding(from);
    return votes;
  }

  #onPrepare(from: NodeId, ballot: Ballot): void {
    this.#seen = later(this.#seen, ballot);
    const next = promise(this.#acceptor, ballot);
    if (next === undefined) return this.#refuse(from);
    this.#acceptor = next;
    const { accepted } = next;
    this.#persist([this.#message(from, { $case: "promise", value: { ballot, accepted } })]);
  }

  #onAccept(from: NodeId, proposal: Proposal): void {
    if (proposal.ballot === undefined) return;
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
    const charter = this.#roll.viable ?? (this.#seat.isBound ? this.#seat.charter : "");
    this.#charter = charter;
    this.#proposer = undefined;
    this.#wait(now);
    if (charter === "") return this.#callRoll();
    const ballot = ballotAfter(this.#seen, id, life);
    this.#seen = ballot;
    this.#proposer = begin(ballot, value);
    for (const to of acceptors) this.#send(to, { $case: "prepare", value: ballot }, charter);
  }

  #onPromise(from: NodeId, ballot: Ballot | undefined, accepted: Proposal | undefined): void {
    const before = this.#proposer;
    if (before === undefined || ballot === undefined) return;
    const { acceptors, quorums } = this.#options;
    const prepare = this.#charter!.endsWith(asksAll) ? acceptors.length : quorums.prepare;
    const after = promised(before, from, ballot, accepted && acceptedOf(accepted), { ...quorums, prepare });
    this.#proposer = after;
    if (before.proposal !== undefined || after.proposal === undefined) return;
    for (const to of acceptors) this.#send(to, { $case: "accept", value: after.proposal }, this.#charter);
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
    const record = {
      promised: ballot,
      accepted,
      chosen: this.#chosen,
      lives: this.#options.lives,
      seat: this.#seat,
    };
    this.#effects.push({ type: "persist", records: [record], whenDurable });
  }

  #message(to: NodeId, body: NonNullable<SynodMessage["body"]>): SynodEffect {
    return { type: "send", to, message: { body, quorums: this.#quorums } };
  }

  #send(to: NodeId, body: NonNullable<SynodMessage["body"]>, charter?: string): void {
    this.#effects.push({ type: "send", to, message: { body, quorums: this.#quorums, charter } });
  }
}

export function quorumsText(acceptors: readonly NodeId[], { prepare, accept }: Quorums): string {
  return `${[...acceptors].sort().join()}/${prepare}/${accept}`;
}

const asks: ReadonlySet<string> = new Set(["prepare", "accept", "inquire", "suggest", "rollCall"]);

/** Every proposal in a message has a ballot, although the generated type allows it to be missing. */
function acceptedOf({ ballot = noBallot, value }: Proposal): { ballot: Ballot; value: Uint8Array } {
  return { ballot, value };
}
