import { shareClass } from "@coterie/options";

/** Base class of all errors of this package. `code` is stable; use it in a `switch`. */
export abstract class CrdtError extends Error {
  abstract readonly code: string;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(CrdtError, "crdt.CrdtError");
}

/**
 * The bytes are damaged, contain another kind of data, or use an unknown format version.
 * - May have happened: no
 * - What to do: Fetch the data from a replica again, and check that you are decoding it as the right type.
 */
export class CorruptBytesError extends CrdtError {
  readonly code = "CRDT_CORRUPT_BYTES";

  constructor(what: string, options?: ErrorOptions) {
    super(`The bytes are invalid: ${what}. Nothing was applied. Fetch them again from a replica.`, options);
    this.name = "CorruptBytesError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CorruptBytesError,
    "crdt.CorruptBytesError",
  );
}

/**
 * The bytes are intact, but no correct replica with this schema could have written the update.
 * - May have happened: no
 * - What to do: If the sender has a newer schema, upgrade this replica. Otherwise, discard the update and investigate the
 *   sender.
 */
export class InvalidUpdateError extends CrdtError {
  readonly code = "CRDT_INVALID_UPDATE";

  constructor(what: string, options?: ErrorOptions) {
    super(
      `The update is invalid: ${what}. Nothing was applied. It is damaged, or was written with a different schema.`,
      options,
    );
    this.name = "InvalidUpdateError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidUpdateError,
    "crdt.InvalidUpdateError",
  );
}

/**
 * Two writers made different changes under the same replica id. Updates that depend on the second writer are rejected.
 * - May have happened: no
 * - What to do: On the second writer, load another replica's state without the option `unsafeReplicaId`, then reapply the
 *   writer's changes.
 */
export class ReplicaReusedError extends CrdtError {
  readonly code = "CRDT_REPLICA_REUSED";
  readonly replica: string;
  /** The first operation that differs. */
  readonly sequence: number;

  constructor(replica: string, sequence: number, options?: ErrorOptions) {
    super(
      `Replica id ${JSON.stringify(replica)} was used by two writers: operation ${sequence} differs. ` +
        "Let the second writer load another replica's bytes without the option unsafeReplicaId, and repeat its changes.",
      options,
    );
    this.name = "ReplicaReusedError";
    this.replica = replica;
    this.sequence = sequence;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ReplicaReusedError,
    "crdt.ReplicaReusedError",
  );
}

/**
 * An update depends on updates that have not arrived, and the buffer for such updates is full. The update was dropped.
 * - May have happened: no
 * - What to do: Ask another replica for all changes since `version()`.
 */
export class PendingFullError extends CrdtError {
  readonly code = "CRDT_PENDING_FULL";

  constructor(bytes: number, bytesMax: number, options?: ErrorOptions) {
    super(
      `An update of ${bytes} bytes depends on missing ones, and there is no room for it in the ${bytesMax} bytes for waiting updates. ` +
        "It was dropped. Request everything since version() from a replica.",
      options,
    );
    this.name = "PendingFullError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    PendingFullError,
    "crdt.PendingFullError",
  );
}

/**
 * Two replicas cannot be synchronized with updates, because one of them needs history that the other has discarded.
 * - May have happened: no
 * - What to do: Encode the whole document with `encode()`, then open it without `unsafeReplicaId` on the replica that fell behind.
 */
export class HistoryForgottenError extends CrdtError {
  readonly code = "CRDT_HISTORY_FORGOTTEN";

  constructor(what: string, options?: ErrorOptions) {
    super(
      `${what} Updates cannot synchronise the two replicas. ` +
        "Send the whole document, from encode(), and let the replica that fell behind open it without the option unsafeReplicaId.",
      options,
    );
    this.name = "HistoryForgottenError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    HistoryForgottenError,
    "crdt.HistoryForgottenError",
  );
}

/**
 * The requested version is not in the stored history.
 * - May have happened: no
 * - What to do: Request a more recent version. To keep history, set `history: true` on all replicas, both when you
 *   create the document and when you encode it.
 */
export class HistoryNotKeptError extends CrdtError {
  readonly code = "CRDT_HISTORY_NOT_KEPT";

  constructor(what: string, options?: ErrorOptions) {
    super(
      `${what} Earlier versions require the option \`history: true\` for creating and encoding on all ` +
        "replicas, and reach back only to where history was last discarded.",
      options,
    );
    this.name = "HistoryNotKeptError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    HistoryNotKeptError,
    "crdt.HistoryNotKeptError",
  );
}

/**
 * The requested version includes operations that this replica has not received.
 * - May have happened: no
 * - What to do: Apply the missing updates first.
 */
export class UnknownVersionError extends CrdtError {
  readonly code = "CRDT_UNKNOWN_VERSION";
  readonly replica: string;

  constructor(replica: string, from: number, to: number, options?: ErrorOptions) {
    super(
      `The version contains operations ${from} to ${to - 1} of replica ${JSON.stringify(replica)}, which are missing here. ` +
        "Apply the updates with them first.",
      options,
    );
    this.name = "UnknownVersionError";
    this.replica = replica;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownVersionError,
    "crdt.UnknownVersionError",
  );
}

/**
 * You wrote to a nested value that has been removed from its list, or to a key that a `removeWinsRecord` lacks.
 * - May have happened: no
 * - What to do: Get the value from the list again with `at(index)`. In a record, check `has(key)`, or create the key with `add(key)`.
 */
export class RemovedValueError extends CrdtError {
  readonly code = "CRDT_REMOVED_VALUE";

  constructor(list: string, options?: ErrorOptions) {
    super(
      `The value was removed from ${list}, or never added. Nothing was changed. ` +
        "In a list, get the value again with at(index). In a record, check has(key) or call add(key).",
      options,
    );
    this.name = "RemovedValueError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    RemovedValueError,
    "crdt.RemovedValueError",
  );
}

/**
 * An argument is invalid, such as an index that is out of range or a value that does not match the schema
 * (`InvalidValueError`). The editor bindings and React hooks also throw this error.
 * - May have happened: no
 * - What to do: Correct the argument named in the message.
 */
export class InvalidArgumentError extends CrdtError {
  readonly code = "CRDT_INVALID_ARGUMENT";

  constructor(what: string, options?: ErrorOptions) {
    super(what, options);
    this.name = "InvalidArgumentError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidArgumentError,
    "crdt.InvalidArgumentError",
  );
}

/** A value that was assigned to a document does not fit its schema or its state. */
export class InvalidValueError extends InvalidArgumentError {
  /** The field names, record keys and indexes that lead to the invalid part of the value. */
  readonly path: readonly (string | number)[];

  constructor(path: readonly (string | number)[], why: string, options?: ErrorOptions) {
    super(`The value at ${JSON.stringify(path)} is invalid. ${why} Nothing was changed.`, options);
    this.name = "InvalidValueError";
    this.path = path;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidValueError,
    "crdt.InvalidValueError",
  );
}

/**
 * The operation would exceed a configured limit.
 * - May have happened: no
 * - What to do: Store less data in this document, or configure all replicas with a higher value for the limit named in the message.
 */
export class LimitExceededError extends CrdtError {
  readonly code = "CRDT_LIMIT_EXCEEDED";

  constructor(what: string, options?: ErrorOptions) {
    super(`${what} Nothing was changed.`, options);
    this.name = "LimitExceededError";
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LimitExceededError,
    "crdt.LimitExceededError",
  );
}
