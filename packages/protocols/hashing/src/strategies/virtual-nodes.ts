import { negativeLog } from "../hash/logarithm.ts";
import { HASHES, mix } from "../hash/mix.ts";
import type { Roster } from "../roster.ts";
import { Candidates } from "./preference.ts";

/**
 * The points of nodes on a circle. The circle consists of as many strata as a node has points, and each node has one
 * point in every stratum, at an offset computed from its id and the stratum's number.
 *
 * Shares are as even as with points at random positions, because they depend on the gaps to other nodes' points. But a
 * node's nearest point is in one of three strata, so no points need to be stored, sorted or merged.
 *
 * Positions and distances are in units of 2^-32 strata. They are whole numbers, and exact.
 */
export class VirtualNodes {
  readonly roster: Roster;
  /** Points of each node, which is also the circle's length in strata. */
  readonly count: number;
  readonly arcs: number;
  /** The length of an arc. */
  readonly width: number;
  readonly #candidates: Candidates;
  #nodes: Int32Array = new Int32Array(0);
  /** During a search: the best nodes so far, and their distances. */
  readonly #best: Int32Array = new Int32Array(16);
  readonly #distances: Float64Array = new Float64Array(16);

  constructor(roster: Roster, count: number, arcs: number) {
    this.roster = roster;
    this.count = count;
    this.arcs = arcs;
    this.width = (count / arcs) * HASHES;
    this.#candidates = new Candidates(roster);
  }

  midpoint(arc: number): number {
    return (arc + 0.5) * this.width;
  }

  /** The position of a node's point in a stratum. On the circle, stratum -1 is the last one, and stratum `count` the first. */
  point(index: number, stratum: number): number {
    const { first, second } = this.roster;
    const same = stratum < 0 ? this.count - 1 : stratum === this.count ? 0 : stratum;
    return stratum * HASHES + (mix((first[index]! + Math.imul(same, second[index]!)) | 0) >>> 0);
  }

  /** The distance from an arc's midpoint to a node's nearest point. Always below 2^32. */
  distance(index: number, arc: number): number {
    const at = this.midpoint(arc);
    const stratum = (at / HASHES) | 0;
    const own = Math.abs(this.point(index, stratum) - at);
    return least(own, least(at - this.point(index, stratum - 1), this.point(index, stratum + 1) - at));
  }

  /** The index of an arc's owner. The ring must have nodes. */
  owner(arc: number): number {
    this.#search(arc, 1);
    return this.#best[0]!;
  }

  /** The indices of an arc's owners, for a `count` of at most all nodes. */
  owners(arc: number, count: number): number[] {
    const { size, weights, equalWeights } = this.roster;
    if (count <= this.#best.length && this.roster.zoned().rounds[count - 1] === 0) {
      this.#search(arc, count);
      const chosen = new Array<number>(count);
      for (let at = 0; at < count; at++) chosen[at] = this.#best[at]!;
      return chosen;
    }
    this.#candidates.clear();
    for (let index = 0; index < size; index++) {
      const distance = this.distance(index, arc);
      this.#candidates.add(index, equalWeights ? distance : costOf(distance, weights[index]!));
    }
    return this.#candidates.cheapest(count);
  }

  /** Finds the best nodes of `count` different zones. Begins with a short reach, so that few points need a rank. */
  #search(arc: number, count: number): void {
    const { weights, highestWeight, totalWeight } = this.roster;
    const zoneOf = count === 1 ? undefined : this.roster.zoned().zoneOf;
    if (this.#nodes.length < 2 * weights.length) this.#nodes = new Int32Array(4 * weights.length);
    const nodes = this.#nodes;
    const best = this.#best;
    const distances = this.#distances;
    const stratum = (this.midpoint(arc) / HASHES) | 0;
    for (let limit = Math.ceil((HASHES * (2 * count + 0.5) * highestWeight) / totalWeight); ; limit *= 8) {
      let found = 0;
      let reach = least(limit, HASHES - 1);
      // The arc's own stratum, then the one before and the one after it.
      for (let turn = 0; turn < 3; turn++) {
        const near = stratum + (turn === 2 ? 1 : -turn | 0);
        const offset = this.midpoint(arc) - near * HASHES;
        const from = offset > reach ? offset - reach : 0;
        const to = least(offset + reach, HASHES - 1);
        if (to < from) continue;
        const length = this.#gather(near, from | 0, (to - from) | 0);
        for (let next = 0; next < length; next += 2) {
          const index = nodes[next]!;
          const distance = Math.abs((nodes[next + 1]! >>> 0) - offset);
          if (distance > reach) continue;
          // The node must beat the best one of its zone, or else the last one.
          let at = 0;
          if (zoneOf !== undefined) while (at < found && zoneOf[best[at]!] !== zoneOf[index]) at++;
          if (at === count) at--;
          let place = at === found ? found++ : at + 1;
          while (place > 0 && this.beats(index, distance, best[place - 1]!, distances[place - 1]!)) place--;
          if (place > at) continue;
          for (; at > place; at--) {
            best[at] = best[at - 1]!;
            distances[at] = distances[at - 1]!;
          }
          best[at] = index;
          distances[at] = distance;
          if (found < count) continue;
          reach = least(reach, reachOf(distances[count - 1]!, weights[best[count - 1]!]!, highestWeight));
        }
      }
      if (reach < limit) return;
    }
  }

