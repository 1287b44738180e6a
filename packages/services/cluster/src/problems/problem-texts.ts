import { defaultPrefix } from "@coterie/objects/internal/remote";
import type { LongWait } from "@coterie/queue/internal/remote";
import type { QueueOwner } from "@coterie/service-kit/internal";
import type { WorkProblem } from "../cluster.ts";
import type { RunCount } from "../metrics/run-counts.ts";
import { strandedAdvice } from "./run-problems.ts";

/** One cause of a problem. */
export interface Finding extends WorkProblem {
  /** Tells apart the findings of one kind and name. */
  readonly cause?: string | readonly string[] | undefined;
  /** Whether it gives no warning. */
  readonly isQuiet?: boolean;
}

const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

function timeText(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 120 ? counted(minutes, "minute") : counted(Math.floor(minutes / 60), "hour");
}

function adviceFor({ kind, key, blocker, isOutgoing, isPlanned }: LongWait): string {
  if (isPlanned) return "Earlier jobs are running or being retried within their limits.";
  if (isOutgoing) return "Check that the other cluster is up, and accepts them.";
  if (kind === "backlog")
    return `Add workers, or raise their concurrency or ${key === undefined ? "the queue's limits" : "keyConcurrencyMax"}.`;
  if (blocker === undefined) return "The queue has workers, but none takes a job. Check their logs.";
  if (blocker.runMs === undefined)
    return `Job ${blocker.id} comes first, and waits for its next attempt. Find out why it does not end, or cancel it.`;
  return `Job ${blocker.id} has been running for ${timeText(blocker.runMs)}. If it hangs, cancel it and set holdMsMax. Otherwise, let more jobs run at a time.`;
}

const noWorkerAdvice =
  "Start a worker for exactly this name. If the job was renamed, move the jobs to the new name. If it was removed, purge them.";

function standstillText({ cause, queue, count, waitMs, blocker, reason = "" }: LongWait): string {
  if (cause === "not-due")
    return `The queue ${queue} has had no worker for ${timeText(waitMs)}, and ${counted(count, "job")} will need one later. ${noWorkerAdvice}`;
  const [job, time] = [`Job ${blocker?.id} of ${queue}`, timeText(waitMs)];
  const others = count > 1 ? ` Other jobs with this problem: ${count - 1}.` : "";
  if (cause === "silent")
    return `${job} is running, and has reported no progress for ${time}.${others} If it hangs, cancel it and restart its worker. Set holdMsMax to the longest time that it may take.`;
  const error = `The last error: ${reason.slice(0, 300).toWellFormed()}`;
  return cause === "declined"
    ? `${job} has an input that workers have refused for ${time}.${others} Deploy a worker whose schema accepts it, or cancel the job. ${error}`
    : `${job} has been failing for ${time}, and is still retried.${others} Remove the cause, or cancel the job. ${error}`;
}

export function waitProblem(wait: LongWait): WorkProblem {
  const { kind, queue: name, count, key, waitMs } = wait;
  if (wait.cause) return { kind, name, count, text: standstillText(wait) };
  if (kind === "no-worker") {
    const text = `The queue ${name} has no worker, and ${counted(count, "job waits", "jobs wait")}. ${noWorkerAdvice}`;
    return { kind, name, count, text };
  }
  const jobs =
    key === undefined
      ? `${counted(count, "job")} of ${name} ${count === 1 ? "has" : "have"}`
      : `The jobs of ${name} with the key ${JSON.stringify(key.slice(0, 100))} have`;
  return {
    kind,
    name,
    count,
    text: `${jobs} been waiting for up to ${timeText(waitMs)}. ${adviceFor(wait)}`,
  };
}

export function ownerProblem(
  { kind, queue, count, waitMs }: LongWait,
  { kind: owner, name, label }: QueueOwner,
): WorkProblem {
  const orPurge = owner === "job" ? ` If onFailure was removed, purge the queue ${queue}.` : "";
  const advice =
    kind === "no-worker" ? `Start a worker that takes them.${orPurge}` : "Check the logs of its workers.";
  const text = `Of the ${label}, ${counted(count, "has", "have")} been waiting for up to ${timeText(waitMs)}. ${advice}`;
  return {
    kind,
    name: name || queue,
    count,
    text,
    ...(owner === "workflow" && { places: [{ target: queue }] }),
  };
}

export function expiryProblem(name: string, count: number): WorkProblem {
  const text = `${counted(count, "job")} of ${name} ${count === 1 ? "has" : "have"} expired, and will not run. Check that workers keep up and that attempts succeed, or raise ttlMs.`;
  return { kind: "expired", name, count, text };
}

export function workerProblem(name: string, count: number): WorkProblem {
  const text = `The worker ${name} was lost while it held ${counted(count, "job")}. It has crashed, is blocked, or is cut off from the nodes. Check its log and its network.`;
  return { kind: "worker-lost", name, count, text };
}

export function runProblems(counts: RunCount): Finding[] {
  const { workflow: name, isWorkflow, stranded, blocked, stuck, orphaned = 0, prefixes = [] } = counts;
  const some = (count: number): string =>
    `${counted(count, isWorkflow ? "run" : "alarm")} of ${name} ${count === 1 ? "is" : "are"}`;
  const problems: Finding[] = [
    {
      ...{ kind: "stranded", name, count: stranded || orphaned, isQuiet: stranded === 0 },
      text: `${some(stranded || orphaned)} ${stranded ? "due" : "open"}, but no running process defines ${name} in a version that is new enough. ${strandedAdvice(isWorkflow)}`,
    },
    { kind: "blocked", name, count: blocked, text: `${some(blocked)} blocked. The console shows why.` },
  ];
  if (stuck)
    problems.push({
      kind: "blocked",
      name,
      count: stuck.count,
      text: `${some(stuck.count)} stuck. ${stuck.reason}`,
      cause: stuck.causes,
    });
  const places =
    prefixes.some((prefix) => prefix !== defaultPrefix) && prefixes.map((prefix) => ({ prefix }));
  return problems.flatMap((problem) => (problem.count > 0 ? { ...problem, ...(places && { places }) } : []));
}
