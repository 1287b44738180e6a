import type { Host } from "@coterie/host";
import { type CallParts, type HandlerCall, runHandler } from "@coterie/host/internal";
import { Postponement } from "./step-context.ts";

export interface WatchedStep {
  readonly type: string;
  readonly id: string;
  readonly name: string;
  readonly attempt: number;
}

/** Calls `work`, and returns its result. */
export type StepWatcher = (step: WatchedStep, work: () => unknown) => unknown;

/** @deprecated Use the option `middleware` of the cluster. */
export const stepWatchers: WeakMap<Host, StepWatcher> = new WeakMap();

interface StepParts extends Pick<CallParts, "span"> {
  readonly kind: "step" | "run-failure";
  readonly runInput: () => unknown;
}

const isPostponed = (error: unknown): boolean => error instanceof Postponement;

/** Passes one attempt to the hook of handlers. */
export function runStep(
  host: Host,
  step: WatchedStep,
  { kind, runInput, span }: StepParts,
  work: () => unknown,
): unknown {
  const { type, id, name, attempt } = step;
  const describe = (): HandlerCall => ({ kind, name: type, id, step: name, attempt, input: runInput() });
  const watch = stepWatchers.get(host);
  return runHandler(host, { describe, span, isPostponed }, watch ? () => watch(step, work) : work);
}
