import { type ErrorInfo, OptionError } from "@coterie/host";
import { continuing, keyedBy, type TraceContext, untraced } from "@coterie/service-blocks/internal";
import { hooksOf } from "../core/runtime.ts";
import type { Objects } from "../definition.ts";
import { WorkflowCancelledError, WorkflowUsageError } from "./errors.ts";
import type { Command } from "./execution.ts";
import { infoOf, storable } from "./limits.ts";
import { reportQueueOf, sharedReportQueue } from "./report-queues.ts";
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

type Connected = Pick<Objects, "call" | "prefix"> & Partial<Pick<Objects, "definitions">>;

/** The objects keep their tasks, because `connectTasks` and the workflow may come from different copies of this package. */
const tasksKey: unique symbol = Symbol.for("coterie.objects.tasks");
/** The queues of reports that this process consumes. */
const queuesKey: unique symbol = Symbol.for("coterie.objects.report-queues");
const slotOf = (
  objects: Connected,
): { [tasksKey]?: WorkflowTasks | undefined; [queuesKey]?: ReadonlySet<string> } => objects as never;

/** Lets the workflows on this node call `run.task`, and passes the outputs of tasks to their runs. Call it on every node. */
export async function connectTasks(objects: Connected, tasks: WorkflowTasks): Promise<AsyncDisposable> {
  if (typeof objects?.call !== "function" || typeof tasks?.addFlow !== "function")
    throw new OptionError("connectTasks takes the objects and the tasks of a node.");
  const types = Object.entries(objects.definitions ?? {}).flatMap(([type, one]) =>
    hooksOf(one) ? type : [],
  );
  const workers = new Map<string, AsyncDisposable>();
  const close = (): Promise<unknown> =>
    Promise.all([...workers.values()].map((worker) => worker[Symbol.asyncDispose]()));
  const connect = async (queue: string, type?: string): Promise<void> =>
    void workers.set(queue, await passReports(objects, tasks, queue, type));
  const outcomes = await Promise.allSettled([
    ...types.map((type) => connect(reportQueueOf(type, objects.prefix), type)),
    connect(sharedReportQueue(objects.prefix)),
  ]);
  const shared = outcomes.at(-1)!;
  for (const outcome of outcomes) {
    if (outcome.status === "fulfilled") continue;
    // A token needs either the queues of its types, or the shared one.
    const isOptional = outcome === shared || shared.status === "fulfilled";
    if (isOptional && infoOf(outcome.reason).code === "COTERIE_ACCESS_DENIED") continue;
    await close();
    throw outcome.reason;
  }
  slotOf(objects)[tasksKey] = tasks;
  slotOf(objects)[queuesKey] = new Set(workers.keys());
  return {
    async [Symbol.asyncDispose]() {
      if (slotOf(objects)[tasksKey] === tasks) slotOf(objects)[tasksKey] = undefined;
      await close();
    },
  };
}

/** The queue of a type reaches only the runs of that type, whatever a report says. */
async function passReports(
  objects: Connected,
  tasks: WorkflowTasks,
  queue: string,
  type: string | undefined,
): Promise<AsyncDisposable> {
  // A run would wait for ever for a report that was given up.
  await tasks.configure(queue, { attemptsMax: 1_000_000, lostAttemptsMax: 1_000_000 });
  return tasks.work(
    queue,
    async ({ input: address, children }) => {
      await objects.call(type ?? address.type, address.id, "_report", [address, outcomeOf(children[0]!)]);
    },
    { concurrency: 16, retryAfterMs: () => 1_000, ...untraced },
  );
}

/** If an earlier release may have added the task, only the shared queue knows its id, and prevents a second task. */
function queueFor(objects: Connected, type: string, mayBeShared: boolean): string {
  const [own, shared] = [reportQueueOf(type, objects.prefix), sharedReportQueue(objects.prefix)];
  const consumed = slotOf(objects)[queuesKey];
  return !consumed?.has(own) || (mayBeShared && consumed.has(shared)) ? shared : own;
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
  mayBeShared: boolean,
): Promise<number> {
  const { children } = await tasksOf(objects).addFlow(
    {
      name: queueFor(objects, to.type, mayBeShared),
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
