/** Lamport's happened-before relation ("Time, Clocks, and the Ordering of Events in a Distributed System", 1978). */
export type Ordering = "before" | "after" | "equal" | "concurrent";

/** Implemented by all clock values of this package. Only values of the same kind can be compared. */
export interface Comparable<Self> {
  /** Returns "before" if `this` is causally before `other`. */
  compare(other: Self): Ordering;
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
