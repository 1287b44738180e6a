import { shareClass } from "@coterie/options";

/**
 * The history is invalid. For example, a line cannot be parsed, timestamps go backward, or the model does not define an operation.
 * - May have happened: not applicable
 * - What to do: Correct the history at the position given by `line` or `operation`.
 */
export class HistoryError extends Error {
  override readonly name = "HistoryError";
  readonly code = "CHECKER_BAD_HISTORY";
  /** The line number, starting at 1, if the history was parsed. */
  readonly line: number | undefined;
  /** The index of the invalid operation, if there is one. */
  readonly operation: number | undefined;
  /** The message without the line or operation. */
  readonly reason: string;

  constructor(reason: string, place: { line?: number; operation?: number } = {}, options?: ErrorOptions) {
    const where =
      place.line !== undefined
        ? `line ${place.line}: `
        : place.operation !== undefined
          ? `operation ${place.operation}: `
          : "";
    super(where + reason, options);
    this.reason = reason;
    this.line = place.line;
    this.operation = place.operation;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(HistoryError, "checker.HistoryError");
}

/**
 * The model is invalid, for example because its states cannot be compared.
 * - May have happened: not applicable
 * - What to do: Correct the model as the message describes.
 */
export class ModelError extends Error {
  override readonly name = "ModelError";
  readonly code = "CHECKER_BAD_MODEL";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ModelError, "checker.ModelError");
}

/**
 * An option of the checker is invalid.
 * - May have happened: not applicable
 * - What to do: Correct the value named in the message.
 */
export class CheckerOptionError extends Error {
  override readonly name = "CheckerOptionError";
  readonly code = "CHECKER_BAD_OPTION";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CheckerOptionError,
    "checker.CheckerOptionError",
  );
}

/** The values of `warning.code` in the checker's process warnings. */
export type WarningCode =
  /**
   * A check passed vacuously, because the history contained no results to verify.
   * - May have happened: not applicable
   * - What to do: Make sure that the test completes operations and records their results.
   */
  | "CHECKER_JUDGED_NOTHING"
  /**
   * A check could not look for one kind of violation. For example, `checkSet` cannot find lost updates without `settledAt`.
   * - May have happened: not applicable
   * - What to do: Change the test or its options as the message describes. The report lists the gaps in `judged.gaps`.
   */
  | "CHECKER_INCOMPLETE";
