import { dirname } from "node:path";
import { errorText, type Host } from "@coterie/node-kit";
import type { Cancel, Clock, StateDisk } from "@coterie/ports";
import { DiskError, DiskFullError } from "@coterie/storage/errors";
import { FileRebuild } from "./file-rebuild.ts";
import type { LazyCommits, OpenState } from "./lazy-commits.ts";
import { type FileErrors, freeBytesAt, logBytesMaxOf, SqliteFile } from "./sqlite-file.ts";

export type ShrinkerHost = Pick<Host, "clock" | "warn"> & Partial<Pick<Host, "fail">>;

export interface ShrinkerParts {
  readonly host: ShrinkerHost;
  readonly state: OpenState;
  readonly commits: LazyCommits;
  readonly errors: FileErrors;
  /** Where a rebuilt file is written. */
  readonly newPath: string;
  /** Replaces the file with the rebuilt one, which has the same rows. */
  readonly useRebuilt: () => void;
}

/** The shrinker looks at a file this long after a change, and after a failure. */
const lookMs = 1_000;
const retryMs = 10_000;
/** A state that has stored more batches since the last look is busy, and may soon need its free pages again. */
const quietBatchesMax = 20;
const stepMs = 4;
const pagesAtOnce = 8;
/** One step makes the write-ahead log grow by about this much at most. */
const stepBytesMax = 2 ** 20;
/** Shrinking needs this much room for the write-ahead log. */
const roomBytesMin = 262_144;
/** SQLite searches its list of free pages for each page that it gives back. With a longer list, a rebuild is faster. */
const longListBytes = 2 ** 28;

/** The nodes, identified by their clocks, in which a file is shrinking. The steps of many shards would add up to a stall. */
const shrinking: WeakSet<Clock> = new WeakSet();

/** Gives the unused space of a file and of its write-ahead log back, in short steps between batches of commands. */
export class Shrinker {
  readonly #parts: ShrinkerParts;
  readonly #file: SqliteFile;
  readonly #disk: StateDisk;
  #cancel: Cancel | undefined;
  #running: Promise<void> | undefined;
  #batches = 0;
  /** The largest size of the file since it was opened or rebuilt. */
  #peakBytes = 0;
  #isStopped = false;
  #hasWarned = false;

  constructor(parts: ShrinkerParts) {
    this.#parts = parts;
    this.#file = parts.state.file;
    this.#disk = SqliteFile.diskOf(this.#file);
    this.#lookIn(lookMs);
  }

  /** Called for each batch of commands. */
  stored(): void {
    this.#batches++;
    this.#isStopped = false;
    this.#lookIn(lookMs);
  }

  /** Stops until the next batch. If this returns a promise, the files are in use until it resolves. */
  stop(): Promise<void> | undefined {
    this.#isStopped = true;
    this.#cancel?.();
    this.#cancel = undefined;
    this.#parts.commits.cancelWaiting();
    return this.#running;
  }

  #lookIn(ms: number): void {
    if (this.#cancel || this.#running || this.#isStopped) return;
    const { clock } = this.#parts.host;
    this.#cancel = clock.wake(clock.now() + ms, () => {
      this.#cancel = undefined;
      if (shrinking.has(clock)) return this.#lookIn(lookMs / 10);
      shrinking.add(clock);
      this.#running = this.#look()
        .catch((error: unknown) => this.#failed(error))
        .then((nextMs) => {
          shrinking.delete(clock);
          this.#running = undefined;
          if (nextMs !== undefined || this.#batches > 0) this.#lookIn(nextMs ?? lookMs);
        });
    });
  }

  #failed(error: unknown): number | undefined {
    if (this.#isStopped || this.#file.isDamaged) return undefined;
    if (!this.#hasWarned)
      this.#parts.host.warn(`${this.#file.path} cannot give its unused space back yet. ${errorText(error)}`);
    this.#hasWarned = true;
    return retryMs;
  }

  /** Resolves with the time until the next look, if that must not wait for a change. */
  async #look(): Promise<number | undefined> {
    const { commits, state } = this.#parts;
    const isQuiet = this.#batches <= quietBatchesMax;
    this.#batches = 0;
    // A reader keeps all pages in use.
    if (this.#hasReaders) return lookMs;
    if (state.hasDiscarded) await this.#writeInSteps(() => state.deleteDiscarded!());
    const hasShrunk = await this.#shrink(isQuiet);
    const logMax = logBytesMaxOf(this.#disk);
    const quietLogMax = Math.min(logMax, Math.max(this.#bytesOf("page_count"), logMax) / 8);
    if (hasShrunk || (isQuiet && this.#logBytes > quietLogMax)) {
      await this.#prepareCheckpoint();
      await this.#between(() => commits.emptyLog());
    }
    this.#hasWarned = false;
    return isQuiet && !hasShrunk && !this.#hasReaders ? undefined : lookMs;
  }

  get #hasReaders(): boolean {
    return SqliteFile.readersOf(this.#file).size > 0;
  }

  get #logBytes(): number {
    return this.#disk.stat(`${this.#file.path}-wal`)?.size ?? 0;
  }

  #pragma(name: string): number {
    return Number(this.#file.get(`PRAGMA ${name}`)![name]);
  }

  #bytesOf(count: "page_count" | "freelist_count"): number {
    return this.#pragma(count) * this.#pragma("page_size");
  }

  async #between(work: () => Promise<void>): Promise<void> {
    if (!this.#isStopped) await this.#parts.commits.between(work);
    await this.#disk.pause();
  }

  async #prepareCheckpoint(): Promise<void> {
    let preparing: Promise<void> | undefined;
    await this.#between(async () => {
      preparing = this.#parts.commits.prepareCheckpoint();
      // The error is thrown below.
      preparing.catch(() => {});
    });
    await preparing;
  }

