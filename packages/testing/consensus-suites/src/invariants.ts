import type { Member } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Invariant } from "@coterie/simulation";
import { Commitments } from "./commitments.ts";
import { logTimeIsLed } from "./log-time.ts";
import { mayElect, splitOf } from "./quorums.ts";
import { type Identify, type Inspectable, type Sight, type Trail, type View, Watch } from "./watch.ts";

/** A rule that must hold after every event. Returns a description of the violation, or undefined. */
type Rule = (view: View) => string | undefined;

/**
 * The invariants of a group that elects a leader, checked after every event: the five safety properties of Raft (figure 3 of
 * its paper), and the rules about votes, acknowledgements and durability on which their proof relies. For Paxos, the properties
 * mean that at most one value is ever chosen for a slot, and that every leader has this value.
 *
 * These rules fail at the event that causes a problem, long before a leader lacks an entry or a client sees a wrong result.
 * Without `identify`, each node must keep its folder, and the group has one history.
 */
export function leaderInvariants(identify?: Identify): readonly Invariant<Inspectable>[] {
  const watch = new Watch(identify);
  const histories = new Map<string, Commitments>();
  let commitments: Commitments;
  let view: View;
  const isLed = logTimeIsLed(watch);
  const rule = (name: string, broken: Rule): Invariant<Inspectable> => ({ name, check: () => broken(view) });
  return [
    {
      name: "members can be inspected",
      check(node, id) {
        view = watch.look(node, id);
        commitments = histories.get(view.now.history) ?? new Commitments(watch);
        histories.set(view.now.history, commitments);
        return undefined;
      },
    },
    rule("a mark stands for one folder", ownMark(watch)),
    rule("a restart finds everything that was durable", survives),
    rule("nothing is durable before it was written", writtenBefore),
    rule("election safety: at most one leader in a term", oneLeader()),
    rule("a leader has the votes of a quorum", elected(watch)),
    rule("leader append-only: a leader never overwrites or deletes entries", appendOnly),
    rule("a leader changes the members one safe step at a time", safeStep),
    rule(
      "log matching: entries with the same index and term are equal, as are all entries before them",
      matching,
    ),
    rule(
      "entries that a member has acknowledged are durable as long as the leader's term lasts",
      owed(watch),
    ),
    rule("leader completeness: a leader has every entry that was committed in an earlier term", (it) =>
      commitments.complete(it),
    ),
    rule("commitment: entries that a leader commits are durable on a quorum", (it) =>
      commitments.byQuorum(it),
    ),
    rule("commitment: no member without a committed entry could be elected", (it) => commitments.forGood(it)),
    rule("state machine safety: no two members commit different entries at the same index", (it) =>
      commitments.agree(it),
    ),
    {
      name: "log time counts only the time for which there was a leader",
      check: (_node, _id, _except, nowMs) => (nowMs === undefined ? undefined : isLed(view, nowMs)),
    },
  ];
}

function ownMark(watch: Watch): Rule {
  return ({ id, now, before, trail }) => {
    const { mark } = now.folder;
    if (before?.folder.mark === mark) return undefined;
    if (watch.foldersOf(id).some((other) => other !== trail && other.last.folder.mark === mark))
      return `${id} has the mark of its earlier folder`;
    // A copy has no vote to lose. It draws another mark when it gives up the entries of an earlier history.
    if (before?.folder.isCopy) return undefined;
    const wasUsed = before?.hardStateIsDurable && (before.vote !== null || before.stableIndex > 0);
    return wasUsed ? `${id} has drawn a new mark, although it has kept its folder` : undefined;
  };
}

/** A term, vote or entry that a member has reported as durable must survive a restart. */
function survives({ id, now, before, isNewProcess, log }: View): string | undefined {
  if (before === undefined || !isNewProcess) return undefined;
  if (before.hardStateIsDurable) {
    const { term, vote } = before;
    if (now.term < term) return `${id} was in term ${term} and restarts in term ${now.term}`;
    if (now.term === term && now.vote !== vote)
      return `${id} voted for ${vote ?? "none"} in term ${term} and restarts having voted for ${now.vote ?? "none"}`;
  }
  const { stableIndex, stableTerm } = before;
  if (stableIndex <= now.baseIndex || log.term(stableIndex) === stableTerm) return undefined;
  // A snapshot that was stored just before the crash replaces a rival log.
  if (log.base.term > stableTerm) return undefined;
  return `${id} restarts without its entry ${stableIndex} of term ${stableTerm}, which was durable`;
}

