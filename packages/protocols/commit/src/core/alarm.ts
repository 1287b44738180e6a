/** The earliest time at which a core must be called again. May fire early, never late. */
export class Alarm {
  at: number = Number.POSITIVE_INFINITY;

  by(at: number): void {
    this.at = Math.min(this.at, at);
  }

  /** Clears the alarm. The caller then checks all its timers, and sets the alarm to the next time of each. */
  reset(): void {
    this.at = Number.POSITIVE_INFINITY;
  }
}

export interface Pace {
  readonly resendIntervalMs: number;
  /** Returns the longest round trip to the nodes that this node works with. */
  readonly roundTripMs?: () => number;
}

/** How long to wait for a reply. A decision takes two round trips, and must not be mistaken for a failed coordinator. */
export function intervalOf({ resendIntervalMs, roundTripMs }: Pace): number {
  return Math.max(resendIntervalMs, 2 * (roundTripMs?.() ?? 0));
}

/** Schedules retries with growing pauses, so that a peer that is down for a long time receives few messages. */
export class Backoff {
  readonly #intervalMs: number;
  #pauseMs: number;
  at: number;
  count = 0;

  /** The first pause is `intervalMs`, doubled `doublings` times. */
  constructor(intervalMs: number, now: number, doublings = 0) {
    this.#intervalMs = intervalMs;
    this.#pauseMs = Math.min(2 ** doublings, growthMax) * intervalMs;
    this.at = now + this.#pauseMs;
  }

  /** Returns whether a retry is due, and if so, schedules the next retry. */
  due(now: number): boolean {
    if (now < this.at) return false;
    this.count++;
    this.#pauseMs = Math.min(2 * this.#pauseMs, growthMax * this.#intervalMs);
    this.at = now + this.#pauseMs;
    return true;
  }
}

const growthMax = 16;
