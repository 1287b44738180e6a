import type { ErrorInfo } from "./types.ts";

/** A step has failed for the last time. `cause` has the name, message and code of its error. */
export class StepFailedError extends Error {
  override readonly name = "StepFailedError";
  readonly code = "WORKFLOW_STEP_FAILED";
  readonly step: string;
  declare readonly cause: ErrorInfo;

  constructor(step: string, cause: ErrorInfo) {
    super(`Step "${step}" has failed: ${cause.message}`, { cause });
    this.step = step;
  }
}

/** The work of a step throws this error to fail without retries. */
export class NonRetryableError extends Error {
  override readonly name = "NonRetryableError";
  readonly code = "WORKFLOW_NON_RETRYABLE";
}

export class EventTimeoutError extends Error {
  override readonly name = "EventTimeoutError";
  readonly code = "WORKFLOW_EVENT_TIMEOUT";
}

export class WorkflowCancelledError extends Error {
  override readonly name = "WorkflowCancelledError";
  readonly code = "WORKFLOW_CANCELLED";
}

/** The function of a run has thrown. `cause` has the name, message and code of its error. */
export class WorkflowFailedError extends Error {
  override readonly name = "WorkflowFailedError";
  readonly code = "WORKFLOW_FAILED";
  declare readonly cause: ErrorInfo;
}

export class WorkflowNotFoundError extends Error {
  override readonly name = "WorkflowNotFoundError";
  readonly code = "WORKFLOW_NOT_FOUND";
}

/** The code does not match the history of a run. `inspect` shows this error while the run is blocked. */
export class WorkflowChangedError extends Error {
  override readonly name = "WorkflowChangedError";
  readonly code = "WORKFLOW_CHANGED";
}

/** A workflow has broken a rule or exceeded a limit. A retry would not help. */
export class WorkflowUsageError extends Error {
  override readonly name = "WorkflowUsageError";
  readonly code = "WORKFLOW_USAGE";
}
