import type { NodeId } from "@coterie/ports";

/** Returns a node's zone. Undefined if the node names none, or if gossip does not know the node. */
export type ZoneOf = (id: NodeId) => string | undefined;

/** How many voters share a node's zone. A node without a zone ranks behind a new zone, and before a zone that has a voter. */
function votersNextTo(id: NodeId, voters: readonly NodeId[], zoneOf: ZoneOf): number {
  const zone = zoneOf(id);
  return zone === undefined ? 0.5 : voters.filter((voter) => zoneOf(voter) === zone).length;
}

/** Chooses up to `count` candidates to vote next to `voters`, each from the zone with the fewest voters. Earlier candidates win ties. */
export function chooseVoters(
  count: number,
  candidates: readonly NodeId[],
  voters: readonly NodeId[],
  zoneOf: ZoneOf,
): NodeId[] {
  const chosen: NodeId[] = [];
  let rest = candidates;
  while (chosen.length < count && rest.length > 0) {
    const rank = (id: NodeId): number => votersNextTo(id, [...voters, ...chosen], zoneOf);
    const best = rest.reduce((first, id) => (rank(id) < rank(first) ? id : first));
    chosen.push(best);
    rest = rest.filter((id) => id !== best);
  }
  return chosen;
}

/**
 * A vote whose move would spread the voters more evenly. It moves only to a zone with at least two voters less, so no move is ever
 * undone while the nodes stay the same. Nodes without a zone neither give nor take a vote. Earlier nodes win ties.
 */
export function moveBetweenZones(
  voters: readonly NodeId[],
  spares: readonly NodeId[],
  zoneOf: ZoneOf,
): { readonly from: NodeId; readonly to: NodeId } | undefined {
  const withZone = spares.filter((id) => zoneOf(id) !== undefined);
  const [to] = chooseVoters(1, withZone, voters, zoneOf);
  if (to === undefined) return undefined;
  const rank = (id: NodeId): number => votersNextTo(id, voters, zoneOf);
  const from = voters.reduce((first, id) => (rank(id) > rank(first) ? id : first));
  return rank(from) >= rank(to) + 2 ? { from, to } : undefined;
}

/** A vote for a zone that has none, from the zone with the most voters. Earlier nodes win ties. */
export function moveIntoZone(
  zone: string,
  voters: readonly NodeId[],
  spares: readonly NodeId[],
  zoneOf: ZoneOf,
): { readonly from: NodeId; readonly to: NodeId } | undefined {
  const to = spares.find((id) => zoneOf(id) === zone);
  // A voter that names no zone yet may be in this one.
  if (to === undefined || voters.some((id) => (zoneOf(id) ?? zone) === zone)) return undefined;
  const rank = (id: NodeId): number => votersNextTo(id, voters, zoneOf);
  return { from: voters.reduce((first, id) => (rank(id) > rank(first) ? id : first)), to };
}

/** Whether a group needs the voters of a zone, because too few of its other voters are up for a majority. */
export function needsZone(
  zone: string,
  voters: readonly NodeId[],
  isUp: (id: NodeId) => boolean,
  zoneOf: ZoneOf,
): boolean {
  const up = voters.filter(isUp);
  const elsewhere = up.filter((id) => zoneOf(id) !== zone);
  return elsewhere.length < up.length && elsewhere.length * 2 <= voters.length;
}
