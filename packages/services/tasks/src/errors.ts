import { type ErrorInfo, rebuildError } from "@coterie/host";

/** What is known about a task without an output. */
export type Outcome = "failed" | "done" | "unknown";

/**
 * The task produced no output: it exhausted its attempts, its output could not be sent, or it was removed from its queue.
 * If the handler has thrown an error, `cause` is a copy of it.
 * - May have happened: check `mayCommit`
 * - What to do: If `isDone` is true, the work is complete and only the output is missing, so do not run the task again.
 *   Otherwise, fix the cause and check what earlier attempts did before you retry.
 */
export class TaskFailedError extends Error {
  readonly code = "TASK_FAILED";
  override readonly name = "TaskFailedError";
  /** Whether some of the task's work may have been done. */
  readonly mayCommit: boolean;
  /** Whether all of the task's work was done, and only the output is missing. */
  readonly isDone: boolean;
  /** The number of attempts; 0 if it is unknown. */
  readonly attempts: number;
  constructor(
    task: string,
    id: number,
    reason: string,
    attempts: number,
    outcome: Outcome = "failed",
    cause?: ErrorInfo,
  ) {
    const what = {
      failed: `has failed after ${attempts} attempts: ${reason}`,
      done: `is done, but its output could not be sent: ${reason} Store the output on the worker's side, and return its location.`,
      unknown: `is no longer in its queue, and no output has arrived: ${reason}`,
    };
    super(`Task ${id} of ${task} ${what[outcome]}`, cause && { cause: rebuildError(cause) });
    this.attempts = attempts;
    this.mayCommit = attempts > 0 || outcome !== "failed";
    this.isDone = outcome === "done";
  }
}

/**
 * The task was cancelled before it completed.
 * - May have happened: check `mayCommit`
 * - What to do: If `mayCommit` is true, an attempt had already started, or the task has children, which continue. Check what
 *   they did before you add the task again.
 */
export class TaskCancelledError extends Error {
  readonly code = "TASK_CANCELLED";
  override readonly name = "TaskCancelledError";
  /** Whether some of the task's work may have been done in an earlier attempt, or by its children. */
  readonly mayCommit: boolean;
  constructor(task: string, id: number, attempts: number, hasChildren = false) {
    super(`Task ${id} of ${task} was cancelled.`);
    this.mayCommit = attempts > 0 || hasChildren;
  }
}
