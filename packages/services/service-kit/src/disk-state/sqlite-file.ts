import { dirname } from "node:path";
import { StoppedError } from "@coterie/node-kit";
import type { StateDatabase, StateDisk, StateStatement } from "@coterie/ports";
import { DiskFullError } from "@coterie/storage/errors";
import { realStateDisk } from "./real-state-disk.ts";
import {
  diskErrorOf,
  keepsTransaction,
  provesDamage,
  readerErrorOf,
  type SqliteError,
  withDescriptor,
} from "./sqlite-errors.ts";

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
/** The errors after which the node stops. */
const fatalErrors = new WeakSet<object>();

/** Whether a read has failed because the state on disk is damaged or is being replaced. The read can be repeated after that. */
export function isUnavailable(error: unknown): boolean {
  return damages.has(error as object) || error instanceof FileClosedError;
}

/**
 * Returns undefined instead of such an error, or of one that stops the node. A watch then waits for the next change, and a new
 * state counts as a change.
 */
export function ifAvailable<Answer>(read: () => Answer): Answer | undefined {
  try {
    return read();
  } catch (error) {
    if (isUnavailable(error) || fatalErrors.has(error as object)) return undefined;
    throw error;
  }
}

/** A connection to one of a service's files. Once it has found damage, it refuses all further statements. */
export class SqliteFile {
  readonly path: string;
  readonly #disk: StateDisk;
  readonly #errors: FileErrors;
  #database: StateDatabase;
  readonly #statements: Map<string, StateStatement> = new Map();
  #identity: unknown;
  readonly #readers: Set<SqliteFile> = new Set();
  #onClose: (() => void) | undefined;
  #stop: ((error: Error) => void) | undefined;
  #failure: Error | undefined;
  #isClosed = false;
  /** Called once, at the first damage. */
  onDamage: (error: Error) => void = () => {};

  static async open(path: string, errors: FileErrors, disk: StateDisk = realStateDisk): Promise<SqliteFile> {
    return withDescriptor(disk, path, () => new SqliteFile(disk, path, errors));
  }

  /** Calls `stop` when the file becomes unusable for another reason than damage. */
  static stopOnFailure(file: SqliteFile, stop: (error: Error) => void): void {
    file.#stop = stop;
  }

  static diskOf(file: SqliteFile): StateDisk {
    return file.#disk;
  }

  /** The open connections from `reader`, the oldest first. */
  static readersOf(file: SqliteFile): ReadonlySet<SqliteFile> {
    return file.#readers;
  }

  /** Closes the connection, lets `replace` put a file with the same rows in its place, and connects again with `setup`. */
  static reconnect(file: SqliteFile, replace: () => void, setup: string): void {
    file.demandUsable();
    file.demandInPlace();
    file.#statements.clear();
    file.close();
    try {
      replace();
    } finally {
      file.#connectAgain(setup);
    }
  }

  #connectAgain(setup: string): void {
    try {
      this.#database = connect(this.#disk, this.path, this.#errors);
      this.#isClosed = false;
      this.#identity = this.#disk.stat(this.path)?.identity;
      this.exec(setup);
    } catch (error) {
      this.#failure ??= error as Error;
      throw error;
    }
  }

  private constructor(disk: StateDisk, path: string, errors: FileErrors) {
    this.path = path;
    this.#errors = errors;
    this.#disk = disk;
    this.#database = connect(disk, path, errors);
    this.#identity = disk.stat(path)?.identity;
  }

  /** Opens a second connection, which sees the committed data without later changes. */
  reader(): SqliteFile {
    this.demandInPlace();
    let reader: SqliteFile | undefined;
    try {
      reader = new SqliteFile(this.#disk, this.path, this.#errors);
      reader.onDamage = (error) => this.#report(error);
      // The query starts the read transaction.
      reader.exec("PRAGMA query_only = ON; BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1");
    } catch (error) {
      reader?.close();
      throw readerErrorOf(error);
    }
    this.#readers.add(reader);
    reader.#onClose = () => this.#readers.delete(reader);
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
    if (this.#disk.stat(this.path)?.identity !== this.#identity)
      throw this.damaged("it was deleted or replaced while the node was running");
  }

  #statement(sql: string): StateStatement {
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
    if (provesDamage(error, this.#disk, this.path))
      return this.damaged(`SQLite reports "${error.message}"`, error);
    const failure = diskErrorOf(error, this.path);
    // The log then opens the file again, as in a repair.
    if (failure instanceof DiskFullError) {
      damages.add(failure);
      return this.#report(failure);
    }
    if (keepsTransaction(error)) return failure;
    // Further statements would see and store a wrong state.
    this.#failure = failure;
    if (this.#stop) fatalErrors.add(failure);
    this.#stop?.(failure);
    return failure;
  }

  get(sql: string, ...values: Value[]): Row | undefined {
    try {
      return this.#statement(sql).get(...values);
    } catch (error) {
      throw this.#explain(error);
    }
  }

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
    this.#onClose?.();
    this.#database.close();
  }
}

/** A longer write-ahead log is moved into its file. */
export function logBytesMaxOf(disk: StateDisk): number {
  return disk.checkpointBytes ?? 8 * 2 ** 20;
}

/** The free space of a file's disk. Infinite if the disk cannot tell. */
export async function freeBytesAt(file: SqliteFile): Promise<number> {
  return (await SqliteFile.diskOf(file).usage?.(dirname(file.path)))?.freeBytes ?? Number.POSITIVE_INFINITY;
}

function connect(disk: StateDisk, path: string, errors: FileErrors): StateDatabase {
  try {
    const database = disk.connect(path);
    if (database) return database;
  } catch (error) {
    throw diskErrorOf(error as SqliteError, path);
  }
  throw new errors.Option("folder needs node:sqlite, which this runtime lacks or has turned off.");
}

/** A blob column as a buffer; undefined if damage has changed the column's type. */
export function bufferOf(value: unknown): Buffer | undefined {
  return value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.length) : undefined;
}
