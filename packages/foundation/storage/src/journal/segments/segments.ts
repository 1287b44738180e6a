import type { Cancel, Disk } from "@coterie/ports";
import {
  DiskFullError,
  isDamage,
  isDiskFull,
  isFileNotFound,
  JournalCorruptError,
  JournalFullError,
} from "../../errors.ts";
import { identityHash, segmentHeaderBytes } from "../format.ts";
import type { JournalSettings } from "../options.ts";
import type { ExtentFile } from "./extent.ts";
import { type Excerpt, type RecordPlace, readExcerpt, readPlaces } from "./read.ts";
import {
  createSegment,
  endOf,
  fittingBytes,
  inspectSegment,
  plannedBytes,
  type Segment,
  type UsedSegment,
} from "./segment.ts";
import { SparsePolicy } from "./sparse-policy.ts";

/** How much `verify` reads in one step. */
const verifyBytes = 256 * 1024;

/** The segments of an open journal. Reads them, creates the next segment ahead of time and removes old segments. */
export class Segments {
  readonly #disk: Disk;
  readonly #settings: JournalSettings;
  readonly #identity: number;
  readonly #extent: ExtentFile | undefined;
  /** Oldest first. Records are written to the last segment. */
  readonly #used: UsedSegment[];
  #preparing: Promise<Segment> | undefined;
  #trimming: Promise<void> = Promise.resolve();
  /** The files of segments before this position may have been removed. */
  #trimmedTo = 0;
  #isAdvancing = false;
  /** Whether `#preparing` has failed for lack of room. */
  #lacksNext = false;
  readonly #patience: AbortController = new AbortController();
  readonly #stopListening: Cancel | undefined;
  readonly #sparse: SparsePolicy;

