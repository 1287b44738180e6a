import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Panel, Row } from "../panel.ts";
import { namesIn } from "./job-text.ts";
import { detailsOf, previewOf, timeOf } from "./messages.ts";
import { checkOpen, pageFrom } from "./services.ts";

type Schedule = ReturnType<Awaited<ReturnType<ConsoleCluster["tasks"]>>["schedules"]>[number] & {
  /** Undefined for a schedule that ends with this process. */
  readonly storedAs?: string;
};

async function schedulesOf(cluster: ConsoleCluster, signal: AbortSignal): Promise<Schedule[]> {
  const tasks = await cluster.tasks({ signal });
  const stored = (await tasks.storedSchedules?.({ signal })) ?? [];
  // The process also lists the stored schedules that it declares.
  const keyOf = ({ name, pattern, input }: Schedule): string => `${name} ${pattern} ${detailsOf(input)}`;
  const own = Map.groupBy(tasks.schedules(), keyOf);
  if (own.size > 0) for (const schedule of stored) own.get(keyOf(schedule))?.pop();
  return [...[...own.values()].flat(), ...stored.map((schedule) => ({ ...schedule, storedAs: schedule.id }))];
}

function rowOf([i, { name, pattern, timeZone, nextRun, input, storedAs }]: [number, Schedule]): Row {
  return {
    id: JSON.stringify([name, storedAs ?? i]),
    cells: [
      { text: name, link: { panel: "Waiting jobs", within: name } },
      { text: pattern, as: "code" },
      timeZone ?? "that of the process",
      nextRun === undefined ? "never" : timeOf(nextRun),
      previewOf(input),
      storedAs === undefined ? "this process" : `the cluster, as ${storedAs}`,
    ],
    details: detailsOf(input),
    ...(storedAs === undefined && { actions: [] }),
  };
}

export function schedulesPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Schedules",
    section: "Jobs",
    columns: ["job", "pattern", "time zone", "next run", "input", "kept by"],
    search: "Name of a job, or id of a schedule",
    rows: ({ signal, pageOf }) =>
      pageFrom(cluster, "queues", async () => ({
        ...pageOf(
          (await schedulesOf(cluster, signal)).entries(),
          ([i, { name, storedAs }]) => JSON.stringify([name, storedAs ?? i]),
          rowOf,
        ),
        summary: `These are the stored schedules, and those that end with the process of ${cluster.host.id}.`,
        empty: "No schedule is stored, and this process has none.",
      })),
    nameOf: (id) => namesIn(id).join(": "),
    actions: [
      {
        label: "Remove the schedule",
        button: "Remove",
        asksFirst: true,
        explanation: "The schedule adds no more jobs, until a program declares it again.",
        async run(ids, signal) {
          const tasks = await checkOpen(cluster, "queues").tasks({ signal });
          let removed = 0;
          for (const { name, id } of (await tasks.storedSchedules?.({ signal })) ?? [])
            if (
              ids.includes(JSON.stringify([name, id])) &&
              (await tasks.removeSchedule?.(name, id, { signal }))
            )
              removed++;
          if (removed === 0) throw new Error("Nothing was changed: the cluster stores no such schedule.");
          return `${counted(removed, "schedule was", "schedules were")} removed.`;
        },
      },
    ],
  };
}
