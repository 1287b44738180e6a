// A run gives its slot back while its jobs wait for their retries. The queue reports only the end of a job, so the run asks. Before
// a retry, the run wants a slot again, and delays the job until it has one. Each delay is short, so the job outlasts a lost worker.
// A delay would cost a job its place in its key, or a part of its time limit. So such a job keeps the slot, and is never delayed.
import { isInvalidInput } from "../../core/runtime.ts";
import type { Objects } from "../../definition.ts";
import { jobsOf } from "../running-work.ts";
import { type JobWatch, jobKeyOf, type OpenStep, type RunObject } from "../state.ts";
import { tasksOf } from "./tasks.ts";

/** The run asks for its slot this long before a retry, and delays the job after half of that time. */
const leadMs = 4_000;
/** A shorter wait keeps the slot. */
const restMsMin = 6_000;
const [pauseMsMin, pauseMsMax] = [1_000, 30_000];
const [delayMsMin, delayMsMax] = [10_000, 600_000];
/** A job whose time differs by more has had another attempt, or was rescheduled by an operator. */
const toleranceMs = 2_000;

interface FoundJob {
  readonly dueInMs?: number;
  readonly key: string | undefined;
  readonly error: string | undefined;
  readonly cause: unknown;
  readonly attempts: readonly { readonly outcome: string }[];
}

/** The part of a cluster's tasks that only this file uses. */
interface Schedule {
  get(id: number, wait: { signal: AbortSignal }): Promise<FoundJob | null>;
  reschedule(id: number, afterMs: number, wait: { signal: AbortSignal }): Promise<boolean>;
}

const isWatched = ({ taskId, report, stop }: OpenStep): boolean => taskId !== undefined && !report && !stop;

export const watchKeyOf = (...args: Parameters<typeof jobKeyOf>): string => `${jobKeyOf(...args)} watch`;

export const isRetryDue = (step: OpenStep, now: number): boolean =>
  isWatched(step) && step.watch?.retry !== undefined && step.watch.retry.at - leadMs <= now;

/** Whether a run has just got its slot for a retry, or has yet to notice that the retry has failed. */
export function mayFreeSlotSoon(steps: readonly OpenStep[]): boolean {
  const watches = steps.flatMap(({ watch }) => watch ?? []);
  return watches.length > 0 && watches.every(({ retry, pauseMs }) => retry || pauseMs < pauseMsMax);
}

/** Returns the times at which the run must wake. */
export function watchJobs(object: RunObject, now: number, recoveryMs: number, isLimited: boolean): number[] {
  const run = object.state.run!;
  const jobs = jobsOf(object);
  const mayWork = run.slot?.status === "held" || !isLimited;
  const times: number[] = [];
  // One job that works keeps the slot, whatever the others do.
  let needsNoSearch = !isLimited;
  for (const step of run.open.filter(isWatched)) {
    const key = watchKeyOf(run, step);
    const job = jobs.get(key);
    if (job?.ending) {
      const pauseMs = step.watch?.retry
        ? pauseMsMin
        : Math.min(2 * (step.watch?.pauseMs ?? pauseMsMin), pauseMsMax);
      const retry = "value" in job.ending ? (job.ending.value as JobWatch["retry"]) : undefined;
      step.watch = { at: now + pauseMs, pauseMs, retry };
      jobs.drop(object, key);
    }
    const retry = step.watch?.retry;
    if (!retry && needsNoSearch) continue;
    needsNoSearch ||= !retry;
    step.watch ??= { at: times.length > 0 ? now : now + pauseMsMin, pauseMs: pauseMsMin };
    let { at } = step.watch;
    if (retry) at = mayWork || !isRetryDue(step, now) ? retry.at - leadMs : retry.dueAt - leadMs / 2;
    times.push(at > now ? at : now + recoveryMs);
    if (at > now || (job?.hasStarted && !job.ending)) continue;
    jobs.start(object, key, (signal, objects) => look(objects, step, retry, mayWork, signal));
  }
  return times;
}

/** Returns undefined if the job counts as working. */
async function look(
  objects: Objects,
  { taskId, until }: OpenStep,
  known: JobWatch["retry"],
  mayWork: boolean,
  signal: AbortSignal,
): Promise<JobWatch["retry"]> {
  const tasks = tasksOf(objects) as unknown as Schedule;
  const id = taskId!;
  const job = await tasks.get(id, { signal });
  if (!job?.dueInMs) return undefined;
  const { dueInMs } = job;
  const mayWait = !job.key && !Number.isFinite(until) && awaitsRetry(job);
  const now = Math.floor(objects.host.clock.wall());
  const dueAt = now + Math.ceil(dueInMs);
  const retry = known && Math.abs(dueAt - known.dueAt) <= toleranceMs ? known : undefined;
  if (!retry) return mayWait && (dueInMs >= restMsMin || !mayWork) ? { at: dueAt, dueAt } : undefined;
  if (mayWork || !mayWait) {
    if (retry.dueAt > retry.at) await tasks.reschedule(id, Math.max(0, retry.at - now), { signal });
    return undefined;
  }
  const delayMs = Math.max(delayMsMin, Math.min(now - retry.at, delayMsMax));
  return (await tasks.reschedule(id, delayMs, { signal }))
    ? { at: retry.at, dueAt: now + delayMs }
    : undefined;
}

/** A postponed job is requeued, and keeps the error of an earlier attempt. A job whose input was refused is requeued too. */
const awaitsRetry = ({ attempts, error, cause }: FoundJob): boolean =>
  attempts.at(-1)?.outcome === "requeued" ? isInvalidInput(cause) : error !== undefined;
