import { stepWatchers } from "@coterie/objects/testing";
import type { Delivery, Queues } from "@coterie/queue";
import type { ClusterHandle } from "../cluster.ts";
import { brief } from "./story.ts";

/** One call of the application's code by the cluster. */
export interface Work {
  readonly kind: "job" | "message" | "step" | "lock";
  /** The same for all calls of one handler. */
  readonly handler: string;
  /** The same for all attempts, such as `job 7 of "charge"`. */
  readonly title: string;
  readonly input?: unknown;
}

/** Calls `run`, and settles like it. */
export type Watcher = (work: Work, run: () => unknown) => Promise<unknown>;

/** The queues that carry the results of jobs. */
const ownQueues = /^(coterie\.|replies\.|workflow-results-)/;

/** Changes a service once, before the cluster's own code or the application gets it. */
export function adapt<Name extends "queues" | "tasks" | "store" | "coordination">(
  cluster: ClusterHandle,
  name: Name,
  change: (service: Awaited<ReturnType<ClusterHandle[Name]>>) => void,
): void {
  const open = cluster[name].bind(cluster) as (wait: unknown) => Promise<never>;
  let isChanged = false;
  const adapted = async (wait: unknown): Promise<unknown> => {
    const service = await open(wait);
    if (!isChanged) change(service);
    isChanged = true;
    return service;
  };
  Object.assign(cluster, { [name]: adapted });
}

/** Lets `watcher` make all calls of handlers of jobs and messages, of steps, and of work under locks. */
export function watchWork(cluster: ClusterHandle, watcher: Watcher): void {
  const taskNames = new Set<string>();
  adapt(cluster, "tasks", (tasks) => {
    const work = tasks.work.bind(tasks) as (task: string | { name: string }, ...rest: unknown[]) => unknown;
    const noting: typeof work = (task, ...rest) => {
      taskNames.add(typeof task === "string" ? task : task?.name);
      return work(task, ...rest);
    };
    Object.assign(tasks, { work: noting });
  });
  adapt(cluster, "queues", (queues) => watchQueues(queues, taskNames, watcher));
  adapt(cluster, "coordination", (coordination) => {
    const withLock = coordination.withLock.bind(coordination);
    coordination.withLock = (name, work, options) => {
      if (typeof work !== "function") return withLock(name, work, options);
      const about: Work = { kind: "lock", handler: "lock", title: `the work under lock "${name}"` };
      return withLock(name, (...args) => watcher(about, () => work(...args)) as never, options);
    };
  });
  stepWatchers.set(cluster.host, ({ type, id, name }, run) => {
    // The names of steps in a loop differ by a number.
    const handler = `${type} ${name.replace(/\d+/g, "")}`;
    return watcher({ kind: "step", handler, title: `step "${name}" of ${type} "${id}"` }, run);
  });
}

/** Gets the description and the promise of a write. The caller of the write gets the returned promise. */
export type WriteWatcher = (describe: () => string, written: Promise<unknown>) => Promise<unknown>;

/** Lets `watcher` see the writes to the store, and the jobs that are added. */
export function watchWrites(cluster: ClusterHandle, watcher: WriteWatcher): void {
  const watch = (name: "store" | "tasks", methods: readonly string[]): void =>
    adapt(cluster, name, (service) => {
      for (const method of methods) {
        const write = (Reflect.get(service, method) as (...args: unknown[]) => Promise<unknown>).bind(
          service,
        );
        const watched: typeof write = (...args) =>
          watcher(() => `${name}.${method}(${brief(subjectOf(args[0]))})`, write(...args));
        Object.assign(service, { [method]: watched });
      }
    });
  watch("store", ["put", "delete", "txn"]);
  watch("tasks", ["add", "addAll", "addFlow"]);
}

/** The steps of a transaction, or the name of a definition. */
function subjectOf(given: unknown): unknown {
  const { do: steps, name } = Object(given) as { do?: unknown; name?: unknown };
  return steps ?? name ?? given;
}

/** The workers of tasks are consumers of queues too. */
function watchQueues(queues: Queues, taskNames: ReadonlySet<string>, watcher: Watcher): void {
  const open = queues.open.bind(queues);
  queues.open = async <Body>(...args: Parameters<Queues["open"]>) => {
    const queue = await open<Body>(...args);
    const notify = queue.notify.bind(queue);
    queue.notify = (handler, options) =>
      typeof handler !== "function" || ownQueues.test(queue.name)
        ? notify(handler, options)
        : notify((message) => watcher(workOf(message, taskNames), () => handler(message)), options);
    return queue;
  };
}

function workOf({ id, queue, body, death }: Delivery<unknown>, taskNames: ReadonlySet<string>): Work {
  const input = (body as { readonly input?: unknown } | null | undefined)?.input;
  if (taskNames.has(queue)) return { kind: "job", handler: queue, title: `job ${id} of "${queue}"`, input };
  if (death && taskNames.has(death.queue) && queue === `${death.queue}.failures`)
    return { kind: "job", handler: queue, title: `onFailure for job ${death.id} of "${death.queue}"`, input };
  return { kind: "message", handler: queue, title: `message ${id} of "${queue}"`, input: body };
}
