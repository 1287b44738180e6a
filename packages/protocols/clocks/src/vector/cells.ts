import { InvalidArgumentError } from "../errors.ts";
import { type Ordering, orderingOf } from "../ordering.ts";
import type { ReplicaId } from "../replica.ts";
import { allocate } from "./counters.ts";
import { emptyRoster, Roster } from "./roster.ts";

/**
 * The data of a vector: `counters[i]`, at least 1, is the number of events of `roster.ids[i]`. The functions in this file
 * implement all operations on vectors; the public classes only decide whether a vector may change.
 */
export interface Cells {
  roster: Roster;
  counters: Float64Array;
}

/** Implemented by all public vectors. */
export interface HasCells {
  /** Internal data in shared memory. Do not use it outside this package. */
  readonly cells: Cells;
}

/** Returns the cells of the argument; throws if it is not a vector. */
export function cellsOf(vector: HasCells): Cells {
  const found = vector?.cells;
  if (found === undefined)
    throw new InvalidArgumentError(
      "The argument must be a version vector. Create one with versionVector(), or from bytes with decodeVersionVector().",
    );
  return found;
}

export const noCells: Cells = { roster: emptyRoster, counters: allocate(0) };

export function counterOf(of: Cells, id: ReplicaId): number {
  const slot = of.roster.slot(id);
  return slot < 0 ? 0 : of.counters[slot]!;
}

/** Compares pointwise. O(n); reads no ids if both vectors have the same roster. */
export function compareCells(a: Cells, b: Cells): Ordering {
  return a.roster === b.roster ? compareAligned(a.counters, b.counters) : compareZipped(a, b);
}

function compareAligned(a: Float64Array, b: Float64Array): Ordering {
  const length = a.length;
  let less = false;
  let greater = false;
  for (let i = 0; i < length; i++) {
    const x = a[i]!;
    const y = b[i]!;
    if (x < y) {
      if (greater) return "concurrent";
      less = true;
    } else if (x > y) {
      if (less) return "concurrent";
      greater = true;
    }
  }
  return orderingOf(less, greater);
}

function compareZipped(a: Cells, b: Cells): Ordering {
  let less = false;
  let greater = false;
  let hasSameIds = true;
  zip(a, b, (_, x, y) => {
    if (x < y) less = true;
    else if (x > y) greater = true;
    if (x === 0 || y === 0) hasSameIds = false;
  });
  // Sharing the roster does not change any result, but makes the next comparison faster.
  if (hasSameIds) b.roster = a.roster;
  return orderingOf(less, greater);
}

/** Returns the pointwise maximum (join) of a and b. O(n + m). */
export function joinCells(a: Cells, b: Cells): Cells {
  if (a.roster === b.roster) {
    const length = a.counters.length;
    const counters = allocate(length);
    for (let i = 0; i < length; i++) counters[i] = Math.max(a.counters[i]!, b.counters[i]!);
    return { roster: a.roster, counters };
  }
  const ids: ReplicaId[] = [];
  const values: number[] = [];
  zip(a, b, (id, x, y) => {
    ids.push(id);
    values.push(Math.max(x, y));
  });
  return pack(ids, values, a, b);
}

/** Returns the pointwise minimum (meet) of a and b. O(n + m). */
export function meetCells(a: Cells, b: Cells): Cells {
  const ids: ReplicaId[] = [];
  const values: number[] = [];
  zip(a, b, (id, x, y) => {
    const min = Math.min(x, y);
    if (min === 0) return;
    ids.push(id);
    values.push(min);
  });
  return pack(ids, values, a, b);
}

/** Calls `each` for every id in a or b, in order. Missing counters are 0. */
export function zip(a: Cells, b: Cells, each: (id: ReplicaId, x: number, y: number) => void): void {
  const idsA = a.roster.ids;
  const idsB = b.roster.ids;
  let i = 0;
  let j = 0;
  while (i < idsA.length || j < idsB.length) {
    const x = idsA[i];
    const y = idsB[j];
    if (x === y) each(x!, a.counters[i++]!, b.counters[j++]!);
    else if (y === undefined || (x !== undefined && x < y)) each(x!, a.counters[i++]!, 0);
    else each(y, 0, b.counters[j++]!);
  }
}

/** Creates cells from sorted ids and counters. Reuses the roster of a or b if it has the same ids. */
function pack(ids: readonly ReplicaId[], values: readonly number[], a: Cells, b: Cells): Cells {
  const counters = allocate(ids.length);
  counters.set(values);
  const like = [a, b].find(
    ({ roster }) => roster.ids.length === ids.length && ids.every((id, i) => id === roster.ids[i]),
  );
  return { roster: like?.roster ?? new Roster(ids), counters };
}

/** Returns only the entries for which `keep` returns true. */
export function filterCells(of: Cells, keep: (id: ReplicaId, counter: number) => boolean): Cells {
  const ids: ReplicaId[] = [];
  const values: number[] = [];
  for (let i = 0; i < of.counters.length; i++) {
    const id = of.roster.ids[i]!;
    const counter = of.counters[i]!;
    if (!keep(id, counter)) continue;
    ids.push(id);
    values.push(counter);
  }
  return pack(ids, values, of, noCells);
}

/** Returns a copy with one counter set. */
export function withCounter(of: Cells, id: ReplicaId, counter: number): Cells {
  const slot = of.roster.slot(id);
  if (slot >= 0) {
    const counters = allocate(of.counters.length);
    counters.set(of.counters);
    counters[slot] = counter;
    return { roster: of.roster, counters };
  }
  const at = of.roster.insertionPoint(id);
  const roster = of.roster.with(id, at);
  const counters = allocate(roster.ids.length);
  counters.set(of.counters.subarray(0, at));
  counters[at] = counter;
  counters.set(of.counters.subarray(at), at + 1);
  return { roster, counters };
}
