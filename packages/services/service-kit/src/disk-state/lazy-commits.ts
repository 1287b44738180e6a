import type { ReplicaChanges } from "@coterie/state-machine";
import { mergeChanges } from "@coterie/state-machine/internal";
import type { Spools } from "./spools.ts";
import { logBytesMaxOf, SqliteFile } from "./sqlite-file.ts";

/** A service's state in an open file. */
export interface OpenState {
  readonly file: SqliteFile;
  /** Writes the changes, and commits the open transaction with `COMMIT; BEGIN`. */
  store(changes: ReplicaChanges): void;
  /** Closes the connections from `file.reader()` that are still open. */
  closeReaders(): void;
  /** About how many bytes have changed since the last `store`. Count at least 1 KiB for each row. */
  readonly changedBytes?: number;
  /** Removes a few rows that commands have left behind. Returns false if there were none. `store` may follow any call. */
  sweep?(): boolean;
  /** Whether there are unused rows for which no command waits. They are deleted in the background. */
  readonly hasDiscarded?: boolean;
  /** Deletes a few such rows. Returns whether some are left. */
  deleteDiscarded?(): boolean;
}

const uncommittedBytesMax = 2 * 2 ** 20;
/** Each batch of commands counts as this many bytes, so that commands without changes are committed too. */
const batchBytes = 512;
/** One step of sweeping makes at least this many calls, and then continues for this long. */
const sweepsMin = 32;
const sweepMs = 5;

/**
 * Commits many batches of commands in one transaction. The replicated log is durable, and keeps all commands since the last `sync`.
 * So a crash only costs the time to apply the open transaction again, and that is bounded by its size.
 */
export class LazyCommits {
  readonly #state: OpenState;
  #changes: Map<string, Uint8Array | null> = new Map();
  /** The number of calls to `store` since the last commit. */
  #batches = 0;
  /** Whether the open transaction has changes that no `store` covers. It cannot be committed then. */
  isApplying = false;
  #logIdentity: unknown;
  /** Whether a commit has made the write-ahead log longer since its size was read. */
  #isLogUnchecked = false;
  /** The size of the write-ahead log after the last commit; 0 after a checkpoint. */
  #logBytes = 0;
  #logBytesMax = 0;
  /** Whether a commit may have added to the log since the last complete checkpoint. */
  #hasCommitted = true;
  #preparing: Promise<void> | undefined;
  readonly #spools: Spools;
  /** Set while a batch is being finished, or while work from `between` runs. */
  #busy: Promise<void> | undefined;
  #waiting: { readonly work: () => Promise<void>; readonly done: PromiseWithResolvers<void> } | undefined;

  constructor(state: OpenState, spools: Spools) {
    this.#state = state;
    this.#spools = spools;
    this.connected();
  }

  /** Called when the file has a new connection, and so a new write-ahead log. */
  connected(): void {
    this.#logIdentity = undefined;
    this.#limitLog();
  }

  /** Called after a complete checkpoint that this class has not done. */
  checkpointed(): void {
    this.#hasCommitted = false;
  }

