import { BusyError } from "@coterie/node-kit";
import type { StateDisk, StateWriter } from "@coterie/ports";
import { crc32 } from "@coterie/storage";
import { DiskFullError } from "@coterie/storage/errors";
import { readerErrorOf } from "./sqlite-errors.ts";
import { freeBytesAt, logBytesMaxOf, SqliteFile } from "./sqlite-file.ts";

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** All spools of a state have at most this many files together. A start looks for each of their names. */
const filesMax = 256;
/** One step spools about this many bytes, or for this long. */
const stepBytes = 262_144;
const stepMs = 4;

/** One file of a spool. It is removed once it has been read. */
interface Segment {
  readonly path: string;
  readonly writer: StateWriter;
  readonly capacity: number;
  readonly unread: { readonly at: number; readonly length: number; readonly checksum: number }[];
  bytes: number;
}

/**
 * The copies of a state that are being read. SQLite cannot reuse its write-ahead log while a copy has a connection. So once the log
 * is long, the rest of each copy is spooled to files, and its receiver continues from there at its own pace.
 */
export class Spools {
  readonly #disk: StateDisk;
  readonly #freePaths: string[];
  readonly #spools: Set<Spool> = new Set();
  #step: Promise<void> | undefined;

  constructor(disk: StateDisk, path: string) {
    this.#disk = disk;
    this.#freePaths = Array.from({ length: filesMax }, (_, i) => `${path}-spool-${filesMax - i}`);
  }

