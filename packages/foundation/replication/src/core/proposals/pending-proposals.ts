import type { Entry } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ProposeResponse } from "../../gen/leader.ts";
import { type Forwarded, type Forwarder, Forwarding } from "./proposal-forwarding.ts";

/** The proposals that a leader has accepted from one process of a follower in this term. */
interface Taken {
  /** The sequence number of the next proposal. */
  next: number;
}

/** A command of this node that is not known to be committed. */
interface Proposal extends Forwarded {
  /**
   * The term of the leader that received the command; 0 while the command waits for a leader.
   *
   * Only a leader of exactly that term may append the command. Terms never decrease along the log. So if an entry of a later
   * term is committed and the command is not, the command never will be. It can then be passed to the next leader, and still
   * takes effect at most once. `givenUp`: the caller has stopped waiting, and no leader has it.
   */
  boundTerm: number;
  /** Whether the command takes effect once even if the log has it twice. */
  readonly isRepeatable: boolean;
}

const givenUp = -1;
/** The waiting list is cleaned up once at least this many of its proposals, and more than half, are abandoned. */
const givenUpMin = 64;
/** A leader recognizes repeated requests from this many processes of a follower. */
const processesMax = 64;

/**
 * This node's commands on their way into the log. While this process runs, every command takes effect at most once and in
 * order, regardless of leadership changes and of lost or repeated messages.
 */
export class Proposals {
  /** Ordered by id. */
  readonly #pending: Map<number, Proposal> = new Map();
  #waiting: Proposal[] = [];
  /** How many of the waiting proposals were abandoned. */
  #givenUp = 0;
  /** Proposals that were bound to terms before this term have been released, so that the next leader can receive them. */
  #released = 0;
  /** Forwards to the leader of the latest term in which this node forwarded anything. */
  #forwarding: Forwarding | null = null;
  #nextId: number;
  /** Identifies this process towards leaders. */
  readonly #process: number;
  /** For each follower, the sequence numbers of its latest processes. The process that appeared last comes last. */
  readonly #processes: Map<NodeId, Map<number, Taken>> = new Map();

  constructor(firstId: number) {
    this.#nextId = firstId;
    this.#process = firstId;
  }

