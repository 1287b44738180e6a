/** Limits the bytes sent per second. A burst may use up to one second's worth of bytes. */
export class TokenBucket {
  readonly #bytesPerSecond: number;
  #bytes: number;
  #at: number;

  constructor(bytesPerSecond: number, now: number) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#bytes = bytesPerSecond;
    this.#at = now;
  }

  /** Returns whether these bytes may be sent now, and counts them if so. */
  take(bytes: number, now: number): boolean {
    const earned = (Math.max(0, now - this.#at) / 1_000) * this.#bytesPerSecond;
    this.#bytes = Math.min(this.#bytesPerSecond, this.#bytes + earned);
    this.#at = Math.max(this.#at, now);
    if (bytes > this.#bytes) return false;
    this.#bytes -= bytes;
    return true;
  }
}
