import type { Replica } from "../storage/replica.ts";
import type { QuorumCall } from "./quorum-call.ts";

/** Maximum number of concurrent checks. */
const openMax = 16;
const timeoutMs = 10_000;

interface Reads {
  call(key: string, content: undefined, now: number, timeoutMs: number): QuorumCall;
  abandon(number: number): void;
}

/**
 * Reads each value that has expired only by this node's wall clock: after a restart, a copy or a jump of that clock. If a
 * majority agrees, the read returns the value's tombstone.
 */
export class ExpiryChecks {
  readonly #replica: Replica;
  readonly #reads: Reads;
  #waiting: string[] = [];
  /** The running reads by key, oldest first. A read can end before its call is returned. */
  readonly #open: Map<string, QuorumCall | undefined> = new Map();
  #searchAt = Number.NEGATIVE_INFINITY;

  constructor(replica: Replica, reads: Reads) {
    this.#replica = replica;
    this.#reads = reads;
  }

  get deadline(): number {
    if (this.#waiting.length > 0 && this.#open.size < openMax) return Number.NEGATIVE_INFINITY;
    return this.#open.values().next().value?.deadline ?? Number.POSITIVE_INFINITY;
  }

  advance(now: number): void {
    for (const [key, call] of this.#open) {
      if (call!.deadline > now) break;
      this.#open.delete(key);
      this.#reads.abandon(call!.number);
    }
    if (now >= this.#searchAt && this.#waiting.length + this.#open.size === 0) {
      this.#searchAt = now + this.#replica.options.repairIntervalMs;
      this.#waiting = this.#replica.seeminglyExpired();
    }
    for (const key of this.#waiting.splice(Math.max(0, this.#waiting.length - openMax + this.#open.size))) {
      if (!this.#replica.store.expiries.has(key)) continue;
      this.#open.set(key, undefined);
      const call = this.#reads.call(key, undefined, now, timeoutMs);
      if (this.#open.has(key)) this.#open.set(key, call);
    }
  }

  /** Call with each call that is done. */
  done(call: QuorumCall): void {
    const { key } = call;
    if (!this.#open.has(key) || call.entry || (this.#open.get(key) ?? call) !== call) return;
    this.#open.delete(key);
    const { found } = call;
    if (found && this.#replica.store.expiries.has(key) && !this.#replica.isDiskFull)
      this.#replica.copy([found]);
  }
}
