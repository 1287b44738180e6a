import type { Roster } from "../roster.ts";

/** Chooses `count` nodes in rounds. In each round, a zone may provide one more node. Skipped nodes come first in the next. */
export function spreadOverZones(preference: Iterable<number>, count: number, roster: Roster): string[] {
  const wanted = Math.min(count, roster.size);
  const chosen: string[] = [];
  if (roster.zones.every((zone) => zone === undefined)) {
    for (const index of preference) if (chosen.push(roster.ids[index]!) === wanted) break;
    return chosen;
  }
  const held = new Map<string | number, number>();
  const zoneOf = (index: number): string | number => roster.zones[index] ?? index;
  const rounds = zonesByRound(roster, zoneOf);
  let round = 1;
  let open = rounds[0]!;
  let skipped: number[] = [];
  const consider = (index: number): void => {
    const zone = zoneOf(index);
    const holds = held.get(zone) ?? 0;
    if (chosen.length === wanted) return;
    if (holds >= round) {
      skipped.push(index);
      return;
    }
    held.set(zone, holds + 1);
    chosen.push(roster.ids[index]!);
    open -= 1;
    if (open > 0 || round === rounds.length) return;
    round += 1;
    open = rounds[round - 1]!;
    const again = skipped;
    skipped = [];
    for (const earlier of again) consider(earlier);
  };
  for (const index of preference) {
    consider(index);
    if (chosen.length === wanted) break;
  }
  return chosen;
}

/** For each round r, how many zones have at least r nodes. The round ends once that many nodes have been chosen. */
function zonesByRound(roster: Roster, zoneOf: (index: number) => string | number): number[] {
  const sizes = new Map<string | number, number>();
  const rounds: number[] = [];
  for (let index = 0; index < roster.size; index++) {
    const size = (sizes.get(zoneOf(index)) ?? 0) + 1;
    sizes.set(zoneOf(index), size);
    rounds[size - 1] = (rounds[size - 1] ?? 0) + 1;
  }
  return rounds;
}

/** Orders nodes by cost, lowest first, ties by id. One scan per node is faster than sorting when few nodes are needed. */
export function* cheapestFirst(costs: Float64Array, roster: Roster): Generator<number> {
  for (let taken = 0; taken < costs.length; taken++) {
    let best = 0;
    let lowest = Infinity;
    for (let index = 0; index < costs.length; index++) {
      const cost = costs[index]!;
      if (cost > lowest || cost === Infinity) continue;
      if (cost === lowest && !roster.precedes(index, best)) continue;
      best = index;
      lowest = cost;
    }
    costs[best] = Infinity;
    yield best;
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
