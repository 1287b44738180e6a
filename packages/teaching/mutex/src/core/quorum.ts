import type { NodeId } from "@coterie/ports";

/**
 * The quorum of a node: its row and column when all nodes are arranged in a square. Any two quorums intersect, even if the last
 * row is incomplete, and none has more than 2√n members.
 */
export function quorumOf(id: NodeId, nodes: readonly NodeId[]): readonly NodeId[] {
  const sorted = [...new Set(nodes)].sort();
  const width = Math.ceil(Math.sqrt(sorted.length));
  const place = sorted.indexOf(id);
  const row = Math.floor(place / width);
  return sorted.filter((_, i) => Math.floor(i / width) === row || i % width === place % width);
}
