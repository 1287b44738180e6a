import type { Host } from "@coterie/host";

export interface WatchedStep {
  readonly type: string;
  readonly id: string;
  readonly name: string;
  readonly attempt: number;
}

/** Calls `work`, and returns its result. */
export type StepWatcher = (step: WatchedStep, work: () => unknown) => unknown;

/** The test kit of `@coterie/cluster` waits for steps, and crashes nodes around them. */
export const stepWatchers: WeakMap<Host, StepWatcher> = new WeakMap();

export function runWatched(host: Host, step: WatchedStep, work: () => unknown): unknown {
  const watch = stepWatchers.get(host);
  return watch ? watch(step, work) : work();
}
