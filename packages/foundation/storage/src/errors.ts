import { OptionError, shareClass } from "@coterie/options";

/** The reason for a permanent failure. Retrying does not help; the machine's configuration must be changed. */
export type DiskFault =
  /** The file system is mounted read-only. */
  | "read-only"
  /** This user lacks the permission. */
  | "access"
  /** The file system cannot sync folders, which is required for durability. */
  | "unfit";

/**
 * A disk operation failed, and a write may be incomplete. `cause` is the operating system's error.
 * - May have happened: yes
 * - What to do: Fix the problem named in the message, then restart the node. If `fault` is set, retrying cannot help until
 *   you change the permissions or the file system.
 */
export class DiskError extends Error {
  readonly code: string = "DISK_FAILED";
  override readonly name: string = "DiskError";
  readonly fault: DiskFault | undefined;

  constructor(message?: string, options?: ErrorOptions & { readonly fault?: DiskFault | undefined }) {
    super(message, options);
    this.fault = options?.fault;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(DiskError, "storage.DiskError");
}

/**
 * The disk is full, and a write may be incomplete. Data that was already durable is intact.
 * - May have happened: yes
 * - What to do: Free some disk space or raise the quota, then try again.
 */
export class DiskFullError extends DiskError {
  override readonly code: string = "DISK_FULL";
  override readonly name: string = "DiskFullError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DiskFullError,
    "storage.DiskFullError",
  );
}

/**
 * The file or its parent folder does not exist.
 * - May have happened: no
 * - What to do: Check the path, and create the parent folder if it is missing.
 */
export class FileNotFoundError extends DiskError {
  override readonly code: string = "FILE_NOT_FOUND";
  override readonly name: string = "FileNotFoundError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    FileNotFoundError,
    "storage.FileNotFoundError",
  );
}

/** Whether the error or one of its causes reports a full disk. Compares codes, as `isFileNotFound` does. */
export function isDiskFull(error: unknown): boolean {
  const { code, cause, syscall } = (error ?? {}) as Partial<Record<"code" | "cause" | "syscall", unknown>>;
  if (code === "ENOSPC" || code === "EDQUOT") return !String(syscall).endsWith("sync");
  return code === "DISK_FULL" || (cause !== undefined && isDiskFull(cause));
}

/** Whether the error or one of its causes reports damaged data: a code that ends with `_CORRUPT`, or an unreadable sector. */
export function isDamage(error: unknown): boolean {
  const { code, cause, syscall } = (error ?? {}) as Partial<Record<"code" | "cause" | "syscall", unknown>>;
  if (code === "EIO" && syscall === "read") return true;
  return (typeof code === "string" && code.endsWith("_CORRUPT")) || (cause !== undefined && isDamage(cause));
}

/** Whether the error reports a missing file. Compares codes, because the class may be from another copy of this package. */
export function isFileNotFound(error: unknown): boolean {
  return (error as { code?: unknown } | null)?.code === "FILE_NOT_FOUND";
}

/**
 * The path is absolute, or contains an empty name, `.`, `..`, a backslash or a zero byte.
 * - May have happened: no
 * - What to do: Use a path that is relative to the root of the disk, with `/` as the separator.
 */
export class InvalidPathError extends Error {
  readonly code = "INVALID_PATH";
  override readonly name = "InvalidPathError";

  constructor(path: string) {
    super(`path ${JSON.stringify(path)} is invalid: use names joined by "/", relative to the disk's root`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(InvalidPathError, "storage.InvalidPathError");
}

/**
 * A storage option is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class InvalidOptionError extends OptionError {
  override readonly code = "INVALID_OPTION";
  override readonly name = "InvalidOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidOptionError,
    "storage.InvalidOptionError",
  );
}

/**
 * Data that was already written to disk has been corrupted, or a journal file is missing. The node cannot start from
 * this journal and has not modified it.
 * - May have happened: not applicable
 * - What to do: Check the disk. Then let the node copy the data from its peers into an empty folder, or restore a backup.
 */
export class JournalCorruptError extends Error {
  readonly code = "JOURNAL_CORRUPT";
  override readonly name = "JournalCorruptError";
  /** The path of the segment file, relative to the disk's root. */
  readonly file: string;
  /** The byte offset at which the damage may begin. */
  readonly offset: number;

  constructor(file: string, offset: number, what: string) {
    super(`journal is corrupt: ${file} at byte ${offset}: ${what}`);
    this.file = file;
    this.offset = offset;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    JournalCorruptError,
    "storage.JournalCorruptError",
  );
}

/**
 * The journal in this folder has a different identity, or an unknown format version.
 * - May have happened: not applicable
 * - What to do: Check that you are using the right data folder. If a newer version of Coterie wrote the journal, upgrade to that version.
 */
export class JournalMismatchError extends Error {
  readonly code = "JOURNAL_MISMATCH";
  override readonly name = "JournalMismatchError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    JournalMismatchError,
    "storage.JournalMismatchError",
  );
}

/**
 * A write or a sync failed, so the contents of the disk are unknown. The journal rejects all further appends.
 * - May have happened: yes
 * - What to do: Fix the disk problem reported in `cause`, then restart the node. When the journal is reopened, it
 *   recovers the records that reached the disk.
 */
export class JournalFailedError extends Error {
  readonly code = "JOURNAL_FAILED";
  override readonly name = "JournalFailedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    JournalFailedError,
    "storage.JournalFailedError",
  );
}

