import { eventLoop } from "#node/time/event-loop";
import type { Globals } from "./ambient.ts";

const sdkKey: symbol = Symbol.for("opentelemetry.js.api.1");

const settled: Promise<void> = Promise.resolve();

/** Passes unhandled rejections to the world whose batch ran last. Listens while any world runs. */
const orphanage = {
  runs: 0,
  adopt: (_reason: unknown): void => {},
  stop: (): void => {},
  enter(): void {
    if (this.runs++ === 0) this.stop = eventLoop.onRejection((reason) => this.adopt(reason));
  },
  leave(): void {
    if (--this.runs === 0) this.stop();
  },
};

/**
 * Calls `turn` until it returns `false`. All microtasks of one turn run before the next turn begins.
 *
 * During a batch, `globals` replace ambient time and randomness. Unhandled rejections are passed to `orphan`.
 */
export function inTurns(
  turn: () => boolean,
  orphan: (reason: unknown) => void,
  globals: Globals,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let left = 0;
  let sdk: unknown;

  const breathe = (): void => {
    left = eventLoop.turnsPerBreath;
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
  const tick = (): void => eventLoop.afterMicrotasks(next);
  const rest = (then: () => void): void => {
    globals.restore();
    if (sdk) Reflect.set(globalThis, sdkKey, sdk);
    eventLoop.later(then);
  };
  // Unhandled rejections are reported after the last turn of a batch, so the run ends in the next turn of the event loop.
  const end = (): void => {
    orphanage.leave();
    resolve();
  };

  orphanage.enter();
  eventLoop.later(breathe);
  return promise;
}
