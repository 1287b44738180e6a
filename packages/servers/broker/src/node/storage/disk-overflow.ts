import { crc32 } from "node:zlib";
import type { Host } from "@coterie/node-kit";
import type { Reader } from "../../amqp/reader.ts";
import type { Writer } from "../../amqp/writer.ts";
import { type DurableOverflow, defaultSegmentBytes, type Segment } from "../../core/storage/overflow.ts";
import { BrokerCorruptError } from "../../errors.ts";
import { PageAllocator } from "./page-allocator.ts";

type Disk = Host["disk"];
type File = Awaited<ReturnType<Disk["open"]>>;
/** A file with synchronous reads. */
type ReadableFile = File & Required<Pick<File, "readNow">>;

const folder = "broker";
const pageBytes = 4_096;
/** The file keeps room for this many more segments. */
const spareSegments = 16;
/** One call of `compact` moves about this many pages: 64 MiB. */
const movedPagesMax = 16_384;

/** Checks the error's code instead of its class, because the disk may come from another installed copy of the package. */
export function isDiskFull(error: unknown): boolean {
  return (error as { readonly code?: unknown } | null)?.code === "DISK_FULL";
}

const path = `${folder}/waiting`;

/** Whether `readNow` returns what was written. If a wrapper encrypts the disk, `readNow` may return the encrypted bytes. */
async function canReadNow(disk: Disk): Promise<boolean> {
  const bytes = Buffer.from("as it was written");
  await using file = await disk.open(path, { create: true });
  // On a full disk, only existing data can be checked.
  if ((await file.size()) > 0) return readsBack(file, await file.read(0, bytes.length));
  const trial = `${folder}/trial`;
  await using other = await disk.open(trial, { create: true });
  await other.write(0, [bytes]);
  const isReadable = readsBack(other, bytes);
  await disk.remove(trial);
  return isReadable;
}

function readsBack(file: File, bytes: Uint8Array): boolean {
  const read = file.readNow?.(0, bytes.length);
  return read !== undefined && Buffer.compare(read, bytes) === 0;
}

class StoredSegment implements Segment {
  /** The segment's first page in the file. */
  page: number;
  readonly length: number;
  readonly sum: number;
  /** The contents, until they are written to the disk. */
  bytes: Uint8Array | undefined;
  references = 1;
  /** Whether a checkpoint refers to the segment. */
  isInCheckpoint = false;

  constructor(page: number, length: number, sum: number, bytes?: Uint8Array) {
    this.page = page;
    this.length = length;
    this.sum = sum;
    this.bytes = bytes;
  }

  get pages(): number {
    return Math.ceil(this.length / pageBytes);
  }
}

/**
 * Stores segments in one file on the host's disk, where they can be found again after a restart. Pages that the latest
 * checkpoint refers to are not overwritten before the next checkpoint is durable.
 */
export class DiskOverflow implements DurableOverflow, AsyncDisposable {
  readonly segmentBytes: number;
  readonly #file: ReadableFile;
  /** The same file, opened again so that writes do not wait for syncs. */
  readonly #synced: File;
  #pages: PageAllocator;
  /** Length of the file in pages. */
  #length: number;
  #released: Pick<StoredSegment, "page" | "pages">[] = [];
  /** The segments in use, and the number of their pages. */
  readonly #used: Set<StoredSegment> = new Set();
  #usedPages = 0;
  readonly #writing: Set<Promise<void>> = new Set();
  /** Bytes that are being written and are still in memory. */
  bytesInFlight = 0;
  /** Segments that did not fit on the disk. They stay in memory until there is room; the log has their messages on disk. */
  readonly #unwritten: Set<StoredSegment> = new Set();
  /** Whether the disk was full at the last write. Call `retry` to find out whether there is room again. */
  isFull = false;

  private constructor(file: ReadableFile, synced: File, pages: number, segmentBytes: number) {
    this.segmentBytes = segmentBytes;
    this.#file = file;
    this.#synced = synced;
    this.#pages = new PageAllocator(pages);
    this.#length = pages;
  }

  /** Returns undefined if the disk has no synchronous reads. */
  static async open(
    disk: Disk,
    segmentBytes: number = defaultSegmentBytes,
  ): Promise<DiskOverflow | undefined> {
    await disk.createFolder(folder);
    if (!(await canReadNow(disk))) return undefined;
    const file = await disk.open(path, { create: true });
    await disk.syncFolder(folder);
    const pages = Math.ceil((await file.size()) / pageBytes);
    return new DiskOverflow(file as ReadableFile, await disk.open(path), pages, segmentBytes);
  }

  write(bytes: Uint8Array): Segment {
    const page = this.#pages.allocate(Math.ceil(bytes.length / pageBytes));
    const segment = new StoredSegment(page, bytes.length, crc32(bytes), bytes);
    this.#length = Math.max(this.#length, page + segment.pages);
    void this.#write(segment, bytes);
    return this.#use(segment);
  }

