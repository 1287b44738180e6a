import type { Link } from "@coterie/client-protocol/internal";
import { chooseOptions, type Host, OptionError, sleepUntil, withoutContext } from "@coterie/host";
import { GroupLimitError, QueueFullError, type Queues } from "@coterie/queue";
import { checkParts, type TasksOptions, tasksTable } from "../options.ts";
import { QueuedTasks } from "../queued-tasks.ts";
import type { ScheduleStore } from "../schedules/schedule-store.ts";
import type { TasksHandle } from "../tasks-handle.ts";
import { RemoteReplies } from "./remote-replies.ts";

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
      "The option assign works only on nodes, and this process is a client. Leave it out here: a client's workers take tasks whenever they are free, also if the nodes use assign.",
    );
  const storing = { store: remoteSchedules(link), isDefault: storesSchedules };
  return new QueuedTasks(host, queues, { replies: new RemoteReplies(link), storing });
}

function remoteSchedules(link: Link): ScheduleStore {
  const { clock, stopped } = link;
  /** The gateway never answers. The link sends the call again to each gateway that it connects to. */
  const declare = async (identities: readonly string[], signal: AbortSignal): Promise<void> => {
    while (!signal.aborted && !stopped.aborted) {
      await link
        .call("tasks.declare", identities, { signal, isPoll: true, isBackground: true })
        .catch(() => {});
      await sleepUntil(clock, clock.now() + retryMs, signal).catch(() => {});
    }
  };
  return {
    declare(identities) {
      const end = new AbortController();
      void withoutContext(() => declare(identities, end.signal));
      return () => end.abort();
    },
    change: (action, declarations, wait) =>
      link.call(
        "tasks.change",
        { action, declarations },
        { ...wait, errors, isChange: true, isBackground: true },
      ),
    list: (name, after, wait) => link.call("tasks.schedules", { name, after }, wait),
    remove: (name, id, wait) => link.call("tasks.remove", { name, id }, { ...wait, isChange: true }),
    keepAlive: () => link.hold(),
  };
}
