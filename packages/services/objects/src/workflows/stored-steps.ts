// A record has the state of a step as flags.
// Only this file knows the flags.
import type { OpenStep, RunState, StepState } from "./state.ts";

type States = Pick<OpenStep, "state" | "stop" | "cleanupWait">;

type Flag =
  | "isBackingOff"
  | "isQueued"
  | "mayBeSent"
  | "isSent"
  | "isStopping"
  | "isCancelled"
  | "hasWarned"
  | "isFree";
type Flags = { readonly [Name in Flag]?: boolean | undefined };
type StoredStep = Omit<OpenStep, keyof States> & Flags;

/** In a record, the later flag of a pair may be left over from another state, so the first flag decides. */
function stateOf(step: StoredStep): StepState {
  if (step.kind !== "step") return step.isSent ? "sent" : step.mayBeSent ? "sending" : "pending";
  if (step.isBackingOff) return "backing-off";
  if (step.attempts === 0) return "pending";
  return step.isQueued ? "quarantined" : "running";
}

const statesOf = (step: StoredStep): States => ({
  state: stateOf(step),
  stop: step.isCancelled ? "cancelled" : step.isStopping ? "asked" : undefined,
  cleanupWait: step.isFree ? "over" : step.hasWarned ? "overdue" : undefined,
});

/** A step keeps the flags with which it was read until its state changes. Otherwise a call that only reads could cause a write. */
function storedStepOf({ state, stop, cleanupWait, ...step }: OpenStep): StoredStep {
  const read = statesOf(step);
  if (read.state === state && read.stop === stop && read.cleanupWait === cleanupWait) return step;
  return {
    ...step,
    isBackingOff: state === "backing-off" || undefined,
    isQueued: state === "quarantined" || undefined,
    mayBeSent: state === "sending" || undefined,
    isSent: state === "sent" || undefined,
    isStopping: stop !== undefined || undefined,
    isCancelled: stop === "cancelled" || undefined,
    hasWarned: cleanupWait === "overdue" || undefined,
    isFree: cleanupWait === "over" || undefined,
  };
}

/** Gives the steps of a run that was just decoded their states. The `run` of an object that is no workflow stays as it is. */
export function readSteps<Run extends RunState | null | undefined>(run: Run): Run {
  if (typeof run?.digest === "string" && Array.isArray(run.open))
    for (const step of run.open) Object.assign(step, statesOf(step));
  return run;
}

/** Returns a copy of the run, which is only for encoding. */
export const withStoredSteps = (run: RunState): RunState => ({
  ...run,
  open: run.open.map(storedStepOf) as OpenStep[],
});
