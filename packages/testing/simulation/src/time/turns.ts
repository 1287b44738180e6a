import { forbiddenGlobals, type Globals, real, realProcess } from "./ambient.ts";

/** How many turns run before the real event loop gets a turn. The number is fixed, so that all runs are the same. */
const turnsPerBreath = 4096;

const sdkKey: symbol = Symbol.for("opentelemetry.js.api.1");

const settled: Promise<void> = Promise.resolve();

/** Passes unhandled rejections to the world whose batch ran last. Listens while any world runs. */
const orphanage = {
  runs: 0,
  adopt: (_reason: unknown): void => {},
  relay: (reason: unknown): void => orphanage.adopt(reason),
  enter(): void {
    if (this.runs++ === 0) realProcess.on("unhandledRejection", this.relay);
  },
  leave(): void {
    if (--this.runs === 0) realProcess.off("unhandledRejection", this.relay);
  },
};

/**
 * Calls `turn` until it returns `false`. All microtasks of one turn run before the next turn begins.
 *
 * If a microtask requests a `nextTick` callback, Node runs the callback once the microtask queue is empty, and before anything
 * else. So one microtask that requests the next tick drains the queue, at a tenth of the cost of a `setImmediate`. (A
 * `process.nextTick` of the code under test may run one turn late, in the same way in every run.)
 *
 * During a batch, `globals` replace ambient time and randomness. Unhandled rejections are passed to `orphan`.
 */
export function inTurns(
  turn: () => boolean,
  orphan: (reason: unknown) => void,
  globals: Globals = forbiddenGlobals,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let left = 0;
  let sdk: unknown;

  const breathe = (): void => {
    left = turnsPerBreath;
    orphanage.adopt = orphan;
    globals.replace();
    // An OpenTelemetry SDK uses real time and random ids, which would end up in the world's data.
    sdk = Reflect.get(globalThis, sdkKey);
    if (sdk) Reflect.set(globalThis, sdkKey, undefined);
    next();
  };
  const next = (): void => {
    if (left-- === 0) rest(breathe);
    else if (more()) void settled.then(tick);
    else rest(end);
  };
  const more = (): boolean => {
    try {
      return turn();
    } catch (error) {
      reject(error);
      return false;
    }
  };
  const tick = (): void => real.nextTick(next);
  const rest = (then: () => void): void => {
    globals.restore();
    if (sdk) Reflect.set(globalThis, sdkKey, sdk);
    real.setImmediate(then);
  };
  // Node reports unhandled rejections after the last tick of a batch, so the batch ends one `setImmediate` later.
  const end = (): void => {
    orphanage.leave();
    resolve();
  };

  orphanage.enter();
  real.setImmediate(breathe);
  return promise;
}
