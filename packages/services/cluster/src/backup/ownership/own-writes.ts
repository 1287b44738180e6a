// Tells a cluster's writes from the commands that it logs only because it runs.
import { EntryKind } from "@coterie/log-engine";
import { pausedKey } from "@coterie/objects/internal";
import { committedLogOf } from "@coterie/replication/internal";
import type { Segment } from "../format/segment.ts";
import type { UploaderParts } from "../upload/uploader-parts.ts";

/** The fields of the services' commands, and of a transaction's steps, that matter here. */
interface Command {
  readonly type?: string;
  readonly queue?: string;
  readonly key?: string;
  readonly do?: readonly Command[];
  readonly else?: readonly Command[];
}

/** These concern sessions, workers, settings or upkeep, which each instance has for itself. */
const routine: ReadonlySet<unknown> = new Set([
  ...["open", "close", "grant", "renew", "keep-alive", "revoke", "cache"],
  ...["consume", "cancel", "declare", "open-queue", "get"],
  ...[
    "tick",
    "advance",
    "jump",
    "upgrade",
    "limit",
    "compact",
    "forget-ids",
    "skip-downtime",
    "shorten-delays",
  ],
]);
const routineQueues = /^coterie\.(schedules|last-runs)$/;
const routineKeys = /^\$(history$|objects\/(history$|reserve$|swept$|nodes\/))/;

/** An unknown command counts as a write. */
export function isWrite(command: Command): boolean {
  if (command.do) return [...command.do, ...(command.else ?? [])].some(isWrite);
  const { type, queue = "", key = "" } = command;
  return !routine.has(type) && !routineQueues.test(queue) && !routineKeys.test(key);
}

function isPause({ type, key, do: steps }: Command): boolean {
  return steps?.length ? steps.every(isPause) : type === "pause" || (type === "put" && key === pausedKey);
}

/** Whether these entries may have data that a program would miss. A restore may pause the work itself. */
export function hasWrites(
  groups: UploaderParts["groups"],
  entries: Segment["entries"],
  isRestore: boolean,
): boolean {
  return Object.entries(entries).some(([name, some]) =>
    some.some((entry) => {
      const group = groups.get(name);
      if (!group) return entry.kind === EntryKind.COMMAND;
      const command = committedLogOf(group).commandOf(entry) as Command | undefined;
      return command !== undefined && isWrite(command) && !(isRestore && isPause(command));
    }),
  );
}
