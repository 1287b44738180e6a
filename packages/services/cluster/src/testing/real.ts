// The real timers, whatever fakes a test runner has installed.
import * as timers from "node:timers";
import { runInThisContext } from "node:vm";
import { isFakeTimer } from "@coterie/service-kit/internal/sockets";
import { ClusterOptionError } from "../errors.ts";

/** Jest runs each test file with its own global object and its own copy of `process`. */
const outer = runInThisContext("globalThis") as typeof globalThis;

export const real: Pick<
  typeof timers,
  "setTimeout" | "setInterval" | "clearTimeout" | "setImmediate" | "clearImmediate"
> &
  Pick<typeof globalThis, "queueMicrotask"> &
  Pick<NodeJS.Process, "nextTick" | "uptime"> = {
  setTimeout: timers.setTimeout,
  setInterval: timers.setInterval,
  clearTimeout: timers.clearTimeout,
  setImmediate: timers.setImmediate,
  clearImmediate: timers.clearImmediate,
  queueMicrotask: outer.queueMicrotask,
  nextTick: outer.process.nextTick,
  uptime: outer.process.uptime,
};

/** The fakes of Jest, Vitest and Sinon have this member. */
interface Fake {
  readonly clock?: { runMicrotasks(): void };
}

/** Throws `ClusterOptionError` if timers were already replaced when this module was loaded. */
export function demandRealTimers(call: string): void {
  const { setTimeout, setImmediate, queueMicrotask, nextTick } = real;
  if ([setTimeout, setImmediate, queueMicrotask, nextTick].some(isFakeTimer))
    throw new ClusterOptionError(
      `${call} needs the real timers, but they were replaced before @coterie/cluster/testing was imported. Import it first, and install fake timers afterwards.`,
    );
}

/** Resolves when all microtasks have run, also those that fake timers hold back. */
export function microtasksDone(): Promise<void> {
  return new Promise((resolve) => {
    (globalThis.queueMicrotask as Fake).clock?.runMicrotasks();
    void Promise.resolve().then(() => real.nextTick(resolve));
  });
}
