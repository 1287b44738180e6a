// The children and jobs that a run has cancelled, until they report their end.
import { runtimeOf } from "../../core/runtime.ts";
import { openStepsMax, stopMs } from "../limits.ts";
import {
  aliasOf,
  hasEnded,
  type OpenStep,
  type Outcome,
  type RunObject,
  type RunState,
  type Stopping,
} from "../state.ts";

function keep(run: RunState, stopping: readonly Stopping[]): void {
  run.stopping = stopping.length > 0 ? stopping.slice(-openStepsMax) : undefined;
}

export function addStopping(run: RunState, step: OpenStep, now: number, job?: Stopping["job"]): void {
  const own = step.alias === undefined ? undefined : step.number;
  keep(run, [...(run.stopping ?? []), { number: aliasOf(step), step: own, until: now + stopMs, job }]);
}

export function forgetStopping(run: RunState, step: number): void {
  keep(run, run.stopping?.filter(({ number }) => number !== step) ?? []);
}

/** Takes the report of cancelled work. Returns false for any other report. */
export function noteStopped(object: RunObject, alias: number, outcome: Outcome): boolean {
  const run = object.state.run!;
  const stopped = run.stopping?.find(({ number }) => number === alias);
  if (stopped === undefined) return false;
  forgetStopping(run, alias);
  if (!stopped.job) return true;
  const number = stopped.step ?? alias;
  const step = run.open.find((step) => step.number === number);
  if (step && aliasOf(step) === alias) step.until = object.now;
  if (outcome.error) return true;
  const item = object.items.add(outcome);
  // A retry has opened the step again, which has waited for this job.
  if (step?.state === "pending" && !step.stop) step.report = { item, at: item };
  else run.unseen = [...(run.unseen ?? []), { step: number, item }].slice(-openStepsMax);
  return true;
}

/** When the limited waits for cancelled jobs end. Undefined if there is nothing to wait for. */
export function jobsStopBy({ stopping }: RunState, now: number): number | undefined {
  return stopping?.findLast(({ job, until }) => job && until > now)?.until;
}

/** Gives up on work whose time is over, except for jobs that may still run. */
export function reviewStopping(object: RunObject, now: number): void {
  const run = object.state.run!;
  if (run.stopping === undefined) return;
  const kept = run.stopping.filter(({ job, until }) => job === "running" || until > now);
  keep(run, kept);
  const late = kept.filter(({ until, hasWarned }) => until <= now && !hasWarned);
  if (late.length === 0 || hasEnded(run)) return;
  for (const one of late) one.hasWarned = true;
  runtimeOf(object).warn(
    `Run "${object.name}" of ${object.type} has cancelled a job that has not stopped within ${stopMs / 60_000} minutes. The run's cleanup waits for it. Pass the job's signal to everything that its handler awaits, set holdMsMax, or restart its worker.`,
  );
}
