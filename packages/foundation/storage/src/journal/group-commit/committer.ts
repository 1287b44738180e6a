import type { Disk, DiskFile } from "@coterie/ports";
import {
  InvalidOptionError,
  JournalClosedError,
  JournalFailedError,
  JournalFullError,
  JournalOverloadedError,
  RecordTooLargeError,
} from "../../errors.ts";
import { encodeMark, frameBytes, identityHash, recordHeaderBytes, segmentHeaderBytes } from "../format.ts";
import type { JournalSettings } from "../options.ts";
import { copiedBytesOf, isValidRecord, type NewRecord, recordLength } from "../record-parts.ts";
import type { Tail } from "../recovery/recovery.ts";
import type { ExtentFile } from "../segments/extent.ts";
import type { Excerpt, RecordPlace } from "../segments/read.ts";
import type { Segment } from "../segments/segment.ts";
import { Segments } from "../segments/segments.ts";
import type { FolderWriter } from "../single-writer.ts";
import { Batch } from "./batch.ts";
import { MarkTimer } from "./mark-timer.ts";
import { SyncTimes } from "./sync-times.ts";

/** The number of microtasks within which the callers of finished appends usually append again. */
const idleTurns = 8;

/**
 * Implements `Journal` with group commit: all records appended while the disk is busy are written together, with one sync. Up
 * to `writesMax` writes are in progress at a time, and appends resolve in the order of the calls. After a failed write, no
 * further append resolves: the operating system reports a lost write only once, and possibly to the sync of another write.
 */
export class GroupCommitter implements FolderWriter {
  readonly #disk: Disk;
  readonly #settings: JournalSettings;
  readonly #identity: number;
  readonly #segments: Segments;
  #segment: Segment;
  /** Handles of the current segment, one for each concurrent write, because an open file does one operation at a time. */
  readonly #files: DiskFile[];
  readonly #syncs: SyncTimes;
  /** The number of writes so far. Writes use the files in turn. */
  #writes = 0;
  /** The offset of the next record in the segment file. */
  #offset: number;
  /** Everything before this position is durable. The position never decreases. */
  #durable: number;
  /** Whether the last record is a mark that says how far the journal is durable. */
  #marked: boolean;
  /** The write of the last mark, until the next write has waited for it. */
  #marking: Promise<void> | undefined;
  readonly #markTimer: MarkTimer | undefined;
  #filling: Batch = new Batch();
  /** Batches that are being written, oldest first. */
  #writing: Batch[] = [];
  /** Empty batches, for reuse. */
  readonly #spare: Batch[] = [];
  /** Resolves once the appends of all writes so far have been resolved or rejected. */
  #answered: Promise<void> = Promise.resolve();
  #unanswered = 0;
  /** Wakes `#run` when a write has finished, or when there are records for a free file. */
  #wake: () => void = () => {};
  /** Whether the next write goes to a new segment. */
  #rolls = false;
  #running: Promise<void> | undefined;
  #failure: JournalFailedError | undefined;
  /** Whether a write has failed. After that, the success of other writes no longer proves that their records are durable. */
  #isBroken = false;
  readonly #closed: () => void;
  #closing: Promise<void> | undefined;
  /** The last four calls of `pick`. A new call waits for the oldest, because each may begin a thousand reads. */
  readonly #picks: Promise<void>[] = new Array(4).fill(Promise.resolve());
  readonly #counts = { appends: 0, records: 0, bytes: 0 };

  /** Continues a journal after its tail. `files` are open for the tail's segment; `closed` is called when they are closed. */
  constructor(
    disk: Disk,
    settings: JournalSettings,
    tail: Tail & { readonly extent: ExtentFile | undefined },
    files: DiskFile[],
    closed: () => void,
  ) {
    this.#disk = disk;
    this.#settings = settings;
    this.#identity = identityHash(settings.identity);
    this.#segments = new Segments(disk, settings, tail.used, tail.extent);
    this.#segment = tail.segment;
    this.#files = files;
    this.#syncs = new SyncTimes(settings.now);
    this.#offset = tail.offset;
    this.#durable = tail.segment.base + tail.offset;
    this.#marked = tail.marked;
    this.#closed = closed;
    this.#markTimer = settings.clock && new MarkTimer(settings.clock, () => this.#mark());
    this.#mark();
  }

  get start(): number {
    return this.#segments.start;
  }

  get end(): number {
    return this.#durable;
  }

