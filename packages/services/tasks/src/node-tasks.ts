import type { Host } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import type { Queues } from "@coterie/queue";
import { Assigner } from "./assignment/assigner.ts";
import { checkParts, type TasksOptions, tasksTable } from "./options.ts";
import { QueuedTasks } from "./queued-tasks.ts";
import { ownProcess, type Scheduler } from "./schedules/scheduler.ts";
import type { TasksHandle } from "./tasks-handle.ts";

/** Creates tasks on the queues of this host. Tasks with the same name share a queue with that name. Throws `OptionError`. */
export function createTasks(host: Host, queues: Queues, options: TasksOptions = {}): TasksHandle {
  return nodeTasks(host, queues, options);
}

/** Like `createTasks`. With the node's scheduler, the tasks can also store schedules. */
export function nodeTasks(
  host: Host,
  queues: Queues,
  options: TasksOptions = {},
  scheduler?: Scheduler,
): TasksHandle {
  const { assign } = chooseOptions("createTasks", options, tasksTable);
  checkParts(host, queues);
  return new QueuedTasks(host, queues, {
    assigner: assign && new Assigner(host, queues, assign),
    storing: scheduler && { store: scheduler.storeFor(ownProcess(host)), isDefault: false, scheduler },
  });
}
