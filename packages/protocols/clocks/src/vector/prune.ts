import { refuseAsync, syncResult } from "@coterie/options";
import { numberResult } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { Dot, ReplicaId } from "../replica.ts";
import {
  type ReadonlyVersionVector,
  snapshotOf,
  type VersionVector,
  versionVector,
} from "./version-vector.ts";

/** Selects the replicas whose entries are dropped. */
export type PrunePolicy = (entries: readonly Dot[]) => Iterable<ReplicaId>;

/** A pruned vector, and the causality lost by pruning. */
export interface Pruned {
  readonly vector: VersionVector;
  /** The dropped entries, sorted by id. */
  readonly dropped: readonly Dot[];
  /**
   * The dropped entries that are not known to be stable. For each of them, causality is lost: a vector that still has the entry
   * looks concurrent to, or after, a pruned vector that had seen it, so old values may reappear as siblings.
   */
  readonly lost: readonly Dot[];
}

/**
 * Drops the entries that `policy` selects. Vectors grow with each replica that ever writes, and are never pruned automatically.
 * Pruning loses causality unless the entries are stable (see `StabilityTracker.stable`) and their replicas never write again.
 */
export function prune(
  vector: ReadonlyVersionVector,
  policy: PrunePolicy,
  stable: ReadonlyVersionVector = versionVector(),
): Pruned {
  if (typeof policy !== "function")
    throw new InvalidArgumentError("prune() needs a policy: retired(), keepHighest() or your own function.");
  const entries = [...snapshotOf(vector)];
  const selected = syncResult("policy", policy(entries), InvalidArgumentError) ?? [];
  if (typeof selected[Symbol.iterator] !== "function")
    throw new InvalidArgumentError("policy must return a list of the replica ids to drop.");
  const ids = new Set(selected);
  const dropped = entries.filter(({ id }) => ids.has(id));
  return {
    vector: snapshotOf(vector).without(ids),
    dropped,
    lost: dropped.filter(({ id, counter }) => !stable.has(id, counter)),
  };
}

/** Drops the entries of these replicas. Use it for replicas that have left permanently. */
export function retired(ids: Iterable<ReplicaId>): PrunePolicy {
  const gone = new Set(ids);
  return () => gone;
}

/** Keeps the `sizeMax` entries with the highest rank. Ties are broken by id, so that all processes get the same result. */
export function keepHighest(sizeMax: number, rank: (entry: Dot) => number): PrunePolicy {
  refuseAsync("rank", rank, InvalidArgumentError);
  return (entries) =>
    entries
      .map((entry) => ({ id: entry.id, rank: numberResult("rank", rank(entry)) }))
      .sort((a, b) => b.rank - a.rank || (a.id < b.id ? -1 : 1))
      .slice(sizeMax)
      .map(({ id }) => id);
}
