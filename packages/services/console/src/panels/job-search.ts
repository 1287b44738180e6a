// Reads jobs from the queues and their history, the newest first.
import { sleep } from "@coterie/node-kit";
import type { LivesPage, MessageInfo, MessageLife, Queues, SearchOptions } from "@coterie/queue";
import { counted, durationText, numberIn } from "../format.ts";
import type { Filter, Page, Row, RowsQuery } from "../panel.ts";
import type { Scan, Scanned } from "../scans.ts";
import { hasWords, patternOf, wordsOf } from "./job-text.ts";
import type { QueueReader } from "./queue-reader.ts";
import { here } from "./services.ts";

export type JobState = MessageLife["state"];

export interface Job extends MessageLife {
  /** Undefined if the job has left its queue. */
  readonly message: MessageInfo | undefined;
}

/** Which jobs a list has, apart from the user's search and filters. */
export interface JobScope {
  /** The names of the queues whose messages are listed. */
  readonly queuedIn: readonly string[];
  /** Also lists the jobs that have left their queues. */
  readonly hasEnded?: boolean;
  readonly name?: string | undefined;
  readonly states?: readonly JobState[] | undefined;
}

interface Selection extends JobScope, Pick<SearchOptions, "tags" | "since" | "until"> {}

interface Hits {
  readonly ids: readonly number[];
  readonly seen: number;
  readonly next?: string;
}

export const jobsTitle = "All jobs";
export const jobSearch = "Search inputs, errors, tags or #id";
/** A row of a job has several controls, so a browser takes long to show a hundred. */
const rowsMax = 50;
/** One step of a scan reads this many jobs, and ends after this time at the latest. */
export const stepMax = 250;
const stepMs = 2_000;
/** After this time of work, the event loop gets a turn. */
const turnMs = 10;
const endStates: readonly JobState[] = ["done", "failed", "cancelled", "expired"];

export async function readJob(queues: Queues, id: number, signal: AbortSignal): Promise<Job | undefined> {
  const [life, message] = await Promise.all([
    queues.history.get(id, here(signal)),
    queues.inspect(id, here(signal)),
  ]);
  return life ? { ...life, message: message ?? undefined } : undefined;
}

