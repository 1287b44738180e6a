import type { Roster } from "../roster.ts";

/**
 * Chooses `count` nodes, at most all, in rounds. In each round, a zone may provide one more node. Skipped nodes come first
 * in the next.
 */
export function spreadOverZones(preference: Iterable<number>, count: number, roster: Roster): number[] {
  const { zoneOf, rounds } = roster.zoned();
  const chosen: number[] = [];
  const met = new Map<number, number>();
  /** The nodes met so far, by the round in which they have their turn. */
  const turns: number[][] = [];
  let round = 0;
  let taken = 0;
  for (const index of preference) {
    const turn = met.get(zoneOf[index]!) ?? 0;
    met.set(zoneOf[index]!, turn + 1);
    turns[turn] ??= [];
    turns[turn].push(index);
    while (taken < (turns[round]?.length ?? 0)) {
      if (chosen.push(turns[round]![taken++]!) === count) return chosen;
      if (rounds[chosen.length] !== round) [round, taken] = [round + 1, 0];
    }
  }
  return chosen;
}

/** Up to this many owners, one scan for each is faster than sorting. */
const SCANS_MAX = 64;

/** Nodes with their costs for one key. Its arrays serve all lookups of a placement. */
export class Candidates {
  readonly #roster: Roster;
  #nodes: Int32Array = new Int32Array(0);
  #costs: Float64Array = new Float64Array(0);
  /** The number of chosen nodes in each zone. All 0 between lookups. */
  #held: Int32Array = new Int32Array(0);
  #length = 0;

  constructor(roster: Roster) {
    this.#roster = roster;
  }

  clear(): void {
    const { length } = this.#roster.first;
    this.#length = 0;
    if (this.#nodes.length === length) return;
    this.#nodes = new Int32Array(length);
    this.#costs = new Float64Array(length);
    this.#held = new Int32Array(length);
  }

  add(index: number, cost: number): void {
    this.#nodes[this.#length] = index;
    this.#costs[this.#length++] = cost;
  }

  /** What `spreadOverZones` chooses from the candidates in the order of their costs, with ties by id. Uses them up. */
  cheapest(count: number): number[] {
    if (count > SCANS_MAX) return spreadOverZones(this.#sorted(), count, this.#roster);
    const { zoneOf, rounds } = this.#roster.zoned();
    const nodes = this.#nodes;
    const costs = this.#costs;
    const held = this.#held;
    const chosen: number[] = [];
    for (let length = this.#length; chosen.length < count; length--) {
      const round = rounds[chosen.length]!;
      let best = -1;
      let lowest = Infinity;
      for (let at = 0; at < length; at++) {
        const cost = costs[at]!;
        if (cost > lowest || held[zoneOf[nodes[at]!]!]! > round) continue;
        if (cost === lowest && best >= 0 && !this.#roster.precedes(nodes[at]!, nodes[best]!)) continue;
        best = at;
        lowest = cost;
      }
      chosen.push(nodes[best]!);
      held[zoneOf[nodes[best]!]!]! += 1;
      nodes[best] = nodes[length - 1]!;
      costs[best] = costs[length - 1]!;
    }
    for (const index of chosen) held[zoneOf[index]!] = 0;
    return chosen;
  }

  #sorted(): number[] {
    const [nodes, costs] = [this.#nodes, this.#costs];
    return Array.from({ length: this.#length }, (_, at) => at)
      .sort((a, b) => costs[a]! - costs[b]! || (this.#roster.precedes(nodes[a]!, nodes[b]!) ? -1 : 1))
      .map((at) => nodes[at]!);
  }
}

/**
 * A preference list by repeated draws: the distinct nodes that `draw(attempt)` returns, in that order. Nodes that were not
 * drawn in `attemptsMax` attempts follow by id, so that the list is always complete.
 */
export function* drawDistinct(
  roster: Roster,
  draw: (attempt: number) => number,
  attemptsMax: number = 8 * roster.size,
): Generator<number> {
  const seen = new Set<number>();
  for (let attempt = 0; attempt < attemptsMax && seen.size < roster.size; attempt++) {
    const index = draw(attempt);
    if (seen.has(index)) continue;
    seen.add(index);
    yield index;
  }
  for (const index of roster.sorted()) if (!seen.has(index)) yield index;
}
