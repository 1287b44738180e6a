import { type ErrorInfo, OptionError } from "@coterie/host";
import { continuing, keyedBy, type TraceContext, untraced } from "@coterie/service-blocks/internal";
import type { Objects } from "../definition.ts";
import { WorkflowCancelledError, WorkflowUsageError } from "./errors.ts";
import type { Command } from "./execution.ts";
import { infoOf, storable } from "./limits.ts";
import { type Address, keyOf, type Outcome } from "./state.ts";

interface EndedTask {
  readonly isDone: boolean;
  readonly output: unknown;
  readonly error: string | undefined;
  readonly cause?: ErrorInfo | undefined;
}

/** The part of `Tasks` of `@coterie/tasks` that workflows use. */
export interface WorkflowTasks {
  addFlow(
    task: {
      name: string;
      id: string;
      input: unknown;
      onChildFailure: "continue";
      keep?: boolean;
      children: { name: string; input: unknown }[];
    },
    options?: object,
  ): Promise<{ readonly children: readonly { readonly id: number }[] }>;
  work(
    name: string,
    handler: (task: { readonly input: Address; readonly children: readonly EndedTask[] }) => Promise<void>,
    options: { concurrency: number; retryAfterMs: () => number },
  ): Promise<AsyncDisposable>;
  configure(name: string, options: { attemptsMax: number; lostAttemptsMax?: number }): Promise<void>;
  cancel(id: number): Promise<boolean>;
}

type Connected = Pick<Objects, "call" | "prefix">;

/** The objects keep their tasks, because `connectTasks` and the workflow may come from different copies of this package. */
const tasksKey: unique symbol = Symbol.for("coterie.objects.tasks");
const slotOf = (objects: Connected): { [tasksKey]?: WorkflowTasks | undefined } => objects as never;

const queueOf = ({ prefix }: Connected): string => `workflow-results-${keyOf(prefix).slice(0, 8)}`;

/** Lets the workflows on this node call `run.task`, and passes the outputs of tasks to their runs. Call it on every node. */
export async function connectTasks(objects: Connected, tasks: WorkflowTasks): Promise<AsyncDisposable> {
  if (typeof objects?.call !== "function" || typeof tasks?.addFlow !== "function")
    throw new OptionError("connectTasks takes the objects and the tasks of a node.");
  const name = queueOf(objects);
  // A run would wait for ever for a report that was given up.
  await tasks.configure(name, { attemptsMax: 1_000_000, lostAttemptsMax: 1_000_000 });
  const worker = await tasks.work(
    name,
    async ({ input: address, children }) => {
      await objects.call(address.type, address.id, "_report", [address, outcomeOf(children[0]!)]);
    },
    { concurrency: 16, retryAfterMs: () => 1_000, ...untraced },
  );
  slotOf(objects)[tasksKey] = tasks;
  return {
    async [Symbol.asyncDispose]() {
      if (slotOf(objects)[tasksKey] === tasks) slotOf(objects)[tasksKey] = undefined;
      await worker[Symbol.asyncDispose]();
    },
  };
}

function outcomeOf({ isDone, output, error, cause }: EndedTask): Outcome {
  if (!isDone || error !== undefined)
    return { error: infoOf({ name: "TaskFailedError", message: error, cause }) };
  try {
    return { value: storable(output, "The output of the task") };
  } catch (thrown) {
    return { error: infoOf(thrown) };
  }
}

export function tasksOf(objects: Connected): WorkflowTasks {
  const tasks = slotOf(objects)[tasksKey];
  if (tasks !== undefined) return tasks;
  throw new WorkflowUsageError("This node has no tasks. Call connectTasks(objects, tasks) on every node.");
}

/**
 * Adds the task as the child of a second task, which reports to the run. So the queue stores the output until the run has it,
 * and no process has to wait for it. Returns the number of the task.
 */
export async function addTask(
  objects: Connected,
  to: Address,
  idempotencyKey: string,
  { name, input, labels, definition }: Command & { kind: "task" },
  signal: AbortSignal,
  trace: TraceContext | undefined,
): Promise<number> {
  const { children } = await tasksOf(objects).addFlow(
    {
      name: queueOf(objects),
      id: keyOf(to.runKey, to.step),
      input: to,
      onChildFailure: "continue",
      // Searches for tasks should not find this report.
      keep: false,
      ...untraced,
      children: [
        {
          name,
          input,
          ...(definition?.with(input as never, labels as never) ?? labels),
          ...keyedBy(idempotencyKey),
        },
      ],
    },
    continuing(trace),
  );
  const { id } = children[0]!;
  // The run has stopped waiting before it knew the number.
  if (signal.reason instanceof WorkflowCancelledError) await tasksOf(objects).cancel(id);
  return id;
}
