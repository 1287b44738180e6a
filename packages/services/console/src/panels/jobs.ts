import type { Counts, MessageInfo, MessageState } from "@coterie/queue";
import type { ConsoleCluster } from "../console-cluster.ts";
import type { Action, Cell, Panel, Row } from "../panel.ts";
import {
  detailsOf,
  identityOf,
  inputOf,
  moveAction,
  nameFor,
  previewOf,
  removeAction,
  timeActions,
  timeOf,
} from "./messages.ts";
import { type KnownQueue, type QueueReader, sumOf } from "./queue-reader.ts";
import { isOpen, pageFrom } from "./services.ts";

/** The jobs in one state. */
interface Stage {
  readonly tab: string;
  readonly states: readonly MessageState[];
  readonly countOf: (counts: Counts) => number;
  /** The columns between the job and its input. */
  readonly columns: readonly string[];
  readonly cellsOf: (message: MessageInfo) => readonly Cell[];
  readonly actions: readonly Action[];
}

function stagePanel(reader: QueueReader, { tab, states, countOf, columns, cellsOf, actions }: Stage): Panel {
  const { cluster } = reader;
  const queuesOf = async (signal: AbortSignal, within: string): Promise<readonly KnownQueue[]> =>
    (await reader.all(signal)).filter(
      ({ name, kind, counts }) =>
        kind === "work" && countOf(counts) > 0 && (within === "" || name === within),
    );
  const count = async (signal: AbortSignal, within: string): Promise<number> =>
    sumOf(await queuesOf(signal, within), ({ counts }) => countOf(counts));
  const rowOf = (message: MessageInfo): Row => ({
    ...identityOf(message),
    cells: [
      { text: message.queue, note: `#${message.id}` },
      ...cellsOf(message),
      previewOf(inputOf(message)),
    ],
    details: detailsOf(inputOf(message)),
  });
  return {
    title: `${tab} jobs`,
    section: "Jobs",
    tab,
    sharesWithin: true,
    columns: ["job", ...columns, "input"],
    search: "Name or number of a job",
    rows: (query) =>
      pageFrom(cluster, "queues", async () => {
        const queues = await queuesOf(query.signal, query.within);
        const paused = queues.flatMap(({ name, counts }) => (counts.isPaused ? [name] : []));
        return {
          ...(await reader.messages({ queues, states, rowOf }, query)),
          warning:
            paused.length > 0
              ? `Paused, so no further jobs start: ${paused.slice(0, 10).join(", ")}.`
              : undefined,
          empty: `No job is ${tab.toLowerCase()}.`,
        };
      }),
    count,
    nameOf: nameFor("job"),
    actions,
    figures: async (signal) =>
      isOpen(cluster, "queues") ? [{ label: `${tab} jobs`, value: await count(signal, "") }] : [],
  };
}

export function jobsPanels(reader: QueueReader): readonly Panel[] {
  const { clock } = reader.cluster.host;
  const [runNow, reschedule] = timeActions(reader, "job");
  const cancel = removeAction(reader, "Cancel", "job");
  const lastError = ({ reason }: MessageInfo): Cell =>
    reason ? { text: reason.slice(0, 120), tone: "warn" } : "";
  const stages: readonly Stage[] = [
    {
      tab: "Waiting",
      states: ["ready", "blocked"],
      countOf: ({ ready, waiting, delayed }) => ready + waiting - delayed,
      columns: ["added", "priority", "key"],
      cellsOf: ({ putAt, priority, key = "", state }) => [
        timeOf(putAt),
        priority,
        key && { text: key, note: state === "blocked" ? "behind an earlier job" : undefined },
      ],
      actions: [reschedule, moveAction(reader, "job"), cancel],
    },
    {
      tab: "Delayed",
      states: ["delayed"],
      countOf: ({ delayed }) => delayed,
      columns: ["due", "attempts", "last error"],
      cellsOf: (message) => [
        { at: clock.wall() + (message.dueInMs ?? 0) },
        message.attempt,
        lastError(message),
      ],
      actions: [runNow, reschedule, cancel],
    },
    {
      tab: "Running",
      states: ["held"],
      countOf: ({ held }) => held,
      columns: ["on node", "attempt", "added", "last error"],
      cellsOf: (message) => [
        message.heldBy ?? "",
        message.attempt,
        timeOf(message.putAt),
        lastError(message),
      ],
      actions: [],
    },
  ];
  return stages.map((stage) => stagePanel(reader, stage));
}

type Schedule = ReturnType<Awaited<ReturnType<ConsoleCluster["tasks"]>>["schedules"]>[number];

async function schedulesOf(
  cluster: ConsoleCluster,
  signal: AbortSignal,
): Promise<(Schedule & { readonly keeper: string })[]> {
  const tasks = await cluster.tasks({ signal });
  const stored = await tasks.storedSchedules?.({ signal });
  return [
    ...tasks.schedules().map((schedule) => ({ ...schedule, keeper: "this process" })),
    ...(stored ?? []).map((schedule) => ({ ...schedule, keeper: `the cluster, as ${schedule.id}` })),
  ];
}

export function schedulesPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Schedules",
    section: "Jobs",
    columns: ["job", "pattern", "time zone", "next run", "input", "kept by"],
    rows: ({ signal, pageOf }) =>
      pageFrom(cluster, "queues", async () => ({
        ...pageOf(
          (await schedulesOf(cluster, signal)).entries(),
          ([i, { name }]) => `${name} ${i}`,
          ([i, { name, pattern, timeZone, nextRun, input, keeper }]) => ({
            id: String(i),
            cells: [
              { text: name, link: { panel: "Waiting jobs", within: name } },
              { text: pattern, as: "code" },
              timeZone ?? "that of the process",
              nextRun === undefined ? "never" : timeOf(nextRun),
              previewOf(input),
              keeper,
            ],
            details: detailsOf(input),
          }),
        ),
        summary: `These are the stored schedules, and those that end with the process of ${cluster.host.id}.`,
        empty: "No schedule is stored, and this process has none.",
      })),
  };
}
