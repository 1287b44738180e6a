import type { Random } from "@coterie/node-kit";

/** This many new records in one quick interval count as a bulk change. */
export const bulkRecords = 16;

/**
 * When to sync next (Trickle: Levis, Patel, Culler, Shenker 2004; RFC 6206). The interval is short while many records change,
 * as in a cold start or when two clusters merge. It then doubles until it reaches the usual interval.
 */
export class TrickleTimer {
  readonly #quickMs: number;
  readonly #random: Random;
  #intervalMs: number;
  #isQuick = true;
  nextAt: number;
  /** Records learned in the current window. */
  #learned = 0;
  #windowEndsAt = Number.NEGATIVE_INFINITY;

  constructor(quickMs: number, random: Random, now: number) {
    this.#quickMs = quickMs;
    this.#random = random;
    this.#intervalMs = quickMs;
    // Members that started together must not sync at the same moment.
    this.nextAt = now + quickMs * random.float();
  }

  /** Whether the next sync is the first, or follows a bulk change. */
  get isQuick(): boolean {
    return this.#isQuick;
  }

  /** Schedules the next sync, at most `usualMs` from now, with a random deviation of up to a quarter. */
  step(usualMs: number, now: number): void {
    this.#isQuick = false;
    this.nextAt = now + this.#intervalMs * (0.75 + 0.5 * this.#random.float());
    this.#intervalMs = Math.min(2 * this.#intervalMs, usualMs);
  }

  /** Counts records that were new to this member. */
  learned(count: number, now: number): void {
    if (now >= this.#windowEndsAt) {
      this.#learned = 0;
      this.#windowEndsAt = now + this.#quickMs;
    }
    this.#learned += count;
    if (this.#learned < bulkRecords) return;
    this.#isQuick = true;
    this.#intervalMs = this.#quickMs;
    this.nextAt = Math.min(this.nextAt, now + this.#quickMs * (0.75 + 0.5 * this.#random.float()));
  }
}
