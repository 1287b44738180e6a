import type { Clock, Wait } from "@coterie/ports";

/** After a barrier, commands need no other one for this long. */
const validMs = 10_000;

/**
 * Holds the commands of a new version until this member has caught up, because it may not know today's members before that.
 * They continue together, so that a later command does not overtake an earlier one.
 */
export class VersionBarrier {
  readonly #clock: Clock;
  readonly #barrier: (wait: Wait) => Promise<void>;
  /** The version of each waiting command. */
  readonly #waiting: Map<() => void, number> = new Map();
  #validUntil = Number.NEGATIVE_INFINITY;
  #level = 0;

  constructor(clock: Clock, barrier: (wait: Wait) => Promise<void>) {
    this.#clock = clock;
    this.#barrier = barrier;
  }

  get isDue(): boolean {
    return this.#clock.now() >= this.#validUntil;
  }

  /** Throws the errors of the barrier. */
  pass(version: number, wait: Wait): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.set(resolve, version);
      this.#barrier(wait).then(
        () => {
          this.#validUntil = this.#clock.now() + validMs;
          this.#release(Number.POSITIVE_INFINITY);
        },
        (error: unknown) => {
          this.#waiting.delete(resolve);
          reject(error);
        },
      );
    });
  }

  /** Commands up to the version that the log has already need no check. */
  reached(level: number): void {
    if (level > this.#level) this.#release(level);
    this.#level = level;
  }

  #release(level: number): void {
    for (const [resolve, version] of this.#waiting) {
      if (version > level) continue;
      this.#waiting.delete(resolve);
      resolve();
    }
  }
}
