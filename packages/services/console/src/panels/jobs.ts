import type { ClusterHandle } from "@coterie/cluster";
import type { Counts } from "@coterie/queue";
import type { Action, Cell, Panel } from "../panel.ts";
import { retryAction } from "./failed-jobs.ts";
import { errorCell, jobRow, progressCell, stateCell, stateNames } from "./job-cells.ts";
import { cancelRunning, jobPage } from "./job-page.ts";
import { ownerOf } from "./job-run.ts";
import { type Job, type JobState, jobFilters, jobSearch, jobsPage, jobsTitle } from "./job-search.ts";
import { moveAction, nameFor, outcome, removeAction, stillQueued, timeActions, timeOf } from "./messages.ts";
import { type KnownQueue, type QueueReader, sizeOf, sumOf } from "./queue-reader.ts";
import { isOpen, pageFrom } from "./services.ts";

/** The jobs in one state. */
interface Stage {
  readonly tab: string;
  readonly state: JobState;
  readonly countOf: (counts: Counts) => number;
  /** The columns between the job and its input. */
  readonly columns: readonly string[];
  readonly cellsOf: (job: Job) => readonly Cell[];
  readonly actions: readonly Action[];
}

function stagePanel(reader: QueueReader, { tab, state, countOf, columns, cellsOf, actions }: Stage): Panel {
  const { cluster } = reader;
  const queuesOf = async (signal: AbortSignal, within: string): Promise<readonly KnownQueue[]> =>
    (await reader.all(signal)).filter(
      ({ name, kind, counts }) =>
        kind === "work" && countOf(counts) > 0 && (within === "" || name === within),
    );
  const count = async (signal: AbortSignal, within: string): Promise<number> =>
    sumOf(await queuesOf(signal, within), ({ counts }) => countOf(counts));
  return {
    title: `${tab} jobs`,
    section: "Jobs",
    tab,
    sharesWithin: true,
    columns: ["job", ...columns, "input"],
    search: jobSearch,
    filters: jobFilters(reader),
    rows: (query) =>
      pageFrom(cluster, "queues", async () => {
        const queues = await queuesOf(query.signal, query.within);
        const paused = queues.flatMap(({ name, counts }) => (counts.isPaused ? [name] : []));
        const scope = { queuedIn: queues.map(({ name }) => name), states: [state] };
        return {
          ...(await jobsPage(reader, scope, query, (job) => jobRow(job, cellsOf(job)))),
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

/** The jobs in all states, and the page of each job. */
function allJobsPanel(reader: QueueReader, actions: readonly Action[]): Panel {
  const states = Object.keys(stateNames) as JobState[];
  const cellsOf = (job: Job): Cell[] => [
    stateCell(job),
    timeOf(job.putAt),
    timeOf(job.endedAt),
    errorCell(job),
  ];
  return {
    title: jobsTitle,
    section: "Jobs",
    tab: "All",
    sharesWithin: true,
    columns: ["job", "status", "added", "ended", "error", "input"],
    search: jobSearch,
    filters: jobFilters(reader).toSpliced(1, 0, {
      name: "state",
      label: "Status",
      choices: Object.values(stateNames),
    }),
    rows: (query) =>
      pageFrom(reader.cluster, "queues", async () => {
        const { within, filters = {}, signal } = query;
        const all = await reader.all(signal);
        const own = [within, all.find(({ name }) => name === within)?.deadLetters];
        const queues = all.filter(
          (queue) =>
            sizeOf(queue) > 0 && (within === "" ? queue.kind !== "internal" : own.includes(queue.name)),
        );
        const scope = {
          queuedIn: queues.map(({ name }) => name),
          hasEnded: true,
          name: within || undefined,
          states: filters.state
            ? states.filter((state) => [state, stateNames[state]].includes(filters.state!))
            : undefined,
        };
        const page = await jobsPage(reader, scope, query, (job) => jobRow(job, cellsOf(job)));
        return { ...page, empty: "No job is queued, and no finished job is kept." };
      }),
    detail: (id, query) => jobPage(reader, id, query),
    nameOf: nameFor("job"),
    // Each action fits only some states, so only the page of a job offers it.
    actions: actions.map((action) => ({ ...action, on: "problem" })),
  };
}

function cancelRunningAction(reader: QueueReader): Action {
  return {
    label: cancelRunning,
    button: "Cancel",
    asksFirst: true,
    explanation:
      "The job's signal is aborted, and it is not retried. It counts as running until its handler has ended.",
    async run(ids, signal, context) {
      const queues = await reader.queues(signal);
      const tasks = (await reader.cluster.tasks({ signal })) as Awaited<ReturnType<ClusterHandle["tasks"]>>;
      const cancelled = (await stillQueued(queues, ids, signal, context)).map(
        // Only `tasks` tells a caller that waits for the output. It leaves other messages alone.
        async ({ id, queue }) =>
          (await tasks.cancel(id, { running: true, signal })) ||
          queues.existing(queue).cancel(id, { signal }),
      );
      return outcome((await Promise.all(cancelled)).filter(Boolean).length, ids, "job", "cancelled");
    },
  };
}

export function jobsPanels(reader: QueueReader): readonly Panel[] {
  const { clock } = reader.cluster.host;
  const [runNow, reschedule] = timeActions(reader, "job");
  const [move, cancel] = [moveAction(reader, "job"), removeAction(reader, "Cancel", "job")];
  const abort = cancelRunningAction(reader);
  const waitsFor = ({ message }: Job): string => {
    if (message?.childrenLeft) return ownerOf(message) ? "its run" : "its flow";
    return message?.state === "blocked" ? "an earlier job" : "a worker";
  };
  const stages: readonly Stage[] = [
    {
      tab: "Waiting",
      state: "waiting",
      countOf: ({ ready, waiting, delayed }) => ready + waiting - delayed,
      columns: ["added", "waits for", "priority", "key"],
      cellsOf: (job) => [timeOf(job.putAt), waitsFor(job), job.priority, job.key ?? ""],
      actions: [reschedule, move, cancel],
    },
    {
      tab: "Delayed",
      state: "delayed",
      countOf: ({ delayed }) => delayed,
      columns: ["due", "attempts", "last error"],
      cellsOf: (job) => [{ at: clock.wall() + (job.message?.dueInMs ?? 0) }, job.attempt, errorCell(job)],
      actions: [runNow, reschedule, cancel],
    },
    {
      tab: "Running",
      state: "held",
      countOf: ({ held }) => held,
      columns: ["worker", "progress", "attempt", "started", "last error"],
      cellsOf: (job) => [
        job.message?.heldBy ?? "",
        progressCell(job),
        job.attempt,
        timeOf(job.attempts.at(-1)?.startedAt),
        errorCell(job),
      ],
      actions: [abort],
    },
  ];
  const forFailed = [retryAction(reader), removeAction(reader, "Delete", "job")];
  return [
    ...stages.map((stage) => stagePanel(reader, stage)),
    allJobsPanel(reader, [...forFailed, runNow, reschedule, move, cancel, abort]),
  ];
}
