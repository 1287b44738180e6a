import { InvalidArgumentError } from "../errors.ts";
import { assertReplicaId, type ReplicaId, show } from "../replica.ts";
import { type ReadonlyVersionVector, snapshotOf } from "../vector/version-vector.ts";
import { emptyContext, fromSets, fromVector } from "./contexts.ts";
import { type Intervals, normalise } from "./intervals.ts";
import { assertRange } from "./replica-sets.ts";
import type { CausalContext, MutableCausalContext } from "./types.ts";

/**
 * Creates a causal context: an empty context, all events that a vector covers, or `{ id: [from, to, from, to, ...] }` (the
 * result of `toJSON`, with intervals in any order). Throws `InvalidArgumentError` for anything else.
 */
export function causalContext(
  from?: ReadonlyVersionVector | Readonly<Record<ReplicaId, readonly number[]>>,
): CausalContext {
  if (from === undefined) return emptyContext;
  if (from === null || typeof from !== "object")
    throw new InvalidArgumentError(`A causal context is created from { id: [from, to] }, not ${show(from)}.`);
  if (isVector(from)) return fromVector(snapshotOf(from));
  return fromSets(Object.entries(from).map(([id, set]) => [id, checkedSet(id, set)]));
}

function checkedSet(id: ReplicaId, set: readonly number[]): Intervals {
  assertReplicaId(id);
  if (!Array.isArray(set) || set.length % 2 !== 0)
    throw new InvalidArgumentError(
      `The dots of ${show(id)} must be [from, to, from, to, ...], not ${show(set)}.`,
    );
  for (let i = 0; i < set.length; i += 2) assertRange(set[i]!, set[i + 1]!);
  return normalise(set);
}

/** Distinguishes a vector from a record, in which a replica may also be named "cells". */
function isVector(
  from: ReadonlyVersionVector | Readonly<Record<ReplicaId, readonly number[]>>,
): from is ReadonlyVersionVector {
  return "cells" in from && !Array.isArray(from.cells);
}

/** Creates a mutable causal context from the same arguments as `causalContext`. */
export function mutableCausalContext(
  from?: ReadonlyVersionVector | Readonly<Record<ReplicaId, readonly number[]>>,
): MutableCausalContext {
  return causalContext(from).toMutable();
}
