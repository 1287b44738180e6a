/** A sender gets a report if this many bytes have arrived over this long without a question. */
const reportMs = 100;
const reportBytes = 4 * 1024;

/**
 * Counts the bytes that arrive on one connection. If a link becomes slow suddenly, the sender's next question waits behind a
 * whole window. The receiver then reports its count without being asked, so that the sender sees that the link works.
 */
export class Arrivals {
  /** The bytes of frames and pieces, including a part of the one that is arriving. */
  bytes = 0;
  #complete = 0;
  #reported = 0;
  /** When the first bytes after the last reply arrived. */
  #since: number | undefined;

  /** Counts a complete message, or the length that the next one has reached. Returns the number of new bytes. */
  add(length: number, isComplete: boolean): number {
    const before = this.bytes;
    this.bytes = Math.max(before, this.#complete + length);
    if (isComplete) this.#complete += length;
    return this.bytes - before;
  }

  /** Call this after `add`. If it returns true, report `bytes` to the sender. */
  takeReport(now: number): boolean {
    this.#since ??= now;
    if (now - this.#since < reportMs || this.bytes - this.#reported < reportBytes) return false;
    this.#reported = this.bytes;
    this.#since = now;
    return true;
  }

  /** An answer has acknowledged everything. */
  answered(): void {
    this.#reported = this.bytes;
    this.#since = undefined;
  }
}
