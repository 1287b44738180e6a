import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";

/** How often to check whether the lock is still held. */
const checkEveryMs = 1_000;

/**
 * A kernel lock on a file, held until the lock is disposed of or the process ends in any way. Node has no API for file locks,
 * but its SQLite locks a database while a transaction is open. The file stays empty.
 */
export interface FileLock extends Disposable {
  readonly path: string;
}

/** Returns the error if the file cannot be locked. `lost` is called if another process gets the lock before its release. */
export function lockFile(path: string, lost: () => void): FileLock | "held by another" | Error {
  // A flag can turn it off.
  const sqlite = process.getBuiltinModule("node:sqlite");
  if (sqlite === undefined) return new Error("this runtime lacks node:sqlite, which locks the file");
  let database: DatabaseSync | undefined;
  try {
    database = new sqlite.DatabaseSync(path);
    // A full disk has no room for a journal file.
    database.exec("PRAGMA journal_mode = MEMORY");
    database.exec("BEGIN EXCLUSIVE");
    return new HeldFile(path, database, lost);
  } catch (error) {
    database?.close();
    return isBusy(error) ? "held by another" : (error as Error);
  }
}

function isBusy(error: unknown): boolean {
  const busy = 5;
  return ((error as { errcode?: number }).errcode ?? 0) % 256 === busy;
}

class HeldFile implements FileLock {
  readonly path: string;
  readonly #database: DatabaseSync;
  readonly #lost: () => void;
  /** The file in which Linux lists the locks of SQLite's open file; null if there is none, undefined until it is known. */
  #info: string | null | undefined;
  readonly #timer: NodeJS.Timeout;
  #isDisposed = false;
  #isInTransaction = true;

  constructor(path: string, database: DatabaseSync, lost: () => void) {
    this.path = path;
    this.#database = database;
    this.#lost = lost;
    this.#isHeld();
    this.#timer = setInterval(() => this.#check(), checkEveryMs).unref();
  }

  /**
   * POSIX releases a lock as soon as any code in the process closes the file, for instance after copying the folder. The lock
   * is then acquired again, most likely before another process gets it.
   */
  #check(): void {
    if (this.#isHeld()) return;
    try {
      if (this.#isInTransaction) this.#database.exec("COMMIT");
      this.#isInTransaction = false;
      this.#database.exec("BEGIN EXCLUSIVE");
      this.#isInTransaction = true;
    } catch (error) {
      // Other errors say nothing about the lock: the next check tries again.
      if (!isBusy(error)) return;
      this[Symbol.dispose]();
      this.#lost();
    }
  }

  /** Also true if this cannot be determined now, for instance because the process has no free file descriptor. */
  #isHeld(): boolean {
    try {
      if (this.#info === undefined) this.#info = lockListOf(this.path);
      return this.#info === null || readFileSync(this.#info, "latin1").includes("lock:");
    } catch {
      return true;
    }
  }

  [Symbol.dispose](): void {
    if (this.#isDisposed) return;
    this.#isDisposed = true;
    clearInterval(this.#timer);
    this.#database.close();
  }
}

/** The file that lists the locks of this process's descriptor for `path`; null if there is none. */
function lockListOf(path: string): string | null {
  if (process.platform !== "linux") return null;
  const isIt = (fd: string): boolean => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`) === path;
    } catch {
      return false;
    }
  };
  const fd = readdirSync("/proc/self/fd").find(isIt);
  const info = `/proc/self/fdinfo/${fd}`;
  return fd !== undefined && readFileSync(info, "latin1").includes("lock:") ? info : null;
}
