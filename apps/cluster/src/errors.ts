import { type ConsensusName, consensusTitles } from "./consensus.ts";

/** The cluster did not respond in time: it has no leader, no majority, or too much load. A retry may succeed. */
export class StoreUnavailableError extends Error {
  readonly code = "STORE_UNAVAILABLE";
  override readonly name = "StoreUnavailableError";
  /** Whether a write may have taken effect, or may still take effect later. */
  readonly mayHaveHappened: boolean;

  constructor(reason: string, mayHaveHappened: boolean, options?: ErrorOptions) {
    super(reason, options);
    this.mayHaveHappened = mayHaveHappened;
  }
}

export const restoringMessage =
  "A backup is being restored and is not complete yet. If that was interrupted, run coterie restore again.";

/** The store is full (`full`), or a transaction has too many keys (`keys`). Nothing was changed. */
export class StoreLimitError extends Error {
  readonly code = "STORE_LIMIT";
  override readonly name = "StoreLimitError";
  readonly reason: "full" | "keys";

  constructor(reason: StoreLimitError["reason"], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The members were not changed, and a retry would fail in the same way. */
export class MembersError extends Error {
  readonly code = "MEMBERS";
  override readonly name = "MembersError";
  /** `UNKNOWN_MEMBER`, `UNKNOWN_NODE`, `NO_MAJORITY` or `MEMBERS_CHANGE`. */
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A node's folder was written by another consensus protocol. Nothing was changed. */
export class OtherConsensusError extends Error {
  readonly code = "OTHER_CONSENSUS";
  override readonly name = "OtherConsensusError";

  constructor(directory: string, stored: ConsensusName, wanted: ConsensusName) {
    const [theirs, ours] = [consensusTitles[stored], consensusTitles[wanted]];
    super(
      `${directory} was written by ${theirs}, and ${ours} cannot read it: start with --consensus ${stored}. To change to ${ours}, take a backup, and restore it into a new cluster`,
    );
  }
}

/** A process of the cluster ended before it was ready, or did not become ready in time. */
export class NodeStartError extends Error {
  readonly code = "NODE_START";
  override readonly name = "NodeStartError";
}

/** A line of an input file is larger than a value may be. */
export class LineTooLongError extends Error {
  readonly code = "LINE_TOO_LONG";
  override readonly name = "LineTooLongError";

  constructor(file: string, line: number, bytesMax: number) {
    super(
      `${file}: line ${line} has more than ${bytesMax} bytes, the most that a value can have. Split it, or leave it out.`,
    );
  }
}

/** A file to load is not a text file, or does not have the given encoding. */
export class NoTextError extends Error {
  readonly code = "NO_TEXT";
  override readonly name = "NoTextError";
}

/** A file cannot be restored as a backup. Nothing was changed. */
export class BackupError extends Error {
  readonly code = "BACKUP";
  override readonly name = "BackupError";
  readonly reason: "foreign" | "newer" | "truncated" | "damaged";
  /** The message without the file's name. */
  readonly what: string;

  constructor(reason: BackupError["reason"], what: string, file = "This") {
    super(`${file} ${what}.`);
    this.reason = reason;
    this.what = what;
  }
}

/** A snapshot of the store is truncated, or does not match its header. */
export class SnapshotError extends Error {
  readonly code = "SNAPSHOT";
  override readonly name = "SnapshotError";
}

/** A key file is missing, unreadable or invalid. */
export class KeyFileError extends Error {
  readonly code = "KEY_FILE";
  override readonly name = "KeyFileError";
}
