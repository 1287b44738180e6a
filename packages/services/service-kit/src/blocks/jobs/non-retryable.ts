import { guarded } from "@coterie/node-kit";
import { OptionError, shareClass } from "@coterie/options";

/**
 * Throw this error in a job, a step or a queue's handler to make it fail without further attempts.
 * - May have happened: not applicable
 * - What to do: Handle the job's `TaskFailedError`. In a workflow, catch the `StepFailedError` if the run should continue.
 */
export class NonRetryableError extends Error {
  override readonly name = "NonRetryableError";
  readonly code = "WORKFLOW_NON_RETRYABLE";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NonRetryableError,
    "objects.NonRetryableError",
  );
}

/**
 * The delay after a failed attempt: `Infinity` for no retry, or undefined for the usual back-off. If `retryAfterMs` throws or returns
 * something else, the process prints a warning.
 */
export function retryDelayOf<Attempt>(
  error: unknown,
  attempt: Attempt,
  retryAfterMs: ((error: unknown, attempt: Attempt) => unknown) | null | undefined,
): number | undefined {
  let chosen: number | undefined;
  guarded("retryAfterMs", () => {
    const ms = error instanceof NonRetryableError ? Number.POSITIVE_INFINITY : retryAfterMs?.(error, attempt);
    if (ms instanceof Promise) ms.catch(() => {});
    if (ms !== undefined && !(typeof ms === "number" && ms >= 0))
      throw new OptionError(`retryAfterMs must return a number from 0 on or undefined, not ${String(ms)}.`);
    chosen = ms;
  });
  return chosen;
}
