import { HASHES, mix } from "../hash/mix.ts";
import type { Roster } from "../roster.ts";

/**
 * The arcs of a ring whose nodes all have the same weight: the node with the closest point owns an arc, so distances
 * are compared directly. Distances and positions are in units of 2^-32 strata, and exact.
 */
export interface Arcs {
  readonly roster: Roster;
  /** Points of each node, which is also the number of strata on the circle. */
  readonly points: number;
  /** For each arc: the index of the owner, and the distance to the owner's closest point. */
  readonly table: Uint8Array | Uint16Array;
  readonly distances: Uint32Array;
}

/** Gives a new node all arcs that one of its points is closest to. O(points + arcs gained). */
export function claimArcs(index: number, { roster, points, table, distances }: Arcs): void {
  const first = roster.first[index]!;
  const second = roster.second[index]!;
  const arcs = table.length;
  const width = (points / arcs) * HASHES;
  // Includes one more stratum at each end, because an arc near position 0 may be closest to a point on the other side of 0.
  for (let stratum = -1; stratum <= points; stratum++) {
    const same = stratum < 0 ? points - 1 : stratum === points ? 0 : stratum;
    const point = stratum * HASHES + (mix(first + Math.imul(same, second)) >>> 0);
    const middle = Math.ceil(point / width - 0.5);
    // In each direction, stop at the first arc whose owner is closer: that owner is also closer to all arcs beyond it.
    for (let arc = Math.max(middle, 0); arc < arcs; arc++)
      if (!claim(arc, (arc + 0.5) * width - point)) break;
    for (let arc = Math.min(middle, arcs) - 1; arc >= 0; arc--)
      if (!claim(arc, point - (arc + 0.5) * width)) break;
  }

  function claim(arc: number, distance: number): boolean {
    const closest = distances[arc]!;
    if (distance > closest || distance >= HASHES) return false;
    if (distance === closest && !roster.precedes(index, table[arc]!)) return false;
    table[arc] = index;
    distances[arc] = distance;
    return true;
  }
}

/**
 * Gives each arc of the removed node to the closest other node. The roster no longer has that node, and the node at
 * index `moved` now has the index `removed`. O(arcs): each point is computed once for all arcs of a stratum.
 */
export function reassignArcs(removed: number, moved: number, arcs: Arcs): void {
  const { points, table } = arcs;
  const width = (points / table.length) * HASHES;
  let stratum = 0;
  let unowned: number[] = [];
  for (let arc = 0; arc < table.length; arc++) {
    const owner = table[arc]!;
    if (owner === moved && moved !== removed) table[arc] = removed;
    if (owner !== removed) continue;
    const at = Math.floor(((arc + 0.5) * width) / HASHES);
    if (at !== stratum) {
      reassignStratum(stratum, unowned, arcs);
      stratum = at;
      unowned = [];
    }
    unowned.push(arc);
  }
  reassignStratum(stratum, unowned, arcs);
}

/** Finds owners for arcs whose midpoints are all in one stratum. */
function reassignStratum(
  stratum: number,
  unowned: readonly number[],
  { roster, points, table, distances }: Arcs,
): void {
  const width = (points / table.length) * HASHES;
  const positions = unowned.map((arc) => (arc + 0.5) * width - stratum * HASHES);
  const search = { positions, owners: positions.map(() => -1), closest: positions.map(() => HASHES) };
  searchStratum(stratum, 0, 0, positions.length, search, roster);
  for (let k = 0; k < positions.length; k++) {
    // A point in a neighbouring stratum can be closer only if the stratum's border is closer.
    if (positions[k]! <= search.closest[k]!)
      searchStratum((stratum || points) - 1, -HASHES, k, k + 1, search, roster);
    if (HASHES - positions[k]! <= search.closest[k]!)
      searchStratum((stratum + 1) % points, HASHES, k, k + 1, search, roster);
    table[unowned[k]!] = search.owners[k]!;
    distances[unowned[k]!] = search.closest[k]!;
  }
}

/** For each position: the node with the closest point found so far, and the distance to that point. */
interface Search {
  readonly positions: readonly number[];
  readonly owners: number[];
  readonly closest: number[];
}

/** Compares every node's point in the stratum that begins at `start` with the positions `from` to `to` - 1. */
function searchStratum(
  stratum: number,
  start: number,
  from: number,
  to: number,
  { positions, owners, closest }: Search,
  roster: Roster,
): void {
  const { first, second, size } = roster;
  for (let index = 0; index < size; index++) {
    const point = start + (mix(first[index]! + Math.imul(stratum, second[index]!)) >>> 0);
    for (let k = from; k < to; k++) {
      const distance = Math.abs(positions[k]! - point);
      if (distance > closest[k]!) continue;
      if (distance === closest[k]! && !(owners[k]! >= 0 && roster.precedes(index, owners[k]!))) continue;
      owners[k] = index;
      closest[k] = distance;
    }
  }
}
