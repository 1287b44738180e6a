import { InvalidArgumentError, TooLargeError } from "../errors.ts";
import { type Ordering, orderingOf } from "../ordering.ts";
import { assertCounter, type ReplicaId, replicasMax } from "../replica.ts";
import { gapsMax, type Intervals, interval, subtract } from "./intervals.ts";
import type { ReadonlyCausalContext } from "./types.ts";

/** Returns all dots of a replica as one set. */
export function intervalsOf(context: ReadonlyCausalContext, id: ReplicaId): Intervals {
  const run = interval(1, context.vector.get(id));
  const beyond = context.cloud.get(id);
  return beyond === undefined ? run : [...run, ...beyond];
}

/** Returns the argument; throws if it is not a causal context. */
export function contextOf<Context extends ReadonlyCausalContext>(context: Context): Context {
  if (context?.cloud !== undefined) return context;
  throw new InvalidArgumentError("The argument must be a causal context. Create one with causalContext().");
}

/** Returns the sorted ids of all replicas with dots in any of the contexts. */
export function idsOf(...contexts: readonly ReadonlyCausalContext[]): readonly ReplicaId[] {
  return [...new Set(contexts.flatMap(({ vector, cloud }) => [...vector.ids, ...cloud.keys()]))].sort();
}

/** Compares two sets by inclusion. */
export function compareSets(a: Intervals, b: Intervals): Ordering {
  return orderingOf(subtract(b, a).length > 0, subtract(a, b).length > 0);
}

/** A replica's set, split at the first gap. */
export interface Parts {
  readonly run: number;
  readonly beyond: Intervals;
}

/** Splits a replica's set at its first gap. Throws `TooLargeError` if it has too many gaps. */
export function split(set: Intervals): Parts {
  const begins = set[0] === 1;
  const beyond = begins ? set.slice(2) : set;
  if (beyond.length > gapsMax * 2)
    throw new TooLargeError(
      `A context can have at most ${gapsMax} gaps per replica. Request the missing events first.`,
    );
  return { run: begins ? set[1]! : 0, beyond };
}

/** Throws if a cloud has too many replicas. */
export function assertReplicas(count: number): void {
  if (count > replicasMax) throw new TooLargeError(`A context can have at most ${replicasMax} replicas.`);
}

/** Throws unless `from` and `to` are valid counters in order. */
export function assertRange(from: number, to: number): void {
  assertCounter(from, 1);
  assertCounter(to, 1);
  if (to < from) throw new InvalidArgumentError(`A range must not end before it begins: ${from} to ${to}.`);
}
