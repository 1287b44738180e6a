import { inspect } from "node:util";
import { traceIdIn } from "@coterie/service-kit/internal";
import type { Detail, DetailQuery, Fact, Section, Span } from "../detail.ts";
import { counted, numberIn, shortened, spanText } from "../format.ts";
import type { Tone } from "../panel.ts";
import { fractionOf, linkToJob, progressCell, stateCell, stateNames } from "./job-cells.ts";
import { flowSection } from "./job-flow.ts";
import { ownerIn, ownerOf, runCell } from "./job-run.ts";
import { type Job, type JobState, jobsTitle, readJob } from "./job-search.ts";
import { streamSection } from "./job-stream.ts";
import { patternOf, refusalOf, stackOf, supersededText } from "./job-text.ts";
import { identityOf, inputOf } from "./messages.ts";
import type { KnownQueue, QueueReader } from "./queue-reader.ts";
import { isOpen, pageFrom } from "./services.ts";

export const cancelRunning = "Cancel the running job";

/** The list and the actions of each state in which a job is still queued. */
const queuedStates: Partial<
  Record<JobState, { readonly list: string; readonly actions: readonly string[] }>
> = {
  waiting: { list: "Waiting jobs", actions: ["Reschedule", "Move", "Cancel"] },
  delayed: { list: "Delayed jobs", actions: ["Run now", "Reschedule", "Cancel"] },
  held: { list: "Running jobs", actions: [cancelRunning] },
  failed: { list: "Failed jobs", actions: ["Retry", "Move", "Delete"] },
};

const outcomeTones: Readonly<Record<Job["attempts"][number]["outcome"], Tone>> = {
  running: "lead",
  done: "good",
  failed: "bad",
  lost: "bad",
  requeued: "quiet",
  cancelled: "quiet",
};

/** A value in full. The page says where it cuts a long one. */
const textOf = (value: unknown): string =>
  inspect(value, { depth: 20, maxStringLength: 50_000, maxArrayLength: 1_000, breakLength: 100 });

/** Says why the job is in its state. */
function summaryOf({ state, reason, message }: Job, queue: KnownQueue | undefined): string | undefined {
  const hasRun = message !== undefined && ownerOf(message) !== undefined;
  const refusal = refusalOf(message);
  if (refusal) return `This job has failed. ${refusal}`;
  if (state === "failed" && hasRun) return "This job has failed for good. “Retry” also continues its run.";
  if (hasRun && message.childrenLeft) return "This job waits for its run to continue.";
  if (state === "failed")
    return message
      ? "This job has failed for good. It stays here until you retry or delete it."
      : "This job has failed, and is no longer queued. It cannot be retried.";
  if (state === "cancelled" && reason === "superseded") return supersededText;
  if (state !== "waiting" && state !== "delayed") return undefined;
  if (message?.childrenLeft) return `This job waits for ${counted(message.childrenLeft, "job")} of its flow.`;
  if (message?.state === "blocked") return "This job waits for an earlier job with the same key.";
  if (queue?.counts.isPaused) return "This job does not start while its queue is paused.";
  if (state === "delayed") return "This job waits until it is due.";
  return queue?.counts.consumers === 0
    ? "This job waits for a worker, and none is connected."
    : "This job waits for its turn.";
}

function factsOf(job: Job, now: number): Fact[] {
  const { state, putAt, endedAt, attempt, attempts, tags, key, priority, parent, progress, message } = job;
  const { worker = message?.heldBy, startedAt, endedAt: stoppedAt } = attempts.at(-1) ?? {};
  const ranMs = startedAt && (stoppedAt?.getTime() ?? now) - startedAt.getTime();
  const dueInMs = state === "delayed" ? message?.dueInMs : undefined;
  const traceId = traceIdIn((job.body as { readonly trace?: unknown } | null)?.trace)?.traceId;
  const tagCells = tags.map(
    (tag) => ({ text: tag, as: "badge", link: { panel: jobsTitle, filters: { tag } } }) as const,
  );
  return [
    {
      label: "Progress",
      value: progress === undefined ? undefined : progressCell(job),
      progress: fractionOf(job),
    },
    { label: "Added", value: putAt && { at: putAt.getTime() } },
    { label: "Due", value: dueInMs === undefined ? undefined : { at: now + dueInMs } },
    { label: state === "failed" ? "Failed" : "Ended", value: endedAt && { at: endedAt.getTime() } },
    {
      label: state === "held" ? "Running for" : "Run time",
      value: ranMs === undefined ? undefined : spanText(Math.max(0, ranMs)),
    },
    { label: state === "held" ? "Worker" : "Last worker", value: worker || undefined },
    { label: "Attempts", value: attempt },
    { label: "Tags", value: tagCells },
    { label: "Key", value: key },
    { label: "Priority", value: priority || undefined },
    { label: "Trace", value: traceId && { text: traceId, as: "code" } },
    { label: "Parent", value: parent && { text: `#${parent}`, link: linkToJob(parent) } },
  ];
}

