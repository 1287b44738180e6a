import type { Group, Node } from "./group.ts";
import { has, isVoter } from "./logs.ts";

// Rule 1 in a group of two: a copy counts next to the other voter's listed folder, once no peer has the group.

export function mayStandIn(g: Group, node: Node): boolean {
  const log = g.logOf(node);
  if (!node.isCopy || node.standsIn || node.isAdopted || !isVoter(log, node.id)) return false;
  if (log.marks.filter(Boolean).length !== 2 && !g.is("a copy stands in among three")) return false;
  return (
    g.is("a copy stands in without the peers") || g.nodes.every((one) => isVoter(log, one.id) || !one.log)
  );
}

export function standIn(g: Group, node: Node): void {
  node.standsIn = 1;
  // The other voter may have missed its own removal. Like any restored sole voter, the copy then gives up what no folder has.
  if (g.run.changes > 0 && !g.nodes.some((one) => has(g.logOf(one), g.acknowledged))) g.run.acknowledged = 0;
}
