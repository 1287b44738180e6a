/** The owner warns when a limit has expired this many times in a row. */
const expiriesBeforeWarning = 3;

/**
 * The time limit for the attempts at some work. With a fixed limit, work that needs a little longer would be restarted forever.
 * So the limit doubles when it expires, like TCP's (RFC 6298), and shrinks again when attempts become faster. It reads no clock,
 * so cores can use it.
 */
export class Patience {
  readonly #msMin: number;
  readonly #msMax: number;
  #ms: number;
  #expiries = 0;

  /** `msMax` is also how long a lost message can delay the work after an outage. */
  constructor(msMin: number, msMax: number = 32 * msMin) {
    this.#msMin = this.#ms = msMin;
    this.#msMax = Math.max(msMin, msMax);
  }

  /** The limit for the next attempt. */
  get ms(): number {
    return this.#ms;
  }

  /**
   * Records that an attempt with this limit has run out of time. Parallel attempts with the same limit double it only once.
   * Returns true once in a series of expiries: then the owner should warn.
   */
  expired(limitMs: number = this.#ms): boolean {
    if (limitMs < this.#ms) return false;
    this.#ms = Math.min(this.#msMax, 2 * this.#ms);
    return ++this.#expiries === expiriesBeforeWarning;
  }

  /** Records that an attempt has succeeded. The limit stays at least twice as long as the attempt took, and at most halves. */
  succeeded(tookMs: number): void {
    this.#expiries = 0;
    this.#ms = Math.min(this.#msMax, Math.max(this.#msMin, this.#ms / 2, 2 * tookMs));
  }
}
