import { OptionError } from "@coterie/options";
import { limits } from "../../core/limits.ts";

/** A limit for all workers of one node or client that have it as their option `concurrencyLimit`. */
export interface ConcurrencyLimit {
  /** How many handlers may run at a time. Assign to it at any time: running handlers continue. Throws `OptionError`. */
  concurrency: number;
}

/** The limit and its workers may come from different copies of this package. */
const listenersKey: unique symbol = Symbol.for("coterie.concurrencyLimit.1");

/** Creates a limit that several workers can share, and that can change while they run. Throws `OptionError`. */
export function createConcurrencyLimit(concurrency: number): ConcurrencyLimit {
  const listeners = new Set<() => void>();
  let current = checked(concurrency);
  const limit: ConcurrencyLimit = {
    get concurrency() {
      return current;
    },
    set concurrency(value) {
      current = checked(value);
      for (const listener of listeners) listener();
    },
  };
  return Object.freeze(Object.defineProperty(limit, listenersKey, { value: listeners }));
}

function checked(value: number): number {
  if (Number.isInteger(value) && value >= 1 && value <= limits.prefetchMax) return value;
  throw new OptionError(
    `concurrency must be a whole number from 1 to ${limits.prefetchMax}, not ${String(value)}.`,
  );
}

/** The functions that the limit calls after each change. Throws `OptionError`. */
export function listenersOf(limit: ConcurrencyLimit): Set<() => void> {
  const listeners = (limit as { [listenersKey]?: Set<() => void> } | null)?.[listenersKey];
  if (listeners) return listeners;
  throw new OptionError(
    `concurrencyLimit must be the result of createConcurrencyLimit, not ${String(limit)}.`,
  );
}