  /** Lists index and offset of the points in a stratum that are at most `length` above `from`. Uses only 32-bit integers. */
  #gather(stratum: number, from: number, length: number): number {
    const { first, second, size } = this.roster;
    const same = ((stratum + this.count) % this.count) | 0;
    const nodes = this.#nodes;
    let end = 0;
    for (let index = 0; index < size; index++) {
      const offset = mix((first[index]! + Math.imul(same, second[index]!)) | 0);
      if ((offset - from) >>> 0 > length >>> 0) continue;
      nodes[end++] = index;
      nodes[end++] = offset;
    }
    return end;
  }

  /** Whether node a ranks before node b, if their points are at these distances. */
  beats(a: number, distanceA: number, b: number, distanceB: number): boolean {
    const weightA = this.roster.weights[a]!;
    const weightB = this.roster.weights[b]!;
    if (weightA === weightB)
      return distanceA === distanceB ? this.roster.precedes(a, b) : distanceA < distanceB;
    // A cost lies between 2d (1 + d) and 2d / (1 - d), divided by the weight. This nearly always saves the logarithms.
    const dA = distanceA / HASHES;
    const dB = distanceB / HASHES;
    if (dA * weightB < dB * weightA * (1 + dB) * (1 - dA) * 0.999999) return true;
    if (dB * weightA < dA * weightB * (1 + dA) * (1 - dB) * 0.999999) return false;
    const costA = costOf(distanceA, weightA);
    const costB = costOf(distanceB, weightB);
    return costA < costB || (costA === costB && this.roster.precedes(a, b));
  }

  /** If node a beats a point of node b at some arc: for how many more arcs, going away from that point, it surely does. */
  lead(a: number, distanceA: number, b: number, distanceB: number): number {
    const weightA = this.roster.weights[a]!;
    const weightB = this.roster.weights[b]!;
    // At equal distances, nearly equal weights give equal costs at some arcs, where the ids decide.
    if (distanceA === distanceB && weightA !== weightB) return 0;
    let length = HASHES;
    // A lighter node leads while its distance for each unit of weight is less.
    if (weightA < weightB) length = (distanceB * weightA - distanceA * weightB) / (weightB - weightA) - 1;
    // Up to half a stratum, the ratio of two costs only shrinks as both distances grow.
    else if (distanceA > distanceB) length = HASHES / 2 - distanceA;
    return length > 0 ? (least(length, HASHES) / this.width) | 0 : 0;
  }

  /** Marks every arc of which a node is one of `count` owners, and a few others. Looks only near the node's points. */
  markArcs(index: number, count: number, marks: Uint8Array): void {
    for (let stratum = -1; stratum <= this.count; stratum++) {
      const point = this.point(index, stratum);
      const next = Math.ceil(point / this.width - 0.5);
      this.#markFrom(index, point, Math.max(next, 0), 1, count, marks);
      this.#markFrom(index, point, Math.min(next, this.arcs) - 1, -1, count, marks);
    }
  }

  #markFrom(
    index: number,
    point: number,
    from: number,
    step: number,
    count: number,
    marks: Uint8Array,
  ): void {
    for (let arc = from; arc >= 0 && arc < this.arcs; arc += step) {
      const distance = Math.abs(this.midpoint(arc) - point);
      if (distance > this.distance(index, arc)) return;
      if (marks[arc] === 1) continue;
      const owners = this.owners(arc, count);
      if (owners.includes(index)) {
        // The next arcs probably have this owner too.
        const last = arc + step * Math.ceil(distance / this.width / 4);
        marks.fill(1, Math.max(0, Math.min(arc, last)), Math.max(arc, last) + 1);
        continue;
      }
      // The node stays out for as long as the owners that beat it here keep doing so.
      let lead = this.arcs;
      for (const owner of owners) {
        const closest = this.distance(owner, arc);
        if (this.beats(owner, closest, index, distance))
          lead = Math.min(lead, this.lead(owner, closest, index, distance));
      }
      arc += step * lead;
    }
  }
}

/** The lesser of two whole numbers. Unlike `Math.min`, it needs no branch, which a processor could not predict here. */
function least(a: number, b: number): number {
  return (a + b - Math.abs(a - b)) * 0.5;
}

/** Costs grow faster than distances, so no node can beat a point of this distance and weight from beyond the result. */
export function reachOf(distance: number, weight: number, highestWeight: number): number {
  return weight === highestWeight ? distance : Math.ceil(distance * (highestWeight / weight)) + 1;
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
function costOf(distance: number, weight: number): number {
  return negativeLog(1 - probabilityWithin(distance)) / weight;
}
