import type { Sorted } from "../collections.ts";

/** The size with which a blob counts in addition to its bytes. */
const overheadBytes = 200;
/** A blob beyond this size gets no room to grow. */
const spareBytesMax = 65_536;

/** The buffers in which a blob may grow. Other buffers may be shared with unrelated data. */
const growable = new WeakSet<ArrayBufferLike>();

/** The first byte of a blob. Files and snapshots contain these numbers. */
export const kinds = { block: 1, attempts: 2, progress: 3, page: 4 } as const;

/**
 * The bytes of the history, in pieces that are numbered by their age. They are outside the heap, even on a member in memory. A
 * blob only grows at its end, so a snapshot can keep an earlier view of the same buffer.
 */
export class Blobs {
  readonly all: Sorted<number, Buffer>;
  last = 0;
  /** The size of all blobs, and of their entries in the index. */
  bytes = 0;

  constructor(all: Sorted<number, Buffer>) {
    this.all = all;
  }

  /** Returns the blob's number. */
  add(kind: number, content: Uint8Array = new Uint8Array()): number {
    const blob = Buffer.allocUnsafeSlow(1 + content.length);
    blob[0] = kind;
    blob.set(content, 1);
    this.all.set(++this.last, blob);
    this.bytes += overheadBytes + blob.length;
    return this.last;
  }

  /** The blob without its first byte; undefined if it was dropped. */
  contentOf(number: number | undefined): Buffer | undefined {
    return number === undefined ? undefined : this.all.get(number)?.subarray(1);
  }

  /** Makes a blob longer. The caller must fill the new bytes at the end of the result at once. */
  grow(number: number, before: Buffer, bytes: number): Buffer {
    const length = before.length + bytes;
    let { buffer } = before;
    if (length > buffer.byteLength || !growable.has(buffer)) {
      const larger = Buffer.allocUnsafeSlow(length < spareBytesMax ? Math.ceil(1.5 * length) : length);
      larger.set(before);
      buffer = larger.buffer;
      growable.add(buffer);
    }
    const after = Buffer.from(buffer, 0, length);
    this.all.set(number, after);
    this.bytes += bytes;
    return after;
  }

  /** Returns the blob without its first byte; undefined if it was dropped before. */
  delete(number: number | undefined): Buffer | undefined {
    const content = this.contentOf(number);
    if (content === undefined) return undefined;
    this.all.delete(number!);
    this.bytes -= overheadBytes + 1 + content.length;
    return content;
  }
}
