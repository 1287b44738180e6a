import { shareClass } from "@coterie/options";
import type { ErrorInfo } from "./types.ts";

/**
 * A step failed and will not be retried. `cause` contains the name, message, code, stack and causes of the step's error.
 * - May have happened: yes
 * - What to do: Catch the error in the workflow and run compensating steps, or let the run fail. The step's failed
 *   attempts may have had side
 *   effects.
 */
export class StepFailedError extends Error {
  override readonly name = "StepFailedError";
  readonly code = "WORKFLOW_STEP_FAILED";
  readonly step: string;
  declare readonly cause: ErrorInfo;

  constructor(step: string, cause: ErrorInfo) {
    super(`Step "${step}" has failed: ${cause.message}`, { cause });
    this.step = step;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StepFailedError, "objects.StepFailedError");
}

export { NonRetryableError } from "@coterie/service-kit/internal";

/**
 * The event that the workflow was waiting for did not arrive in time.
 * - May have happened: not applicable
 * - What to do: Catch the error in the workflow to handle the missing event, or increase the timeout.
 */
export class EventTimeoutError extends Error {
  override readonly name = "EventTimeoutError";
  readonly code = "WORKFLOW_EVENT_TIMEOUT";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    EventTimeoutError,
    "objects.EventTimeoutError",
  );
}

/**
 * The run was cancelled, or it ended while this step was still running. Completed steps are not undone.
 * - May have happened: yes
 * - What to do: Catch the error in the workflow if completed steps need to be compensated.
 */
export class WorkflowCancelledError extends Error {
  override readonly name = "WorkflowCancelledError";
  readonly code = "WORKFLOW_CANCELLED";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowCancelledError,
    "objects.WorkflowCancelledError",
  );
}

/**
 * The workflow function threw an error, so the run has failed. `cause` describes that error.
 * - May have happened: yes
 * - What to do: Before you start a new run, inspect the failed run to see which steps completed.
 */
export class WorkflowFailedError extends Error {
  override readonly name = "WorkflowFailedError";
  readonly code = "WORKFLOW_FAILED";
  declare readonly cause: ErrorInfo;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowFailedError,
    "objects.WorkflowFailedError",
  );
}

/**
 * No run has this id. The run was never started, or it was deleted after the retention period (`keepMs`).
 * - May have happened: no
 * - What to do: Check the run's id. To keep finished runs for longer, raise `keepMs`.
 */
export class WorkflowNotFoundError extends Error {
  override readonly name = "WorkflowNotFoundError";
  readonly code = "WORKFLOW_NOT_FOUND";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowNotFoundError,
    "objects.WorkflowNotFoundError",
  );
}

/**
 * The workflow's code no longer matches the history of a run, or has an option that does not exist, so the run is blocked.
 * `runs.get` reports this error.
 * - May have happened: not applicable
 * - What to do: Restore the workflow code that the run started with, and register your changes as a new `version`. Correct an
 *   option in the run's own version.
 */
export class WorkflowChangedError extends Error {
  override readonly name = "WorkflowChangedError";
  readonly code = "WORKFLOW_CHANGED";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowChangedError,
    "objects.WorkflowChangedError",
  );
}

/**
 * Too many attempts of a step were lost with their node, so the run is blocked. `runs.get` reports this error.
 * - May have happened: yes
 * - What to do: Find out why the step crashes or blocks its process. Deploy a fix and call the run's `resume`, or cancel the run.
 */
export class WorkflowParkedError extends Error {
  override readonly name = "WorkflowParkedError";
  readonly code = "WORKFLOW_PARKED";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowParkedError,
    "objects.WorkflowParkedError",
  );
}

/**
 * A workflow violated a usage rule or exceeded a limit. Steps that have already run are not undone. The error is also thrown, without
 * any effect, when you send an event to a run that has too many unread events.
 * - May have happened: yes
 * - What to do: Change the workflow as the message describes. If an event was rejected, send it again later.
 */
export class WorkflowUsageError extends Error {
  override readonly name = "WorkflowUsageError";
  readonly code = "WORKFLOW_USAGE";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WorkflowUsageError,
    "objects.WorkflowUsageError",
  );
}