/** Reads a few jobs at a time, and lets the event loop turn if they are large. */
export async function readJobs(
  reader: QueueReader,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<(Job | undefined)[]> {
  const { clock } = reader.cluster.host;
  const queues = await reader.queues(signal);
  const jobs: (Job | undefined)[] = [];
  for (let turnedAt = clock.now(); jobs.length < ids.length;) {
    const some = ids.slice(jobs.length, jobs.length + 5);
    jobs.push(...(await Promise.all(some.map((id) => readJob(queues, id, signal)))));
    if (clock.now() - turnedAt < turnMs) continue;
    await sleep(clock, 1, signal);
    turnedAt = clock.now();
  }
  return jobs;
}

/** One step of a scan. It may outlive its request, so it has a time limit of its own. */
export async function readStep(
  queues: Queues,
  { queuedIn, hasEnded, name, states, ...filters }: Selection,
  after: string,
  limit: number,
): Promise<LivesPage> {
  const common = { ...filters, queue: name, after, limit, consistency: "stale", timeoutMs: stepMs } as const;
  const ended = endStates.filter((state) => hasEnded && (states?.includes(state) ?? true));
  const pages = await Promise.all([
    queues.history.search({ ...common, queuedIn, state: states }),
    ...(ended.length > 0 ? [queues.history.search({ ...common, state: ended })] : []),
  ]);
  // A cursor is the lowest id that its search has covered. The page ends where the first of the searches has stopped.
  const lowest = Math.max(...pages.map(({ next }) => Number(next ?? 0)));
  const byId = new Map(pages.flatMap(({ messages }) => messages.map((job) => [job.id, job] as const)));
  const messages = [...byId.values()].filter(({ id }) => id >= lowest).sort((a, b) => b.id - a.id);
  return { messages, next: lowest === 0 ? undefined : String(lowest) };
}

function isSelected({ message, queue, state, tags, putAt }: Job, selection: Selection): boolean {
  const { queuedIn, hasEnded = false, name = queue, states = [state], since, until } = selection;
  const time = putAt?.getTime() ?? 0;
  return (
    (message ? queuedIn.includes(message.queue) : hasEnded) &&
    name === queue &&
    states.includes(state) &&
    (selection.tags ?? []).every((tag) => tags.includes(tag)) &&
    time >= (since?.getTime() ?? 0) &&
    time < (until?.getTime() ?? Number.POSITIVE_INFINITY)
  );
}

/** The filters that each list of jobs has. */
export function jobFilters(reader: QueueReader): readonly Filter[] {
  return [
    nameFilter(reader),
    { name: "tag", label: "Tag" },
    { name: "since", label: "Added since", type: "time" },
    { name: "until", label: "Added before", type: "time" },
  ];
}

export function nameFilter(reader: QueueReader): Filter {
  return {
    name: "within",
    label: "Name",
    async choices(signal) {
      const names = (await reader.all(signal)).flatMap(({ name, kind }) => (kind === "work" ? [name] : []));
      // The console then shows a text field.
      if (names.length > 500) throw new Error("There are too many names to choose from.");
      return names;
    },
  };
}

/** Says so if the result of a scan may lack the latest changes. */
export const ageText = ({ ageMs }: Scanned<unknown>): string =>
  ageMs > 5_000 ? `Changes of the last ${durationText(ageMs)} may be missing.` : "";

/** A page of the jobs that match the user's search and filters. */
export async function jobsPage(
  reader: QueueReader,
  scope: JobScope,
  { search, after, within, filters = {}, signal }: RowsQuery,
  rowOf: (job: Job) => Row,
): Promise<Page> {
  const { tag, since, until, error, name = scope.name } = filters;
  const selection: Selection = {
    ...scope,
    name,
    tags: tag === undefined ? [] : [tag],
    since: since === undefined ? undefined : new Date(since),
    until: until === undefined ? undefined : new Date(until),
  };
  const queues = await reader.queues(signal);
  const { clock } = reader.cluster.host;
  const [number, words] = [numberIn(search), wordsOf(search)];
  const internal = new Set(
    (await reader.all(signal)).flatMap(({ name, kind }) => (kind === "internal" ? name : [])),
  );
  // An internal message that has failed needs a retry by hand.
  const isJob = ({ queue, state }: MessageLife): boolean => state === "failed" || !internal.has(queue);
  const hasError = (job: MessageLife): boolean => error === undefined || patternOf(job) === error;
  // A plain number may also be a part of an input. With #, it is only the number of a job.
  const isNumberOnly = number !== undefined && search.includes("#");
  const isScan = words.length > 0 || error !== undefined;

  async function* scan(): Scan<Hits> {
    const ids: number[] = [];
    for (let [cursor, seen] = [after, 0]; !isNumberOnly;) {
      const { messages, next } = await readStep(queues, selection, cursor, isScan ? stepMax : rowsMax + 1);
      let readAt = clock.now();
      for (const job of messages) {
        // Large inputs take long to search.
        if (clock.now() - readAt > turnMs) {
          yield { ids, seen };
          readAt = clock.now();
        }
        seen++;
        if (job.id === number || !(isJob(job) && hasError(job) && hasWords(job, words))) continue;
        if (ids.length === rowsMax) return { ids, seen, next: String(ids.at(-1)) };
        ids.push(job.id);
      }
      if (next === undefined) return { ids, seen };
      cursor = next;
      yield { ids, seen };
    }
    return { ids, seen: 0 };
  }

  const key = JSON.stringify(["jobs", scope.states, scope.hasEnded, within, filters, search, after]);
  const scanned = await reader.scans.advance(key, scan);
  const { ids = [], seen = 0, next } = scanned.found ?? {};
  // The scan may be older than this request, so the rows are read again.
  const wanted = number !== undefined && after === "" ? [number, ...ids] : ids;
  const jobs = await readJobs(reader, wanted, signal);
  const listed = jobs.filter((job): job is Job => !!job && isSelected(job, selection) && hasError(job));
  const isElsewhere = jobs[0] !== undefined && jobs[0].id === number && listed[0] !== jobs[0];
  const sentences = [
    error !== undefined && `Only jobs${name ? ` named ${name}` : ""} with the error “${error}”.`,
    !scanned.isFinished && `${counted(seen, "job was", "jobs were")} searched so far.`,
    ageText(scanned),
  ];
  return {
    rows: listed.map(rowOf),
    next,
    isPartial: !scanned.isFinished,
    summary: sentences.filter(Boolean).join(" "),
    links: isElsewhere ? [{ text: `Open job ${number}`, link: { panel: jobsTitle, item: `${number}` } }] : [],
  };
}
