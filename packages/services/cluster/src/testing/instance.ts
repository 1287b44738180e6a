import { type Host, StoppedError } from "@coterie/node-kit";
import { decorated } from "@coterie/node-kit/internal";
import { createObjects } from "@coterie/objects";
import { reachJobs } from "@coterie/objects/internal";
import type { Wait } from "@coterie/ports";
import type { TasksHandle } from "@coterie/tasks";
import { nodeTasks } from "@coterie/tasks/internal/remote";
import type { ClusterHandle } from "../cluster.ts";
import { ClusterObjects } from "../cluster-objects.ts";
import { closeServices, timeToClose } from "../handle.ts";
import { schedulerOf } from "../services/queues.ts";

/**
 * Stands for one process of the application: it has its own tasks and objects, on the queues and the store of the node. A real
 * client would have to ping and poll through each month that a test skips.
 */
export function instanceOn(node: ClusterHandle, host: Host): ClusterHandle {
  const objects = new ClusterObjects((...args) => createObjects(host, ...args));
  let tasks: TasksHandle | undefined;
  let closed: Promise<void> | undefined;
  const demandOpen = (): void => {
    if (closed) throw new StoppedError("The instance was closed. Start another one with cluster.instance().");
  };
  const members: Pick<ClusterHandle, "host" | "tasks" | "objects" | "close"> = {
    host,
    async tasks(wait) {
      const queues = await node.queues(wait);
      // Running jobs may still ask for the tasks while the instance closes.
      if (tasks === undefined) demandOpen();
      tasks ??= nodeTasks(host, queues, {}, schedulerOf(queues));
      return tasks;
    },
    async objects(definitions, options = {}) {
      const store = await node.store({ signal: options.signal, timeoutMs: options.timeoutMs });
      demandOpen();
      return objects.open(store, definitions, options);
    },
    async close(wait: Wait = {}) {
      const work = { tasks, objects, async drain() {}, async dispose() {} };
      closed ??= closeServices(host, timeToClose(host.clock, wait, objects), wait.signal, work);
      return closed;
    },
  };
  reachJobs(host, members.tasks);
  return decorated(node, members);
}
