import { describeValue } from "../arguments.ts";
import { HistoryError } from "../errors.ts";

/** The id of a sequential client, thread or session. */
export type ProcessId = string | number;

interface Invoked<Input> {
  /** The sequential client that called the operation. */
  readonly process: ProcessId;
  /**
   * The time of the call. The unit and origin are arbitrary, but all times of a history must come from one clock or counter.
   * Two operations also overlap if one begins at the time at which the other ends. Only operations of one process then keep the
   * history's order (within each part, if the model partitions the system).
   */
  readonly invokedAt: number;
  /** The operation and its arguments. */
  readonly input: Input;
}

/** The caller received a result. */
export interface CompletedOperation<Input, Output> extends Invoked<Input> {
  readonly outcome: "ok";
  /** The time of the result; never before `invokedAt`. */
  readonly completedAt: number;
  readonly output: Output;
}

/** The operation certainly had no effect and will have none: it was rejected or rolled back. */
export interface FailedOperation<Input> extends Invoked<Input> {
  readonly outcome: "failed";
  readonly completedAt?: number | undefined;
}

/**
 * It is unknown whether the operation has taken effect or ever will. It was still pending at the end of the history, timed out,
 * or lost its connection.
 */
export interface UnknownOperation<Input> extends Invoked<Input> {
  readonly outcome: "unknown";
  /** The time at which the caller gave up, if it did. The operation may still take effect later. */
  readonly completedAt?: number | undefined;
}

/** One operation on the system under test, as seen by its client. */
export type Operation<Input = unknown, Output = unknown> =
  CompletedOperation<Input, Output> | FailedOperation<Input> | UnknownOperation<Input>;

/** All operations in the order in which they were recorded. */
export type History<Input = unknown, Output = unknown> = readonly Operation<Input, Output>[];

/** Throws `HistoryError` if the history is not an array, times are invalid, or operations of a process overlap. O(n log n). */
export function assertHistory(history: History): void {
  if (!Array.isArray(history))
    throw new HistoryError(`a history must be an array of operations, not ${history}`);
  for (const [operation, value] of history.entries()) {
    const problem = problemOf(value);
    if (problem !== undefined) throw new HistoryError(problem, { operation });
  }
  assertSequential(history);
}

/** Throws `HistoryError` at the first input that a check does not accept. `by` names the check in the message. */
export function assertInputs(
  history: History,
  model: { accepts?(input: unknown): boolean; readonly usage?: string },
  by: string,
): void {
  if (model.accepts === undefined) return;
  const operation = history.findIndex(({ input }) => !model.accepts!(input));
  if (operation < 0) return;
  const input = describeValue(history[operation]!.input);
  const usage = model.usage === undefined ? "" : `: use ${model.usage}`;
  throw new HistoryError(`${by} does not support the operation ${input}${usage}`, { operation });
}

function problemOf(operation: Operation | null): string | undefined {
  if (typeof operation !== "object" || operation === null)
    return `an operation must be an object, not ${operation}`;
  const { process, invokedAt, completedAt, outcome } = operation;
  if (typeof process !== "string" && typeof process !== "number")
    return `process must be a string or a number, not ${process}`;
  if (!Number.isFinite(invokedAt))
    return `invokedAt must be a finite number, not ${describeValue(invokedAt)}`;
  if (outcome !== "ok" && outcome !== "failed" && outcome !== "unknown")
    return `outcome must be ok, failed or unknown, not ${outcome}`;
  if (outcome === "ok" && !Number.isFinite(completedAt))
    return `completedAt must be a finite number, not ${describeValue(completedAt)}`;
  // JSON and databases have null for a call that never ended.
  if (completedAt === undefined || completedAt === null) return undefined;
  if (typeof completedAt !== "number" || Number.isNaN(completedAt))
    return `completedAt must be a number, not ${describeValue(completedAt)}`;
  if (completedAt < invokedAt) return `it completed at ${completedAt}, before it was invoked at ${invokedAt}`;
  return undefined;
}

function assertSequential(history: History): void {
  const byCall = [...history.entries()].sort(([, a], [, b]) => a.invokedAt - b.invokedAt || end(a) - end(b));
  const latest = new Map<ProcessId, number>();
  for (const [index, operation] of byCall) {
    if (operation.outcome !== "ok") continue;
    const before = latest.get(operation.process);
    if (before !== undefined && end(history[before]!) > operation.invokedAt)
      throw new HistoryError(
        `process ${operation.process} called it before its operation ${before} had ended: give concurrent callers different ids`,
        { operation: index },
      );
    latest.set(operation.process, index);
  }
}

function end(operation: Operation): number {
  return operation.completedAt ?? Number.POSITIVE_INFINITY;
}
