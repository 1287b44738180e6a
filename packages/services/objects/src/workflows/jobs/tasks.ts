import { OptionError } from "@coterie/options";
import { continuing, keyedBy, owning, type TraceContext, untraced } from "@coterie/service-kit/internal";
import { hooksOf } from "../../core/runtime.ts";
import type { Objects } from "../../definition.ts";
import { WorkflowUsageError } from "../errors.ts";
import { infoOf } from "../limits.ts";
import type { Command } from "../replay/execution.ts";
import { type Address, type JobCancellation, keyOf } from "../state.ts";
import { type EndedTask, type JobAddress, passOn } from "./job-reports.ts";
import { reportQueueOf, sharedReportQueue } from "./report-queues.ts";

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
  cancel(id: number, options?: object): Promise<boolean>;
}

type JobStart = NonNullable<JobCancellation["start"]>;

/** Twenty years. */
const neverMs = 631_152_000_000;

type Connected = Pick<Objects, "call" | "prefix"> & Partial<Pick<Objects, "definitions" | "host">>;

/** The objects keep their tasks, because `connectTasks` and the workflow may come from different copies of this package. */
const tasksKey: unique symbol = Symbol.for("coterie.objects.tasks");
/** The queues of reports that this process consumes. */
const queuesKey: unique symbol = Symbol.for("coterie.objects.report-queues");
const slotOf = (
  objects: Connected,
): { [tasksKey]?: WorkflowTasks | undefined; [queuesKey]?: ReadonlySet<string> } => objects as never;

/** Lets the workflows on this node call `run.task`, and passes the outputs of jobs to their runs. Call it on every node. */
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
  return tasks.work(queue, (report) => passOn(objects, type, report) as Promise<void>, {
    concurrency: 16,
    retryAfterMs: () => 1_000,
    ...untraced,
  });
}

/** For a stored start without `reportsByType`, only the shared queue knows its id, and prevents a second job. */
function queueFor(objects: Connected, type: string, mayBeShared: boolean): string {
  const [own, shared] = [reportQueueOf(type, objects.prefix), sharedReportQueue(objects.prefix)];
  const consumed = slotOf(objects)[queuesKey];
  return !consumed?.has(own) || (mayBeShared && consumed.has(shared)) ? shared : own;
}

export function tasksOf(objects: Connected): WorkflowTasks {
  const tasks = slotOf(objects)[tasksKey];
  if (tasks !== undefined) return tasks;
  throw new WorkflowUsageError("This node has no tasks. Call connectTasks(objects, tasks) on every node.");
}

/**
 * Adds the job as the child of a second job, which reports to the run. So the queue stores the output until the run has it,
 * and no process has to wait for it. Returns the number of the job.
 */
export async function addTask(
  objects: Connected,
  to: Required<JobAddress>,
  start: JobStart,
  { name, input, labels, definition }: Command & { kind: "task" },
  trace: TraceContext | undefined,
): Promise<number> {
  const options = definition?.with(input as never, labels as never) ?? labels;
  return addWithReport(objects, to, start, { name, input, ...options, ...keyedBy(to.key) }, trace);
}

/**
 * Returns false if the job has ended already. If its start is not confirmed, this function repeats the start with a job that is never
 * due. That either finds the real job, or keeps a late start from adding it.
 */
export async function cancelTask(
  objects: Connected,
  to: Address,
  { taskId, start }: JobCancellation,
): Promise<boolean> {
  const standIn = { input: null, delayMs: neverMs, keepMs: 0, ...untraced };
  const id = taskId ?? (await addWithReport(objects, to, start!, { name: start!.name, ...standIn }));
  return tasksOf(objects).cancel(id, { running: true });
}

async function addWithReport(
  objects: Connected,
  to: JobAddress,
  { continues, reportsByType }: JobStart,
  job: { name: string; input: unknown },
  trace?: TraceContext,
): Promise<number> {
  const { type, id } = to;
  const { children } = await tasksOf(objects).addFlow(
    {
      name: queueFor(objects, type, !reportsByType),
      id: keyOf(to.runKey, to.step),
      input: to,
      onChildFailure: "continue",
      // Searches for jobs should not find this report.
      keep: false,
      ...untraced,
      ...owning({ run: { prefix: objects.prefix, type, id }, continues }),
      children: [job],
    },
    continuing(trace),
  );
  return children[0]!.id;
}
