import { InvalidArgumentError } from "../errors.ts";
import type { Comparable, Ordering } from "../ordering.ts";
import { assertReplicaId, type ReplicaId, successor } from "../replica.ts";
import {
  type MutableVersionVector,
  type ReadonlyVersionVector,
  snapshotOf,
  type VersionVector,
  versionVector,
} from "./version-vector.ts";

/**
 * One process's vector clock (Fidge 1988; Mattern, "Virtual Time and Global States of Distributed Systems", 1989).
 * Its stamps are version vectors. Comparing two stamps tells whether one event could have caused the other.
 */
export interface VectorClock extends Comparable<VectorClock> {
  /** The process that this clock belongs to. */
  readonly id: ReplicaId;
  /** Counts a local event and returns its number. O(1). */
  tick(): number;
  /** Counts a sent message and returns the stamp to send with it. */
  send(): VersionVector;
  /** Merges the stamp of a message and counts its arrival. O(n + m). */
  receive(stamp: ReadonlyVersionVector): void;
  /** Returns the stamp of the last event. O(n) if there was an event since the last call. */
  stamp(): VersionVector;
  compare(other: VectorClock): Ordering;
}

/**
 * Creates the clock of process `id`, which starts at zero or continues after `from`. After a restart, pass the persisted
 * `stamp()` or use a new id: a clock that starts at zero again with its old id reuses the numbers of old events.
 */
export function createVectorClock(id: ReplicaId, from: ReadonlyVersionVector = versionVector()): VectorClock {
  return new ProcessClock(id, from);
}

class ProcessClock implements VectorClock {
  readonly id: ReplicaId;
  /** The events of other processes, and this process's own events up to the last stamp. */
  readonly #vector: MutableVersionVector;
  /** The number of this process's own events. Separate from the vector, so that counting an event is cheap. */
  #counter: number;

  constructor(id: ReplicaId, from: ReadonlyVersionVector) {
    assertReplicaId(id);
    this.id = id;
    this.#vector = snapshotOf(from).toMutable();
    // Numbers from a typed array are boxed. Converting to a small integer makes counting faster.
    const counter = this.#vector.get(id);
    this.#counter = counter <= 0x3fffffff ? counter | 0 : counter;
  }

  tick(): number {
    const counter = this.#counter + 1;
    if (counter > Number.MAX_SAFE_INTEGER) return successor(this.#counter);
    this.#counter = counter;
    return counter;
  }

  send(): VersionVector {
    this.tick();
    return this.stamp();
  }

  receive(stamp: ReadonlyVersionVector): void {
    this.#vector.merge(stamp);
    // If this process has lost some of its own events that others have seen, it must not use their numbers again.
    this.#counter = Math.max(this.#counter, this.#vector.get(this.id));
    this.tick();
  }

  stamp(): VersionVector {
    this.#vector.observe(this.id, this.#counter);
    return this.#vector.snapshot();
  }

  compare(other: VectorClock): Ordering {
    if (typeof other?.stamp !== "function")
      throw new InvalidArgumentError("A vector clock can only be compared to another vector clock.");
    return this.stamp().compare(other.stamp());
  }
}
