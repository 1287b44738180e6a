import { fsync, statSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { StoppedError } from "@coterie/host";
import { diskErrorOf, keepsTransaction, provesDamage, type SqliteError } from "./sqlite-errors.ts";

/** A string in which each character stands for one byte. */
export type Bytes = string;

/** The errors of the service that owns a file. */
export interface FileErrors {
  /** The error's `code` must end with `_CORRUPT`. */
  readonly Corrupt: new (
    path: string,
    what: string,
    options?: ErrorOptions,
  ) => Error;
  /** Thrown if the runtime has no `node:sqlite`. */
  readonly Option: new (
    message: string,
  ) => Error;
}

type Value = number | Uint8Array | string;
export type Row = Readonly<Record<string, unknown>>;

/** A caller has read a state that is being replaced, or whose service has been closed. */
class FileClosedError extends StoppedError {}

/** The errors with which files have reported damage. Each service has its own class. */
const damages = new WeakSet<object>();

/** Whether a read has failed because the state on disk is damaged or is being replaced. The read can be repeated after that. */
export function isUnavailable(error: unknown): boolean {
  return damages.has(error as object) || error instanceof FileClosedError;
}

/** Returns undefined instead of such an error. A watch then waits for the next change, and a new state counts as a change. */
export function ifAvailable<Answer>(read: () => Answer): Answer | undefined {
  try {
    return read();
  } catch (error) {
    if (isUnavailable(error)) return undefined;
    throw error;
  }
}

/** A connection to one of a service's files. Once it has found damage, it refuses all further statements. */
export class SqliteFile {
  readonly path: string;
  readonly #Database: typeof DatabaseSync;
  readonly #errors: FileErrors;
  readonly #database: DatabaseSync;
  readonly #statements: Map<string, StatementSync> = new Map();
  readonly #inode: bigint;
  #failure: Error | undefined;
  #isClosed = false;
  /** Called once, at the first damage. */
  onDamage: (error: Error) => void = () => {};

  static async open(path: string, errors: FileErrors): Promise<SqliteFile> {
    return new SqliteFile(await databaseClass(errors), path, errors);
  }

  private constructor(Database: typeof DatabaseSync, path: string, errors: FileErrors) {
    this.path = path;
    this.#errors = errors;
    this.#Database = Database;
    this.#database = connect(Database, path);
    this.#inode = statSync(path, { bigint: true }).ino;
  }

  /** Opens a second connection, which sees the committed data without later changes. */
  reader(): SqliteFile {
    this.demandInPlace();
    const reader = new SqliteFile(this.#Database, this.path, this.#errors);
    reader.onDamage = (error) => this.#report(error);
    try {
      // The query starts the read transaction.
      reader.exec("PRAGMA query_only = ON; BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1");
    } catch (error) {
      reader.close();
      throw error;
    }
    return reader;
  }

  get isOpen(): boolean {
    return !this.#isClosed;
  }

  get isDamaged(): boolean {
    return damages.has(this.#failure as object);
  }

  /** Reports damage, and returns the error to throw. */
  damaged(what: string, cause?: unknown): Error {
    return this.#report(this.#damage(what, cause));
  }

  #damage(what: string, cause?: unknown): Error {
    const error = new this.#errors.Corrupt(this.path, what, cause === undefined ? {} : { cause });
    damages.add(error);
    return error;
  }

  #report(error: Error): Error {
    if (this.#failure) return this.#failure;
    this.#failure = error;
    if (!this.#isClosed) this.onDamage(error);
    return error;
  }

  /** Refuses all further statements, without a report. */
  refuse(): void {
    this.#failure ??= this.#damage("its state does not match the log or the other members");
  }

  /** Throws what a statement would throw if the file is damaged or closed. Call it before you answer from a cache. */
  demandUsable(): void {
    if (this.#failure) throw this.#failure;
    if (this.#isClosed) throw new FileClosedError(`${this.path} has been closed.`);
  }

  /** Throws if the file was deleted or replaced. Writes would still succeed, but the next process would not find them. */
  demandInPlace(): void {
    if (this.#failure) throw this.#failure;
    if (statSync(this.path, { bigint: true, throwIfNoEntry: false })?.ino !== this.#inode)
      throw this.damaged("it was deleted or replaced while the node was running");
  }

  #statement(sql: string): StatementSync {
    if (this.#failure) throw this.#failure;
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#database.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }

  #explain(thrown: unknown): Error {
    const error = thrown as SqliteError;
    if (this.#failure) return this.#failure;
    if (this.#isClosed) return new FileClosedError(`${this.path} has been closed.`, { cause: error });
    if (provesDamage(error, this.path)) return this.damaged(`SQLite reports "${error.message}"`, error);
    const failure = diskErrorOf(error, this.path);
    // Further statements would see and store a wrong state.
    if (!keepsTransaction(error)) this.#failure = failure;
    return failure;
  }

  get(sql: string, ...values: Value[]): Row | undefined {
    try {
      return this.#statement(sql).get(...values);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /** Returns all rows at once. Before Node.js 22.16, an iterator would not keep its statement alive. */
  all(sql: string, ...values: Value[]): Row[] {
    try {
      return this.#statement(sql).all(...values);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /** Returns the number of changed rows. */
  run(sql: string, ...values: Value[]): number {
    try {
      return Number(this.#statement(sql).run(...values).changes);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  exec(sql: string): void {
    if (this.#failure) throw this.#failure;
    try {
      this.#database.exec(sql);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /** Discards an open transaction. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#database.close();
  }
}

/**
 * By default, SQLite maps the index of its write-ahead log into memory from a `-shm` file. If that file is truncated, the operating
 * system kills the process. With `unix-excl`, the index is on the heap, and other processes cannot open the database.
 */
function connect(Database: typeof DatabaseSync, path: string): DatabaseSync {
  try {
    return new Database(locationsOf(path)[0]);
  } catch {
    // Windows has no such VFS.
  }
  try {
    return new Database(path);
  } catch (error) {
    throw diskErrorOf(error as SqliteError, path);
  }
}

/** The names under which a file is opened, the preferred one first. All connections of a process must use the same name. */
export function locationsOf(path: string): readonly [uri: string, path: string] {
  return [`${pathToFileURL(path).href}?vfs=unix-excl`, path];
}

async function databaseClass(errors: FileErrors): Promise<typeof DatabaseSync> {
  try {
    return (await import("node:sqlite")).DatabaseSync;
  } catch (cause) {
    const error = new errors.Option("folder needs node:sqlite, which this runtime lacks or has turned off.");
    error.cause = cause;
    throw error;
  }
}

/** A blob column as a buffer; undefined if damage has changed the column's type. */
export function bufferOf(value: unknown): Buffer | undefined {
  return value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.length) : undefined;
}

/** The endings of the files that belong to one database. */
export const fileEndings = ["", "-wal", "-shm"] as const;

export async function removeFiles(path: string, endings: readonly string[] = fileEndings): Promise<void> {
  for (const ending of endings) await rm(`${path}${ending}`, { force: true });
}

/** Windows syncs folders only on some file systems, so a failure is ignored there. */
export async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") await syncFile(path).catch(() => {});
  else await syncFile(path, "r");
}

/** Windows syncs only files that are open for writing. */
export async function syncFile(path: string, flags: string = "r+"): Promise<void> {
  const file = await open(path, flags);
  try {
    // Under Yarn's Plug'n'Play, file handles have no working `sync`.
    await promisify(fsync)(file.fd);
  } finally {
    await file.close();
  }
}
