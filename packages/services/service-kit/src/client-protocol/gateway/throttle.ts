import type { Clock } from "@coterie/ports";

/** A client that exceeds a rate is slowed down, and gets no error. */
export interface GatewayLimits {
  readonly callsPerSecond: number;
  /** Counts the calls and their results. */
  readonly bytesPerSecond: number;
}

export const defaultLimits: GatewayLimits = { callsPerSecond: 50_000, bytesPerSecond: 128 * 1024 * 1024 };

/** A client may be this far ahead of its rate. */
const burstMs = 100;

/** Decides when a gateway may do more for one client. */
export class Throttle {
  readonly #clock: Clock;
  readonly #limits: GatewayLimits;
  /** The time at which the client will have used no more than its rates. */
  #paidAt = 0;

  constructor(clock: Clock, limits: GatewayLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  get resumeAt(): number {
    return this.#paidAt - burstMs;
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
}
