import { checkRefill, shuns } from "./destroying.ts";
import { type Group, Kind, type Message, type Node, Role } from "./group.ts";
import {
  anyFolder,
  type Change,
  cut,
  empty,
  has,
  isLater,
  type Log,
  markOf,
  matchFalsely,
  noFolder,
  original,
  unmarked,
} from "./logs.ts";
import { Violation } from "./search.ts";

// Elections, replication and changes of members. Rule 2: the leader replaces the marks of lost folders.

export function mayCampaign(g: Group, node: Node): boolean {
  if (node.isWitness) return false;
  const members = g.membersOf(node);
  // After a recovery, only the survivor leads until the other folders are listed.
  if (members.marks[node.id] === anyFolder) return g.is("any folder campaigns after a recovery");
  if (g.isListed(members, node) || (node.standsIn && !g.is("a copy never campaigns"))) return true;
  // Its removal may be uncommitted, and then no other log may be long enough.
  const before = cut(members, Math.max(0, members.changedAt - 1));
  return (
    before.history === members.history && g.isListed(before, node) && !g.is("a leaving voter never campaigns")
  );
}

function ballotOf(id: number, folder: number): number {
  return id + 8 * markOf(folder);
}

export function campaign(g: Group, node: Node, term: number): void {
  g.enterTerm(node, term);
  g.become(node, Role.candidate);
  node.vote = ballotOf(node.id, node.folder);
  countVotes(g, node);
}

/** In Multi-Paxos, the furthest log among the promises. */
function furthest(g: Group, node: Node): Log {
  let log = g.logOf(node);
  for (const id of node.reported) if (isLater(g.logs.at(id), log)) log = g.logs.at(id);
  return log;
}

function countVotes(g: Group, node: Node): void {
  if (g.hasQuorum(node, g.membersOf(node)) && furthest(g, node).id === node.log) lead(g, node);
}

function lead(g: Group, node: Node): void {
  const { marks, history } = g.membersOf(node);
  // With `needsAllFounders: false`, the first leader draws the id.
  if (history === "") node.charter = g.logs.charter(marks, `drawn by ${node.name} in ${node.term}`).id;
  g.become(node, Role.leader);
  append(g, node);
}

export function mayBorrow(g: Group, node: Node, lender: Node): boolean {
  if (node.role !== Role.candidate || lender.isWitness || !node.reported[lender.id]) return false;
  const isPromised = lender.term === node.term && lender.folder === node.heard[lender.id];
  const isFurthest = lender.log === node.reported[lender.id] && !isLater(furthest(g, node), g.logOf(lender));
  return isPromised && isFurthest && g.hasQuorum(node, g.membersOf(node));
}

/** Other members need other promises, so the candidate then gives up its ballot. */
export function borrow(g: Group, node: Node, lender: Node): void {
  const [own, lent] = [g.logOf(node), g.logOf(lender)];
  take(g, node, lent);
  const isChanged = cut(own, own.changedAt) !== cut(lent, lent.changedAt);
  if (!isChanged) countVotes(g, node);
  else if (g.is("a candidate leads after it has borrowed other members")) lead(g, node);
  else g.become(node, Role.follower);
}

function take(g: Group, node: Node, log: Log): void {
  const own = g.logOf(node);
  // Members that have missed a recovery may learn its terms, and use them.
  const isComparable = own.history === log.history || (own.history === log.parent && !log.isRecovered);
  if (isComparable && matchFalsely(own, log)) throw new Violation("two entries with one index and term");
  if (!has(own, log)) g.store(node, log);
}

export function append(g: Group, node: Node, change?: Change): void {
  g.extend(node, change);
  node.reported[node.id] = g.logOf(node).length;
  commit(g, node);
}

function commit(g: Group, node: Node): void {
  const members = g.logOf(node);
  let log = members;
  while (log.term === node.term && log.length > node.commit && !g.hasQuorum(node, members, log.length))
    log = log.before!;
  if (log.term !== node.term || log.length <= node.commit) return;
  node.commit = log.length;
  node.isBound = 1;
  // The operator has given up what the members of the earlier group still commit.
  if (g.run.recoveries > 0 && !log.isRecovered) return;
  const { acknowledged } = g;
  if (has(log, acknowledged)) g.run.acknowledged = log.id;
  else if (!has(acknowledged, log))
    throw new Violation(log.history === acknowledged.history ? "lost write" : "second history");
  if (!log.old && g.nodes.every(({ id, folder }) => !log.marks[id] || g.counts(log.marks[id], folder)))
    g.run.isMending = 0;
}

/** Whether the sender's log is of a history that this node neither follows nor votes for. */
function isStranger(g: Group, node: Node, theirs: Log): boolean {
  const own = g.historyOf(node);
  if (shuns(g, node, theirs)) return true;
  if (!node.log || own.history === theirs.history) return false;
  // Two leaders may begin with different ids, and the entries of one must give way.
  if (!node.isBound && !own.parent && !g.is("an id binds before a commit")) return false;
  return !(theirs.parent === own.history && (node.isAdopted || theirs.isRecovered));
}

