import { setImmediate } from "node:timers";
import { runInThisContext } from "node:vm";

/** What the simulator needs from the real event loop. `browser.ts` has the one of browsers. */
export interface EventLoop {
  /** How many turns run before the real event loop gets a turn. The number is fixed, so that all runs are the same. */
  readonly turnsPerBreath: number;
  /** Calls `act` in a later turn of the event loop. */
  later(act: () => void): void;
  /** Calls `act` once the microtask queue is empty, and before anything else. Only a microtask within `later` may call this. */
  afterMicrotasks(act: () => void): void;
  /** Passes unhandled rejections to `listener`, until the returned function is called. */
  onRejection(listener: (reason: unknown) => void): () => void;
}

/** Jest gives each test file a copy of `process`, which gets no events and may have a fake `nextTick`. */
const realProcess = runInThisContext("process") as NodeJS.Process;

export const eventLoop: EventLoop = {
  turnsPerBreath: 4096,
  later: setImmediate,
  // This costs a tenth of a `setImmediate`. A `process.nextTick` of the code under test may run one turn late, in the same way in
  // every run.
  afterMicrotasks: realProcess.nextTick.bind(realProcess),
  onRejection(listener) {
    realProcess.on("unhandledRejection", listener);
    return () => realProcess.off("unhandledRejection", listener);
  },
};
