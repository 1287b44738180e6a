import { shareClass } from "@coterie/options";

/**
 * A log entry cannot be decoded as a command.
 * - May have happened: not applicable
 * - What to do: Run compatible versions of the state machine on all members.
 */
export class CommandFormatError extends Error {
  readonly code = "STATE_MACHINE_COMMAND_FORMAT";
  override readonly name = "CommandFormatError";
  constructor(what: string, options?: ErrorOptions) {
    super(`${what}. Every member of a group must run compatible versions of its state machine.`, options);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CommandFormatError,
    "state-machine.CommandFormatError",
  );
}

/**
 * The `json()` codec cannot encode the value, because it is `undefined`, a function or a symbol.
 * - May have happened: no
 * - What to do: Replace the value with `null`, or switch to another codec such as `values()`.
 */
export class NoJsonError extends Error {
  readonly code = "STATE_MACHINE_NO_JSON";
  override readonly name = "NoJsonError";
  readonly mayCommit = false;
  constructor(type: string) {
    super(
      `JSON cannot represent a value of type ${type}. Use null, or give the state machine another codec, such as values().`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NoJsonError, "state-machine.NoJsonError");
}

const keepAdvice =
  "Keep this node's folder. If the other members have a leader without this node, move the folder aside and let the node catch up. Otherwise restore a backup.";

/**
 * A snapshot is damaged, or was not written by this package.
 * - May have happened: not applicable
 * - What to do: Keep the data folder. If the other members have a leader without this node, move the folder aside and let the
 *   node catch up. Otherwise restore a backup.
 */
export class SnapshotFormatError extends Error {
  readonly code = "STATE_MACHINE_SNAPSHOT_FORMAT";
  override readonly name = "SnapshotFormatError";
  constructor(what: string) {
    super(`${what}. ${keepAdvice}`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SnapshotFormatError,
    "state-machine.SnapshotFormatError",
  );
}

/**
 * A bookkeeping record that an on-disk state machine stores with its state cannot be decoded.
 * - May have happened: not applicable
 * - What to do: Make sure that the state machine stores its bookkeeping records unchanged. If the other members have a leader
 *   without this node, move its data folder aside and let the node catch up. Otherwise restore a backup.
 */
export class RecordFormatError extends Error {
  readonly code = "STATE_MACHINE_RECORD_FORMAT";
  override readonly name = "RecordFormatError";
  constructor(key: string) {
    super(
      `Record ${JSON.stringify(key)} cannot be decoded: the state machine must store records unchanged, together with its state. ${keepAdvice}`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    RecordFormatError,
    "state-machine.RecordFormatError",
  );
}

/**
 * The session was closed, was idle for too long, or was evicted by newer sessions. This attempt was not applied, but an
 * earlier attempt of the same command may have been.
 * - May have happened: yes
 * - What to do: Open a new session. Check the state before you repeat a command whose result you never received.
 */
export class SessionExpiredError extends Error {
  readonly code = "STATE_MACHINE_SESSION_EXPIRED";
  override readonly name = "SessionExpiredError";
  constructor(session: number) {
    super(
      `Session ${session} has expired. It is unknown whether its last unanswered commands were applied; open a new session.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SessionExpiredError,
    "state-machine.SessionExpiredError",
  );
}

/**
 * A command was retried after its result had been discarded. The retry was not applied, but the original attempt may have
 * been applied.
 * - May have happened: yes
 * - What to do: Read the state to find out whether the command was applied. Do not resubmit it as a new command until you have checked.
 */
export class AnswerForgottenError extends Error {
  readonly code = "STATE_MACHINE_ANSWER_FORGOTTEN";
  override readonly name = "AnswerForgottenError";
  constructor(session: number, sequence: number) {
    super(
      `Command ${sequence} of session ${session} is too old: its answer was acknowledged, or is no longer stored. The command is not applied.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AnswerForgottenError,
    "state-machine.AnswerForgottenError",
  );
}

/** Messages contain only the beginning of a longer path. */
const pathLengthMax = 100;

/**
 * The value contains something that cannot be stored, such as a function. `path` shows where it is.
 * - May have happened: no
 * - What to do: Use plain objects, arrays, `Map`, `Set`, `Date`, `Uint8Array` and primitive values other than symbols. Copy other
 *   values, as in `[...array]`, `{ ...object }` or `new Uint8Array(bytes)`. Compute the value of a getter in `query`.
 */
export class NotKeptError extends Error {
  readonly code = "STATE_MACHINE_NOT_KEPT";
  override readonly name = "NotKeptError";
  readonly mayCommit = false;
  /** The path to the value, as in code: `.users[3].check`. Empty for the value itself. */
  readonly path: string;
  constructor(what: string, path: string) {
    const place = path.length > pathLengthMax ? `${path.slice(0, pathLengthMax)}…` : path;
    super(
      `${path === "" ? "The value" : `The value at ${place}`} is ${what}, which cannot be stored. Use plain objects, arrays, Map, Set, Date, Uint8Array, strings, numbers, bigints, booleans, null or undefined. See "Values" in the README of @coterie/state-machine.`,
    );
    this.path = path;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NotKeptError, "state-machine.NotKeptError");
}

/**
 * The bytes are not an encoded value, or were written by a newer version of this package.
 * - May have happened: not applicable
 * - What to do: Run compatible versions of this package on all nodes.
 */
export class ValueFormatError extends Error {
  readonly code = "STATE_MACHINE_VALUE_FORMAT";
  override readonly name = "ValueFormatError";
  constructor(options?: ErrorOptions) {
    super(
      "These bytes are not a value that this version can decode. Every member of a group must run compatible versions.",
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ValueFormatError,
    "state-machine.ValueFormatError",
  );
}

/**
 * The command was applied, but its result cannot be copied or encoded. The group keeps running.
 * - May have happened: yes
 * - What to do: Do not repeat the command. Make `apply` return plain data, such as an error's `message` instead of the error.
 */
export class ResultNotKeptError extends Error {
  readonly code = "STATE_MACHINE_RESULT_NOT_KEPT";
  override readonly name = "ResultNotKeptError";
  readonly mayCommit = true;
  constructor(options?: ErrorOptions) {
    const why = (options?.cause as Error | undefined)?.message ?? "";
    super(
      `The command was applied, but its result cannot be copied or encoded. Do not repeat the command. Make apply return plain data, such as an error's message instead of the error. ${why}`.trimEnd(),
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ResultNotKeptError,
    "state-machine.ResultNotKeptError",
  );
}

/**
 * A function of the state machine is missing, or returns something that cannot be used, such as a promise.
 * - May have happened: no
 * - What to do: Correct the function that the message names.
 */
export class OptionError extends TypeError {
  readonly code = "STATE_MACHINE_OPTION";
  override readonly name = "OptionError";
  readonly mayCommit = false;
  constructor(what: string) {
    super(`${what} See docs/in-full.md of @coterie/state-machine.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "state-machine.OptionError");
}

/**
 * The state machine's `check` has refused the command, and has returned `reason`.
 * - May have happened: no
 * - What to do: Tell the caller the reason. A repeat with the same key gets the same refusal, so use a new key for a new attempt.
 */
export class RefusedError extends Error {
  readonly code = "STATE_MACHINE_REFUSED";
  override readonly name = "RefusedError";
  readonly mayCommit = false;
  readonly reason: string;
  constructor(reason: string) {
    super(`The command was refused: ${reason}`);
    this.reason = reason;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(RefusedError, "state-machine.RefusedError");
}

/**
 * The idempotency key belongs to a different command.
 * - May have happened: no
 * - What to do: Give each command its own key, and repeat a command without changing it.
 */
export class KeyReusedError extends Error {
  readonly code = "STATE_MACHINE_KEY_REUSED";
  override readonly name = "KeyReusedError";
  readonly mayCommit = false;
  constructor(key: string) {
    super(
      `The key ${JSON.stringify(key)} belongs to a different command, which may have taken effect. Repeat a command unchanged, and give a new command a new key.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    KeyReusedError,
    "state-machine.KeyReusedError",
  );
}

/**
 * The change feed cannot continue at this position without a gap. It has dropped the next event, or the group was recovered from an
 * older state.
 * - May have happened: not applicable
 * - What to do: Rebuild the consumer's data with `readAt`, and continue at the position that it returns.
 */
export class PositionLostError extends Error {
  readonly code = "STATE_MACHINE_POSITION_LOST";
  override readonly name = "PositionLostError";
  constructor(position: string) {
    super(
      `The change feed cannot continue after ${position}, because events were dropped or lost. Read the state with readAt, and continue at its position.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    PositionLostError,
    "state-machine.PositionLostError",
  );
}