  constructor(
    disk: Disk,
    settings: JournalSettings,
    used: readonly UsedSegment[],
    extent: ExtentFile | undefined,
  ) {
    this.#disk = disk;
    this.#settings = settings;
    this.#identity = identityHash(settings.identity);
    this.#extent = extent;
    this.#used = [...used];
    this.#sparse = new SparsePolicy(disk, settings);
    this.#stopListening = settings.room?.onShortage(() => {
      this.#sparse.forbid();
      this.#releaseNext();
    });
  }

  get start(): number {
    return this.#used[0]!.base;
  }

  get count(): number {
    return this.#used.length;
  }

  /** Called when the records of the last segment are durable up to position `end`. */
  extend(end: number): void {
    const last = this.#used.at(-1)!;
    this.#sparse.noteWrite(end - last.end);
    last.end = end;
    this.#extent?.extend(end);
  }

  /** Reads durable records of one segment, beginning at `position`. Returns `undefined` if the position was trimmed. */
  async read(position: number, bytesMax: number): Promise<Excerpt | undefined> {
    const segment = this.#used.findLast(({ base }) => base <= position);
    if (segment === undefined) return undefined;
    const from = Math.max(position, segment.base + segmentHeaderBytes);
    if (from >= segment.end) return { records: [], next: endOf(segment) };
    return this.#unlessTrimmed(segment, readExcerpt(this.#disk, segment, this.#identity, from, bytesMax));
  }

  /** Reads the first of these records, and those after it as long as they lie in the same segment. */
  async pick(places: readonly RecordPlace[]): Promise<Uint8Array[] | undefined> {
    const segment = this.#used.findLast(({ base }) => base <= places[0]!.position);
    if (segment === undefined) return undefined;
    const count = places.findIndex(({ position }) => position < segment.base || position >= segment.end);
    if (count === 0) return [];
    const within = count < 0 ? places : places.slice(0, count);
    return this.#unlessTrimmed(segment, readPlaces(this.#disk, segment, this.#identity, within));
  }

  /** Checks the segments up to position `end`. Yields the number of bytes that each step has read. */
  async *verify(end: number): AsyncIterable<number> {
    await this.#extent?.store();
    for (const segment of [...this.#used]) {
      await this.#unlessTrimmed(segment, inspectSegment(this.#disk, segment.path, this.#settings.identity));
      for (let at = segment.base + segmentHeaderBytes; at < Math.min(end, segment.end);) {
        const excerpt = await this.read(at, verifyBytes);
        if (excerpt === undefined) break;
        yield excerpt.next - at;
        at = excerpt.next;
      }
    }
  }

  async #unlessTrimmed<Result>(segment: Segment, reading: Promise<Result>): Promise<Result | undefined> {
    try {
      return await reading;
    } catch (error) {
      if (!isFileNotFound(error)) throw error;
      if (segment.base < this.#trimmedTo) return undefined;
      throw new JournalCorruptError(segment.path, 0, "the file is missing");
    }
  }

  /** Starts creating the next segment, unless that has already begun. `advance` reports any failure. */
  prepare(neededBytes: number = 0): void {
    if (this.#preparing) return;
    const bytes = this.#nextBytes(neededBytes);
    // The reserve would be larger than a journal that is still growing.
    const maySkipZeros = bytes === this.#settings.segmentBytes && this.#sparse.isWanted;
    this.#preparing = maySkipZeros
      ? this.#sparse.secureRoom().then((isSparse) => this.#make(bytes, isSparse))
      : this.#make(bytes);
    this.#preparing.catch((error: unknown) => {
      this.#lacksNext = isDiskFull(error);
      if (this.#lacksNext) this.#settings.room?.makeRoom();
    });
  }

  #nextBytes(neededBytes: number): number {
    const { segmentBytes } = this.#settings;
    const planned = plannedBytes(endOf(this.#used.at(-1)!), segmentBytes);
    return Math.max(planned, fittingBytes(neededBytes, segmentBytes));
  }

  /** Gives up the prepared segment. Its space may let a state become durable, after which the journal can be trimmed. */
  #releaseNext(): void {
    if (!this.#preparing || this.#lacksNext || this.#isAdvancing) return;
    const releasing = this.#preparing.then(async ({ path }): Promise<Segment> => {
      await this.#disk.remove(path);
      throw new DiskFullError(`${path} was removed to make room`);
    });
    this.#preparing = releasing;
    releasing.catch((error: unknown) => {
      if (this.#preparing === releasing) this.#lacksNext = isDiskFull(error);
    });
  }

  /**
   * Moves on to the next segment, for a write that needs a file of `neededBytes`. A segment that was prepared earlier may be
   * smaller. Without the option `room`, rejects with `JournalFullError` if there is no space, and may then be called again.
   */
  async advance(neededBytes: number): Promise<Segment> {
    this.#isAdvancing = true;
    this.prepare(neededBytes);
    try {
      // The segment may have been prepared long ago.
      const next = await this.#preparing!.then(({ path }) =>
        inspectSegment(this.#disk, path, this.#settings.identity),
      ).catch((error) => this.#makeAgain(error, neededBytes));
      this.#used.push({ ...next, end: next.base + segmentHeaderBytes });
      return next;
    } finally {
      this.#preparing = undefined;
      this.#isAdvancing = false;
      this.#lacksNext = false;
    }
  }

  /** Removes the segments that end at or before `position`, but never the last segment. */
  trim(position: number): Promise<void> {
    const trimmed = this.#trimming.then(async () => {
      const { base } = this.#used.find((segment) => endOf(segment) > position) ?? this.#used.at(-1)!;
      if (base === this.start) return;
      await this.#extent?.store(base);
      this.#trimmedTo = base;
      // One at a time and oldest first, because after a crash a gap would look like a lost segment.
      while (this.start < base) {
        await this.#disk.remove(this.#used[0]!.path);
        await this.#disk.syncFolder(this.#settings.folder);
        this.#used.shift();
      }
      if (!this.#lacksNext || this.#isAdvancing || !this.#settings.room) return;
      // The next write prepares a segment in the space that has become free.
      this.#preparing = undefined;
      this.#lacksNext = false;
    });
    this.#trimming = trimmed.catch(() => {});
    return trimmed;
  }

  /** A sparse segment or a copy-on-write file system needs room for each write. Throws `error` unless the journal can wait for room. */
  async writeAgain(error: unknown, write: () => Promise<void>): Promise<void> {
    const { room } = this.#settings;
    if (room === undefined || !isDiskFull(error)) throw error;
    await room.retry(write, this.#patience.signal);
  }

  /** Ends the wait for room, and all later ones. */
  stopWaiting(): void {
    this.#stopListening?.();
    this.#patience.abort();
  }

  /** Waits until no creation or removal is in progress, whether they succeeded or not. */
  async close(): Promise<void> {
    await this.#preparing?.catch(() => {});
    await this.#sparse.close();
    await this.#trimming;
    await this.#extent?.close();
  }

  /** Tries again if the prepared segment is damaged, or if the disk was full: there may be space now. */
  async #makeAgain(error: unknown, neededBytes: number): Promise<Segment> {
    if (!isDiskFull(error) && !isDamage(error) && !isFileNotFound(error)) throw error;
    const { room, segmentBytes } = this.#settings;
    const bytes = this.#nextBytes(neededBytes);
    const small = fittingBytes(neededBytes, segmentBytes);
    try {
      if (room === undefined) return await this.#make(bytes);
      return await room.retry(() => this.#make(isDiskFull(error) ? small : bytes), this.#patience.signal);
    } catch (cause) {
      if (!isDiskFull(cause)) throw cause;
      throw new JournalFullError(
        `the disk has no space for another segment of ${bytes} bytes, and earlier records are safe: ${(cause as Error).message}`,
        { cause },
      );
    }
  }

  #make(bytes: number, isSparse: boolean = false): Promise<Segment> {
    const { folder, identity } = this.#settings;
    return createSegment(this.#disk, folder, { base: endOf(this.#used.at(-1)!), bytes, identity }, isSparse);
  }
}
