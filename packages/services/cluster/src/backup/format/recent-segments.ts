/** A segment of this size is not worth merging. */
export const largeBytes: number = 2 ** 18;
const bytesMax = 2 ** 23;

/** The small segments that this process has appended last, so that merging need not pay for their download. */
export class RecentSegments {
  readonly #segments: Map<number, Buffer> = new Map();
  #bytes = 0;

  add(number: number, chunks: readonly Uint8Array[]): void {
    const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    if (length >= largeBytes || this.#bytes + length > bytesMax) return;
    // A buffer from the pool would keep the rest of the pool in memory.
    this.#segments.set(number, Buffer.alloc(length, Buffer.concat(chunks)));
    this.#bytes += length;
  }

  get(number: number): Buffer | undefined {
    return this.#segments.get(number);
  }

  forgetBefore(first: number): void {
    for (const [number, { length }] of this.#segments) {
      if (number >= first) return;
      this.#segments.delete(number);
      this.#bytes -= length;
    }
  }
}
