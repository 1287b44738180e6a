import type { ClusterHandle } from "@coterie/cluster";
import type { MessageInfo, MessagesPage } from "@coterie/queue";
import { counted, distanceText } from "../format.ts";
import type { Action, Panel, Row } from "../panel.ts";
import { errorCell, jobRow } from "./job-cells.ts";
import { type Job, jobFilters, jobSearch, jobsPage } from "./job-search.ts";
import { refusalOf } from "./job-text.ts";
import {
  isTask,
  moveAction,
  moveAll,
  nameFor,
  outcome,
  removeAction,
  stillThere,
  timeOf,
} from "./messages.ts";
import { type KnownQueue, type QueueReader, sizeOf, sumOf } from "./queue-reader.ts";
import { isOpen, pageFrom } from "./services.ts";

export const failedTitle = "Failed jobs";
export const retryQueue = "Retry all of this queue";

const originOf = ({ death, queue }: MessageInfo): string => death?.queue ?? queue.replace(/\.dead$/, "");

function rowOf(job: Job, now: number): Row {
  const { attempt, putAt, endedAt } = job;
  // A queue without a history does not record the time of a failure.
  const added = putAt ? `added ${distanceText(putAt.getTime(), now)}`.replaceAll(" ", "\u00a0") : "";
  const time = endedAt ? timeOf(endedAt) : ({ text: added, tone: "quiet" } as const);
  const row = jobRow(job, [errorCell(job), { text: attempt }, time]);
  return refusalOf(job.message) ? { ...row, actions: ["Delete"] } : row;
}

/** The dead-letter queues that have messages. `within` names one of them, or a queue that uses it. */
export async function deadQueues(
  reader: QueueReader,
  signal: AbortSignal,
  within = "",
): Promise<readonly KnownQueue[]> {
  const all = await reader.all(signal);
  const named = all.find(({ name }) => name === within);
  const only = named?.kind === "dead" ? within : named?.deadLetters;
  return all.filter(
    (queue) => queue.kind === "dead" && sizeOf(queue) > 0 && (within === "" || queue.name === only),
  );
}

export const isParent = ({ childrenLeft, body }: Pick<MessageInfo, "childrenLeft" | "body">): boolean =>
  childrenLeft !== undefined && isTask(body);

async function retry(
  reader: QueueReader,
  messages: readonly MessageInfo[],
  signal: AbortSignal,
): Promise<number> {
  const others = messages.filter((message) => !isParent(message));
  const queues = await reader.queues(signal);
  const moved = await moveAll(queues, others, originOf, signal);
  return moved + (await retryParents(reader, messages.filter(isParent), signal));
}

/** A parent that was only moved would fail again, so `tasks` retries it with its failed children. */
export async function retryParents(
  reader: QueueReader,
  parents: readonly Pick<MessageInfo, "id">[],
  signal: AbortSignal,
): Promise<number> {
  const queues = await reader.queues(signal);
  let count = 0;
  for (const { id } of parents) {
    const tasks = (await reader.cluster.tasks({ signal })) as Awaited<ReturnType<ClusterHandle["tasks"]>>;
    // A child may already have brought its parent back.
    if ((await tasks.retry(id, { signal })) || !(await queues.inspect(id, { signal }))?.death) count++;
  }
  return count;
}

export function retryAction(reader: QueueReader): Action {
  return {
    label: "Retry",
    async run(ids, signal, context) {
      const queues = await reader.queues(signal);
      const messages = await stillThere(queues, ids, signal, context);
      const refused = messages.filter(refusalOf).length;
      if (refused > 0 && refused === messages.length)
        throw new Error(`The job was not retried. ${refusalOf(messages[0])}`);
      const moved = await retry(reader, messages, signal);
      if (moved === 0 && messages.some(({ outcomes }) => outcomes?.some(({ isDone }) => !isDone)))
        throw new Error(
          "The job was not retried, because a child that it needs cannot be retried. Add the flow again.",
        );
      const rest = refused > 0 ? ` ${counted(refused, "job")} cannot be retried; a job's page says why.` : "";
      return outcome(moved, ids.slice(refused), "job", "queued again") + rest;
    },
  };
}

/** Goes through the jobs once, by their numbers. So a job that fails again at once is not retried twice. */
async function retryEach(reader: QueueReader, dead: KnownQueue, signal: AbortSignal): Promise<number> {
  const queues = await reader.queues(signal);
  let [moved, left] = [0, sizeOf(dead)];
  for (let after: string | undefined = ""; left > 0 && after !== undefined;) {
    const page: MessagesPage = await queues.existing(dead.name).list({ after, limit: 1_000, signal });
    moved += await retry(reader, page.messages, signal);
    left -= page.messages.length;
    after = page.next;
  }
  return moved;
}

/** Jobs and messages that have failed for good, and are in a dead-letter queue. */
export function failedPanel(reader: QueueReader): Panel {
  const { cluster } = reader;

  const retryAll = async (dead: readonly KnownQueue[], signal: AbortSignal): Promise<string> => {
    let moved = 0;
    for (const queue of dead) moved += await retryEach(reader, queue, signal);
    return `${counted(moved, "job was", "jobs were")} queued again.`;
  };

  return {
    title: failedTitle,
    section: "Jobs",
    tab: "Failed",
    sharesWithin: true,
    columns: ["job", "error", "attempts", "failed", "input"],
    search: jobSearch,
    filters: jobFilters(reader),
    rows: (query) =>
      pageFrom(cluster, "queues", async () => {
        const queues = await deadQueues(reader, query.signal, query.within);
        const scope = { queuedIn: queues.map(({ name }) => name) };
        const sources = (query.within !== "" && queues[0]?.sources) || [];
        const warning = `This list has the failed jobs of ${sources.join(", ")}, because they share a dead-letter queue.`;
        return {
          ...(await jobsPage(reader, scope, query, (job) => rowOf(job, cluster.host.clock.wall()))),
          warning: sources.length > 1 ? warning : undefined,
          empty: "No job has failed.",
        };
      }),
    count: async (signal, within) => sumOf(await deadQueues(reader, signal, within), sizeOf),
    nameOf: (id) => (/^\d+ /.test(id) ? nameFor("job")(id) : id),
    actions: [
      retryAction(reader),
      moveAction(reader, "job"),
      removeAction(reader, "Delete", "job"),
      {
        label: "Retry all",
        on: "list",
        run: async (_, signal, { within }) => retryAll(await deadQueues(reader, signal, within), signal),
      },
      {
        label: "Delete all failed jobs",
        button: "Delete all",
        on: "list",
        asksFirst: true,
        explanation: "All jobs in this list are deleted, also those on other pages. This cannot be undone.",
        async run(_, signal, { within }) {
          const queues = await reader.queues(signal);
          let deleted = 0;
          for (const { name } of await deadQueues(reader, signal, within))
            deleted += await queues.existing(name).purge({ signal });
          return `${counted(deleted, "job was", "jobs were")} deleted.`;
        },
      },
      {
        label: retryQueue,
        button: "Retry",
        on: "problem",
        run: async (ids, signal) =>
          retryAll(
            (await deadQueues(reader, signal)).filter(({ name }) => ids.includes(name)),
            signal,
          ),
      },
    ],
    async figures(signal) {
      if (!isOpen(cluster, "queues")) return [];
      const value = sumOf(await deadQueues(reader, signal), sizeOf);
      return [{ label: "Failed jobs", value, tone: value > 0 ? "bad" : undefined }];
    },
  };
}
