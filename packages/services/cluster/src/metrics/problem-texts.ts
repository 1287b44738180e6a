import type { LongWait } from "@coterie/queue/remote";
import type { QueueOwner } from "@coterie/service-blocks/internal";
import type { WorkProblem } from "../cluster.ts";
import type { RunCount } from "./run-counts.ts";

const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

function timeText(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 120 ? counted(minutes, "minute") : counted(Math.floor(minutes / 60), "hour");
}

function adviceFor({ kind, key, blocker, isOutgoing }: LongWait): string {
  if (isOutgoing) return "Check that the other cluster is up, and accepts them.";
  if (kind === "backlog")
    return `Add workers, or raise their concurrency or ${key === undefined ? "the queue's limits" : "keyConcurrencyMax"}.`;
  if (blocker === undefined) return "The queue has workers, but none takes a job. Check their logs.";
  if (blocker.runMs === undefined)
    return `Job ${blocker.id} comes first, and waits for its next attempt. Find out why it does not end, or cancel it.`;
  return `Job ${blocker.id} has been running for ${timeText(blocker.runMs)}. If it hangs, cancel it and set holdMsMax. Otherwise, let more jobs run at a time.`;
}

export function waitProblem(wait: LongWait): WorkProblem {
  const { kind, queue: name, count, key, waitMs } = wait;
  if (kind === "no-worker") {
    const text = `The queue ${name} has no worker, and ${counted(count, "job waits", "jobs wait")}. Start a worker for exactly this name, or move or purge the jobs.`;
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
  { name, label }: QueueOwner,
): WorkProblem {
  const advice = kind === "no-worker" ? "Start a worker that takes them." : "Check the logs of its workers.";
  const text = `Of the ${label}, ${counted(count, "has", "have")} been waiting for up to ${timeText(waitMs)}. ${advice}`;
  return { kind, name: name || queue, count, text };
}

export function expiryProblem(name: string, count: number): WorkProblem {
  const text = `${counted(count, "job")} of ${name} ${count === 1 ? "has" : "have"} expired, and will not run. Check that workers keep up and that attempts succeed, or raise ttlMs.`;
  return { kind: "expired", name, count, text };
}

export function workerProblem(name: string, count: number): WorkProblem {
  const text = `The worker ${name} was lost while it held ${counted(count, "job")}. It has crashed, is blocked, or is cut off from the nodes. Check its log and its network.`;
  return { kind: "worker-lost", name, count, text };
}

export function runProblems({ workflow: name, isWorkflow, stranded, blocked }: RunCount): WorkProblem[] {
  const some = (count: number): string =>
    `${counted(count, isWorkflow ? "run" : "alarm")} of ${name} ${count === 1 ? "is" : "are"}`;
  const problems: WorkProblem[] = [
    {
      ...{ kind: "stranded", name, count: stranded },
      text: `${some(stranded)} due, but no running process defines ${name} in a version that is new enough. Start a worker that does.`,
    },
    { kind: "blocked", name, count: blocked, text: `${some(blocked)} blocked. The console shows why.` },
  ];
  return problems.filter(({ count }) => count > 0);
}
