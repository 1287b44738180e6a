import type { Host } from "@coterie/node-kit";
import { attachToHook, type WatchedCall } from "@coterie/node-kit/internal";
import type { ClusterHandle } from "../cluster.ts";
import { brief } from "./story.ts";
import { type CallWatcher, watchCalls, withServices } from "./with-services.ts";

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

/** Lets `watcher` make all calls of handlers of jobs and messages, of steps, and of work under locks. */
export function watchWork(host: Host, watcher: Watcher): void {
  attachToHook(host, {
    watch(call, run) {
      const work = workOf(call);
      return work ? watcher(work, run) : run();
    },
  });
}

function workOf(call: WatchedCall): Work | undefined {
  const { kind, name } = call;
  switch (kind) {
    case "job":
    case "message":
      return { kind, handler: name, title: `${kind} ${call.id} of "${name}"`, input: call.input };
    case "job-failure": {
      const title = `onFailure for job ${call.id} of "${name}"`;
      return { kind: "job", handler: `${name}.failures`, title, input: call.input };
    }
    case "step":
    case "run-failure": {
      // The names of steps in a loop differ by a number.
      const handler = `${name} ${call.step.replace(/\d+/g, "")}`;
      return { kind: "step", handler, title: `step "${call.step}" of ${name} "${call.id}"` };
    }
    case "lock":
      return { kind, handler: "lock", title: `the work under lock "${name}"` };
    default:
      return undefined;
  }
}

/** Gets the description and the promise of a write. The caller of the write gets the returned promise. */
export type WriteWatcher = (describe: () => string, written: Promise<unknown>) => Promise<unknown>;

/** Returns a handle through which `watcher` sees the writes to the store, and the jobs that are added. */
export function watchWrites(cluster: ClusterHandle, watcher: WriteWatcher): ClusterHandle {
  const watch =
    (service: string): CallWatcher =>
    (method, [subject], written) =>
      watcher(() => `${service}.${method}(${brief(subjectOf(subject))})`, written);
  return withServices(cluster, {
    store: (store) => watchCalls(store, ["put", "delete", "txn"], watch("store")),
    tasks: (tasks) => watchCalls(tasks, ["add", "addAll", "addFlow"], watch("tasks")),
  });
}

/** The steps of a transaction, or the name of a definition. */
function subjectOf(given: unknown): unknown {
  const { do: steps, name } = Object(given) as { do?: unknown; name?: unknown };
  return steps ?? name ?? given;
}
