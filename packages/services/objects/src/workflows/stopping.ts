// The children and jobs that a run has cancelled, until they report their end.
import { runtimeOf } from "../core/runtime.ts";
import { openStepsMax, stopMs } from "./limits.ts";
import { hasEnded, type RunObject, type RunState, type Stopping } from "./state.ts";

function keep(run: RunState, stopping: readonly Stopping[]): void {
  run.stopping = stopping.length > 0 ? stopping.slice(-openStepsMax) : undefined;
}

export function addStopping(run: RunState, number: number, now: number, job?: Stopping["job"]): void {
  keep(run, [...(run.stopping ?? []), { number, until: now + stopMs, job }]);
}

/** Returns whether the run has waited for this step. */
export function forgetStopping(run: RunState, step: number): boolean {
  const { stopping = [] } = run;
  const others = stopping.filter(({ number }) => number !== step);
  keep(run, others);
  return others.length < stopping.length;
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
