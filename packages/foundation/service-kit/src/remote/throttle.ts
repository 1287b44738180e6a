import type { Clock } from "@coterie/host";

/** A client that exceeds a rate is slowed down, and gets no error. */
export interface GatewayLimits {
  readonly callsPerSecond: number;
  /** Counts the calls and their results. */
  readonly bytesPerSecond: number;
}

export const defaultLimits: GatewayLimits = { callsPerSecond: 50_000, bytesPerSecond: 128 * 1024 * 1024 };

/** A client may be this far ahead of its rate. */
const burstMs = 100;
/** One client's calls may take this share of the node's time. The rest is for the other clients and the cluster. */
const busyShare = 0.8;
/** A client may be this far ahead of its share. So the event loop turns after about 20 ms of work for it. */
const busyBurstMs = 5;

/** Decides when a gateway may do more for one client. */
export class Throttle {
  readonly #clock: Clock;
  readonly #limits: GatewayLimits;
  /** The times at which the client will have used no more than its rates, and no more than its share of the time. */
  #paidAt = 0;
  #restedAt = 0;

  constructor(clock: Clock, limits: GatewayLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  get resumeAt(): number {
    return Math.max(this.#paidAt - burstMs, this.#restedAt - busyBurstMs);
  }

  charge(calls: number, bytes: number): void {
    const { callsPerSecond, bytesPerSecond } = this.#limits;
    const ms = 1_000 * Math.max(calls / callsPerSecond, bytes / bytesPerSecond);
    this.#paidAt = Math.max(this.#paidAt, this.#clock.now()) + ms;
  }

  /** Takes the same time at a low rate as at the default rate. Otherwise, one costly call could stop a client for minutes. */
  chargeWork(calls: number, bytes: number): void {
    this.charge(calls * Math.min(1, this.#limits.callsPerSecond / defaultLimits.callsPerSecond), bytes);
  }

  /** Notes that the gateway has worked for the client since this time. Returns the current time. */
  worked(since: number): number {
    const now = this.#clock.now();
    // The whole process may have been paused meanwhile.
    this.#restedAt = Math.max(this.#restedAt, since) + Math.min(now - since, 500) / busyShare;
    return now;
  }
}
