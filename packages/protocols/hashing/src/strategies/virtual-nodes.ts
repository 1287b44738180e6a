import { negativeLog } from "../hash/logarithm.ts";
import { HASHES, mix } from "../hash/mix.ts";
import type { Roster } from "../roster.ts";

/**
 * The points of nodes on a circle. The circle consists of as many strata as a node has points, and each node has one
 * point in every stratum [j, j + 1), at an offset computed from its id and j.
 *
 * Shares are as even as with points at random positions, because they depend on the gaps to other nodes' points. But a
 * node's nearest point is in one of two strata, so no points need to be stored, sorted or merged.
 */
export class VirtualNodes {
  /** Points of each node, which is also the circle's length in strata. */
  readonly count: number;
  readonly #roster: Roster;

  constructor(roster: Roster, count: number) {
    this.#roster = roster;
    this.count = count;
  }

  /** The position of a node's point in a stratum. On the circle, stratum -1 is the last one, and stratum `count` the first. */
  point(index: number, stratum: number): number {
    const roster = this.#roster;
    const same = stratum < 0 ? this.count - 1 : stratum === this.count ? 0 : stratum;
    return stratum + (mix(roster.first[index]! + Math.imul(same, roster.second[index]!)) >>> 0) / HASHES;
  }

  /** The distance from `at`, 0 <= at < count, to a node's nearest point, in units of 2^-32 strata. Always below 2^32. */
  distance(index: number, at: number): number {
    const stratum = Math.floor(at);
    const own = this.point(index, stratum);
    const nearest =
      own <= at
        ? Math.min(at - own, this.point(index, stratum + 1) - at)
        : Math.min(own - at, at - this.point(index, stratum - 1));
    return nearest * HASHES;
  }
}

/**
 * The probability that a node has a point within `distance` (in 2^-32 strata) of a position. With one random point in
 * each stratum it is 2d - 4/3 d^3 for d up to half a stratum, and 1 - 4/3 (1 - d)^3 up to a whole stratum.
 */
function probabilityWithin(distance: number): number {
  const d = distance / HASHES;
  const rest = 1 - d;
  return d <= 0.5 ? 2 * d - (4 / 3) * d * d * d : 1 - (4 / 3) * rest * rest * rest;
}

/**
 * The cost of a node whose nearest point is at a distance. The node with the lowest cost owns the arc. For equal weights that
 * is the closest node. In general, the cost is exponentially distributed with the weight as its rate, as in weighted
 * rendezvous, so each node wins with a probability in exact proportion to its weight. Giving heavier nodes more points would
 * not achieve this. A node's own points are never close together, so a heavy node in a small ring would own more than its
 * share.
 */
export function costOf(distance: number, weight: number): number {
  return negativeLog(1 - probabilityWithin(distance)) / weight;
}

/** An upper bound on the cost, without a logarithm: -ln(1 - p) <= p / (1 - p). */
export function costAtMost(distance: number, weight: number): number {
  const p = probabilityWithin(distance);
  return p / (1 - p) / weight;
}

/** A lower bound: -ln(1 - p) >= p. */
export function costAtLeast(distance: number, weight: number): number {
  return probabilityWithin(distance) / weight;
}