  /** Repeats `work` for the time of one step. Returns false once `work` does. */
  #step(work: () => boolean, countMax: number = Number.POSITIVE_INFINITY): boolean {
    const end = this.#disk.workTime() + stepMs;
    for (let count = 1; work(); count++) if (count >= countMax || this.#disk.workTime() >= end) return true;
    return false;
  }

  /** Returns false if it is not worth the work. */
  async #shrink(isQuiet: boolean): Promise<boolean> {
    const [all, free] = [this.#bytesOf("page_count"), this.#bytesOf("freelist_count")];
    const [used, logMax] = [all - free, logBytesMaxOf(this.#disk)];
    const hasTooMuch = free > (isQuiet ? Math.max(all / 16, logMax / 32) : Math.max(all / 4, 2 * logMax));
    // Files that were created without `auto_vacuum` cannot move their pages.
    const canVacuum = this.#pragma("auto_vacuum") !== 0;
    const peak = Math.max(this.#peakBytes, all);
    this.#peakBytes = peak;
    // SQLite merges only pages that are less than a third full. A file below a fifth of its peak is small enough anyway.
    const mayBeSparse = isQuiet && peak > logMax && used > peak / 5 && used < peak / 2.5;
    const wantsRebuild = canVacuum
      ? mayBeSparse || free > Math.max(longListBytes, used)
      : hasTooMuch && free > all / 3;
    if (wantsRebuild && this.#disk.renameNow) {
      // A rebuild that is not necessary leaves room for other copies.
      const neededBytes = (canVacuum ? 2 : 1) * (used + logMax);
      if ((await freeBytesAt(this.#file)) >= neededBytes) return this.#rebuild().then(() => true);
      if (!canVacuum) throw lackOfRoom(neededBytes);
    }
    if (!canVacuum || !hasTooMuch) return false;
    await this.#writeInSteps(() => this.#vacuum());
    return true;
  }

  #vacuum(): boolean {
    // SQLite returns a row for each page.
    return this.#file.all(`PRAGMA incremental_vacuum(${pagesAtOnce})`).length === pagesAtOnce;
  }

  /** Calls `write`, which changes a few pages, until it returns false. */
  async #writeInSteps(write: () => boolean): Promise<void> {
    const { commits } = this.#parts;
    const callBytes = 2 * pagesAtOnce * this.#pragma("page_size");
    for (let hasMore = true; hasMore && !this.#isStopped && !this.#hasReaders;) {
      const free = await freeBytesAt(this.#file);
      const room = free + this.#logBytes;
      if (room < roomBytesMin) throw lackOfRoom(roomBytesMin);
      await this.#between(async () => {
        // On a full disk, each step reuses the log, and the file shrinks at each checkpoint.
        if (free < 4 * stepBytesMax && !(await commits.checkpoint())) return;
        commits.write(() => {
          hasMore = this.#step(write, Math.min(stepBytesMax, room / 4) / callBytes);
        });
      });
      if (this.#logBytes <= logBytesMaxOf(this.#disk)) continue;
      await this.#prepareCheckpoint();
      await this.#between(async () => void (await commits.checkpoint()));
    }
  }

  async #rebuild(): Promise<void> {
    const { newPath, errors } = this.#parts;
    const rebuild = new FileRebuild(this.#file, newPath, errors);
    const logMax = logBytesMaxOf(this.#disk);
    try {
      await this.#disk.remove(newPath);
      await rebuild.open();
      for (let synced = 0; !rebuild.isScanned && !this.#isStopped;) {
        await this.#between(async () => {
          await this.#copyChanges(rebuild);
          this.#step(() => rebuild.copyRow());
        });
        if (rebuild.bytes - synced < logMax / 2) continue;
        synced = rebuild.bytes;
        await this.#disk.syncFile(newPath);
        if ((await freeBytesAt(this.#file)) < logMax / 2) throw lackOfRoom(rebuild.bytes + logMax);
      }
      rebuild.seal();
      await this.#disk.syncFile(newPath);
      await this.#prepareCheckpoint();
      for (let isDone = false; !isDone && !this.#isStopped && !this.#hasReaders;)
        await this.#between(async () => {
          // A batch that has spoiled the first attempt waits for this work, so none can spoil the second.
          isDone = (await this.#switchTo(rebuild)) || (await this.#switchTo(rebuild));
        });
    } finally {
      try {
        rebuild.end();
      } finally {
        await this.#disk.remove(newPath);
      }
    }
  }

  async #copyChanges(rebuild: FileRebuild): Promise<void> {
    while (!this.#isStopped && this.#step(() => rebuild.copyChange())) await this.#disk.pause();
  }

  /** Both files have the same rows and the log is durably empty, so a crash may leave either. Returns false if commands came between. */
  async #switchTo(rebuild: FileRebuild): Promise<boolean> {
    const { commits, newPath, useRebuilt } = this.#parts;
    const { path } = this.#file;
    if (commits.isApplying || this.#isStopped) return false;
    const batches = this.#batches;
    await commits.emptyLog();
    await rebuild.open();
    await this.#copyChanges(rebuild);
    rebuild.seal();
    await this.#disk.syncFile(newPath);
    await this.#disk.syncFile(`${path}-wal`);
    if (commits.isApplying || this.#batches !== batches || this.#isStopped || this.#hasReaders) return false;
    if (this.#logBytes > 0) throw new DiskError("Another connection is reading the file.");
    useRebuilt();
    this.#peakBytes = 0;
    await this.#disk.syncFolder(dirname(path));
    return true;
  }
}

function lackOfRoom(bytes: number): Error {
  return new DiskFullError(
    `That needs ${Math.ceil(bytes / 2 ** 20)} MiB of free space. Delete more data, or free some space.`,
  );
}