  #limitLog(): void {
    const { file } = this.#state;
    this.#logBytesMax = Math.floor(logBytesMaxOf(SqliteFile.diskOf(file)));
    // SQLite cuts the log to this limit when it reuses the log. So the file is larger only if its content is.
    file.exec(`PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = ${this.#logBytesMax}`);
  }

  /** Ends a batch of commands. If this returns a promise, the state must not be changed or closed until it has settled. */
  store(changes: ReplicaChanges): void | Promise<void> {
    this.#state.file.demandUsable();
    mergeChanges(this.#changes, changes);
    this.#batches++;
    this.isApplying = false;
    if (this.#busy) return this.#occupy(this.#busy.then(() => this.#finish()));
    const finishing = this.#finish();
    return finishing && this.#occupy(finishing);
  }

  #finish(): Promise<void> | undefined {
    const hasMore = this.#sweep();
    const shortening = this.#commitIfDue();
    return hasMore || shortening || this.#waiting ? this.#finishInSteps(hasMore, shortening) : undefined;
  }

  async #finishInSteps(isSweeping: boolean, shortening: Promise<unknown> | undefined): Promise<void> {
    await shortening;
    for (let hasMore = isSweeping; hasMore; await this.#commitIfDue()) {
      await SqliteFile.diskOf(this.#state.file).pause();
      this.#batches++;
      hasMore = this.#sweep();
    }
    await this.#runWaiting();
  }

  #occupy(work: Promise<void>): Promise<void> {
    const busy = work.finally(() => {
      if (this.#busy !== busy) return;
      this.#busy = undefined;
      this.#runIfIdle();
    });
    this.#busy = busy;
    return busy;
  }

  /**
   * Begins `work` between two batches. One batch may be applied while `work` awaits something, but its `store` then waits for the
   * end of `work`. Only one call may be open.
   */
  between(work: () => Promise<void>): Promise<void> {
    const done = Promise.withResolvers<void>();
    this.#waiting = { work, done };
    this.#runIfIdle();
    return done.promise;
  }

  /** Resolves a call of `between` whose work has not begun. */
  cancelWaiting(): void {
    this.#waiting?.done.resolve();
    this.#waiting = undefined;
  }

  #runIfIdle(): void {
    if (this.#waiting && !this.#busy && !this.isApplying) void this.#occupy(this.#runWaiting());
  }

  async #runWaiting(): Promise<void> {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    await waiting?.work().then(waiting.done.resolve, waiting.done.reject);
  }

  /** Makes and commits a change that belongs to no command. Does nothing if a batch has begun. */
  write(change: () => void): void {
    if (this.isApplying) return;
    change();
    this.#batches++;
    this.commit();
  }

  /** Does most of the work of the next `checkpoint`, but no batch waits for it. Begin it between two batches. */
  async prepareCheckpoint(): Promise<void> {
    const { file } = this.#state;
    this.commit();
    this.#checkLog();
    if (!this.#hasCommitted) return;
    // The reader keeps later commits out of this checkpoint.
    const reader = file.reader();
    this.#hasCommitted = false;
    this.#preparing = SqliteFile.diskOf(file)
      .checkpoint(file.path)
      .then((row) => {
        this.#hasCommitted ||= row?.busy !== 0 || row.log !== row.checkpointed;
        this.#preparing = undefined;
        reader.close();
      });
    await this.#preparing;
  }

  /**
   * Commits, and moves the write-ahead log into the file, in another thread if possible. Resolves with false if a reader or a new
   * batch keeps SQLite from reusing the log.
   */
  async checkpoint(): Promise<boolean> {
    const { file } = this.#state;
    this.commit();
    this.#checkLog();
    this.#logBytes = 0;
    file.demandInPlace();
    // Before version 3.51.3, SQLite can lose a commit that reuses the log while another thread begins a checkpoint.
    const mayBeReused = !this.#hasCommitted;
    this.#hasCommitted = false;
    const answer = mayBeReused ? undefined : await SqliteFile.diskOf(file).checkpoint(file.path);
    if (this.isApplying || this.#batches > 0) return false;
    // If the file or the disk has made the thread fail, this statement throws the error.
    const { busy, log, checkpointed } = this.#outsideTransaction(
      () => answer ?? file.get("PRAGMA wal_checkpoint(PASSIVE)")!,
    );
    this.#limitLog();
    this.#hasCommitted = busy !== 0 || log !== checkpointed;
    return !this.#hasCommitted;
  }

  /** Like `checkpoint`, and then cuts the log's file to nothing. */
  async emptyLog(): Promise<void> {
    if ((await this.checkpoint()) && !this.isApplying && this.#batches === 0)
      this.#outsideTransaction(() => this.#state.file.get("PRAGMA wal_checkpoint(TRUNCATE)"));
  }

  /** SQLite reuses the write-ahead log only in a transaction that has begun after the checkpoint. */
  #outsideTransaction<Result>(work: () => Result): Result {
    this.#state.file.exec("COMMIT");
    try {
      return work();
    } finally {
      this.#state.file.exec("BEGIN");
    }
  }

  /** Returns true if the time was too short. */
  #sweep(): boolean {
    for (let i = 0; i < sweepsMin; i++) if (!this.#state.sweep?.()) return false;
    const disk = SqliteFile.diskOf(this.#state.file);
    for (const end = disk.workTime() + sweepMs; this.#state.sweep?.();)
      if (disk.workTime() >= end) return true;
    return false;
  }

  /** Returns a promise if the next change must wait, because the write-ahead log is too long. */
  #commitIfDue(): Promise<unknown> | undefined {
    const { file, changedBytes = 0 } = this.#state;
    if (
      changedBytes + this.#batches * batchBytes >=
      (SqliteFile.diskOf(file).commitBytes ?? uncommittedBytesMax)
    )
      this.commit();
    this.#checkLog();
    if (this.#logBytes <= this.#logBytesMax) return undefined;
    if (this.#preparing) return this.#logBytes > 2 * this.#logBytesMax ? this.#preparing : undefined;
    return SqliteFile.readersOf(file).size > 0 ? this.#spools.relieve(this.#logBytes) : this.checkpoint();
  }

  #checkLog(): void {
    if (!this.#isLogUnchecked) return;
    const { file } = this.#state;
    this.#isLogUnchecked = false;
    const log = SqliteFile.diskOf(file).stat(`${file.path}-wal`);
    this.#logIdentity ??= log?.identity;
    // A checkpoint opens the log by its name.
    if (!log || log.identity !== this.#logIdentity)
      throw file.damaged("its write-ahead log was deleted or replaced while the node was running");
    this.#logBytes = log.size;
  }

  /** Commits all stored batches. Throws if there are some, and a further batch has begun. */
  commit(): void {
    if (this.#batches === 0) return;
    if (this.isApplying)
      throw new Error("A state on disk was synced or copied before its changes were stored.");
    this.#state.store(this.#changes);
    this.#changes = new Map();
    this.#batches = 0;
    this.#isLogUnchecked = true;
    this.#hasCommitted = true;
  }
}
