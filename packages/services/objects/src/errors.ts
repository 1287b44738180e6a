import { OptionError, shareClass } from "@coterie/options";

/**
 * A definition, an option, a name or an argument is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class ObjectOptionError extends OptionError {
  override readonly code = "OBJECTS_OPTION";
  override readonly name = "ObjectOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ObjectOptionError,
    "objects.ObjectOptionError",
  );
}

/**
 * The object type or the method is not defined on the node that handled the call.
 * - May have happened: no
 * - What to do: Check the spelling of the type and method names. If the method is new, start a worker that defines it. A
 *   higher `version` of the type must keep the methods that running processes still call.
 */
export class UnknownMethodError extends Error {
  readonly code = "OBJECTS_UNKNOWN_METHOD";
  override readonly name = "UnknownMethodError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownMethodError,
    "objects.UnknownMethodError",
  );
}

/**
 * An argument, a result or the object's state contains a value that cannot be stored. The object is unchanged, but
 * the method's external side effects are not rolled back.
 * - May have happened: no
 * - What to do: Use plain objects, arrays, `Map`, `Set`, `Date`, `Uint8Array` and primitive values other than symbols.
 */
export class ObjectValueError extends Error {
  readonly code = "OBJECTS_VALUE";
  override readonly name = "ObjectValueError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ObjectValueError, "objects.ObjectValueError");
}

/**
 * A value is too large, the call writes too much data, or the store is full. The object is unchanged, but the method's
 * external side effects are not rolled back.
 * - May have happened: no
 * - What to do: Store data that keeps growing as items instead of in the object's state, or split the work into several calls.
 */
export class ObjectLimitError extends Error {
  readonly code = "OBJECTS_LIMIT";
  override readonly name = "ObjectLimitError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ObjectLimitError, "objects.ObjectLimitError");
}

/**
 * A method called an object that is itself waiting for that method, or the chain of calls is too long.
 * - May have happened: no
 * - What to do: Return a value to the calling object instead of calling that object back, or make the call from `object.background`.
 */
export class CallCycleError extends Error {
  readonly code = "OBJECTS_CALL_CYCLE";
  override readonly name = "CallCycleError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(CallCycleError, "objects.CallCycleError");
}

/**
 * The object's stored state has a newer version than the code on any running node.
 * - May have happened: no
 * - What to do: Start a node that runs the newer version of the object type.
 */
export class ObjectVersionError extends Error {
  readonly code = "OBJECTS_VERSION";
  override readonly name = "ObjectVersionError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ObjectVersionError,
    "objects.ObjectVersionError",
  );
}

/**
 * The call may have taken effect, but its result is not known. Its `id` may be too old, its nodes may have failed, or
 * its method has run again and has not repeated the calls of its first run.
 * - May have happened: yes
 * - What to do: Before you repeat the call, read the object to find out whether the call took effect.
 */
export class OutcomeUnknownError extends Error {
  readonly code = "OBJECTS_OUTCOME_UNKNOWN";
  override readonly name = "OutcomeUnknownError";
  readonly mayCommit = true;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutcomeUnknownError,
    "objects.OutcomeUnknownError",
  );
}

/**
 * The subscription's next broadcast is no longer stored, or its position is from before a restore.
 * - May have happened: no
 * - What to do: Read the object again and subscribe to the broadcasts that follow its current sequence number. To
 *   retain more broadcasts, raise
 *   `broadcastsKept`.
 */
export class BroadcastsLostError extends Error {
  readonly code = "OBJECTS_BROADCASTS_LOST";
  override readonly name = "BroadcastsLostError";
  readonly mayCommit = false;
  constructor(after: number) {
    super(
      `The broadcasts after number ${after} are not stored. Read the object again, and subscribe after its current sequence.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    BroadcastsLostError,
    "objects.BroadcastsLostError",
  );
}

/**
 * The method threw an error; `name`, `message`, `code`, `stack` and `cause` are copied from that error. The object is unchanged, but the
 * method's external side effects, including calls to other objects that have returned, are not rolled back.
 * - May have happened: no
 * - What to do: Handle this error as you would handle the error that the method threw.
 */
export class MethodError extends Error {
  readonly code: string | number | undefined;
  readonly mayCommit = false;
  constructor(name: string, message: string, code: string | number | undefined) {
    super(message);
    this.name = name;
    this.code = code;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(MethodError, "objects.MethodError");
}
