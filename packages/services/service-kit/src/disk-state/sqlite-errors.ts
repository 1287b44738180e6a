// Tells what an error of node:sqlite says about a file. The codes are listed at https://sqlite.org/rescode.html.
import { dirname } from "node:path";
import { BusyError } from "@coterie/node-kit";
import type { StateDisk, StateReader } from "@coterie/ports";
import { DiskError, DiskFullError } from "@coterie/storage/errors";

export interface SqliteError extends Error {
  readonly code?: string;
  /** The extended result code. Its lowest byte is the primary code. */
  readonly errcode?: number;
}

const [genericCode, readOnlyCode, fullCode, cannotOpenCode] = [1, 8, 13, 14];
/** CORRUPT and NOTADB. Also CONSTRAINT, because only an outdated page can contain a row that a service inserts as new. */
const damageCodes = [11, 26, 19];
/** The extended codes of IOERR for a part of a file that cannot be read: READ, SHORT_READ, DATA, CORRUPTFS. */
const unreadableCodes = [266, 522, 8_202, 8_458];
/** PERM, READONLY, CANTOPEN. */
const accessCodes = [3, readOnlyCode, cannotOpenCode];
/** PERM, BUSY, LOCKED, CANTOPEN, TOOBIG. */
const harmlessCodes = [3, 5, 6, 14, 18];
/** A new socket may take a free descriptor first. If SQLite fails this often although one was free, it has another reason. */
const openTriesMax = 50;
/** A changed header or schema has no code of its own. */
const changedSchema =
  /^(unsupported file format|no such (table|column)|table \S+ has (no column|\d+ columns)|ON CONFLICT clause does not match)/;

/** Whether the error shows that the file's content is wrong. An unknown error does not. */
export function provesDamage(
  { code, errcode = 0, message }: SqliteError,
  disk: StateDisk,
  path: string,
): boolean {
  if (errcode === genericCode) return changedSchema.test(message);
  if (errcode === readOnlyCode) return headerForbidsWrites(disk, path);
  // The services store only safe integers.
  if (code === "ERR_OUT_OF_RANGE") return /too large to be represented/.test(message);
  return damageCodes.includes(errcode & 0xff) || unreadableCodes.includes(errcode);
}

/** Byte 18 is the write version, which is 1 or 2. Reading it releases SQLite's lock, so the connection must stop afterwards. */
function headerForbidsWrites(disk: StateDisk, path: string): boolean {
  const version = new Uint8Array(1);
  let reader: StateReader | undefined;
  try {
    reader = disk.openReader(path);
    reader.readNow(18, version);
    return version[0]! > 2;
  } catch {
    return false;
  } finally {
    reader?.close();
  }
}

/** After all other errors, SQLite may have rolled back the open transaction, even in a read. */
export function keepsTransaction({ errcode = 0 }: SqliteError): boolean {
  return harmlessCodes.includes(errcode & 0xff);
}

/** Whether the process or the whole system has no free file descriptor. */
export const lacksDescriptor = (error: unknown): boolean =>
  ["EMFILE", "ENFILE"].includes((error as NodeJS.ErrnoException).code ?? "");

/** Whether SQLite could not open a file. It does not say whether it has lacked a descriptor or a permission. */
function cannotOpen(error: unknown): boolean {
  const { errcode = 0 } = ((error as Error).cause ?? {}) as SqliteError;
  return (errcode & 0xff) === cannotOpenCode;
}

/** The error for a failure to open a file once more. Without a free descriptor it is a `BusyError`, after which the log tries again. */
export function readerErrorOf(error: unknown): unknown {
  return lacksDescriptor(error) || cannotOpen(error)
    ? new BusyError((error as Error).message, { cause: error })
    : error;
}

/** Repeats a step in which SQLite opens the file at `path` or its write-ahead log, until it gets a file descriptor. */
export async function withDescriptor<Result>(
  disk: StateDisk,
  path: string,
  step: () => Result,
): Promise<Result> {
  for (let tries = 1; ; tries++)
    try {
      return step();
    } catch (error) {
      if (!cannotOpen(error) || tries >= openTriesMax) throw error;
      // This call warns, and waits up to a minute for a descriptor.
      await disk.syncFolder(dirname(path)).catch(() => Promise.reject(error));
    }
}

/** Describes an error that is no damage. */
export function diskErrorOf(cause: SqliteError, path: string): DiskError {
  const code = (cause.errcode ?? 0) & 0xff;
  if (code === fullCode)
    return new DiskFullError(
      `The disk is full, so ${path} cannot grow. No acknowledged write is lost. Free some space.`,
      { cause },
    );
  const advice = accessCodes.includes(code)
    ? ". Check that this user has the permission to write to the folder and its files, and can open more files (ulimit -n)."
    : "";
  return new DiskError(`SQLite could not use ${path}: ${cause.message}${advice}`, { cause });
}