  get pendingBytes(): number {
    let bytes = this.#filling.pendingBytes;
    for (const batch of this.#writing) bytes += batch.pendingBytes;
    return bytes;
  }

  append(given: readonly NewRecord[]): Promise<number> {
    let records: readonly NewRecord[];
    let bytes: number;
    try {
      this.#demandOpen();
      // The records are read twice, and an iterator would be empty the second time.
      records = Array.isArray(given) ? given : [...given];
      bytes = this.#demandRoom(records);
    } catch (error) {
      return Promise.reject(error);
    }
    this.#counts.appends++;
    this.#counts.records += records.length;
    const durable = this.#filling.add(records, bytes);
    if (this.#running === undefined) this.#running = this.#run();
    else if (this.#hasFreeFile) this.#wake();
    return durable;
  }

  /** Returns how many bytes the records take in a batch's buffer. Throws if a record is invalid or exceeds a limit. */
  #demandRoom(records: readonly NewRecord[]): number {
    const { recordBytesMax, pendingBytesMax } = this.#settings;
    const { pendingBytes } = this;
    let bytes = 0;
    let lentBytes = 0;
    let longest = 0;
    for (const record of records) {
      if (!isValidRecord(record))
        throw new InvalidOptionError(
          "append takes an array, and each record must be a Uint8Array, or have its lent parts in order within its bytes",
        );
      const length = recordLength(record);
      bytes += frameBytes(length);
      lentBytes += length - copiedBytesOf(record).length;
      longest = Math.max(longest, length);
    }
    if (longest > recordBytesMax)
      throw new RecordTooLargeError(
        `a record of ${longest} bytes is longer than recordBytesMax, ${recordBytesMax}`,
      );
    if (pendingBytes + bytes > pendingBytesMax)
      throw new JournalOverloadedError(
        `${pendingBytes} bytes are waiting, and ${bytes} more would exceed pendingBytesMax, ${pendingBytesMax}: await earlier appends first`,
      );
    return bytes - lentBytes;
  }

  async read(position: number, bytesMax: number): Promise<Excerpt | undefined> {
    if (this.#closing) throw new JournalClosedError();
    const end = this.#durable;
    for (let at = position; ;) {
      if (at >= end) return { records: [], next: at };
      const excerpt = await this.#segments.read(at, bytesMax);
      if (excerpt === undefined || excerpt.records.length > 0) return excerpt;
      // An empty last segment must not be skipped, because the next records go there.
      at = Math.min(excerpt.next, end);
    }
  }

  pick(places: readonly RecordPlace[]): Promise<Uint8Array[] | undefined> {
    const picked = this.#picks.shift()!.then(() => {
      if (this.#closing) throw new JournalClosedError();
      return places.length === 0 ? [] : this.#segments.pick(places);
    });
    const ended = (): void => {};
    this.#picks.push(picked.then(ended, ended));
    return picked;
  }

  async *verify(): AsyncIterable<number> {
    this.#demandOpen();
    for await (const bytes of this.#segments.verify(this.#durable)) {
      yield bytes;
      if (this.#closing) return;
    }
  }

  async roll(): Promise<number> {
    this.#rolls = true;
    await this.append([]);
    return this.#segment.base;
  }

  async trim(position: number): Promise<void> {
    this.#demandOpen();
    if (!Number.isSafeInteger(position) || position < 0)
      throw new InvalidOptionError(`a position must be a safe integer of at least 0, not ${position}`);
    await this.#segments.trim(position);
  }

  metrics(): Readonly<Record<string, number>> {
    const { pendingBytes } = this;
    return { ...this.#counts, ...this.#syncs.metrics(), segments: this.#segments.count, pendingBytes };
  }

  async retire(): Promise<void> {
    if (!this.#closing)
      this.#fail(new Error("it was opened again in this process, and only the last one opened may write"));
    this.#segments.stopWaiting();
    await this.#running;
    this.#markTimer?.stop();
    await this.#marking?.catch(() => {});
    await this.#segments.close();
    await this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#segments.stopWaiting();
    await this.#running;
    await this.#answered;
    this.#markTimer?.stop();
    this.#mark();
    await this.#segments.close();
    try {
      await this.#marking;
      if (!this.#failure) await this.#files[0]!.sync();
    } catch {
      // The error can be ignored. All appends have been resolved or rejected, so at most a mark is lost.
    }
    for (const file of this.#files) await file.close();
    this.#closed();
  }

  #demandOpen(): void {
    if (this.#failure) throw this.#failure;
    if (this.#closing) throw new JournalClosedError();
  }

  /** A node that notices a full disk early still has room for the records that let it trim. Many journals never fill one segment. */
  get #needsNext(): boolean {
    const { base, bytes } = this.#segment;
    return this.#offset > bytes / 2 || (base > 0 && this.#settings.room !== undefined);
  }

  get #hasFreeFile(): boolean {
    return this.#writing.length < this.#files.length;
  }

  /** Starts writes until there are no more records and all writes have finished. */
  async #run(): Promise<void> {
    // All appends of this turn of the event loop go in the first batch.
    await null;
    for (let turns = 0; ;)
      if (!this.#filling.empty && this.#hasFreeFile) {
        await this.#begin();
        turns = 0;
      } else if (this.#writing.length > 0)
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      else if (this.#markTimer === undefined && turns++ < idleTurns) await null;
      else break;
    this.#running = undefined;
    if (this.#markTimer === undefined) this.#mark();
    else if (!this.#marked) this.#markTimer.request();
  }

  /** Starts writing all pending records, into several segments if necessary. */
  async #begin(): Promise<void> {
    const batch = this.#filling;
    this.#filling = this.#spare.pop() ?? new Batch();
    this.#writing.push(batch);
    try {
      // Recovery would not find a record after a mark that was never written, so the mark must have been written first.
      if (this.#marking !== undefined) await this.#marking;
      this.#marking = undefined;
      if (this.#rolls) {
        await this.#advance(batch.length);
        if (batch.length === 0) await this.#keepEmptySegment();
      }
      for (let from = 0; ; await this.#advance(batch.length - from)) {
        // There must always be room for a mark after the last record.
        const room = this.#segment.bytes - this.#offset - recordHeaderBytes;
        const position = this.#segment.base + this.#offset;
        const to = batch.seal(from, room, position, this.#durable, this.#identity);
        if (to > from || to === batch.length) this.#answered = this.#write(batch, from, to, this.#answered);
        if (to === batch.length) return;
        from = to;
      }
    } catch (error) {
      this.#rejectAll(error as Error);
    }
  }

  /** Writes and syncs a part of a batch. The appends of this part resolve only after `earlier` has resolved. */
  async #write(batch: Batch, from: number, to: number, earlier: Promise<void>): Promise<void> {
    const offset = this.#offset;
    const end = this.#segment.base + offset + to - from;
    this.#unanswered++;
    if (to > from) {
      const file = this.#files[this.#writes++ % this.#files.length]!;
      this.#offset += to - from;
      this.#marked = false;
      const chunks = batch.chunks(from, to);
      const begun = this.#syncs.begin();
      let synced: Promise<void> | undefined;
      try {
        try {
          const written = file.write(offset, chunks);
          synced = file.sync();
          await Promise.all([written, synced]);
          this.#syncs.end(begun, true);
        } catch (error) {
          this.#syncs.end(begun, false);
          // A failed sync is final.
          await synced;
          await this.#segments.writeAgain(error, () => file.write(offset, chunks));
          await file.sync();
        }
        this.#counts.bytes += to - from;
        if (this.#needsNext && !this.#isBroken) this.#segments.prepare();
      } catch (error) {
        this.#rejectAll(error as Error);
      }
    }
    if (this.#unanswered > 1) await earlier;
    this.#unanswered--;
    if (this.#isBroken) return;
    // If nothing was written, a mark before `end` may not be durable.
    if (to > from) {
      this.#durable = end;
      this.#segments.extend(end);
    }
    batch.settle(from, to, end - (to - from));
    if (to < batch.length) return;
    this.#writing.shift();
    batch.clear();
    this.#spare.push(batch);
    this.#wake();
  }

  /** Switches to the next segment, once all writes to the current one have finished. */
  async #advance(recordBytes: number): Promise<void> {
    if (this.#unanswered > 0) await this.#answered;
    if (this.#isBroken) throw this.#failure!;
    this.#rolls = false;
    if (this.#offset === segmentHeaderBytes) await this.#keepEmptySegment();
    const next = await this.#segments.advance(segmentHeaderBytes + recordBytes + recordHeaderBytes);
    for (const [i, former] of this.#files.entries()) {
      this.#files[i] = await this.#disk.open(next.path);
      await former.close();
    }
    this.#segment = next;
    this.#offset = segmentHeaderBytes;
  }

  /**
   * Writes a mark, which states that all records so far are durable (see `recovery.ts`). Does not wait until the mark is
   * durable. Only an idle journal needs marks: in a busy journal, the next record states the same.
   */
  #mark(): void {
    if (this.#running || this.#marked || this.#failure || this.#offset === segmentHeaderBytes) return;
    this.#marking = this.#writeMark();
    this.#marking.catch((cause: unknown) => this.#fail(cause as Error));
  }

  /** Recovery ends the journal before an empty segment, unless that segment contains a durable mark. */
  async #keepEmptySegment(): Promise<void> {
    await this.#writeMark();
    await this.#files[0]!.sync();
    // A record has only 32 bits for its distance to this position, which many empty segments would exceed.
    this.#durable = this.#segment.base + this.#offset;
    this.#segments.extend(this.#durable);
  }

  #writeMark(): Promise<void> {
    const offset = this.#offset;
    const mark = encodeMark(this.#segment.base + offset, this.#durable, this.#identity);
    this.#offset += mark.length;
    this.#marked = true;
    const write = (): Promise<void> => this.#files[0]!.write(offset, [mark]);
    return write().catch((error: unknown) => this.#segments.writeAgain(error, write));
  }

  #rejectAll(error: Error): void {
    const isFull = error instanceof JournalFullError;
    const reason = isFull ? error : this.#fail(error);
    this.#isBroken ||= !isFull;
    for (const batch of [...this.#writing, this.#filling]) batch.reject(reason);
    this.#writing = [];
    this.#filling = new Batch();
    this.#wake();
  }

  #fail(cause: Error): JournalFailedError {
    const where = this.#settings.folder || "the root folder";
    this.#failure ??= new JournalFailedError(
      `the journal in ${where} cannot go on, what the disk holds is unknown: ${cause.message}`,
      { cause },
    );
    return this.#failure;
  }
}
