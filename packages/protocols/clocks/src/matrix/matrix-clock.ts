import { InvalidArgumentError, TooLargeError } from "../errors.ts";
import type { Comparable, Ordering } from "../ordering.ts";
import { assertReplicaId, type ReplicaId, show, successor } from "../replica.ts";
import { type VersionVector, versionVector } from "../vector/version-vector.ts";
import { createStabilityTracker, type StabilityTracker } from "./stability.ts";

/** Maximum number of members. The size of a matrix grows with its square. */
export const matrixMembersMax = 1024;

/** The value of a matrix clock: for each member, the events that it has seen as far as `owner` knows. Immutable. */
export interface MatrixStamp extends Comparable<MatrixStamp> {
  readonly owner: ReplicaId;
  readonly members: readonly ReplicaId[];
  /** Returns the events that, as far as the owner knows, `member` has seen. The owner's own row is its vector clock. */
  row(member: ReplicaId): VersionVector;
  /** Compares the owners' rows, which are the vector clocks of the two events. */
  compare(other: MatrixStamp): Ordering;
  /** Returns `{ owner, rows: { member: { id: counter } } }`, which `matrixStamp` accepts. */
  toJSON(): MatrixStampJSON;
}

export interface MatrixStampJSON {
  readonly owner: ReplicaId;
  readonly rows: Readonly<Record<ReplicaId, Readonly<Record<ReplicaId, number>>>>;
}

/**
 * One member's matrix clock (Wuu and Bernstein, "Efficient Solutions to the Replicated Log and Dictionary Problems", 1984;
 * Sarin and Lynch 1987): the vector clocks of all members, as far as known. Events seen by all can be discarded.
 */
export interface MatrixClock {
  readonly id: ReplicaId;
  readonly members: readonly ReplicaId[];
  /** Counts a local event and returns its number. */
  tick(): number;
  /** Counts a sent message and returns the stamp to send with it. O(n^2) to encode. */
  send(): MatrixStamp;
  /** Merges the stamp of a message and counts its arrival. Ignores rows of non-members. O(n^2). */
  receive(stamp: MatrixStamp): void;
  stamp(): MatrixStamp;
  /** Whether `member` has seen an event, as far as known. */
  knows(member: ReplicaId, id: ReplicaId, counter: number): boolean;
  /** Returns the events that all members have seen, as far as known. */
  stable(): VersionVector;
  /** Adds a member, which must already have received all stable events. */
  join(member: ReplicaId): void;
  /** Removes a member. Returns false if there was no such member. */
  leave(member: ReplicaId): boolean;
}

/** Creates the matrix clock of `id`. `members` must include it. `from` is the clock's stamp before a restart. */
export function createMatrixClock(
  id: ReplicaId,
  members: Iterable<ReplicaId>,
  from?: MatrixStamp,
): MatrixClock {
  return new Clock(id, new Set(members), from);
}

/** Creates a stamp from its JSON. Throws `InvalidArgumentError` for anything else. */
export function matrixStamp(from: MatrixStampJSON): MatrixStamp {
  if (from === null || typeof from !== "object" || from.rows === null || typeof from.rows !== "object")
    throw new InvalidArgumentError(`A matrix stamp is created from { owner, rows }, not ${show(from)}.`);
  const rows = Object.entries(from.rows).map(([member, row]) => [member, versionVector(row)] as const);
  return stampFrom(from.owner, new Map(rows));
}

/** Creates a stamp from rows that must not be changed afterwards. */
export function stampFrom(owner: ReplicaId, rows: ReadonlyMap<ReplicaId, VersionVector>): MatrixStamp {
  assertMembers(rows.size);
  for (const member of rows.keys()) assertReplicaId(member);
  if (!rows.has(owner)) throw new InvalidArgumentError(`The matrix has no row for its owner ${show(owner)}.`);
  return new Stamp(owner, rows);
}

/** Returns the argument; throws if it is not a matrix stamp. */
export function stampOf(stamp: MatrixStamp): MatrixStamp {
  if (typeof stamp?.row === "function") return stamp;
  throw new InvalidArgumentError(
    "The argument must be a matrix stamp. Get one from a matrix clock or from matrixStamp().",
  );
}

class Stamp implements MatrixStamp {
  readonly owner: ReplicaId;
  readonly #rows: ReadonlyMap<ReplicaId, VersionVector>;

  constructor(owner: ReplicaId, rows: ReadonlyMap<ReplicaId, VersionVector>) {
    this.owner = owner;
    this.#rows = rows;
  }

  get members(): readonly ReplicaId[] {
    return [...this.#rows.keys()].sort();
  }

  row(member: ReplicaId): VersionVector {
    return this.#rows.get(member) ?? versionVector();
  }

  compare(other: MatrixStamp): Ordering {
    return this.row(this.owner).compare(stampOf(other).row(other.owner));
  }

  toJSON(): MatrixStampJSON {
    const rows = Object.create(null) as Record<ReplicaId, Record<ReplicaId, number>>;
    for (const member of this.members) rows[member] = this.row(member).toJSON();
    return { owner: this.owner, rows };
  }
}

class Clock implements MatrixClock {
  readonly id: ReplicaId;
  readonly #rows: StabilityTracker;

  constructor(id: ReplicaId, members: ReadonlySet<ReplicaId>, from: MatrixStamp | undefined) {
    if (!members.has(id))
      throw new InvalidArgumentError(`The members of the matrix must include ${show(id)}.`);
    assertMembers(members.size);
    this.id = id;
    this.#rows = createStabilityTracker(members);
    if (from !== undefined)
      for (const member of members) this.#rows.observe(member, stampOf(from).row(member));
  }

  get members(): readonly ReplicaId[] {
    return this.#rows.members;
  }

  tick(): number {
    const counter = successor(this.#rows.seenBy(this.id).get(this.id));
    this.#rows.observe(this.id, versionVector([{ id: this.id, counter }]));
    return counter;
  }

  send(): MatrixStamp {
    this.tick();
    return this.stamp();
  }

  receive(stamp: MatrixStamp): void {
    stampOf(stamp);
    for (const member of this.members) this.#rows.observe(member, stamp.row(member));
    this.#rows.observe(this.id, stamp.row(stamp.owner));
    this.tick();
  }

  stamp(): MatrixStamp {
    return stampFrom(this.id, new Map(this.members.map((member) => [member, this.#rows.seenBy(member)])));
  }

  knows(member: ReplicaId, id: ReplicaId, counter: number): boolean {
    return this.#rows.seenBy(member).has(id, counter);
  }

  stable(): VersionVector {
    return this.#rows.stable();
  }

  join(member: ReplicaId): void {
    assertMembers(this.members.length + 1);
    this.#rows.join(member);
  }

  leave(member: ReplicaId): boolean {
    if (member === this.id) throw new InvalidArgumentError("A matrix clock cannot remove its own owner.");
    return this.#rows.leave(member);
  }
}

function assertMembers(count: number): void {
  if (count > matrixMembersMax)
    throw new TooLargeError(`A matrix can have at most ${matrixMembersMax} members.`);
}
