/// <reference lib="esnext.temporal" />
// biome-ignore-all lint/plugin: this file replaces the global time and randomness.
import nodeCrypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import timerPromises from "node:timers/promises";
import { promisify } from "node:util";
import type { Random } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Globals } from "@coterie/simulation";
import { real } from "../real.ts";
import { framesOf, isOfLogger } from "./loggers.ts";

/** The time and chance of a run. */
export interface Virtual {
  readonly random: Random;
  now(): number;
  wall(): number;
  /** Sets a timer of the process whose code is running. It ends with that process. */
  after(ms: number, fn: () => void): Cancel;
}

const realSleep = timerPromises.setTimeout;

type Members = Readonly<Record<string, unknown>>;
type Callback = (...args: unknown[]) => void;
type TimerOptions = { readonly signal?: AbortSignal | undefined };

/** Like Node's `Timeout` and `Immediate`. */
class Timer {
  #cancel: Cancel = () => {};
  #isClosed = false;
  readonly #arm: () => Cancel;

  constructor(virtual: Virtual, ms: number, repeats: boolean, fn: () => void) {
    this.#arm = () =>
      virtual.after(ms, () => {
        if (repeats) this.refresh();
        fn();
      });
    this.refresh();
  }

  refresh(): this {
    this.#cancel();
    if (!this.#isClosed) this.#cancel = this.#arm();
    return this;
  }

  close(): this {
    this.#isClosed = true;
    return this.refresh();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Node takes 1 for a delay that is out of range. */
const delayOf = (ms: unknown): number =>
  Number(ms) >= 1 && Number(ms) < 2 ** 31 ? Math.trunc(Number(ms)) : 1;

function promisedTimers(virtual: Virtual): Members {
  const wait = (ms: number, value: unknown, { signal }: TimerOptions = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const abort = (): void => {
        cancel();
        // With an aborted signal, Node's own function sets no timer, and throws the usual error.
        realSleep(0, undefined, { signal }).catch(reject);
      };
      const cancel = virtual.after(ms, () => {
        signal?.removeEventListener("abort", abort);
        resolve(value);
      });
      if (signal?.aborted) abort();
      else signal?.addEventListener("abort", abort, { once: true });
    });
  return {
    setTimeout: (ms: number, value: unknown, options?: TimerOptions) => wait(delayOf(ms), value, options),
    setImmediate: (value: unknown, options?: TimerOptions) => wait(immediateMs, value, options),
    async *setInterval(ms: number, value: unknown, options?: TimerOptions) {
      for (;;) yield await wait(delayOf(ms), value, options);
    },
    scheduler: {
      wait: (ms: number, options?: TimerOptions) => wait(delayOf(ms), undefined, options),
      yield: () => wait(immediateMs, undefined),
    },
  };
}

/** More than nothing, so that time passes in a loop of immediates. */
const immediateMs = 0.1;

/** Calls `forLogger` in place of `set` if the caller is a logger. */
function unlessLogger<Args extends unknown[]>(
  set: (...args: Args) => Timer,
  forLogger: (...args: NoInfer<Args>) => unknown,
): (...args: Args) => unknown {
  const choose = (...args: Args): unknown => (isOfLogger(framesOf(choose, 1)) ? forLogger : set)(...args);
  return choose;
}

function callbackTimers(virtual: Virtual, promised: Members): Members {
  const set =
    (repeats: boolean) =>
    (fn: Callback, ms: number, ...args: unknown[]) =>
      new Timer(virtual, delayOf(ms), repeats, () => fn(...args));
  const setImmediate = (fn: Callback, ...args: unknown[]): Timer =>
    new Timer(virtual, immediateMs, false, () => fn(...args));
  const clear = (other: (timer: never) => void) => (timer: unknown) =>
    void (timer instanceof Timer ? timer.close() : other(timer as never));
  return {
    setTimeout: Object.assign(unlessLogger(set(false), real.setTimeout), {
      [promisify.custom]: promised.setTimeout,
    }),
    setInterval: unlessLogger(set(true), real.setInterval),
    setImmediate: Object.assign(unlessLogger(setImmediate, real.setImmediate), {
      [promisify.custom]: promised.setImmediate,
    }),
    clearTimeout: clear(real.clearTimeout),
    clearInterval: clear(real.clearTimeout),
    clearImmediate: clear(real.clearImmediate),
  };
}

function virtualDate({ wall }: Virtual): DateConstructor {
  return new Proxy(Date, {
    construct: (target, args, own) => Reflect.construct(target, args.length > 0 ? args : [wall()], own),
    apply: (target) => new target(wall()).toString(),
    get: (target, key) => (key === "now" ? wall : Reflect.get(target, key)),
  });
}

/** Some builds of Node.js lack Temporal. */
function virtualTemporal({ wall }: Virtual): (readonly [object, Members])[] {
  if (!globalThis.Temporal) return [];
  const { Now, Instant } = Temporal;
  const instant = (): Temporal.Instant => Instant.fromEpochMilliseconds(Math.floor(wall()));
  const zoned = (zone: Temporal.TimeZoneLike = Now.timeZoneId()): Temporal.ZonedDateTime =>
    instant().toZonedDateTimeISO(zone);
  const members = {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainTime(),
  };
  return [[Now, members]];
}

function virtualCrypto({ random }: Virtual): Members {
  const hex = (digits: number): string =>
    Array.from({ length: digits }, () => random.between(0, 15).toString(16)).join("");
  return {
    randomUUID: () => `${hex(8)}-${hex(4)}-4${hex(3)}-8${hex(3)}-${hex(12)}`,
    getRandomValues(view: ArrayBufferView) {
      const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
      for (let i = 0; i < bytes.length; i++) bytes[i] = random.between(0, 255);
      return view;
    },
  };
}

/** Replaces members of objects. Returns a function that restores them. */
export function replaceMembers(changes: readonly (readonly [object, Members])[]): () => void {
  const before = changes.flatMap(([target, members]) =>
    Object.entries(members).map(([key, value]) => {
      const original = Object.getOwnPropertyDescriptor(target, key);
      Object.defineProperty(target, key, { value, configurable: true, writable: true, enumerable: true });
      return { target, key, original };
    }),
  );
  return () => {
    for (const { target, key, original } of before.reverse())
      if (original) Object.defineProperty(target, key, original);
      else Reflect.deleteProperty(target, key);
  };
}

const originalTimers: readonly (readonly [object, Members])[] = [
  [timers, { ...timers }],
  [timerPromises, { ...timerPromises }],
];

/** `Date`, `Temporal.Now`, timers and random numbers that follow the simulation. */
export function virtualGlobals(virtual: Virtual): Globals {
  const promised = promisedTimers(virtual);
  const callbacks = callbackTimers(virtual, promised);
  const random = virtualCrypto(virtual);
  const timeout = (ms: number): AbortSignal => {
    const controller = new AbortController();
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    virtual.after(ms, () => controller.abort(reason));
    return controller.signal;
  };
  const changes = [
    [globalThis, { ...callbacks, Date: virtualDate(virtual), queueMicrotask: real.queueMicrotask }],
    ...virtualTemporal(virtual),
    [process, { nextTick: real.nextTick }],
    [timers, callbacks],
    [timerPromises, promised],
    [performance, { now: virtual.now }],
    [Math, { random: () => virtual.random.float() }],
    [crypto, random],
    [nodeCrypto, { randomUUID: random.randomUUID }],
    [AbortSignal, { timeout }],
  ] as const;
  let restore = (): void => {};
  return {
    replace() {
      restore = replaceMembers(changes);
      syncBuiltinESMExports();
    },
    restore() {
      restore();
      // Imports would keep a test runner's fake timers after the runner has removed them.
      const restoreFakes = replaceMembers(originalTimers);
      syncBuiltinESMExports();
      restoreFakes();
    },
  };
}
