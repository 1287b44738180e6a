import type { Host } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import { GroupLimitError, QueueFullError, type Queues } from "@coterie/queue";
import { keepPolling, type Link } from "@coterie/service-kit/internal/remote";
import { checkParts, type TasksOptions, tasksTable } from "../options.ts";
import { QueuedTasks } from "../queued-tasks.ts";
import type { ScheduleStore } from "../schedules/schedule-store.ts";
import type { TasksHandle } from "../tasks-handle.ts";

export interface RemoteTasksParts {
  /** Whether `every` stores its schedules by default. Default: true. */
  readonly storesSchedules?: boolean;
}

const errors = { GroupLimitError, QueueFullError };
const retryMs = 1_000;

/** The tasks of a client. `queues` must use the same link. Throws `OptionError`. */
export function remoteTasks(
  host: Host,
  link: Link,
  queues: Queues,
  options: TasksOptions = {},
  { storesSchedules = true }: RemoteTasksParts = {},
): TasksHandle {
  const { assign } = chooseOptions("createTasks", options, tasksTable);
  checkParts(host, queues);
  if (assign)
    throw new OptionError(
      "The option assign works only on nodes, and this process is a client. Leave it out here: a client's workers take jobs whenever they are free, also if the nodes use assign.",
    );
  const storing = { store: remoteSchedules(link), isDefault: storesSchedules };
  return new QueuedTasks(host, queues, { storing });
}

function remoteSchedules(link: Link): ScheduleStore {
  return {
    declare(versions, onReturn) {
      const end = new AbortController();
      const entries = Array.from(versions, (entry) => entry.join(" "));
      // The gateway answers only if a schedule must return. The link sends the call again to each gateway that it connects to.
      void keepPolling(link, {
        signal: end.signal,
        retryMs,
        pauseMs: retryMs,
        poll: (options) => link.call<readonly string[]>("tasks.declare", entries, options),
        take: (identities) => onReturn(identities),
      });
      return () => end.abort();
    },
    change: (action, declarations, wait) =>
      link.call(
        "tasks.change",
        { action, declarations },
        { ...wait, errors, isChange: true, isBackground: true },
      ),
    list: (name, after, wait, all) => link.call("tasks.schedules", { name, after, all }, wait),
    remove: (name, id, wait) =>
      link.call("tasks.remove", { name, id }, { ...wait, isChange: true, isOnce: true }),
    keepAlive: () => link.hold(),
  };
}
