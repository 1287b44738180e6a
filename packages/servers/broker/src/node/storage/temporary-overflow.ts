import { closeSync, mkdirSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { defaultSegmentBytes, type Overflow, type Segment } from "../../core/storage/overflow.ts";
import { BrokerCorruptError } from "../../errors.ts";
import { PageAllocator } from "./page-allocator.ts";

const pageBytes = 65_536;

interface StoredSegment extends Segment {
  /** The segment's first page in the file. */
  readonly page: number;
  readonly sum: number;
  references: number;
}

/** A segment that did not fit on the disk is a byte array in memory. */
function isStored(segment: Segment): segment is StoredSegment {
  return !(segment instanceof Uint8Array);
}

/**
 * Stores segments in a temporary file that is deleted when the process ends. This loses no data, because the log has the
 * messages on disk. Calls block, because a state machine must read synchronously. Recent data is still in the system's cache.
 */
export class TemporaryOverflow implements Overflow, AsyncDisposable {
  readonly segmentBytes: number = defaultSegmentBytes;
  readonly #file: number;
  readonly #folder: string;
  readonly #pages: PageAllocator = new PageAllocator(0);

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    this.#folder = mkdtempSync(join(folder, "coterie-broker-"));
    this.#file = openSync(join(this.#folder, "waiting"), "wx+");
    // The open file stays usable after its deletion, and disappears however the process ends.
    if (process.platform !== "win32") rmSync(this.#folder, { recursive: true });
  }

  write(bytes: Uint8Array): Segment {
    const page = this.#pages.allocate(Math.ceil(bytes.length / pageBytes));
    const stored: StoredSegment = { page, length: bytes.length, sum: crc32(bytes), references: 1 };
    try {
      for (let done = 0; done < bytes.length;)
        done += writeSync(this.#file, bytes, done, bytes.length - done, page * pageBytes + done);
      return stored;
    } catch {
      // The disk is full, so the segment stays in memory.
      this.release(stored);
      return bytes;
    }
  }

  read(segment: Segment): Uint8Array {
    if (!isStored(segment)) return segment as Uint8Array;
    const bytes = Buffer.allocUnsafeSlow(segment.length);
    const offset = segment.page * pageBytes;
    let done = 0;
    for (let read = 1; read > 0 && done < bytes.length; done += read)
      read = readSync(this.#file, bytes, done, bytes.length - done, offset + done);
    if (done < bytes.length || crc32(bytes) !== segment.sum)
      throw new BrokerCorruptError(join(this.#folder, "waiting"), offset);
    return bytes;
  }

  retain(segment: Segment): void {
    if (isStored(segment)) segment.references++;
  }

  release(segment: Segment): void {
    if (isStored(segment) && --segment.references === 0)
      this.#pages.release(segment.page, Math.ceil(segment.length / pageBytes));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    closeSync(this.#file);
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