/**
 * The disk has no space for another journal segment. The first records of the rejected append may have been written. The
 * journal remains usable.
 * - May have happened: yes
 * - What to do: Free some disk space, for example with `trim`, and retry the append.
 */
export class JournalFullError extends Error {
  readonly code = "JOURNAL_FULL";
  override readonly name = "JournalFullError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(JournalFullError, "storage.JournalFullError");
}

/**
 * The append would exceed `pendingBytesMax`.
 * - May have happened: no
 * - What to do: Wait for earlier appends to complete, then retry.
 */
export class JournalOverloadedError extends Error {
  readonly code = "JOURNAL_OVERLOADED";
  override readonly name = "JournalOverloadedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    JournalOverloadedError,
    "storage.JournalOverloadedError",
  );
}

/**
 * A record is larger than `recordBytesMax`.
 * - May have happened: no
 * - What to do: Split the record, or raise `recordBytesMax`.
 */
export class RecordTooLargeError extends Error {
  readonly code = "RECORD_TOO_LARGE";
  override readonly name = "RecordTooLargeError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    RecordTooLargeError,
    "storage.RecordTooLargeError",
  );
}

/**
 * The journal was used after it was closed.
 * - May have happened: no
 * - What to do: Open the journal again.
 */
export class JournalClosedError extends Error {
  readonly code = "JOURNAL_CLOSED";
  override readonly name = "JournalClosedError";

  constructor() {
    super("the journal is closed: open it again to append");
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    JournalClosedError,
    "storage.JournalClosedError",
  );
}

/**
 * A snapshot is damaged.
 * - May have happened: not applicable
 * - What to do: If the log reaches back far enough, use an older snapshot: `latest({ before: error.sequence })`.
 *   Otherwise, copy a snapshot from a peer or a backup.
 */
export class SnapshotCorruptError extends Error {
  readonly code = "SNAPSHOT_CORRUPT";
  override readonly name = "SnapshotCorruptError";
  readonly file: string;
  /** The byte offset at which the damage begins. */
  readonly offset: number;
  /** The number of the damaged snapshot. */
  readonly sequence: number;

  constructor(file: string, sequence: number, offset: number, what: string) {
    super(`snapshot ${sequence} is corrupt: ${file} at byte ${offset}: ${what}`);
    this.file = file;
    this.sequence = sequence;
    this.offset = offset;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SnapshotCorruptError,
    "storage.SnapshotCorruptError",
  );
}

/**
 * The call is not allowed in the snapshot's current state, for example because another snapshot is still being written.
 * - May have happened: no
 * - What to do: Commit or abort the current snapshot, then begin a new one.
 */
export class SnapshotStateError extends Error {
  readonly code = "SNAPSHOT_STATE";
  override readonly name = "SnapshotStateError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SnapshotStateError,
    "storage.SnapshotStateError",
  );
}

/**
 * The file is damaged, or has an unknown format version.
 * - May have happened: not applicable
 * - What to do: Restore the file from a backup, or remove it if the node can safely start without it.
 */
export class AtomicFileCorruptError extends Error {
  readonly code = "ATOMIC_FILE_CORRUPT";
  override readonly name = "AtomicFileCorruptError";
  readonly file: string;

  constructor(file: string, what: string) {
    super(`${file} is corrupt: ${what}`);
    this.file = file;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AtomicFileCorruptError,
    "storage.AtomicFileCorruptError",
  );
}

/**
 * Replacing the file failed, so either the old or the new value may survive a crash.
 * - May have happened: yes
 * - What to do: Fix the disk problem reported in `cause`, then reopen the file to see whether it contains the old or the new value.
 */
export class AtomicFileFailedError extends Error {
  readonly code = "ATOMIC_FILE_FAILED";
  override readonly name = "AtomicFileFailedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AtomicFileFailedError,
    "storage.AtomicFileFailedError",
  );
}

/**
 * Another process is using the data folder.
 * - May have happened: not applicable
 * - What to do: Stop the process that is using the data folder, or give each node its own folder.
 */
export class FolderInUseError extends Error {
  readonly code = "HOST_FOLDER_IN_USE";
  override readonly name = "FolderInUseError";
  constructor(directory: string, options?: ErrorOptions & { readonly advice?: string }) {
    const advice =
      options?.advice ??
      "Two nodes on one folder would destroy its data: stop the other one. If this process has used the folder, close its services and its host.";
    super(`${directory} is in use by another process. ${advice}`, options);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(FolderInUseError, "storage.FolderInUseError");
}

/**
 * The data folder could not be locked, although no other process appears to be using it.
 * - May have happened: not applicable
 * - What to do: Fix the system error reported in `cause`, such as a low limit on open files, and restart the node. On a file
 *   system without locks, `COTERIE_RISK_UNLOCKED_FOLDER=true` accepts that a second process could destroy the data.
 */
export class FolderLockError extends Error {
  readonly code = "HOST_FOLDER_LOCK";
  override readonly name = "FolderLockError";
  constructor(directory: string, options: ErrorOptions & { readonly advice?: string }) {
    const { advice = "check the system's limits, such as open files (ulimit -n), and start again." } =
      options;
    super(
      `${directory} could not be locked against other processes: ${(options.cause as Error).message}. Without the lock two nodes could destroy its data: ${advice}`,
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(FolderLockError, "storage.FolderLockError");
}