export function onAsk(g: Group, node: Node, request: Message): Message | undefined {
  const [own, theirs] = [g.logOf(node), g.logs.at(request.log)];
  if (request.term < node.term || (request.log && isStranger(g, node, theirs))) return;
  if (own !== empty && own.history !== theirs.history && g.is("no vote counts across charters")) return;
  g.enterTerm(node, request.term);
  const mayLend = g.scene.paxos && theirs.history === own.history;
  const isAhead = isLater(own, theirs) && !(theirs.isRecovered && !own.isRecovered);
  const ballot = ballotOf(request.from, request.folder);
  if ((isAhead && !mayLend) || (node.vote && node.vote !== ballot)) return;
  node.vote = ballot;
  return g.answer(request, Kind.grant, isAhead ? node.log : 0);
}

export function onGrant(g: Group, node: Node, { from, term, folder, log }: Message): undefined {
  if (term !== node.term || node.role !== Role.candidate) return;
  node.heard[from] = folder;
  node.reported[from] = log;
  countVotes(g, node);
}

export function onAppend(g: Group, node: Node, request: Message): Message | undefined {
  const theirs = g.logs.at(request.log);
  if (request.term < node.term || isStranger(g, node, theirs)) return;
  g.enterTerm(node, request.term);
  g.become(node, Role.follower);
  const listed = theirs.marks[node.id]!;
  if (!node.log && listed && !g.counts(listed, node.folder)) node.folder %= original;
  if (!node.log) checkRefill(g, node, theirs);
  take(g, node, theirs);
  if (request.extra) node.isBound = 1;
  return g.answer(request, Kind.ack, theirs.id);
}

/** A heartbeat gives an empty folder the leader's charter, in place of any that it has promised. */
export function passCharter(g: Group, leader: Node, node: Node): boolean {
  const charter = cut(g.logOf(leader), 1);
  const isFirst = charter.history === g.logOf(leader).history && !charter.marks.includes(unmarked);
  if (!isFirst || leader.term < node.term || shuns(g, node, g.logOf(leader))) return false;
  g.enterTerm(node, leader.term);
  g.become(node, Role.follower);
  node.charter = charter.id;
  node.isOpen = node.isPromised = 1;
  return true;
}

export function onAck(g: Group, node: Node, { from, term, folder, log }: Message): undefined {
  const { length } = g.logs.at(log);
  if (term !== node.term || node.role !== Role.leader) return;
  if (node.heard[from] === folder && node.reported[from]! >= length) return;
  node.heard[from] = folder;
  node.reported[from] = length;
  commit(g, node);
}

function mayChange(g: Group, node: Node): boolean {
  return node.role === Role.leader && node.commit >= g.logOf(node).changedAt;
}

/** The leader's own change: it leaves a joint configuration, or lists the folders that have caught up. */
export function renewalOf(g: Group, node: Node): Change | undefined {
  if (!mayChange(g, node)) return;
  const { marks, old, changedAt } = g.logOf(node);
  if (old) return { marks };
  const isDue = (id: number): boolean => node.reported[id]! >= changedAt;
  const renewed = marks.map((mark, id) => (mark && isDue(id) ? markOf(node.heard[id]!) : mark));
  if (marks.includes(anyFolder) && !g.is("a renewal leaves any folder listed")) {
    const listed = renewed.map((mark) => (mark === anyFolder ? noFolder : mark));
    return g.hasQuorum(node, { marks: listed, old: undefined }) ? { marks: listed, old: marks } : undefined;
  }
  if (renewed.every((mark, id) => mark === marks[id])) return;
  return g.is("one entry replaces a mark") ? { marks: renewed } : { marks: renewed, old: marks };
}

/** The changes that a program may ask for: any other voters, once the folders that were heard make a quorum of them. */
export function changesOf(g: Group, node: Node): Change[] {
  const { marks, old } = g.logOf(node);
  if (!mayChange(g, node) || old) return [];
  const changes: Change[] = [];
  for (let set = 1; set < 2 ** marks.length; set++) {
    const wanted = marks.map((mark, id) =>
      set & (1 << id) ? mark || markOf(node.heard[id]!) || noFolder : 0,
    );
    const differences = wanted.filter((mark, id) => mark !== marks[id]).length;
    const members = { marks: wanted, old: undefined };
    const isReached = g.hasQuorum(node, members) && g.hasQuorum(node, members, 0);
    if (differences === 0 || g.nodes.every(({ id, isWitness }) => isWitness || !wanted[id])) continue;
    if (!isReached && !g.is("a change does not wait for a quorum")) continue;
    const isOneStep = (differences === 1 && !g.scene.commitQuorum) || g.is("no change is joint");
    changes.push(isOneStep ? { marks: wanted } : { marks: wanted, old: marks });
  }
  return changes;
}
