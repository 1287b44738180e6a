import type { Clock } from "@coterie/ports";

/** A smaller difference between the progress of the wall clock and of the monotonic clock is not a jump. */
const toleranceMs = 2_000;

/**
 * Notices jumps of the wall clock. A wrong clock is often corrected within seconds, but work that it has started cannot be
 * undone. So work that is due by the wall clock waits while a jump is in doubt.
 */
export class ClockJumps {
  /** A jump that has lasted this long is accepted. */
  static readonly doubtMs = 5_000;
  readonly #clock: Clock;
  /** The accepted difference between the wall clock and the monotonic clock. */
  #offsetMs: number;
  #doubtedSince: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = clock.wall() - clock.now();
  }

  /** True from the first call after a jump, until the clock has jumped back or five seconds have passed. */
  isInDoubt(): boolean {
    const now = this.#clock.now();
    const offsetMs = this.#clock.wall() - now;
    if (Math.abs(offsetMs - this.#offsetMs) > toleranceMs) {
      this.#doubtedSince ??= now;
      if (now < this.#doubtedSince + ClockJumps.doubtMs) return true;
    }
    this.#doubtedSince = undefined;
    this.#offsetMs = offsetMs;
    return false;
  }
}