  async removeLeftovers(): Promise<void> {
    for (const path of this.#freePaths.filter((one) => this.#disk.stat(one))) await this.#disk.remove(path);
  }

  /** Takes over a copy, and the connection that it has just opened with `file.reader()`. */
  add<Source extends Chunks>(file: SqliteFile, chunks: Source): Source & AsyncIterable<Uint8Array> {
    const reader = [...SqliteFile.readersOf(file)].at(-1)!;
    const spool: Spool = new Spool(reader, chunks, this.#freePaths, () => this.#spools.delete(spool));
    this.#spools.add(spool);
    const direct = (): Iterator<Uint8Array> => {
      if (spool.hasBegun) throw new Error("A copy that was spooled must be read with for await.");
      this.#spools.delete(spool);
      return (chunks as Iterable<Uint8Array>)[Symbol.iterator]();
    };
    return {
      [Symbol.asyncIterator]: () => spool,
      ...(Symbol.iterator in chunks && { [Symbol.iterator]: direct }),
    } as unknown as Source & AsyncIterable<Uint8Array>;
  }

  /**
   * Called while readers hold back a log of this size. Returns a promise if the writer must wait for the spools. So the log stays
   * within four times its usual limit plus half of what a copy has read, and writes slow down before they would stop.
   */
  relieve(logBytes: number): Promise<void> | undefined {
    if (logBytes <= 2 * logBytesMaxOf(this.#disk)) return undefined;
    this.#spoolAll();
    return this.#exceeds(logBytes, 3) ? this.#catchUp(logBytes) : undefined;
  }

  get #connected(): Spool[] {
    return [...this.#spools].filter(({ isConnected }) => isConnected);
  }

  #exceeds(logBytes: number, factor: number): boolean {
    const read = Math.max(0, ...this.#connected.map(({ readBytes }) => readBytes));
    return this.#step !== undefined && logBytes > factor * logBytesMaxOf(this.#disk) + read / 2;
  }

  async #catchUp(logBytes: number): Promise<void> {
    do await this.#step;
    while (this.#exceeds(logBytes, 4));
  }

  #spoolAll(): void {
    this.#step ??= this.#connected[0]?.step().then(() => {
      this.#step = undefined;
      this.#spoolAll();
    });
  }

  /** Ends all copies, and removes their files. Returns undefined if there are none. */
  close(): Promise<unknown> | undefined {
    if (this.#spools.size === 0) return undefined;
    const error = new BusyError(
      "The state was closed while a copy of it was being read. Start the copy again.",
    );
    return Promise.all([...this.#spools].map((spool) => spool.end(error))).then(() => this.close());
  }
}

/** Passes on the chunks of one copy: first those that `step` has written to files, then those of the source. */
class Spool implements AsyncIterator<Uint8Array> {
  readonly #reader: SqliteFile;
  readonly #disk: StateDisk;
  readonly #source: Iterator<Uint8Array> | AsyncIterator<Uint8Array>;
  readonly #freePaths: string[];
  readonly #onEnd: () => void;
  readonly #segments: Segment[] = [];
  /** The receiver and `step` take turns. */
  #turn: Promise<unknown> = Promise.resolve();
  #failure: unknown;
  /** How much the source has returned. */
  readBytes = 0;
  hasBegun = false;

  constructor(reader: SqliteFile, chunks: Chunks, freePaths: string[], onEnd: () => void) {
    this.#reader = reader;
    this.#disk = SqliteFile.diskOf(reader);
    this.#source =
      Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
    this.#freePaths = freePaths;
    this.#onEnd = onEnd;
  }

  get isConnected(): boolean {
    return this.#reader.isOpen;
  }

  /** A failure ends the copy, and its receiver gets the error. */
  #inTurn<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    this.hasBegun = true;
    const turn = this.#turn.then(work).catch((error: unknown) => this.#end(readerErrorOf(error)));
    this.#turn = turn;
    return turn;
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    const value = await this.#inTurn(async () => {
      if (this.#segments.length > 0) return this.#readSpooled();
      return (await this.#readSource()) ?? this.#end();
    });
    if (this.#failure) throw this.#failure;
    return value ? { value } : { done: true, value };
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    return { done: true, value: await this.end() };
  }

  async #readSource(): Promise<Uint8Array | undefined> {
    const { done, value } = await this.#source.next();
    if (done) this.#reader.close();
    else this.readBytes += value.length;
    return done ? undefined : value;
  }

  async #readSpooled(): Promise<Uint8Array> {
    const { path, unread } = this.#segments[0]!;
    const { at, length, checksum } = unread.shift()!;
    const [file, chunk] = [this.#disk.openReader(path), Buffer.alloc(length)];
    try {
      for (let [filled, count] = [0, 1]; filled < length && count > 0; filled += count)
        count = await file.read(at + filled, chunk.subarray(filled));
    } finally {
      file.close();
    }
    if (crc32(chunk) !== checksum)
      throw new BusyError(`${path} has changed. Start the copy again, and check the disk.`);
    if (unread.length === 0) await this.#removeFirst();
    return chunk;
  }

  /** Moves the next chunks from the source to a file. */
  step(): Promise<void> {
    return this.#inTurn(async () => {
      const chunks: Uint8Array[] = [];
      const [bytesEnd, timeEnd] = [this.readBytes + stepBytes, this.#disk.workTime() + stepMs];
      do {
        const chunk = await this.#readSource();
        if (chunk) chunks.push(chunk);
      } while (this.isConnected && this.readBytes < bytesEnd && this.#disk.workTime() < timeEnd);
      if (chunks.length > 0) await this.#write(Buffer.concat(chunks));
    });
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const last = this.#segments.at(-1);
    const segment = last && last.bytes < last.capacity ? last : await this.#addSegment();
    await segment.writer.write(bytes);
    segment.unread.push({ at: segment.bytes, length: bytes.length, checksum: crc32(bytes) });
    segment.bytes += bytes.length;
  }

  async #addSegment(): Promise<Segment> {
    const logBytes = logBytesMaxOf(this.#disk);
    const capacity = Math.max(logBytes, this.#segments.reduce((sum, { bytes }) => sum + bytes, 0) / 4);
    const what = `A copy of ${this.#reader.path} was ended, because its receiver is slow`;
    if ((await freeBytesAt(this.#reader)) < capacity + 2 * logBytes)
      throw new DiskFullError(`${what}, and the disk has no room for the rest. Free some space.`);
    const path = this.#freePaths.pop();
    if (path === undefined) throw new BusyError(`${what}, and too many copies wait. Read fewer at a time.`);
    const writer = await this.#disk.openWriter(path).catch((error: unknown) => {
      this.#freePaths.push(path);
      throw error;
    });
    this.#segments.push({ path, writer, capacity, unread: [], bytes: 0 });
    return this.#segments.at(-1)!;
  }

  async #removeFirst(): Promise<void> {
    const { path, writer } = this.#segments.shift()!;
    // If the file remains, the next spool or the next start removes it.
    await writer
      .close()
      .finally(() => this.#disk.remove(path))
      .catch(() => {});
    this.#freePaths.push(path);
  }

  end(failure?: Error): Promise<undefined> {
    return this.#inTurn(() => this.#end(failure));
  }

  async #end(failure?: unknown): Promise<undefined> {
    this.#failure ??= failure;
    // A generator that has not begun would not close its connection.
    this.#reader.close();
    await this.#source.return?.();
    while (this.#segments.length > 0) await this.#removeFirst();
    this.#onEnd();
  }
}
