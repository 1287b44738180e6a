import { OptionError } from "@coterie/host";

/** A definition, an option, a name or an argument is invalid. The call had no effect. */
export class ObjectOptionError extends OptionError {
  override readonly code = "OBJECTS_OPTION";
  override readonly name = "ObjectOptionError";
}

/** The type or the method is not defined. */
export class UnknownMethodError extends Error {
  readonly code = "OBJECTS_UNKNOWN_METHOD";
  override readonly name = "UnknownMethodError";
  readonly mayCommit = false;
}

/** A value would not survive as JSON. The call had no effect. */
export class ObjectValueError extends Error {
  readonly code = "OBJECTS_VALUE";
  override readonly name = "ObjectValueError";
  readonly mayCommit = false;
}

/** A value is too large, a call writes too much, or the store is full. The call had no effect. */
export class ObjectLimitError extends Error {
  readonly code = "OBJECTS_LIMIT";
  override readonly name = "ObjectLimitError";
  readonly mayCommit = false;
}

/** A method has called an object that is waiting for this method. */
export class CallCycleError extends Error {
  readonly code = "OBJECTS_CALL_CYCLE";
  override readonly name = "CallCycleError";
  readonly mayCommit = false;
}

/** The stored state has a newer version than any running node. The call had no effect. */
export class ObjectVersionError extends Error {
  readonly code = "OBJECTS_VERSION";
  override readonly name = "ObjectVersionError";
  readonly mayCommit = false;
}

/** The call may have taken effect, but its result is not known. */
export class OutcomeUnknownError extends Error {
  readonly code = "OBJECTS_OUTCOME_UNKNOWN";
  override readonly name = "OutcomeUnknownError";
  readonly mayCommit = true;
}

/** The broadcast that a subscription needs next is not stored. */
export class BroadcastsLostError extends Error {
  readonly code = "OBJECTS_BROADCASTS_LOST";
  override readonly name = "BroadcastsLostError";
  readonly mayCommit = false;
  constructor(after: number) {
    super(
      `The broadcasts after number ${after} are not stored. Read the object again, and subscribe after its current sequence.`,
    );
  }
}

/** A method has thrown an error, so the call changed nothing. `name`, `message` and `code` are those of the original error. */
export class MethodError extends Error {
  readonly code: string | number | undefined;
  readonly mayCommit = false;
  constructor(name: string, message: string, code: string | number | undefined) {
    super(message);
    this.name = name;
    this.code = code;
  }
}
