import { shareClass } from "@coterie/options";

/** The base class of all errors in this package. */
export abstract class ClocksError extends Error {
  abstract readonly code: string;
  override get name(): string {
    return this.constructor.name;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ClocksError, "clocks.ClocksError");
}

/**
 * An argument is invalid, such as an empty replica id or a fractional counter.
 * - May have happened: no
 * - What to do: Correct the argument named in the message.
 */
export class InvalidArgumentError extends ClocksError {
  readonly code = "CLOCKS_INVALID_ARGUMENT";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidArgumentError,
    "clocks.InvalidArgumentError",
  );
}

/**
 * A counter would exceed 2^53 - 1, the largest safe integer.
 * - May have happened: not applicable
 * - What to do: Check whether a peer sent an implausibly large counter.
 */
export class CounterOverflowError extends ClocksError {
  readonly code = "CLOCKS_COUNTER_OVERFLOW";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CounterOverflowError,
    "clocks.CounterOverflowError",
  );
}

/**
 * A clock, a stamp or a buffer would exceed its size limit.
 * - May have happened: not applicable
 * - What to do: Reduce the size of the clock, stamp or buffer, or raise the limit if the message names an option.
 */
export class TooLargeError extends ClocksError {
  readonly code = "CLOCKS_TOO_LARGE";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TooLargeError,
    "clocks.TooLargeError",
  );
}

/**
 * The bytes are truncated, damaged or not canonical, or they encode another kind of value.
 * - May have happened: no
 * - What to do: Drop the malformed message, or request it again.
 */
export class MalformedBytesError extends ClocksError {
  readonly code = "CLOCKS_MALFORMED_BYTES";
  /** Offset at which the error was detected. */
  readonly offset: number;

  constructor(what: string, offset: number, options?: ErrorOptions) {
    super(`${what} at byte ${offset}. Drop the message, or request it again.`, options);
    this.offset = offset;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MalformedBytesError,
    "clocks.MalformedBytesError",
  );
}

/**
 * A remote timestamp is further ahead of this machine's clock than `driftMaxMs` allows.
 * - May have happened: no
 * - What to do: Check that the local and remote machines both synchronize their clocks.
 */
export class ClockDriftError extends ClocksError {
  readonly code = "CLOCKS_DRIFT";
  /** How far the stamp is ahead of the local clock. */
  readonly aheadMs: number;
  readonly driftMaxMs: number;

  constructor(aheadMs: number, driftMaxMs: number) {
    super(
      `The stamp was rejected: it is ${aheadMs} ms ahead of this machine's clock, and ${driftMaxMs} ms are allowed. ` +
        "Check that both machines synchronize their clocks.",
    );
    this.aheadMs = aheadMs;
    this.driftMaxMs = driftMaxMs;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClockDriftError,
    "clocks.ClockDriftError",
  );
}

/**
 * A hybrid clock has reached its ceiling and cannot issue later timestamps.
 * - May have happened: no
 * - What to do: Persist a higher ceiling for the clock, then call `raiseCeiling`.
 */
export class CeilingReachedError extends ClocksError {
  readonly code = "CLOCKS_CEILING_REACHED";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CeilingReachedError,
    "clocks.CeilingReachedError",
  );
}

/**
 * The operation needs an identity, but the interval tree clock was created by `peek` and is anonymous.
 * - May have happened: no
 * - What to do: Use a clock that was created by `fork`.
 */
export class AnonymousClockError extends ClocksError {
  readonly code = "CLOCKS_ANONYMOUS";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AnonymousClockError,
    "clocks.AnonymousClockError",
  );
}

/**
 * Two replicas have the same identity, because one was copied or restored from a backup.
 * - May have happened: not applicable
 * - What to do: Give the copied replica its own identity: a new replica id, or a fork of the clock.
 */
export class IdentityConflictError extends ClocksError {
  readonly code = "CLOCKS_IDENTITY_CONFLICT";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    IdentityConflictError,
    "clocks.IdentityConflictError",
  );
}

/**
 * The event log is inconsistent: no execution could have produced it.
 * - May have happened: not applicable
 * - What to do: Check the event at `index`, and make sure that the log is complete.
 */
export class InvalidHistoryError extends ClocksError {
  readonly code = "CLOCKS_INVALID_HISTORY";
  /** Index of the contradicting event in the log. */
  readonly index: number;

  constructor(what: string, index: number) {
    super(`Event ${index} of the log: ${what}`);
    this.index = index;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidHistoryError,
    "clocks.InvalidHistoryError",
  );
}
