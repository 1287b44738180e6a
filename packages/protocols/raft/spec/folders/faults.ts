import { skippedTerm } from "./founding.ts";
import { type Group, type Node, Role } from "./group.ts";
import {
  anyFolder,
  areKin,
  empty,
  has,
  isLater,
  isVoter,
  type Log,
  type Marks,
  markOf,
  noFolder,
  original,
  unmarked,
} from "./logs.ts";
import { earlierHistory, listing } from "./starts.ts";

// What happens to folders, and what an operator does about it. This file also has all losses that the search excuses.

function drawMark(g: Group, node: Node): void {
  g.become(node, Role.follower);
  node.standsIn = 0;
  const isOriginal = node.log > 0 && node.folder > original && g.is("a copy stays original");
  node.folder = markOf(node.folder) + 1 + (isOriginal ? original : 0);
  if (!g.is("a new mark keeps the promise")) g.dropCharter(node);
}

/** Replaces the node's folder by an empty one, or by a copy that has this log and term. False if the run ends here. */
export function replace(g: Group, node: Node, log: Log, term: number): boolean {
  const { run, scene } = g;
  if (scene.progress && isFragile(g, node, log)) run.mayWait = 1;
  run.isMending = Number(scene.progress);
  const { folder } = node;
  g.store(node, log);
  run.faults++;
  drawMark(g, node);
  if (g.is(log === empty ? "an empty folder keeps the mark" : "a copy keeps its mark")) node.folder = folder;
  if (log === empty && g.is("an emptied folder does not need all founders")) {
    node.folder += original;
    node.charter = g.logs.charter(listing(g, unmarked), "").id;
    node.isOpen = 1;
  }
  node.isCopy = Number(
    log !== empty && (scene.voters === 2 || g.is("a copy stands in among three") || scene.changes > 0),
  );
  node.term = term;
  node.vote = 0;
  node.isBound = Number(log.history === earlierHistory || (node.isBound && log.length > 2));
  const isAlone = log.changedAt === 1 && log.marks.every((mark, id) => mark > 0 === (id === node.id));
  node.isAdopted = Number(isAlone);
  if (run.faults === scene.faults) for (const one of g.nodes) one.past = one.older = 0;
  // What no folder has cannot be adopted.
  if (run.adoptions > 0 && g.nodes.some((one) => one.isAdopted || one.charter)) excuseWhatIsGone(g);
  return !looksLikeFirstStart(g);
}

/** Whether the group may wait for its operator if this node's folder is replaced now. */
function isFragile(g: Group, node: Node, copy: Log): boolean {
  const { acknowledged, run, scene } = g;
  if (run.isMending || acknowledged === empty || scene.commitQuorum) return true;
  // A copy from another history stops.
  if (copy !== empty && copy.history !== acknowledged.history) return true;
  const logs = [acknowledged, ...g.nodes.map((one) => g.logOf(one)).filter((log) => !has(acknowledged, log))];
  const isTight = (marks: Marks): boolean =>
    2 * (marks.filter((mark) => mark && mark !== noFolder && mark !== anyFolder).length - 1) <=
    marks.filter(Boolean).length;
  const isPair = scene.nodes === 2 && scene.voters === 2 && scene.changes + scene.adoptions === 0;
  // The copy stands in, unless the other folder has no entries or it is from before a renewal.
  if (isPair && copy !== empty && run.faults === 0 && g.nodes.every(({ log }) => log)) return false;
  if (logs.some(({ marks, old }) => isTight(marks) || (old && isTight(old)))) return true;
  // A witness votes only for a member that has its entries.
  return (
    isWitnessAhead(g, node) ||
    (run.adoptions > 0 && !acknowledged.parent) ||
    g.nodes.some((one) => one.isAdopted)
  );
}

function isWitnessAhead(g: Group, lost: Node): boolean {
  const holders = g.nodes.filter((node) => node !== lost && !node.isWitness);
  return g.nodes.some((node) => node.isWitness && !holders.some((one) => has(g.logOf(one), g.logOf(node))));
}

/** No folder has the group any more, apart from copies that adopt themselves, and no founder is left that must know of it. */
function looksLikeFirstStart(g: Group): boolean {
  const { acknowledged, run, scene } = g;
  const hasGroup = (node: Node): boolean =>
    g.logOf(node).history === acknowledged.history &&
    !(run.adoptions === 0 && (node.isAdopted || node.charter));
  if (acknowledged === empty || g.nodes.some(hasGroup)) return false;
  return scene.start !== "empty" || g.founders.every(({ folder }) => markOf(folder) > 1 + run.adoptions);
}

function excuseWhatIsGone(g: Group): void {
  const hasIt = (node: Node): boolean =>
    !node.isWitness &&
    isVoter(g.logOf(node), node.id) &&
    isVoter(g.acknowledged, node.id) &&
    has(g.logOf(node), g.acknowledged);
  if (!g.nodes.some(hasIt)) g.run.acknowledged = 0;
}

/** False if the run ends here. */
export function adoptAll(g: Group): boolean {
  const { run } = g;
  if (g.nodes.some((node) => isOutdatedCopy(g, node))) return false;
  run.adoptions++;
  run.isMending = 0;
  run.mayWait = Number(isHardToAdopt(g));
  // The hosts of an adopted cluster refuse the earlier ones.
  g.dropHeld();
  excuseWhatIsGone(g);
  for (const node of g.nodes) {
    drawMark(g, node);
    node.isAdopted = Number(node.log > 0);
  }
  return true;
}

/** An adoption waits for logs of another history, and for a latest log that no voter with commands has. */
function isHardToAdopt(g: Group): boolean {
  const holders = g.nodes.filter(({ log }) => log > 0);
  const full = holders.filter(({ isWitness }) => !isWitness);
  const isLatest = (node: Node): boolean => !full.some((other) => isLater(g.logOf(other), g.logOf(node)));
  const areForeign = holders.some((node) => holders.some((other) => !areKin(g.logOf(node), g.logOf(other))));
  if (areForeign || (full.length === 0 && holders.length > 0)) return true;
  return full.some((node) => isLatest(node) && !isVoter(g.logOf(node), node.id));
}

/** An adoption asks no peers, so a copy from before a change of the voters may not find the later logs. */
function isOutdatedCopy(g: Group, node: Node): boolean {
  const own = g.logOf(node);
  if (own === empty || markOf(node.folder) === 1 || g.run.changes === 0) return false;
  return g.nodes.some((other) => isLater(g.logOf(other), own) && g.logOf(other).changedAt !== own.changedAt);
}

/** `recoverQuorum` on this node's folder. It gives up all that this folder lacks. */
export function recover(g: Group, node: Node, voters: readonly Node[]): void {
  const { run } = g;
  const own = g.logOf(node);
  const marks = g.nodes.map((one) =>
    one === node ? markOf(node.folder) : voters.includes(one) ? anyFolder : 0,
  );
  run.recoveries++;
  run.acknowledged = run.mayWait = 0;
  g.become(node, Role.follower);
  g.enterTerm(node, skippedTerm(g));
  g.extend(node, { marks, history: "recovery", parent: own.history, isRecovered: true });
}
