import { stepWatchers } from "@coterie/objects/testing";
import type { Delivery, Queues } from "@coterie/queue";
import type { ClusterHandle } from "../cluster.ts";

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

/** Changes a service once, before the cluster's own code or the application gets it. */
export function adapt<Name extends "queues" | "store" | "coordination">(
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
  adapt(cluster, "queues", (queues) => watchQueues(queues, watcher));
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

/** The workers of tasks are consumers of queues too. */
function watchQueues(queues: Queues, watcher: Watcher): void {
  const open = queues.open.bind(queues);
  queues.open = async <Body>(...args: Parameters<Queues["open"]>) => {
    const queue = await open<Body>(...args);
    const notify = queue.notify.bind(queue);
    queue.notify = (handler, options) =>
      typeof handler !== "function" || queue.name.startsWith("coterie.")
        ? notify(handler, options)
        : notify((message) => watcher(workOf(message), () => handler(message)), options);
    return queue;
  };
}

function workOf({ id, queue, body }: Delivery<unknown>): Work {
  const isJob = typeof body === "object" && body !== null && "input" in body;
  const kind = isJob ? "job" : "message";
  return { kind, handler: queue, title: `${kind} ${id} of "${queue}"`, input: isJob ? body.input : body };
}
