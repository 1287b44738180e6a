import type { Comparable, Ordering } from "../ordering.ts";
import type { Dot, ReplicaId } from "../replica.ts";
import type { ReadonlyVersionVector, VersionVector } from "../vector/version-vector.ts";
import type { Intervals } from "./intervals.ts";

/** The events `from` to `to` of one replica, inclusive. */
export interface DotRange {
  readonly id: ReplicaId;
  readonly from: number;
  readonly to: number;
}

/** The read methods of immutable and mutable causal contexts. */
export interface ReadonlyCausalContext extends Comparable<ReadonlyCausalContext> {
  /** The events before the first gap: for each replica, the longest contiguous run from its first event. */
  readonly vector: ReadonlyVersionVector;
  /** The dot cloud: the events after the first gap, as intervals. Replicas without gaps have no entry. */
  readonly cloud: ReadonlyMap<ReplicaId, Intervals>;
  /** Number of dots. */
  readonly size: number;
  readonly isEmpty: boolean;
  /** Whether the context contains an event. O(1), or O(log gaps) after the first gap. */
  has(id: ReplicaId, counter: number): boolean;
  /** Returns the highest counter of a replica, regardless of gaps; 0 if there is none. */
  last(id: ReplicaId): number;
  /** Returns the dot of the next event of `id`. It comes after `last`, so that no known dot is reused. */
  next(id: ReplicaId): Dot;
  /** Compares by inclusion: "before" if `other` contains all dots of this context, and more. */
  compare(other: ReadonlyCausalContext): Ordering;
  /** Whether this context contains all dots of `other`. */
  includes(other: ReadonlyCausalContext): boolean;
  /** Returns the number of dots in both contexts. O(intervals of `other` * log gaps). */
  shared(other: ReadonlyCausalContext): number;
  /** Iterates over all dots, sorted by id and counter. There can be very many, so prefer `ranges`. */
  dots(): IterableIterator<Dot>;
  /** Iterates over the dots as ranges, sorted by id and counter. */
  ranges(): IterableIterator<DotRange>;
  /** Returns `{ id: [from, to, from, to, ...] }`, which `causalContext` accepts. */
  toJSON(): Record<ReplicaId, Intervals>;
}

/**
 * A set of dots (events), stored as a version vector and a dot cloud of intervals (Almeida, Shoker, Baquero, "Delta State
 * Replicated Data Types", 2018). Dots that directly follow a replica's run in the vector are always stored in the vector, not
 * in the cloud. Immutable: operations return a new context, or `this` if nothing changes.
 */
export interface CausalContext extends ReadonlyCausalContext {
  readonly vector: VersionVector;
  /** Adds one dot. */
  add(id: ReplicaId, counter: number): CausalContext;
  /** Returns the union of both contexts. O(n + m). */
  merge(other: ReadonlyCausalContext): CausalContext;
  /** Returns the dots in both contexts. O(n + m). */
  intersect(other: ReadonlyCausalContext): CausalContext;
  /** Returns the dots that `other` lacks. O(n + m). */
  subtract(other: ReadonlyCausalContext): CausalContext;
  /** Returns a mutable copy. O(cloud). */
  toMutable(): MutableCausalContext;
}

/** A causal context that changes in place. */
export interface MutableCausalContext extends ReadonlyCausalContext {
  /** Adds one dot. Returns whether it was new. O(1) for the replica's next dot. */
  add(id: ReplicaId, counter: number): boolean;
  /** Adds the events `from` to `to` of a replica. */
  addRange(id: ReplicaId, from: number, to: number): void;
  /** Adds the next event of `id` and returns its dot. */
  tick(id: ReplicaId): Dot;
  /** Adds all dots of `other`. Returns whether any was new. O(n + m), or O(n) without clouds. */
  merge(other: ReadonlyCausalContext): boolean;
  /** Returns the current value. O(cloud). */
  snapshot(): CausalContext;
}
