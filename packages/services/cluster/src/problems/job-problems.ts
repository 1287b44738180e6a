import type { Deadline } from "@coterie/node-kit";
import type { MessageInfo, Queue, QueueInfo, Queues } from "@coterie/queue";
import { type InternalQueue, internalQueueOf } from "@coterie/service-kit/internal";
import { counted, type ListedProblem, numberText } from "@coterie/service-kit/internal/node";
import type { MetricsHistory } from "../metrics-history.ts";
import { namesPerKindMax } from "./labels.ts";

const sampleMax = 100;
/** The history has a step for each minute. */
const minutes = 10;
/** A backlog that has grown by less is noise. */
const growthMin = 20;
const growthShareMin = 0.1;

const minor = (kind: string, name: string, text: string): ListedProblem => ({
  kind,
  about: "queue",
  name,
  text,
  isMinor: true,
});

const hasRun = ({ body }: MessageInfo): boolean => {
  const { run } = (body ?? {}) as { readonly run?: { readonly type?: unknown; readonly id?: unknown } };
  return typeof run?.type === "string" && typeof run.id === "string" && "input" in (body as object);
};

/** Whether runs own the failed jobs of a queue, judging by the first ones. */
async function belongsToRuns(queue: Queue, deadline: Deadline): Promise<boolean> {
  for (const limit of [1, sampleMax]) {
    const { messages } = await queue.list({ limit, consistency: "stale", ...deadline.rest() });
    if (messages.length === 0 || !messages.every(hasRun)) return false;
  }
  return true;
}

/** Both halves of the time must show growth, so that one large batch that is being worked off does not count. */
function growthProblems(served: readonly QueueInfo[], history: MetricsHistory): ListedProblem[] {
  const places = [-1 - minutes, -1 - minutes / 2];
  if (places.some((at) => !history.steps.at(at)?.seenMs)) return [];
  const backlogs = new Map(history.queues.map(({ name, backlog }) => [name, backlog]));
  return served.flatMap(({ name, counts: { ready } }) => {
    const [first = ready, middle = ready] = places.map((at) => backlogs.get(name)?.at(at));
    if (first >= middle || middle >= ready || ready - first < Math.max(growthMin, growthShareMin * first))
      return [];
    const text = `The backlog of ${name} has grown from ${numberText(first)} to ${numberText(ready)} jobs in ${minutes} minutes. Add workers, raise their concurrency, or find out why the jobs are slow.`;
    return minor("growing", name, text);
  });
}

/** What needs attention in this node's copy of the queues, apart from the long waits in `status().problems`. */
export async function jobProblems(
  queues: Queues,
  history: () => MetricsHistory,
  hasFailedLately: (queue: string) => boolean,
  deadline: Deadline,
): Promise<ListedProblem[]> {
  const all = new Map<string, QueueInfo>();
  for (let after: string | undefined = ""; after !== undefined;) {
    const page = await queues.list({ after, limit: 1_000, consistency: "stale", ...deadline.rest() });
    for (const queue of page.queues) all.set(queue.name, queue);
    after = page.next;
  }
  const sourcesOf = Map.groupBy(all.values(), ({ deadLetters }) => deadLetters);
  const internal = (name: string): InternalQueue | undefined =>
    internalQueueOf(name, (other) => all.get(other)?.failureQueue);
  let samples = 0;
  const failures = async (dead: string, size: number): Promise<ListedProblem> => {
    const sources = sourcesOf.get(dead);
    const name = sources?.length === 1 ? sources[0]!.name : dead;
    const owner = name === dead ? undefined : internal(name)?.owner;
    const failed = owner
      ? `Of the ${owner.label}, ${counted(size, "has", "have")} failed for good.`
      : `${counted(size, "job has", "jobs have")} failed for good in ${name}.`;
    const problem = { kind: "failed-jobs", about: "queue", name } as const;
    // A failed run has an entry of its own.
    return !owner && samples++ < namesPerKindMax && (await belongsToRuns(queues.existing(dead), deadline))
      ? {
          ...problem,
          text: `${failed} A job that belongs to a run is retried with that run.`,
          isMinor: size <= sampleMax,
        }
      : {
          ...problem,
          text: `${failed} Remove the cause, then retry. The commands are "jobs retry NAME --all" and "jobs purge NAME --status failed".`,
          target: dead,
        };
  };

  const problems: ListedProblem[] = [];
  const served: QueueInfo[] = [];
  for (const [name, queue] of all) {
    const { ready, waiting, delayed, held, consumers, isPaused } = queue.counts;
    const [size, owner] = [ready + waiting + held, internal(name)?.owner];
    if (isPaused) {
      const text = `The queue ${name} is paused, and ${counted(ready, "job waits", "jobs wait")}. Resume it when its workers are ready.`;
      problems.push(minor("paused", name, text));
    }
    if (queue.deadLetters === null && hasFailedLately(name)) {
      const text = `Jobs of ${name} have failed for good in the last 15 minutes, and the queue keeps no dead letters. Check the worker's log.`;
      problems.push(minor("failed-jobs", name, text));
    }
    if (sourcesOf.has(name) || name.endsWith(".dead")) {
      // A dead-letter queue with a consumer is handled by the program.
      if (size > 0 && consumers === 0) problems.push(await failures(name, size));
    } else if (owner?.kind === "job" && delayed > 0) {
      const text = `Of the ${owner.label}, ${counted(delayed, "has", "have")} thrown an error, and will be repeated. Check the worker's log.`;
      problems.push(minor("on-failure", name, text));
    } else if (ready >= growthMin && held + consumers > 0 && !isPaused && !internal(name)) served.push(queue);
  }
  return served.length > 0 ? [...problems, ...growthProblems(served, history())] : problems;
}