  /**
   * Whether a command may have been lost with a leader before `term`. Later commands must wait until that is known, or they
   * would overtake it.
   */
  static awaitsEarlierTerm(proposals: Proposals, term: number): boolean {
    if (proposals.#released >= term) return false;
    const [oldest] = proposals.#pending.values();
    return oldest !== undefined && oldest.boundTerm > 0 && oldest.boundTerm < term;
  }

  /**
   * A snapshot of `term` has replaced entries that this node never saw. Sends the repeatable commands that may be among them
   * again, ahead of all later commands. Returns their ids.
   */
  static repeatUnknown(proposals: Proposals, term: number): number[] {
    // These are copies, because the first attempts may still be forwarded.
    const repeated = [...proposals.#pending.values()]
      .filter(({ isRepeatable, boundTerm }) => isRepeatable && boundTerm > 0 && boundTerm <= term)
      .map((proposal) => ({ ...proposal, boundTerm: 0 }));
    for (const proposal of repeated) proposals.#pending.set(proposal.id, proposal);
    proposals.#waiting = [...repeated, ...proposals.#waiting];
    return repeated.map(({ id }) => id);
  }

  add(data: Uint8Array, isRepeatable: boolean = false, version?: number): number {
    const proposal: Proposal = { id: this.#nextId++, data, version, request: 0, boundTerm: 0, isRepeatable };
    this.#pending.set(proposal.id, proposal);
    this.#waiting.push(proposal);
    return proposal.id;
  }

  /** Called when the caller has stopped waiting. Returns whether the command may still be committed. */
  forget(id: number): boolean {
    const proposal = this.#pending.get(id);
    this.#pending.delete(id);
    if (proposal === undefined) return true;
    if (proposal.boundTerm === this.#forwarding?.term) return !this.#forwarding.withdraw(proposal);
    if (proposal.boundTerm > 0) return true;
    proposal.boundTerm = givenUp;
    this.#givenUp++;
    if (this.#givenUp > Math.max(givenUpMin, this.#waiting.length / 2)) this.#clean();
    return false;
  }

  #bind(proposal: Proposal, term: number): void {
    proposal.boundTerm = term;
    // A snapshot may have raised this value beyond `term`. Lower it, so that this proposal can also be released.
    this.#released = Math.min(this.#released, term);
  }

  #clean(): void {
    this.#waiting = this.#waiting.filter(({ boundTerm }) => boundTerm !== givenUp);
    this.#givenUp = 0;
  }

  /** Whether no command of this node is pending. */
  get isIdle(): boolean {
    return this.#pending.size === 0 && (this.#forwarding?.isEmpty ?? true);
  }

  /** When to resend the proposals that the leader of `term` has not accepted. */
  deadline(term: number): number {
    return this.#forwarding?.term === term ? this.#forwarding.deadline : Number.POSITIVE_INFINITY;
  }

  becomeLeader(): void {
    this.#forwarding = null;
    this.#processes.clear();
  }

  /** Called for entries that are about to be applied. This node's commands among them are no longer pending. */
  arrived(entries: readonly Entry[], self: NodeId): void {
    for (const entry of entries) if (entry.origin === self) this.#pending.delete(entry.id);
  }

  /** Sends proposals of earlier terms again, because they can no longer be committed once an entry of `term` is committed. */
  releaseBefore(term: number): void {
    if (term <= this.#released) return;
    this.#released = term;
    const released = [...this.#pending.values()].filter(({ boundTerm }) => boundTerm > 0 && boundTerm < term);
    if (released.length === 0) return;
    for (const proposal of released) proposal.boundTerm = 0;
    this.#waiting = [...released, ...this.#waiting];
  }

  /** A snapshot of `term` has replaced entries that this node never saw. Returns the proposals that may be among them. */
  takeUnknown(term: number): number[] {
    const ids = [...this.#pending.values()]
      .filter(({ boundTerm }) => boundTerm > 0 && boundTerm <= term)
      .map(({ id }) => id);
    for (const id of ids) this.#pending.delete(id);
    return ids;
  }

  /** Returns the proposals that no leader has received. */
  takeWaiting(): number[] {
    const ids = this.#waiting.filter(({ boundTerm }) => boundTerm !== givenUp).map(({ id }) => id);
    for (const id of ids) this.#pending.delete(id);
    this.#waiting = [];
    this.#givenUp = 0;
    return ids;
  }

  /** Passes the waiting proposals to the leader of `term`, this node, until `append` returns false. */
  appendEach(term: number, append: (proposal: Forwarded) => boolean): void {
    if (this.#givenUp > 0) this.#clean();
    let count = 0;
    for (const proposal of this.#waiting) {
      if (!append(proposal)) break;
      this.#bind(proposal, term);
      count++;
    }
    if (count > 0) this.#waiting = this.#waiting.slice(count);
  }

  /** Passes the waiting proposals to another leader. */
  forward(s: Forwarder, leader: NodeId): void {
    if (this.#givenUp > 0) this.#clean();
    if (this.#forwarding?.term !== s.term) this.#forwarding = new Forwarding(s.term, this.#process);
    for (const proposal of this.#waiting) {
      this.#bind(proposal, s.term);
      this.#forwarding.add(proposal);
    }
    this.#waiting = [];
    this.#forwarding.flush(s, leader);
  }

  /** The proposals that this leader has accepted from one process of a follower. */
  takenFrom(from: NodeId, process: number): Taken {
    const processes = this.#processes.get(from) ?? new Map();
    const known = processes.get(process);
    if (known !== undefined) return known;
    const taken = { next: 1 };
    this.#processes.set(from, processes.set(process, taken));
    if (processes.size > processesMax) processes.delete(processes.keys().next().value);
    return taken;
  }

  acknowledge(s: Forwarder, response: ProposeResponse): void {
    if (this.#forwarding?.term === s.term) this.#forwarding.acknowledge(s, response);
  }
}
