import { mergeChanges, type ReplicaChanges } from "@coterie/state-machine";
import { SqliteFile } from "./sqlite-file.ts";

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
}

const uncommittedBytesMax = 2 * 2 ** 20;
/** Each batch of commands counts as this many bytes, so that commands without changes are committed too. */
const batchBytes = 512;
/** A longer write-ahead log is moved into the file. */
const logBytesMax = 8 * 2 ** 20;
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
  readonly #logBytesMax: number;
  #checkpointAt: number;

  constructor(state: OpenState) {
    this.#state = state;
    this.#logBytesMax = SqliteFile.diskOf(state.file).checkpointBytes ?? logBytesMax;
    this.#checkpointAt = this.#logBytesMax;
    // SQLite cuts the log to this limit when it reuses the log. So the file is larger only if its content is.
    state.file.exec(`PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = ${this.#logBytesMax}`);
  }

  /** Ends a batch of commands. If this returns a promise, the state must not be changed or closed until it has settled. */
  store(changes: ReplicaChanges): void | Promise<void> {
    this.#state.file.demandUsable();
    mergeChanges(this.#changes, changes);
    this.#batches++;
    this.isApplying = false;
    const hasMore = this.#sweep();
    const logBytes = this.#commitIfDue();
    if (hasMore || logBytes > this.#checkpointAt) return this.#finish(hasMore, logBytes);
  }

  async #finish(isSweeping: boolean, firstLogBytes: number): Promise<void> {
    for (let [hasMore, logBytes] = [isSweeping, firstLogBytes]; ; logBytes = this.#commitIfDue()) {
      if (logBytes > this.#checkpointAt) await this.#checkpoint(logBytes);
      if (!hasMore) return;
      await SqliteFile.diskOf(this.#state.file).pause();
      this.#batches++;
      hasMore = this.#sweep();
    }
  }

  async #checkpoint(logBytes: number): Promise<void> {
    this.commit();
    this.#isLogUnchecked = false;
    // While a reader holds back the log, the next attempt waits until the log has grown again.
    this.#checkpointAt = this.#logBytesMax + ((await checkpoint(this.#state.file)) ? 0 : logBytes);
  }

  /** Returns true if the time was too short. */
  #sweep(): boolean {
    for (let i = 0; i < sweepsMin; i++) if (!this.#state.sweep?.()) return false;
    const disk = SqliteFile.diskOf(this.#state.file);
    for (const end = disk.workTime() + sweepMs; this.#state.sweep?.(); )
      if (disk.workTime() >= end) return true;
    return false;
  }

  /** Returns the size of the write-ahead log after a commit, and otherwise 0. */
  #commitIfDue(): number {
    const { file, changedBytes = 0 } = this.#state;
    if (
      changedBytes + this.#batches * batchBytes >=
      (SqliteFile.diskOf(file).commitBytes ?? uncommittedBytesMax)
    )
      this.commit();
    if (!this.#isLogUnchecked) return 0;
    this.#isLogUnchecked = false;
    const log = SqliteFile.diskOf(file).stat(`${file.path}-wal`);
    this.#logIdentity ??= log?.identity;
    // A checkpoint opens the log by its name.
    if (!log || log.identity !== this.#logIdentity)
      throw file.damaged("its write-ahead log was deleted or replaced while the node was running");
    return log.size;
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
  }
}

/**
 * Moves the write-ahead log into the file, in another thread if possible. Resolves with false if a reader holds back a part of the
 * log. Until then, the caller must neither change nor close the file.
 */
async function checkpoint(file: SqliteFile): Promise<boolean> {
  file.demandInPlace();
  const answer = await SqliteFile.diskOf(file).checkpoint(file.path);
  // SQLite reuses the write-ahead log only in a transaction that has begun after the checkpoint.
  file.exec("COMMIT");
  // If the file or the disk has made the thread fail, this statement throws the error.
  const { busy, log, checkpointed } = answer ?? file.get("PRAGMA wal_checkpoint(PASSIVE)")!;
  file.exec("BEGIN");
  return busy === 0 && log === checkpointed;
}
