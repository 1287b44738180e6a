import { InvalidArgumentError } from "../errors.ts";
import { assertReplicaId, type ReplicaId, show } from "../replica.ts";
import { cellsOf } from "../vector/cells.ts";
import {
  type MutableVersionVector,
  type ReadonlyVersionVector,
  snapshotOf,
  type VersionVector,
  versionVector,
} from "../vector/version-vector.ts";

/** A member that has not seen an event, as far as known. */
export interface Laggard {
  readonly member: ReplicaId;
  /** The highest counter of the event's replica that the member has seen. */
  readonly seen: number;
}

/**
 * Tracks which events all members have seen, so that metadata about them can be discarded. All new messages are causally after
 * all stable events (Baquero, Almeida, Shoker, "Making Operation-based CRDTs Operation-based", 2014).
 *
 * Keep the member list up to date. The tracker does not wait for replicas that are not listed, and a silent member blocks all
 * progress (`laggards` returns it).
 */
export interface StabilityTracker {
  /** The sorted members that must have seen an event before it is stable. */
  readonly members: readonly ReplicaId[];
  /** Adds a member that has seen `seen` and all stable events. Send it the stable events first, because they stay stable. */
  join(member: ReplicaId, seen?: ReadonlyVersionVector): void;
  /** Removes a member. Returns false if there was no such member. */
  leave(member: ReplicaId): boolean;
  /** Records that a member has seen `vector`. O(n), plus O(members) for each entry that only this member held back. */
  observe(member: ReplicaId, vector: ReadonlyVersionVector): void;
  /** Returns the events that a member has seen, as far as known. */
  seenBy(member: ReplicaId): VersionVector;
  /** Returns the events that all members have seen. Never shrinks. */
  stable(): VersionVector;
  /** Whether all members have seen an event. */
  isStable(id: ReplicaId, counter: number): boolean;
  /** Returns the sorted members that have not seen an event, as far as known. */
  laggards(id: ReplicaId, counter: number): Laggard[];
}

/** Creates a tracker. Initially all members have seen exactly the events in `stable`. */
export function createStabilityTracker(
  members: Iterable<ReplicaId>,
  stable: ReadonlyVersionVector = versionVector(),
): StabilityTracker {
  return new Tracker(members, stable);
}

class Tracker implements StabilityTracker {
  readonly #seen = new Map<ReplicaId, MutableVersionVector>();
  readonly #stable: MutableVersionVector;
  /**
   * For each replica, the number of members that have seen only its stable events, and therefore hold back the stable entry.
   * A number that is missing or too low only causes an earlier recount.
   */
  readonly #holders = new Map<ReplicaId, number>();
  /** Replicas whose stable entry may have advanced. */
  readonly #stale = new Set<ReplicaId>();

  constructor(members: Iterable<ReplicaId>, stable: ReadonlyVersionVector) {
    if (typeof members === "string" || typeof members?.[Symbol.iterator] !== "function")
      throw new InvalidArgumentError(`The members must be a list of replica ids, not ${show(members)}.`);
    this.#stable = snapshotOf(stable).toMutable();
    for (const member of members) this.join(member);
  }

  get members(): readonly ReplicaId[] {
    return [...this.#seen.keys()].sort();
  }

  join(member: ReplicaId, seen: ReadonlyVersionVector = versionVector()): void {
    assertReplicaId(member);
    cellsOf(seen);
    // Determine the stable events before adding the member, because the new member would otherwise reduce them.
    this.#updateStable();
    if (!this.#seen.has(member)) this.#seen.set(member, this.#stable.snapshot().toMutable());
    this.observe(member, seen);
  }

  leave(member: ReplicaId): boolean {
    if (!this.#seen.delete(member)) return false;
    this.#holders.clear();
    // A replica that any member lacks has no stable events, so one member's ids are enough.
    const [remaining] = this.#seen.values();
    for (const id of remaining?.ids ?? []) this.#stale.add(id);
    return true;
  }

  observe(member: ReplicaId, vector: ReadonlyVersionVector): void {
    const known = this.#require(member);
    const { roster, counters } = cellsOf(vector);
    let hasNewIds = false;
    for (let slot = 0; slot < counters.length; slot++) {
      const id = roster.ids[slot]!;
      const counter = counters[slot]!;
      const before = known.get(id);
      if (counter <= before) continue;
      if (before <= this.#stable.get(id)) this.#removeHolder(id);
      if (before > 0) known.observe(id, counter);
      else hasNewIds = true;
    }
    // Inserting the ids one by one would copy the vector for each.
    if (hasNewIds) known.merge(vector);
  }

  seenBy(member: ReplicaId): VersionVector {
    return this.#require(member).snapshot();
  }

  stable(): VersionVector {
    this.#updateStable();
    return this.#stable.snapshot();
  }

  isStable(id: ReplicaId, counter: number): boolean {
    this.#updateStable();
    return this.#stable.has(id, counter);
  }

  laggards(id: ReplicaId, counter: number): Laggard[] {
    return this.members
      .map((member) => ({ member, seen: this.#require(member).get(id) }))
      .filter(({ seen }) => seen < counter);
  }

  /** One member fewer holds an entry back. If it was the last such member, the entry must be recomputed. */
  #removeHolder(id: ReplicaId): void {
    const holders = this.#holders.get(id) ?? 1;
    if (holders > 1) this.#holders.set(id, holders - 1);
    else this.#stale.add(id);
  }

  #updateStable(): void {
    if (this.#seen.size > 0) for (const id of this.#stale) this.#recount(id);
    this.#stale.clear();
  }

  #recount(id: ReplicaId): void {
    let minimum = Number.MAX_SAFE_INTEGER;
    let holders = 0;
    for (const vector of this.#seen.values()) {
      const counter = vector.get(id);
      if (counter < minimum) {
        minimum = counter;
        holders = 0;
      }
      if (counter === minimum) holders++;
    }
    this.#stable.observe(id, minimum);
    this.#holders.set(id, holders);
  }

  #require(member: ReplicaId): MutableVersionVector {
    const known = this.#seen.get(member);
    if (known === undefined)
      throw new InvalidArgumentError(`${show(member)} is not a member. Add it with join() first.`);
    return known;
  }
}
