import { InvalidArgumentError } from "./errors.ts";

/** Lamport's happened-before relation ("Time, Clocks, and the Ordering of Events in a Distributed System", 1978). */
export type Ordering = "before" | "after" | "equal" | "concurrent";

/** Implemented by all clock values of this package. Only values of the same kind can be compared. */
export interface Comparable<Self> {
  /** Returns "before" if `this` is causally before `other`. */
  compare(other: Self): Ordering;
}

/**
 * Compares two clock values: `"before"` means that a happened before b.
 *
 * Scalar clocks (Lamport, hybrid) never return `"concurrent"`, because they also order causally unrelated events. All other
 * clocks return `"before"` if and only if there is a causal path.
 */
export function compare<Clock extends Comparable<Clock>>(a: Clock, b: Clock): Ordering {
  if (typeof a?.compare !== "function" || typeof b?.compare !== "function")
    throw new InvalidArgumentError("compare() requires two clocks of the same kind from this package.");
  return a.compare(b);
}

/** Returns the ordering of a and b. `less`: some component of a is less than in b; `greater`: some component is greater. */
export function orderingOf(less: boolean, greater: boolean): Ordering {
  if (less) return greater ? "concurrent" : "before";
  return greater ? "after" : "equal";
}

/** Returns the ordering of two pairs whose first parts compare as `a`, and whose second parts compare as `b`. */
export function combine(a: Ordering, b: Ordering): Ordering {
  if (a === b || b === "equal") return a;
  return a === "equal" ? b : "concurrent";
}