  #use(segment: StoredSegment): StoredSegment {
    this.#used.add(segment);
    this.#usedPages += segment.pages;
    return segment;
  }

  get fileBytes(): number {
    return this.#length * pageBytes;
  }

  get isMostlyUnused(): boolean {
    return this.#length > 2 * this.#usedPages + (spareSegments * this.segmentBytes) / pageBytes;
  }

  /**
   * Moves the last segments into gaps, and truncates the file. Resolves with whether a checkpoint would free more pages. Throws
   * `BrokerCorruptError`.
   */
  async compact(): Promise<boolean> {
    let moved = 0;
    const last = [...this.#used].filter(({ page }) => page >= this.#usedPages);
    for (const segment of last.sort((a, b) => b.page - a.page)) {
      if (segment.references === 0) continue;
      if (moved >= movedPagesMax || segment.bytes !== undefined || !(await this.#move(segment))) break;
      moved += segment.pages;
    }
    await this.#truncate();
    return this.#released.length > 0;
  }

  /** Resolves with false if there is no gap before the segment. */
  async #move(segment: StoredSegment): Promise<boolean> {
    const { pages } = segment;
    const page = this.#pages.allocate(pages);
    try {
      if (page > segment.page) return false;
      await this.#file.write(page * pageBytes, [this.read(segment)]);
      if (segment.references === 0) return true;
      this.#freePagesOf(segment);
      segment.page = page;
      segment.isInCheckpoint = false;
      return true;
    } finally {
      if (segment.page !== page) this.#pages.release(page, pages);
    }
  }

  #write(segment: StoredSegment, bytes: Uint8Array): Promise<void> {
    this.bytesInFlight += bytes.length;
    const done = (): void => {
      this.bytesInFlight -= bytes.length;
      this.#writing.delete(written);
    };
    const written = this.#file.write(segment.page * pageBytes, [bytes]).then(
      () => {
        segment.bytes = undefined;
        this.#unwritten.delete(segment);
        done();
      },
      (error) => {
        if (!isDiskFull(error)) throw error;
        this.isFull = true;
        if (segment.references > 0) this.#unwritten.add(segment);
        done();
      },
    );
    this.#writing.add(written);
    // Avoids an unhandled rejection. `written` reports the error.
    written.catch(() => {});
    return written;
  }

  async retry(): Promise<void> {
    await this.#truncate();
    for (const segment of [...this.#unwritten]) {
      if (!this.#unwritten.has(segment)) continue;
      await this.#write(segment, segment.bytes!);
      if (this.#unwritten.has(segment)) return;
    }
    this.isFull = this.#unwritten.size > 0;
  }

  read(segment: Segment): Uint8Array {
    const { page, length, sum, bytes } = segment as StoredSegment;
    if (bytes !== undefined) return bytes;
    const read = this.#file.readNow(page * pageBytes, length);
    if (read.length < length || crc32(read) !== sum)
      throw new BrokerCorruptError(this.#file.path, page * pageBytes);
    return read;
  }

  /** Checks a segment, unless its pages may have been reused. Returns the number of bytes read. Throws `BrokerCorruptError`. */
  verify(segment: Segment): number {
    return (segment as StoredSegment).references > 0 ? this.read(segment).length : 0;
  }

  retain(segment: Segment): void {
    (segment as StoredSegment).references++;
  }

  release(segment: Segment): void {
    const stored = segment as StoredSegment;
    if (--stored.references > 0) return;
    this.#unwritten.delete(stored);
    if (this.#used.delete(stored)) this.#usedPages -= stored.pages;
    this.#freePagesOf(stored);
  }

  #freePagesOf({ page, pages, isInCheckpoint }: StoredSegment): void {
    if (isInCheckpoint) this.#released.push({ page, pages });
    else this.#pages.release(page, pages);
  }

  writeLocation(writer: Writer, segment: Segment): void {
    const stored = segment as StoredSegment;
    const { page, length, sum } = stored;
    stored.isInCheckpoint = true;
    writer.u32(page);
    writer.u32(length);
    writer.u32(sum);
  }

  readLocation(reader: Reader): Segment {
    const segment = new StoredSegment(reader.u32(), reader.u32(), reader.u32());
    segment.isInCheckpoint = true;
    this.#pages.claim(segment.page, segment.pages);
    return this.#use(segment);
  }

  /** Frees the pages that no segment of the latest checkpoint uses. Call this after the checkpoint was read. */
  freeUnclaimed(): void {
    this.#pages.freeUnclaimed();
  }

  /** Frees all pages. Call this if the checkpoint could not be read, so that no state refers to any segment. */
  freeAll(): void {
    this.#pages = new PageAllocator(0);
    this.#released = [];
    this.#unwritten.clear();
    this.#used.clear();
    this.#usedPages = 0;
  }

  /** Resolves once all segments are written. */
  async written(): Promise<void> {
    await Promise.all(this.#writing);
  }

  /**
   * Syncs the segments, then saves a checkpoint that refers to them. Pages that were released before the call can be reused
   * afterwards. If the disk is full, changes nothing and resolves with false.
   */
  async sync(save: () => Promise<void>): Promise<boolean> {
    const released = this.#released;
    this.#released = [];
    if (!(await this.#saveCheckpoint(save))) {
      this.#released = this.#released.concat(released);
      return false;
    }
    for (const { page, pages } of released) this.#pages.release(page, pages);
    await this.#truncate();
    return true;
  }

  async #saveCheckpoint(save: () => Promise<void>): Promise<boolean> {
    await this.written();
    if (this.isFull) return false;
    try {
      await this.#synced.sync();
      await save();
      return true;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      this.isFull = true;
      return false;
    }
  }

  /** Truncates the file after the last page in use. */
  async #truncate(): Promise<void> {
    const count = this.#pages.trim();
    if (count === this.#length) return;
    this.#length = count;
    await this.#file.truncate(count * pageBytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.written().catch(() => {});
    await this.#file.close();
    await this.#synced.close();
  }
}