function errorSection(job: Job): Section | undefined {
  const { state, reason, cause, queue, message } = job;
  if (state === "done") return undefined;
  // A job that was cancelled or has expired has its state as the reason.
  const own = [stateNames[state], "deleted", "superseded"].includes(reason ?? "") ? undefined : reason;
  const text = cause ? stackOf(cause) : own;
  if (text === undefined) return undefined;
  const isFailed = state === "failed";
  const same = { panel: "Failed jobs", filters: { name: queue, error: patternOf(job) } };
  return {
    title: isFailed ? "Error" : "Last error",
    tone: isFailed ? "bad" : "warn",
    // A parent has failed because of a child, and shows the child's stack.
    summary: own && !text.includes(own) ? own : undefined,
    text,
    links: isFailed && message ? [{ text: "All jobs with this error", link: same }] : undefined,
  };
}

function attemptsSection({ attempts, attempt: count, putAt }: Job): Section | undefined {
  const [first] = attempts;
  if (first === undefined) return undefined;
  const spans = attempts.map(({ attempt, worker, outcome, startedAt, endedAt, reason, cause }): Span => {
    const [tone, text] = [outcomeTones[outcome], cause ? stackOf(cause) : reason];
    return {
      id: String(attempt),
      cells: [
        `Attempt ${attempt}`,
        { text: outcome === "done" ? stateNames.done : outcome, as: "badge", tone },
        { text: worker && `on ${worker}`, tone: "quiet" },
        { text: shortened(reason ?? "", 40), tone },
      ],
      from: startedAt?.getTime(),
      to: endedAt?.getTime(),
      tone,
      sections: text ? [{ text, tone }] : [],
    };
  });
  if (first.attempt === 1 && putAt && first.startedAt)
    spans.unshift({ id: "queued", cells: ["Queued"], from: +putAt, to: +first.startedAt, tone: "quiet" });
  const summary = count > attempts.length ? `${attempts.length} of ${count} attempts are kept.` : undefined;
  return { title: "Attempts", summary, timeline: spans };
}

function outputSection({ state, result, reason }: Job): Section | undefined {
  if (state !== "done") return undefined;
  if (reason !== undefined) return { title: "Output", tone: "warn", summary: `It was not kept: ${reason}` };
  if (result === undefined) return { title: "Output", summary: "The job has returned nothing." };
  return { title: "Output", text: textOf(result) };
}

/** The page of one job. */
export async function jobPage(
  reader: QueueReader,
  item: string,
  { filters, signal }: DetailQuery,
): Promise<Detail | undefined> {
  const { cluster } = reader;
  const id = numberIn(item);
  if (id === undefined || !isOpen(cluster, "queues")) return undefined;
  const queues = await reader.queues(signal);
  const job = await readJob(queues, id, signal);
  if (job === undefined) return undefined;
  const { queue: name, state, message, progress } = job;
  const all = await reader.all(signal);
  const parent = job.parent === undefined ? undefined : await readJob(queues, job.parent, signal);
  const above = all.find((one) => one.name === parent?.queue);
  // A stored job without an owner has a parent that names the run.
  const run = ownerOf(job) ?? (above?.owner?.kind === "workflow" ? ownerIn(inputOf(parent!)) : undefined);
  const isAlone = run !== undefined || above?.kind === "internal";
  const flow = isAlone ? undefined : await flowSection(reader, job, numberIn(filters.from ?? ""), signal);
  const toStream = { text: "Show the stream", link: { ...linkToJob(id), filters: { stream: "yes" } } };
  const queue = all.find((one) => one.name === name);
  const { list = jobsTitle, actions = [] } = (message && queuedStates[state]) ?? {};
  const identity = message && (queue?.kind !== "internal" || queue.owner) ? identityOf(message) : undefined;
  const sections = [
    errorSection(job),
    { title: "Input", text: textOf(inputOf(job)) },
    outputSection(job),
    typeof progress === "object" ? { title: "Progress", text: textOf(progress) } : undefined,
    filters.stream ? await streamSection(queues, cluster.host.clock, id, signal) : undefined,
    attemptsSection(job),
    flow,
    !filters.stream && job.attempt > 0 ? { links: [toStream] } : undefined,
  ];
  return {
    title: `${name} #${id}`,
    state: stateCell(job),
    summary: summaryOf(job, queue),
    warning: (await pageFrom(cluster, "queues", async () => ({ rows: [] }))).warning,
    links: [
      { text: list, link: { panel: list } },
      { text: `All jobs named ${name}`, link: { panel: jobsTitle, within: name } },
    ],
    actions: identity
      ? (refusalOf(message) ? ["Delete"] : actions).map((label) => ({ label, ids: [identity.id] }))
      : [],
    revision: identity?.revision,
    facts: [
      { label: "Run", value: run && runCell(run) },
      ...factsOf(isAlone ? { ...job, parent: undefined } : job, cluster.host.clock.wall()),
    ],
    sections: sections.filter((section) => section !== undefined),
  };
}
