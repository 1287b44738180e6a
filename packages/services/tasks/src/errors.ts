import { type ErrorInfo, rebuildError, TimeoutError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";
import type { MessageOutcome } from "@coterie/queue/internal";

/** What is known about a job without an output. */
export type Outcome = "failed" | "done" | "unknown";

/**
 * The job produced no output: it exhausted its attempts, its output could not be sent, or it was removed from its queue.
 * If the handler has thrown an error, `cause` is a copy of it.
 * - May have happened: check `mayCommit`
 * - What to do: If `isDone` is true, the work is complete and only the output is missing, so do not run the job again.
 *   Otherwise, fix the cause and check what earlier attempts did before you retry.
 */
export class TaskFailedError extends Error {
  readonly code = "TASK_FAILED";
  override readonly name = "TaskFailedError";
  /** Whether some of the job's work may have been done. */
  readonly mayCommit: boolean;
  /** Whether all of the job's work was done, and only the output is missing. */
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
      failed: `has failed ${attempts === 0 ? "without an attempt" : `after ${attempts} ${attempts === 1 ? "attempt" : "attempts"}`}: ${reason}`,
      done: `has completed, but its output could not be sent: ${reason} Store the output on the worker's side, and return its location.`,
      unknown: `is no longer in its queue, and no output has arrived: ${reason}`,
    };
    super(`Job ${id} of ${task} ${what[outcome]}`, cause && { cause: rebuildError(cause) });
    this.attempts = attempts;
    this.mayCommit = attempts > 0 || outcome !== "failed";
    this.isDone = outcome === "done";
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TaskFailedError, "tasks.TaskFailedError");
}

/**
 * The job was cancelled before it completed, or a later job has replaced it.
 * - May have happened: check `mayCommit`
 * - What to do: If `mayCommit` is true, an attempt had already started, or the job has children, which continue. Check what
 *   they did before you add the job again.
 */
export class TaskCancelledError extends Error {
  readonly code = "TASK_CANCELLED";
  override readonly name = "TaskCancelledError";
  /** Whether some of the job's work may have been done in an earlier attempt, or by its children. */
  readonly mayCommit: boolean;
  constructor(task: string, id: number, attempts: number, hasChildren = false, reason?: string) {
    const why = reason === "superseded" ? " It was superseded by a later job with the same id." : "";
    super(`Job ${id} of ${task} was cancelled.${why}`);
    this.mayCommit = attempts > 0 || hasChildren;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TaskCancelledError,
    "tasks.TaskCancelledError",
  );
}

/**
 * The cluster knows no such job. The id is wrong or belongs to a job of another name, or the job has ended and is no longer kept.
 * - May have happened: not applicable
 * - What to do: Use the id that `add` has returned. To keep finished jobs longer, raise `keepMs` and `keepMax`.
 */
export class TaskNotFoundError extends Error {
  readonly code = "TASK_NOT_FOUND";
  override readonly name = "TaskNotFoundError";
  constructor(id: number | string, task?: string) {
    super(
      `There is no job ${typeof id === "string" ? `with the id ${JSON.stringify(id)}` : id}${task === undefined ? "" : ` of ${task}`}. If it has ended, it is no longer kept: see keepMs and keepMax.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TaskNotFoundError, "tasks.TaskNotFoundError");
}

/**
 * `run`, `runFlow` or `result` has stopped waiting, and the job continues. The name and the code are those of `TimeoutError`.
 * - May have happened: check `mayCommit`
 * - What to do: Pass the error's `id` to `result` to wait longer, or to `cancel` with `running: true`.
 */
export class TaskTimeoutError extends TimeoutError {
  /** The job's id. */
  readonly id: number;
  constructor(task: string, id: number, timeoutMs: number, mayCommit: boolean) {
    super(
      `Job ${id} of ${task} was not done within ${timeoutMs} ms. The job continues: wait with result(${id}), or call cancel(${id}, { running: true }).`,
      { mayCommit },
    );
    this.id = id;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TaskTimeoutError,
    "tasks.TaskTimeoutError",
  );
}

/**
 * `postpone` throws this error to end the handler.
 * - May have happened: not applicable
 * - What to do: Nothing. The job is postponed even if the handler catches the error.
 */
export class TaskPostponedError extends Error {
  readonly code = "TASK_POSTPONED";
  override readonly name = "TaskPostponedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TaskPostponedError,
    "tasks.TaskPostponedError",
  );
}

/** Why a job that has ended has no output. Undefined if it has one. */
export function errorOf(outcome: MessageOutcome): Error | undefined {
  const { queue, id, state, reason, attempt, cause, hasChildren } = outcome;
  if (state === "cancelled") return new TaskCancelledError(queue, id, attempt, hasChildren, reason);
  if (state !== "done")
    return new TaskFailedError(
      queue,
      id,
      state === "expired" ? "it has expired." : (reason ?? ""),
      attempt,
      "failed",
      cause,
    );
  return reason === undefined ? undefined : new TaskFailedError(queue, id, `${reason}.`, attempt, "done");
}
