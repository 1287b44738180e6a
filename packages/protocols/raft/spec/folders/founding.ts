import { type Group, Kind, type Message, type Node, Role } from "./group.ts";
import { areKin, isLater, isVoter, type Log, markOf } from "./logs.ts";

// Rule 3: a history begins with a roll call, and a second round in which every voter promises its charter.

/** The role in which a node takes part in a founding or an adoption, if it does. */
export function nextRound(g: Group, node: Node): number | undefined {
  const charter = g.logs.at(node.charter);
  if (node.isPromised) {
    // Only its author completes an adoption. Any founder may open the charter that it has promised.
    const isOwn = charter.parent ? charter.history.endsWith(authorOf(node)) : node.id < g.scene.voters;
    return isOwn && !node.isOpen ? Role.collecting : undefined;
  }
  if (!node.log) return node.id < g.scene.voters && g.scene.start !== "majority" ? Role.calling : undefined;
  return node.isAdopted && !node.isWitness && isVoter(g.logOf(node), node.id) ? Role.calling : undefined;
}

function authorOf({ name, folder }: Node): string {
  return `by ${name}${markOf(folder)}`;
}

export function isAbandoned(g: Group, node: Node): boolean {
  const { marks } = g.logs.at(node.charter);
  return node.isPromised > 0 && g.nodes.every(({ id, folder }) => marks[id] !== markOf(folder));
}

function votersFor(g: Group, node: Node): readonly Node[] {
  if (!node.log) return g.founders;
  return g.nodes.filter(({ id }) => isVoter(g.logOf(node), id));
}

/** A copy that adopts itself asks its peers, like a founder. The operator's adoption asks only the voters. */
function asksPeers(g: Group, node: Node): boolean {
  if (node.role === Role.collecting && g.is("peers are asked once")) return false;
  return (!node.log || g.run.adoptions === 0) && !g.is("peers are not asked");
}

export function askedBy(g: Group, node: Node): readonly Node[] {
  return asksPeers(g, node) ? g.nodes : votersFor(g, node);
}

export function begin(g: Group, node: Node, role: number): void {
  g.become(node, role);
  proceed(g, node);
}

export function questionOf(g: Group, node: Node, to: Node): Message {
  const isPeer = Number(!votersFor(g, node).includes(to));
  if (node.role === Role.calling) return g.message(Kind.call, node, to.id, node.log, isPeer);
  return g.message(Kind.charter, node, to.id, node.charter, isPeer);
}

function mayJoin(g: Group, node: Node, theirs: Log): boolean {
  const own = g.historyOf(node);
  const isAlike = g.is("an adoption needs equal ids") ? own.history === theirs.history : areKin(own, theirs);
  return !node.log || (node.isAdopted > 0 && isAlike);
}

export function onCall(g: Group, node: Node, request: Message): Message | undefined {
  const theirs = g.logs.at(request.log);
  if (request.extra ? node.log : !mayJoin(g, node, theirs)) return;
  return g.answer(request, Kind.present, node.log, node.isPromised && !request.extra ? node.charter : 0);
}

export function onPresent(g: Group, node: Node, { from, folder, log, extra }: Message): undefined {
  if (node.role !== Role.calling) return;
  if (node.log) {
    const [own, theirs] = [g.logOf(node), g.logs.at(log)];
    const isAhead = isLater(theirs, own) || (!isLater(own, theirs) && from < node.id);
    if (isAhead && !g.nodes[from]!.isWitness && !g.is("any adopted log wins")) return;
  } else if (extra) {
    if (!wasDestroyed(g, node, g.logs.at(extra))) promise(g, node, g.logs.at(extra));
    return;
  }
  node.heard[from] = folder;
  proceed(g, node);
}

export function onCharter(g: Group, node: Node, request: Message): Message | undefined {
  const charter = g.logs.at(request.log);
  if (request.extra) return node.log ? undefined : g.answer(request, Kind.promise, charter.id);
  if (node.charter !== charter.id || !node.isPromised) {
    if (node.isPromised || !mayJoin(g, node, charter.before!) || wasDestroyed(g, node, charter)) return;
    promise(g, node, charter);
  }
  return g.answer(request, Kind.promise, charter.id);
}

function wasDestroyed(g: Group, node: Node, charter: Log): boolean {
  const isDestroyed = node.destroyed > 0 && g.logs.at(node.destroyed).history === charter.history;
  return isDestroyed && !g.is("a destroyed charter is promised again");
}

function promise(g: Group, node: Node, charter: Log): void {
  if (node.charter !== charter.id || node.role === Role.calling) g.become(node, Role.follower);
  if (node.charter !== charter.id) node.isOpen = 0;
  node.charter = charter.id;
  node.isPromised = 1;
  node.isAdopted = 0;
}

export function onPromise(g: Group, node: Node, { from, log }: Message): undefined {
  if (node.role !== Role.collecting || log !== node.charter) return;
  node.heard[from] = 1;
  proceed(g, node);
}

function proceed(g: Group, node: Node): void {
  const asked = askedBy(g, node);
  const answers = asked.filter(({ id }) => node.heard[id]).length;
  if (g.is("a majority founds") ? 2 * answers <= asked.length : answers < asked.length) return;
  if (node.role === Role.collecting) return open(g, node);
  promise(g, node, charterOf(g, node));
  if (g.is("a charter is open at once")) open(g, node);
  else begin(g, node, Role.collecting);
}

function charterOf(g: Group, node: Node): Log {
  const voters = votersFor(g, node);
  const marks = g.nodes.map((one) => (voters.includes(one) ? markOf(node.heard[one.id]!) || 1 : 0));
  if (!node.log) return g.logs.charter(marks);
  const own = g.logOf(node);
  const history = `adoption ${marks} ${authorOf(node)}`;
  const term = g.is("an adoption skips no terms") ? node.term + 1 : skippedTerm(g);
  return g.logs.extend(own, term, { marks, history, parent: own.history, isRecovered: false });
}

/** Stands for a term far beyond all that were used. */
export function skippedTerm(g: Group): number {
  return 100 * (g.run.adoptions + g.run.recoveries + g.run.faults);
}

function open(g: Group, node: Node): void {
  const charter = g.logs.at(node.charter);
  g.become(node, Role.follower);
  if (node.log) {
    g.enterTerm(node, charter.term);
    g.store(node, charter);
  } else node.isOpen = 1;
}
