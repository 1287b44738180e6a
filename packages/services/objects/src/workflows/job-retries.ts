// A run gives its slot back while its jobs wait for their retries. The queue reports only the end of a job, so the run asks. Before
// a retry, the run wants a slot again, which holds back further runs. It never changes the job, so the retry does not wait for that slot.
import type { Objects } from "../definition.ts";
import { jobsOf } from "./background-work.ts";
import { isInvalidInput } from "./limits.ts";
import { type JobWatch, jobKeyOf, type OpenStep, type RunObject } from "./state.ts";
import { tasksOf } from "./tasks.ts";

/** The run asks for its slot this long before a retry. */
const leadMs = 4_000;
/** A shorter wait keeps the slot. */
const restMsMin = 6_000;
const [pauseMsMin, pauseMsMax] = [1_000, 30_000];

interface FoundJob {
  readonly dueInMs?: number;
  readonly error: string | undefined;
  readonly cause: unknown;
  readonly attempts: readonly { readonly outcome: string }[];
}

/** The part of a cluster's tasks that only this file uses. */
interface Lookup {
  get(id: number, wait: { signal: AbortSignal }): Promise<FoundJob | null>;
}

const isWatched = ({ taskId, report, stop }: OpenStep): boolean => taskId !== undefined && !report && !stop;

export const watchKeyOf = (...args: Parameters<typeof jobKeyOf>): string => `${jobKeyOf(...args)} watch`;

export const isJobWorking = (step: OpenStep): boolean =>
  isWatched(step) && step.watch !== undefined && step.watch.retry === undefined;

/** Returns the times at which the run must wake. */
export function watchJobs(object: RunObject, now: number, recoveryMs: number, isLimited: boolean): number[] {
  const run = object.state.run!;
  const jobs = jobsOf(object);
  const times: number[] = [];
  // One job that works keeps the slot, whatever the others do.
  let needsNoSearch = !isLimited;
  for (const step of run.open.filter(isWatched)) {
    const key = watchKeyOf(run, step);
    const job = jobs.get(key);
    if (job?.ending) {
      const pauseMs = Math.min(2 * (step.watch?.pauseMs ?? pauseMsMin), pauseMsMax);
      const retry = "value" in job.ending ? (job.ending.value as JobWatch["retry"]) : undefined;
      step.watch = { at: now + pauseMs, pauseMs, retry };
      jobs.drop(object, key);
    }
    const retry = step.watch?.retry;
    if (retry && retry.dueAt - leadMs > now) {
      times.push(retry.dueAt - leadMs);
      continue;
    }
    if (retry) step.watch = { at: retry.dueAt + pauseMsMin, pauseMs: pauseMsMin };
    if (needsNoSearch) continue;
    needsNoSearch = true;
    step.watch ??= { at: times.length > 0 ? now : now + pauseMsMin, pauseMs: pauseMsMin };
    const { at } = step.watch;
    times.push(at > now ? at : now + recoveryMs);
    if (at > now || (job?.hasStarted && !job.ending)) continue;
    jobs.start(object, key, (signal, objects) => look(objects, step.taskId!, signal));
  }
  return times;
}

/** Returns undefined if the job counts as working. */
async function look(objects: Objects, id: number, signal: AbortSignal): Promise<JobWatch["retry"]> {
  const job = await (tasksOf(objects) as unknown as Lookup).get(id, { signal });
  if (!job?.dueInMs || job.dueInMs < restMsMin || !awaitsRetry(job)) return undefined;
  const dueAt = Math.floor(objects.host.clock.wall()) + Math.ceil(job.dueInMs);
  return { at: dueAt, dueAt };
}

/** A postponed job is requeued, and keeps the error of an earlier attempt. A job whose input was refused is requeued too. */
const awaitsRetry = ({ attempts, error, cause }: FoundJob): boolean =>
  attempts.at(-1)?.outcome === "requeued" ? isInvalidInput(cause) : error !== undefined;
