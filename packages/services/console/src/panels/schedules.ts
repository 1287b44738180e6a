import type { ClusterHandle } from "@coterie/cluster";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Panel, Row } from "../panel.ts";
import { namesIn } from "./job-text.ts";
import { detailsOf, previewOf, timeOf } from "./messages.ts";
import { checkOpen, pageFrom } from "./services.ts";

type TasksHandle = Awaited<ReturnType<ClusterHandle["tasks"]>>;
type Schedule = Awaited<ReturnType<TasksHandle["storedSchedules"]>>[number];

const keyOf = ({ name, id }: Schedule): string => JSON.stringify([name, id]);

function stateOf({ undeclaredSince, skippedSince, isStored = true }: Schedule): string {
  if (undeclaredSince) return "undeclared";
  if (skippedSince) return "skipping";
  return isStored ? "stored" : "declared";
}

function rowOf(schedule: Schedule): Row {
  const { name, id, pattern, timeZone, lastRun, nextRun, input, isStored, undeclaredSince } = schedule;
  return {
    id: keyOf(schedule),
    cells: [
      { text: name, link: { panel: "Waiting jobs", within: name } },
      id.length > 16 ? `${id.slice(0, 6)}…${id.slice(-4)}` : id,
      { text: pattern, as: "code" },
      timeZone,
      lastRun ? timeOf(lastRun.at) : "none yet",
      nextRun === undefined || (undeclaredSince && !isStored) ? "never" : timeOf(nextRun),
      stateOf(schedule),
      input === undefined ? "none" : previewOf(input),
    ],
    details: detailsOf({ id, input }),
  };
}

export function schedulesPanel(cluster: ConsoleCluster): Panel {
  const tasksOf = async (signal: AbortSignal): Promise<TasksHandle> =>
    checkOpen(cluster, "queues").tasks({ signal });
  const list = async (signal: AbortSignal): Promise<readonly Schedule[]> =>
    (await tasksOf(signal)).storedSchedules({ all: true, signal });
  const change = async (
    call: "runSchedule" | "removeSchedule",
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<number> => {
    const tasks = await tasksOf(signal);
    let count = 0;
    for (const schedule of await list(signal))
      if (ids.includes(keyOf(schedule)) && (await tasks[call]?.(schedule.name, schedule.id, { signal })))
        count++;
    if (count === 0) throw new Error("Nothing was changed: the cluster has no such schedule.");
    return count;
  };
  return {
    title: "Schedules",
    section: "Jobs",
    columns: ["job", "id", "pattern", "time zone", "last run", "next run", "state", "input"],
    search: "Name of a job, or id of a schedule",
    rows: ({ signal, pageOf }) =>
      pageFrom(cluster, "queues", async () => ({
        ...pageOf(await list(signal), keyOf, rowOf),
        empty: "No process has declared a schedule.",
      })),
    nameOf: (id) => namesIn(id).join(": "),
    actions: [
      {
        label: "Run now",
        asksFirst: true,
        explanation: "This adds one job with the schedule's input. The scheduled runs stay as they are.",
        run: async (ids, signal) =>
          `${counted(await change("runSchedule", ids, signal), "job was", "jobs were")} added.`,
      },
      {
        label: "Remove the schedule",
        button: "Remove",
        asksFirst: true,
        explanation:
          "The schedule adds no more jobs, until a program declares it again. One that ends with its processes returns at once if they still run.",
        async run(ids, signal) {
          const removed = await change("removeSchedule", ids, signal);
          return `${counted(removed, "schedule was", "schedules were")} removed.`;
        },
      },
    ],
  };
}
