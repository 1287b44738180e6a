import type { Group, Node } from "./group.ts";
import { cut, empty, type Log, markOf, noFolder } from "./logs.ts";
import { Violation } from "./search.ts";

// Rule 2 for `destroy`: the new folder ignores the destroyed history, until that history has added its node again.

export function destroy(g: Group, node: Node): void {
  const charter = node.isPromised && !g.is("destroy forgets a promised charter") ? node.charter : 0;
  node.destroyed = node.log || charter;
  node.gaveUp = node.log || (node.isPromised ? node.charter : 0);
  // A folder that had nothing of the group cannot tell its history from the next one.
  if (!node.gaveUp) g.run.mayWait = Number(g.scene.progress);
  g.store(node, empty);
  g.dropCharter(node);
  node.folder = markOf(node.folder) + 1;
  node.term = node.vote = node.isBound = 0;
  g.run.destroys |= 1 << node.id;
  if (!g.nodes.some((one) => one.log && g.logOf(one).history === g.acknowledged.history))
    g.run.acknowledged = 0;
}

/** Whether this node ignores a member with this log. */
export function shuns(g: Group, node: Node, theirs: Log): boolean {
  const destroyed = g.logs.at(node.destroyed);
  if (node.log || destroyed === empty || destroyed.history !== theirs.history) return false;
  if (g.is("a destroyed history is taken again")) return false;
  if (g.is("a destroyed history is never taken again")) return true;
  const listed = theirs.marks[node.id] || theirs.old?.[node.id];
  const hasOtherFolder = Boolean(listed) && listed !== noFolder && listed !== markOf(node.folder);
  if (hasOtherFolder && !g.is("any later configuration ends a destroy")) return true;
  return theirs.changedAt <= destroyed.changedAt && !g.is("a destroyed learner is filled again");
}

/** Whether the log has changed this node's part since it was destroyed. A learner knows only that the members have changed. */
function hasAddedAgain(g: Group, node: Node, log: Log): boolean {
  const since = g.logs.at(node.gaveUp).changedAt;
  const lacksIt = ({ marks, old = marks }: Log): boolean => !marks[node.id] || !old[node.id];
  for (let at = log; at.changedAt > since; at = cut(at, at.changedAt - 1))
    if (lacksIt(at) || lacksIt(cut(at, at.changedAt - 1))) return true;
  return false;
}

/** Called before an empty folder stores a leader's log. */
export function checkRefill(g: Group, node: Node, log: Log): void {
  if (node.gaveUp && g.logs.at(node.gaveUp).history === log.history && !hasAddedAgain(g, node, log))
    throw new Violation("destroyed data returns");
  if (g.logs.at(node.gaveUp).history === log.history) node.destroyed = node.gaveUp = 0;
}

/** Whether the program has yet to destroy the group on some host, or to add a destroyed member again. */
export function isHalfDestroyed(g: Group): boolean {
  const gone = g.nodes.filter(({ id }) => g.run.destroys & (1 << id));
  if (gone.length === 0) return false;
  if (gone.length === g.nodes.length && g.run.changes === 0) return false;
  const isBack = (node: Node): boolean =>
    g.acknowledged.marks[node.id] === noFolder &&
    g.acknowledged.changedAt > g.logs.at(node.gaveUp).changedAt &&
    g.nodes.every((one) => one === node || one.log > 0);
  return gone.length > 1 || !isBack(gone[0]!);
}
