import { shareClass } from "./share-class.ts";

/**
 * Throw this error in a job, a step or a queue's handler to make it fail without further attempts.
 * - May have happened: not applicable
 * - What to do: Handle the job's `TaskFailedError`. In a workflow, catch the `StepFailedError` if the run should continue.
 */
export class NonRetryableError extends Error {
  override readonly name = "NonRetryableError";
  readonly code = "WORKFLOW_NON_RETRYABLE";
  protected static readonly mark: symbol = /* @__PURE__ */ shareClass(NonRetryableError, "NonRetryableError");
}
