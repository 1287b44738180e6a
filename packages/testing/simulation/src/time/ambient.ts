/// <reference lib="esnext.temporal" />
/**
 * Blocks ambient time and randomness while the events of a world run.
 *
 * A world runs its events in batches, each within one turn of the real event loop. So only code of the world sees the
 * replacements, and the timers of a test runner keep working.
 */
import { AmbientUseError, type WarningCode } from "../errors.ts";
import { callerOf, portableStacks } from "./stacks.ts";

/** What code in a world finds in place of the global time and randomness. */
export interface Globals {
  /** Called before each batch of events. */
  replace(): void;
  /** Called after each batch. */
  restore(): void;
}

interface Replacement {
  readonly target: object;
  readonly key: string;
  readonly original: PropertyDescriptor | undefined;
  readonly value: unknown;
}

/** Hears of the uses in the batch that is running. */
let onUse: ((text: string) => void) | undefined;

/** Reports a use where it happens, because the program, a library or a remote call may swallow the error. */
function noteUse(name: string, guard: (...parameters: never[]) => unknown): void {
  onUse?.(
    `${name} threw AmbientUseError at ${callerOf(guard)}, so the simulation has not run this code as a real host would. Use host.clock and host.random.`,
  );
}

function thrower(name: string): () => never {
  const guard = (): never => {
    noteUse(name, guard);
    throw new AmbientUseError(name);
  };
  return guard;
}

/**
 * croner, which calculates the schedules of @coterie/tasks, creates the current date even if its caller gives the date to start
 * from, and then does not use it. So croner gets a constant date. Matches a stack whose second frame is in croner.
 */
const cronerCaller = /^[^\n]*\n[^\n]*\n[^\n]*[\\/]croner[\\/]/;

/**
 * lodash reads the time while it loads, only to decide whether its wrappers get a `toString`. AVA loads lodash on the first
 * assertion that compares objects, which may be inside a world. So that one file of lodash gets a constant time.
 */
const lodashCaller = /^[^\n]*\n[^\n]*\n[^\n]*[\\/]lodash[\\/]_shortOut\.js/;

function guardedNow(): number {
  const error = new AmbientUseError("Date.now");
  if (lodashCaller.test(error.stack ?? "")) return 0;
  noteUse("Date.now", guardedNow);
  throw error;
}

/** `new Date(ms)` still works. Everything that returns the current date throws. */
function guardedDate(): DateConstructor {
  return new Proxy(Date, {
    construct: function construct(target, parameters, newTarget): Date {
      if (parameters.length > 0) return Reflect.construct(target, parameters, newTarget) as Date;
      const error = new AmbientUseError("new Date()");
      if (cronerCaller.test(error.stack ?? "")) return new target(0);
      noteUse("new Date()", construct);
      throw error;
    },
    apply: thrower("Date()"),
    get(target, key, receiver): unknown {
      if (key === "now") return guardedNow;
      return Reflect.get(target, key, receiver);
    },
  });
}

function replace(target: object, key: string, value: unknown): Replacement {
  return { target, key, original: Object.getOwnPropertyDescriptor(target, key), value };
}

/** The functions of `Temporal.Now` that read the clock. Some builds of Node.js and some browsers lack Temporal. */
function guardedTemporal(): Replacement[] {
  if (!globalThis.Temporal) return [];
  const names = ["instant", "zonedDateTimeISO", "plainDateTimeISO", "plainDateISO", "plainTimeISO"];
  return names.map((name) => replace(Temporal.Now, name, thrower(`Temporal.Now.${name}`)));
}

function replacements(): Replacement[] {
  const timers = ["setTimeout", "setInterval", "setImmediate"].filter((name) => name in globalThis);
  const hrtime = Object.assign(thrower("process.hrtime"), { bigint: thrower("process.hrtime") });
  return [
    ...timers.map((name) => replace(globalThis, name, thrower(name))),
    replace(globalThis, "Date", guardedDate()),
    ...guardedTemporal(),
    replace(performance, "now", thrower("performance.now")),
    ...(globalThis.process ? [replace(globalThis.process, "hrtime", hrtime)] : []),
    replace(Math, "random", thrower("Math.random")),
    replace(crypto, "randomUUID", thrower("crypto.randomUUID")),
    replace(crypto, "getRandomValues", thrower("crypto.getRandomValues")),
    replace(AbortSignal, "timeout", thrower("AbortSignal.timeout")),
  ];
}

let prepared: readonly Replacement[] | undefined;

/** Makes all ambient sources of time and randomness throw. */
function forbidAmbient(): void {
  prepared ??= replacements();
  for (const { target, key, value } of prepared)
    Object.defineProperty(target, key, { value, configurable: true, writable: true, enumerable: true });
}

/** Restores the ambient sources of time and randomness. */
function allowAmbient(): void {
  for (const { target, key, original } of prepared ?? [])
    if (original) Object.defineProperty(target, key, original);
    else Reflect.deleteProperty(target, key);
}

/** The uses that have become process warnings. A test may build thousands of worlds, so each is printed once. */
const printed = new Set<string>();

/** Globals that throw. Passes a warning about each use to `listener`. */
export function forbiddenGlobals(listener: (text: string) => void): Globals {
  const unprinted: string[] = [];
  const hear = (text: string): void => {
    listener(text);
    if (!printed.has(text)) unprinted.push(text);
    printed.add(text);
  };
  return {
    replace(): void {
      onUse = hear;
      forbidAmbient();
      portableStacks.replace();
    },
    restore(): void {
      portableStacks.restore();
      allowAmbient();
      onUse = undefined;
      // This waits for the end of the batch, because a listener of process warnings may read the real clock.
      for (const text of unprinted.splice(0))
        if (!globalThis.process?.emitWarning) console.warn(text);
        else globalThis.process.emitWarning(text, { code: "SIMULATION_AMBIENT_USE" satisfies WarningCode });
    },
  };
}
