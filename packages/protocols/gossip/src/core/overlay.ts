import { murmur3 } from "@coterie/hashing";
import type { NodeId } from "@coterie/ports";

/**
 * The neighbours of `self` in an overlay that every node computes from the same list of members. The members are arranged on
 * `rings` circles, in a different order on each, and each member is linked to the next and the previous member. So links are
 * mutual, a node has at most two links per ring, and a single ring already connects all nodes. Two or more rings form a random
 * regular graph: any two nodes are O(log n) hops apart, and many nodes may fail before it splits. O(n rings).
 */
export function ringNeighbours(members: readonly NodeId[], self: NodeId, rings = 3): readonly NodeId[] {
  const neighbours = new Set<NodeId>();
  for (let ring = 0; ring < rings; ring++) {
    const order = (id: NodeId): number => murmur3.string!(id, ring);
    const own = order(self);
    let next: NodeId | undefined;
    let previous: NodeId | undefined;
    let toNext = Number.POSITIVE_INFINITY;
    let fromPrevious = Number.POSITIVE_INFINITY;
    for (const id of members) {
      if (id === self) continue;
      const position = order(id);
      const ahead = clockwise(own, self, position, id);
      const behind = clockwise(position, id, own, self);
      if (ahead < toNext) [next, toNext] = [id, ahead];
      if (behind < fromPrevious) [previous, fromPrevious] = [id, behind];
    }
    if (next !== undefined) neighbours.add(next);
    if (previous !== undefined) neighbours.add(previous);
  }
  return [...neighbours];
}

/** How far `to` is ahead of `from` on the circle of hashes. Equal hashes are ordered by node id. */
function clockwise(from: number, fromId: NodeId, to: number, toId: NodeId): number {
  if (from === to) return toId > fromId ? 0 : 2 ** 32;
  return to > from ? to - from : to - from + 2 ** 32;
}
