/** A reader resumes at most this many bytes early. */
export const overlapBytesMax = 1_024;

/**
 * The last bytes that a reader has received. A resumed stream repeats them, which shows whether the source has started at its
 * offset and still has the same content.
 */
export class Overlap {
  readonly #bytes: Uint8Array;
  #length = 0;

  constructor(windowBytes: number) {
    this.#bytes = new Uint8Array(Math.min(overlapBytesMax, Math.ceil(windowBytes / 8)));
  }

  /** Copies the end of the data, because the reader may change or release it. */
  add(data: Uint8Array): void {
    const bytes = this.#bytes;
    const count = Math.min(data.length, bytes.length);
    bytes.copyWithin(0, count);
    bytes.set(data.subarray(data.length - count), bytes.length - count);
    this.#length = Math.min(this.#length + count, bytes.length);
  }

  /** The offset at which to resume. It avoids 0, because a source that cannot resume refuses only the offsets above 0. */
  startBefore(received: number): number {
    return Math.max(received - this.#length, received > 1 ? 1 : 0);
  }

  /** Whether the data equals the bytes that began `distance` bytes before the end. */
  matches(data: Uint8Array, distance: number): boolean {
    const start = this.#bytes.length - distance;
    return data.every((byte, i) => byte === this.#bytes[start + i]);
  }
}
