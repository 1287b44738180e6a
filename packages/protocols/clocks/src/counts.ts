import type { ReplicaId } from "./replica.ts";

/** The number of events of each replica, as in the version of a CRDT. */
export type Counts = ReadonlyMap<ReplicaId, number>;

/** Whether a value is a Map, from any realm. Does not check its entries. */
export function isCounts(value: unknown): value is Counts {
  return Object.prototype.toString.call(value) === "[object Map]";
}
