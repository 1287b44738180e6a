import { statSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { mergeChanges, type ReplicaChanges } from "@coterie/state-machine";
import { checkpoint } from "./checkpoint-thread.ts";
import type { SqliteFile } from "./sqlite-file.ts";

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
  #logInode: bigint | undefined;
  /** Whether a commit has made the write-ahead log longer since its size was read. */
  #isLogUnchecked = false;
  #checkpointAt = logBytesMax;

  constructor(state: OpenState) {
    this.#state = state;
    // SQLite cuts the log to this limit when it reuses the log. So the file is larger only if its content is.
    state.file.exec(`PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = ${logBytesMax}`);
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
      // biome-ignore lint/plugin: SQLite uses real files, so this code never runs in virtual time.
      await setImmediate();
      this.#batches++;
      hasMore = this.#sweep();
    }
  }

  async #checkpoint(logBytes: number): Promise<void> {
    this.commit();
    this.#isLogUnchecked = false;
    // While a reader holds back the log, the next attempt waits until the log has grown again.
    this.#checkpointAt = logBytesMax + ((await checkpoint(this.#state.file)) ? 0 : logBytes);
  }

  /** Returns true if the time was too short. */
  #sweep(): boolean {
    for (let i = 0; i < sweepsMin; i++) if (!this.#state.sweep?.()) return false;
    // biome-ignore lint/plugin: SQLite uses real files, so this code never runs in virtual time.
    const now = (): number => performance.now();
    for (const end = now() + sweepMs; this.#state.sweep?.(); ) if (now() >= end) return true;
    return false;
  }

  /** Returns the size of the write-ahead log after a commit, and otherwise 0. */
  #commitIfDue(): number {
    const { file, changedBytes = 0 } = this.#state;
    if (changedBytes + this.#batches * batchBytes >= uncommittedBytesMax) this.commit();
    if (!this.#isLogUnchecked) return 0;
    this.#isLogUnchecked = false;
    const log = statSync(`${file.path}-wal`, { bigint: true, throwIfNoEntry: false });
    this.#logInode ??= log?.ino;
    // A checkpoint opens the log by its name.
    if (!log || log.ino !== this.#logInode)
      throw file.damaged("its write-ahead log was deleted or replaced while the node was running");
    return Number(log.size);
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
