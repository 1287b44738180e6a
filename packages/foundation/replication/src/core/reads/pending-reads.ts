import type { NodeId } from "@coterie/ports";
import { QuorumReads } from "./quorum-reads.ts";
import { Lease } from "./read-lease.ts";

/** Reads that one node has requested together. */
interface Batch {
  readonly requester: NodeId;
  readonly ticket: number;
}

/** Batches that are waiting until a majority has confirmed, in `round` or later, that this node still leads. */
interface Round {
  readonly round: number;
  readonly index: number;
  readonly batches: readonly Batch[];
}

/** The reads that are waiting on this node. All reads that arrive between two drains share a ticket and a round. */
export class Reads {
  /** The latest heartbeat round in this term. Append requests also contain this number. */
  round = 0;
  readonly lease: Lease = new Lease();
  readonly quorum: QuorumReads = new QuorumReads();
  /** This node's tickets that the leader has to confirm, with the time of the next request. */
  readonly asked: Map<number, number> = new Map();
  /** For tickets in `asked`: the commit index that the leader of `term` has offered. See pair-reads.ts. */
  offers?: Map<number, { readonly term: number; readonly index: number }> | undefined = undefined;
  /** One ticket at a time, with a time before its first request. Its offer shows how fresh the state is. */
  timed?: { readonly ticket: number; readonly at: number } | undefined = undefined;
  #nextTicket: number;
  /** The ticket for reads that arrive before the next drain; null if there are none. */
  #open: number | null = null;
  #queue: Batch[] = [];
  #rounds: Round[] = [];

  /** Tickets of an earlier process must not be reused. Otherwise a late response could confirm a new read. */
  constructor(firstTicket: number) {
    this.#nextTicket = firstTicket;
  }

  /** The ticket for a read that arrives now. */
  ticket(): number {
    this.#open ??= this.#nextTicket++;
    return this.#open;
  }

  /** Whether this process has not reached the ticket yet. An earlier process with another disk may have used it. */
  isAhead?(ticket: number): boolean {
    return ticket >= this.#nextTicket;
  }

  /** Called when the caller has stopped waiting for this ticket. */
  forget(ticket: number): void {
    this.asked.delete(ticket);
    if (this.#open === ticket) this.#open = null;
  }

  get isIdle(): boolean {
    const asked = this.#open !== null || this.asked.size > 0;
    return !asked && this.#queue.length === 0 && this.#rounds.length === 0;
  }

  /** When to repeat the request to the leader. */
  get deadline(): number {
    let deadline = Number.POSITIVE_INFINITY;
    for (const at of this.asked.values()) deadline = Math.min(deadline, at);
    return deadline;
  }

  /** A follower repeats its request until it gets a response, so a batch that is already queued is ignored. */
  enqueue(requester: NodeId, ticket: number): void {
    if (this.#queue.some((batch) => batch.ticket === ticket && batch.requester === requester)) return;
    this.#queue.push({ requester, ticket });
  }

  becomeLeader(self: NodeId): void {
    this.round = 0;
    this.lease.reset();
    for (const ticket of this.asked.keys()) this.enqueue(self, ticket);
    this.asked.clear();
  }

  /** Called when this leader steps down. Its own unconfirmed reads go to the next leader. Followers repeat their requests. */
  stepDown(self: NodeId): void {
    for (const { requester, ticket } of [...this.#rounds.flatMap(({ batches }) => batches), ...this.#queue])
      if (requester === self) this.asked.set(ticket, Number.NEGATIVE_INFINITY);
    this.#rounds = [];
    this.#queue = [];
  }

  /** Called when the leader has changed or failed, so that all requests must be repeated. */
  askAgain(): void {
    for (const ticket of this.asked.keys()) this.asked.set(ticket, Number.NEGATIVE_INFINITY);
  }

  /** Ends the batch of this node's own reads. A leader queues the batch, other nodes send it to the leader. */
  closeBatch(self: NodeId, leads: boolean, now: number = Number.NEGATIVE_INFINITY): void {
    if (this.#open === null) return;
    if (leads) this.enqueue(self, this.#open);
    else {
      this.asked.set(this.#open, Number.NEGATIVE_INFINITY);
      if (!this.timed || !this.asked.has(this.timed.ticket)) this.timed = { ticket: this.#open, at: now };
    }
    this.#open = null;
  }

  /** Lets the queued batches wait for the next round. Returns false if no batch is queued. */
  beginRound(index: number): boolean {
    if (this.#queue.length === 0) return false;
    this.#rounds.push({ round: this.round + 1, index, batches: this.#queue });
    this.#queue = [];
    return true;
  }

  /** Removes and returns the confirmed rounds. */
  takeUpTo(round: number): Round[] {
    let count = 0;
    while (count < this.#rounds.length && this.#rounds[count]!.round <= round) count++;
    return this.#rounds.splice(0, count);
  }
}
