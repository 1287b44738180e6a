import { sleep } from "@coterie/node-kit";
import type { LivesPage, MessageLife, Queues } from "@coterie/queue";
import { counted, numberText } from "../format.ts";
import type { Page, Panel, Row, RowsQuery } from "../panel.ts";
import type { Scan } from "../scans.ts";
import { deadQueues, failedTitle, isParent, retryParents } from "./failed-jobs.ts";
import { linkToJob } from "./job-cells.ts";
import { ageText, nameFilter, readStep, stepMax } from "./job-search.ts";
import { namesIn, patternOf, wordsOf } from "./job-text.ts";
import { timeOf } from "./messages.ts";
import { type KnownQueue, type QueueReader, sizeOf, sumOf } from "./queue-reader.ts";
import { pageFrom } from "./services.ts";

/** The failed jobs with one name and equal errors. */
interface Group {
  readonly name: string;
  readonly error: string;
  /** The job that was added last. */
  readonly example: number;
  count: number;
  failedAt: Date | undefined;
}

interface Tally {
  readonly groups: Map<string, Group>;
  seen: number;
  /** The jobs for whose errors there was no room. */
  others: number;
}

const groupsMax = 5_000;

function count(tally: Tally, job: MessageLife): void {
  const [name, error] = [job.queue, patternOf(job)];
  const id = JSON.stringify([name, error]);
  tally.seen++;
  if (!tally.groups.has(id) && tally.groups.size < groupsMax)
    tally.groups.set(id, { name, error, example: job.id, count: 0, failedAt: undefined });
  const group = tally.groups.get(id);
  if (group === undefined) tally.others++;
  else {
    group.count++;
    if (job.endedAt && job.endedAt > (group.failedAt ?? 0)) group.failedAt = job.endedAt;
  }
}

async function* tallyOf(queues: Queues, dead: readonly KnownQueue[]): Scan<Tally> {
  const tally: Tally = { groups: new Map(), seen: 0, others: 0 };
  const queuedIn = dead.map(({ name }) => name);
  for (let after = ""; ; yield tally) {
    const { messages, next } = await readStep(queues, { queuedIn, states: ["failed"] }, after, stepMax);
    for (const job of messages) count(tally, job);
    if (next === undefined) return tally;
    after = next;
  }
}

function rowOf([id, { name, error, example, count, failedAt }]: readonly [string, Group]): Row {
  const link = { panel: failedTitle, filters: { name, error } };
  return {
    id,
    cells: [
      { text: error, tone: "bad", link },
      name,
      { text: count, link },
      timeOf(failedAt),
      { text: `#${example}`, link: linkToJob(example) },
    ],
  };
}

async function groupsPage(reader: QueueReader, query: RowsQuery): Promise<Page> {
  const { within, search, after, limit, signal } = query;
  const [queues, dead] = [await reader.queues(signal), await deadQueues(reader, signal, within)];
  const scanned = await reader.scans.advance(JSON.stringify(["errors", within]), () => tallyOf(queues, dead));
  const { groups = new Map<string, Group>(), seen = 0, others = 0 } = scanned.found ?? {};
  const words = wordsOf(search);
  const all = [...groups]
    .filter(([, { name, error }]) => words.every((word) => `${name} ${error}`.toLowerCase().includes(word)))
    .sort(([, a], [, b]) => b.count - a.count);
  const from = Math.max(0, Number(after) || 0);
  const summary = scanned.isFinished
    ? `${counted(seen, "failed job has", "failed jobs have")} ${counted(groups.size, "kind")} of error. Errors that differ only in long numbers, ids or email addresses count as equal.`
    : `${numberText(seen)} of ${counted(sumOf(dead, sizeOf), "failed job")} were counted so far.`;
  return {
    rows: all.slice(from, from + limit).map(rowOf),
    next: scanned.isFinished && from + limit < all.length ? String(from + limit) : undefined,
    isPartial: !scanned.isFinished,
    summary: dead.length > 0 ? `${summary} ${ageText(scanned)}` : undefined,
    warning:
      others > 0
        ? `${counted(others, "older job has", "older jobs have")} further errors, which are not listed. Search for them under Failed.`
        : undefined,
    empty: "No job has failed.",
  };
}

/** Goes through the jobs once, by their numbers. So a job that fails again at once is not retried twice. */
async function retryGroups(
  reader: QueueReader,
  ids: readonly string[],
  within: string,
  signal: AbortSignal,
): Promise<number> {
  const queues = await reader.queues(signal);
  const wanted = new Set(ids);
  const isWanted = (job: MessageLife): boolean => wanted.has(JSON.stringify([job.queue, patternOf(job)]));
  let moved = 0;
  for (const { name: dead } of await deadQueues(reader, signal, within))
    for (let after: string | undefined = ""; after !== undefined;) {
      const page: LivesPage = await readStep(
        queues,
        { queuedIn: [dead], states: ["failed"] },
        after,
        stepMax,
      );
      const selected = page.messages.filter(isWanted);
      const others = selected.filter((job) => !isParent(job));
      for (const [name, jobs] of Map.groupBy(others, ({ queue }) => queue)) {
        const numbers = jobs.map(({ id }) => id);
        moved += (await queues.existing(dead).move(numbers, name, { signal })).length;
      }
      moved += await retryParents(reader, selected.filter(isParent), signal);
      await sleep(reader.cluster.host.clock, 1, signal);
      after = page.next;
    }
  return moved;
}

/** The failed jobs, grouped by their errors. */
export function errorsPanel(reader: QueueReader): Panel {
  return {
    title: "Errors of jobs",
    section: "Jobs",
    tab: "Errors",
    sharesWithin: true,
    columns: ["error", "name", "jobs", "last failure", "newest job"],
    search: "Text of an error",
    filters: [nameFilter(reader)],
    rows: (query) => pageFrom(reader.cluster, "queues", () => groupsPage(reader, query)),
    nameOf: (id) => namesIn(id).join(": "),
    actions: [
      {
        label: "Retry all with this error",
        button: "Retry all",
        async run(ids, signal, { within }) {
          const moved = await retryGroups(reader, ids, within, signal).finally(() => reader.scans.clear());
          if (moved === 0)
            throw new Error("Nothing was changed: no job with this error can be retried any longer.");
          return `${counted(moved, "job was", "jobs were")} queued again.`;
        },
      },
    ],
  };
}