/** A write takes time, so an entry that was added in this event cannot be durable yet. */
function writtenBefore({ id, now, isNewProcess, firstNew }: View): string | undefined {
  const { stableIndex, lastIndex } = now;
  if (stableIndex > lastIndex)
    return `${id} considers its log durable up to ${stableIndex}, but it ends at ${lastIndex}`;
  if (isNewProcess || firstNew > stableIndex) return undefined;
  return `${id} considers its log durable up to ${stableIndex}, but entry ${firstNew} is still being written`;
}

function oneLeader(): Rule {
  const leaders = new Map<string, Trail>();
  return ({ id, trail, now: { role, term, history } }) => {
    if (role !== "leader") return undefined;
    const leader = leaders.get(`${history}/${term}`);
    if (leader === undefined) leaders.set(`${history}/${term}`, trail);
    else if (leader !== trail) return `both ${leader.last.id} and ${id} lead term ${term}`;
    return undefined;
  };
}

function leads(sight: Sight | undefined, term: number): boolean {
  return sight?.role === "leader" && sight.term === term;
}

/** A new leader needs votes from an election quorum. A voter that has already entered a later term may have voted for it. */
function elected(watch: Watch): Rule {
  return ({ id, now, before, isNewProcess }) => {
    const { role, term, members } = now;
    if (role !== "leader" || (!isNewProcess && leads(before, term))) return undefined;
    const mayHaveVoted = (voter: Member): boolean =>
      watch.listed(voter).some(({ last }) => last.term > term || (last.term === term && last.vote === id));
    const { configuration } = members;
    if (mayElect(configuration, mayHaveVoted)) return undefined;
    const voters = [...configuration.voters, ...configuration.outgoing].filter(mayHaveVoted);
    return `${id} leads term ${term}, for which only the listed folders of ${voters.map((voter) => voter.id).join(", ")} can have voted`;
  };
}

/** Members that have only one of two consecutive configurations must not be able to go on without each other. */
function safeStep({ id, now, before, isNewProcess, log }: View): string | undefined {
  const { term, members, commitIndex } = now;
  if (isNewProcess || !leads(now, term) || !leads(before, term)) return undefined;
  const earlier = before!.members;
  if (members.index === earlier.index) return undefined;
  const change = `${id} changes the members at ${members.index}`;
  if (earlier.index > commitIndex) return `${change}, before it has committed the change at ${earlier.index}`;
  if (log.term(commitIndex) !== term) return `${change}, before it has committed an entry of its term`;
  const side = splitOf(earlier.configuration, members.configuration);
  return side && `${change} in one step, so ${side.join(", ")} could elect a leader while the others go on`;
}

function appendOnly({ id, now, before, isNewProcess, firstNew }: View): string | undefined {
  const { role, term, lastIndex } = now;
  if (isNewProcess || role !== "leader" || !leads(before, term)) return undefined;
  const end = before!.lastIndex;
  if (lastIndex < end) return `${id} leads term ${term} and its log shrank from ${end} to ${lastIndex}`;
  return firstNew <= end ? `${id} leads term ${term} and overwrote its entry ${firstNew}` : undefined;
}

function matching({ id, log, mismatch }: View): string | undefined {
  if (mismatch === undefined) return undefined;
  return `entry ${mismatch} of term ${log.term(mismatch)} differs between ${id} and another log`;
}

interface Debt {
  readonly leader: NodeId;
  readonly term: number;
  readonly index: number;
  readonly entryTerm: number | undefined;
}

/** A leader relies on `matchIndex` to commit entries, so each follower must durably hold its log up to that index. */
function owed(watch: Watch): Rule {
  const debts = new Map<Trail, Debt>();
  const note = (id: NodeId, leader: View): void => {
    const index = leader.matchIndex(id);
    const { term, members } = leader.now;
    const folders = watch.foldersOf(id);
    const debtor = folders.at(-1);
    if (index === 0 || debtor === undefined) return;
    // Until a leader has listed a new folder, it may still count on the former one.
    if (folders.length > 1 && members.markOf(id) !== debtor.last.folder.mark) return;
    const known = debts.get(debtor);
    if (known && (known.term > term || (known.term === term && known.index >= index))) return;
    debts.set(debtor, { leader: leader.id, term, index, entryTerm: leader.log.term(index) });
  };
  return (view) => {
    const { id, now, trail, log } = view;
    if (now.role === "leader") for (const member of now.members.all) if (member !== id) note(member, view);
    const debt = debts.get(trail);
    if (debt === undefined || debt.term !== now.term) return undefined;
    const { leader, index, entryTerm } = debt;
    if (now.stableIndex < index)
      return `${leader} counts on ${id} up to ${index}, but its log is durable up to ${now.stableIndex} only`;
    const term = log.term(index);
    if (term === undefined || entryTerm === undefined || term === entryTerm) return undefined;
    return `${leader} counts on ${id} for entry ${index} of term ${entryTerm}, but there it has one of term ${term}`;
  };
}
