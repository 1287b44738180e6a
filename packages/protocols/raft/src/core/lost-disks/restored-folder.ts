import type { NodeId } from "@coterie/host";
import { EntryKind, Members, tally, votersExcept } from "@coterie/log-engine";
import type { Greeting, GreetingAnswer, Heartbeat } from "../../gen/leader.ts";
import { promiseEnd } from "../election/election-timeout.ts";
import { appendOwn, becomeFollower, resetProgress } from "../leadership.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { beginContinuation } from "./continuation.ts";
import { isUnconfirmed, type LogEnd, noteWentBack, type Restored } from "./disk-identity.ts";
import { isRefusedFounder } from "./refused-founder.ts";
import { type CompareLogs, restoreVerdictOf } from "./restore-verdict.ts";

// A folder that was restored from a backup lacks the votes and entries that its member stored after the backup, and other
// members rely on both. So the member is not part of any quorum until one of two conditions holds:
//
// 1. After the member came back, a leader that the other members elected has committed an entry without counting the member,
//    and the member's log has that entry. Then the member's log holds everything that was ever committed.
// 2. The other members cannot elect a leader and commit on their own, and all of them have reported how far their logs go. If these logs
//    must contain all committed entries, the member votes for candidates whose log goes as far as the furthest of these logs.
//    The members in a copy may be outdated, so it first asks the other nodes. If it goes on without them, see continuation.ts.
//
// A folder that went back with a snapshot of its disk looks like the original. Its member is treated in the same way as soon as
// a leader shows that acknowledged entries are missing.

/** More elections than a group usually holds after a backup. It stays small, because ZooKeeper's zxids need terms below 2²¹. */
const skippedMin = 1_024;

export function goesAsFar(one: LogEnd, other: LogEnd): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}

/** Whether this member may vote for a candidate whose log ends at (index, term). */
export function mayVoteFor(
  s: ReplicationState,
  index: number | undefined,
  term: number | undefined,
  candidate?: NodeId,
): boolean {
  if (!isUnconfirmed(s)) return !isRefusedFounder(s);
  const { copies, asked, floor: ownFloor } = s.identity!;
  // A candidate that has not welcomed a new folder may rely on its predecessor.
  const isWelcome = candidate === undefined || asked.get(candidate)?.answer === "welcome";
  const floor = copies?.restored ? copies.restored.floor : isWelcome && ownFloor;
  if (!floor || index === undefined || term === undefined) return false;
  return goesAsFar({ index, term }, floor);
}

/** Whether this member's folder was restored and the member still needs the other members' reports. */
export function asksForReports({ identity }: ReplicationState): boolean {
  return identity?.copies?.restored?.floor === null;
}

// Functions for the restored member.

/** The members of the latest configuration in any report, and the other nodes that are known to have this group. */
export function nodesToAsk(s: ReplicationState): readonly NodeId[] {
  if (!asksForReports(s)) return [];
  const { all } = latestMembers(s, s.identity!.copies!.restored!);
  return [...all, ...(s.options.afterRestore?.senders ?? [])].filter((id) => id !== s.id);
}

/** A heartbeat names an entry that this member has acknowledged. If the log lacks that entry, the folder has gone back. */
export function noticeLostEntries(s: ReplicationState, from: NodeId, heartbeat: Heartbeat): void {
  const { identity, log } = s;
  const { leaderCommit } = heartbeat;
  const commitTerm = heartbeat.commitTerm || log.term(leaderCommit);
  if (!identity?.isConfirmed || leaderCommit <= s.commit) return;
  if (leaderCommit <= log.lastIndex && log.term(leaderCommit) === commitTerm) return;
  identity.isConfirmed = false;
  identity.deadline = s.now;
  noteWentBack(identity.copies!, s.random, s.now, s.options.electionTimeoutMs);
  s.persistence.stateChanged();
  s.ask({ type: "stranger", reason: "went-back", to: from, wentBack: true });
}

/** Handles a reply to a greeting. It contains a report, unless the other member refuses this folder. */
export function onReport(
  s: ReplicationState,
  from: NodeId,
  { term, newborn }: LeaderMessage<unknown>,
  answer: GreetingAnswer,
): void {
  const restored = s.identity?.copies?.restored;
  const members = new Members(answer.membersIndex ?? 0, answer.members ?? s.members.configuration);
  if (answer.stranger) return void restored?.refusals?.set(from, { members });
  restored?.refusals?.delete(from);
  // The leader has mistaken an old message for a new one, and is waiting for this member to catch up.
  if (!restored && answer.restored !== undefined && !answer.caughtUp)
    return sendConfirmed(s, from, answer.restored);
  if (!restored || restored.floor !== null) return;
  const { lastIndex, lastTerm } = answer;
  if (answer.restored !== restored.at) return;
  if (answer.caughtUp) return confirm(s);
  restored.reports.set(from, {
    term,
    end: { index: lastIndex ?? 0, term: lastTerm ?? 0 },
    members,
    isUnsure: newborn === true || answer.unsure === true,
    skipTo: answer.skipTo,
  });
}

/** Confirms this member if it may take part in quorums again. */
export function tryToConfirmRestored(s: ReplicationState): void {
  const restored = s.identity?.copies?.restored;
  if (!restored) return;
  if (restored.floor === null) {
    const { reports } = restored;
    const members = latestMembers(s, restored);
    const verdict = restoreVerdictOf({ id: s.id, members, reports });
    if (verdict.kind === "compareLogs" && (restored.isForced || hasAsked(s, restored)))
      enterTermAndSetFloor(s, restored, members, verdict);
  }
  if (restored.floor !== null && goesAsFar(s.log.last, restored.floor)) confirm(s);
  else if (s.now >= restored.warnAt) warnOperator(s, restored);
}

/** Whether the nodes that could know later members have reported, or have had enough time. */
function hasAsked(s: ReplicationState, restored: Restored): boolean {
  const { now, leader, quiescence, options } = s;
  const { reports, asksUntil = now } = restored;
  if (leader !== null && !reports.has(leader)) return false;
  if (now < (options.afterRestore?.listensUntil ?? now)) return haveAllReported(s, restored);
  return now >= asksUntil || nodesToAsk(s).every((id) => reports.has(id) || quiescence.lost.has(id));
}

function haveAllReported(s: ReplicationState, { reports }: Restored): boolean {
  const isEnough = (): boolean => reports.size >= (s.options.afterRestore?.peerCount() ?? 0);
  return nodesToAsk(s).every((id) => reports.has(id)) && isEnough();
}

/** Carries out the verdict "compareLogs". The floor is the position that the next leader's log must at least reach. */
function enterTermAndSetFloor(
  s: ReplicationState,
  restored: Restored,
  members: Members,
  { areAllRestored, mustSkipTerms }: CompareLogs,
): void {
  const copies = s.identity!.copies!;
  const reports = votersExcept(members, s.id).map((id) => restored.reports.get(id)!);
  const isSoleVoter = reports.length === 0;
  copies.isCompared = areAllRestored && !isSoleVoter;
  // The others may still be unsure from an earlier restore, because followers rarely hear from each other.
  if (areAllRestored && (restored.hasMetUnconfirmed || isSoleVoter)) copies.continuesFromCopy = true;
  // Enters a new term, because this member may have forgotten a vote in an earlier term.
  const term = Math.max(s.term, ...reports.map((report) => report.term));
  // All take the highest proposal, so that different terms do not delay the election.
  const proposals = [skipTo(s, restored), ...reports.flatMap((report) => report.skipTo ?? [])];
  // The intact voters may have missed later members too.
  const continues = !restored.isForced && (areAllRestored || !haveAllReported(s, restored));
  const next = Math.max(term + 1, ...(mustSkipTerms || continues ? proposals : []));
  const unconfirmed = votersExcept(members, s.id).filter(
    (id) => restored.reports.get(id)!.skipTo !== undefined,
  );
  if (continues) beginContinuation(s, members, [s.id, ...unconfirmed], Math.min(...proposals));
  if (!isSoleVoter || s.leader !== null) becomeFollower(s, next, null);
  else s.setTerm(next, null);
  if (isSoleVoter && continues) s.electionDeadline = Math.max(s.now, promiseEnd(s));
  restored.floor = reports.reduce<LogEnd>(
    (furthest, { end }) => (goesAsFar(furthest, end) ? furthest : end),
    s.log.last,
  );
}

/** The number is random, because a backup may be restored twice. */
function skipTo(s: ReplicationState, restored: Restored): number {
  restored.skipTo ??= s.term + s.random.between(skippedMin, 3 * skippedMin) * (s.options.termStep ?? 1);
  return restored.skipTo;
}

/** A learner's configuration is abandoned if its restored and emptied voters are both a majority and an election quorum. */
function latestMembers(s: ReplicationState, { reports, refusals }: Restored): Members {
  const isAbandoned = (members: Members): boolean => {
    const votes = new Map([...reports].map(([id, { isUnsure }]) => [id, isUnsure])).set(s.id, true);
    const count = members.voters.filter((id) => votes.get(id)).length;
    return 2 * count > members.voters.length && tally(members, votes) === "won";
  };
  let latest = s.members;
  for (const [id, { members }] of [...reports, ...(refusals ?? [])])
    if (members.index > latest.index && (members.isVoter(id) || !isAbandoned(members))) latest = members;
  return latest;
}

/** Lets this member take part in quorums again. */
function confirm(s: ReplicationState): void {
  const identity = s.identity!;
  const copies = identity.copies!;
  identity.isConfirmed = true;
  identity.deadline = Number.POSITIVE_INFINITY;
  copies.confirmed = Math.max(copies.confirmed, s.options.restoredAt ?? 0);
  copies.wentBack = false;
  copies.restored = null;
  s.persistence.stateChanged();
  s.wakeLeader();
}

/** Tells a leader that this member is already confirmed. */
function sendConfirmed(s: ReplicationState, to: NodeId, restored: number): void {
  const { firstMembers } = s.members.configuration;
  const value = { mark: s.identity!.mark, firstMembers, restored, confirmed: true };
  s.send(to, { $case: "greeting", value });
}

function warnOperator(s: ReplicationState, restored: Restored): void {
  restored.warnAt = Number.POSITIVE_INFINITY;
  const members = latestMembers(s, restored);
  const others = votersExcept(members, s.id);
  const silent = others.filter((id) => !restored.reports.has(id));
  const unsure = others.filter((id) => restored.reports.get(id)?.isUnsure);
  const id = others.find((other) => members.isWitness(other));
  const endOf = (voter: NodeId): LogEnd => restored.reports.get(voter)!.end;
  const isAhead =
    id !== undefined &&
    silent.length === 0 &&
    others.every((other) => other === id || !goesAsFar(endOf(other), endOf(id)));
  const ahead = isAhead && { witness: { id, isAheadOfAll: !goesAsFar(s.log.last, endOf(id)) } };
  const knowLater = [...restored.reports, ...(restored.refusals ?? [])]
    .filter(([from, report]) => !s.members.isVoter(from) && report.members.index > s.members.index)
    .map(([from]) => from);
  const waits = { silent, unsure, ...ahead, ...(knowLater.length > 0 && { knowLater }) };
  s.ask({ type: "stranger", reason: "unconfirmed", to: s.id, waits });
}

/** Records that a voter takes part in quorums. Once all voters do, there is no need to compare their logs any more. */
export function noteCountingVoter(
  s: ReplicationState,
  from: NodeId,
  { newborn }: LeaderMessage<unknown>,
): void {
  const copies = s.identity?.copies;
  if (!copies?.isCompared || newborn) return;
  copies.counting.add(from);
  if (!votersExcept(s.members, s.id).every((id) => copies.counting.has(id))) return;
  copies.isCompared = false;
  s.persistence.stateChanged();
}

// Functions for the other members.

/** Whether a sender's term shows a restore or a recovery since this member's last commit, which may then be abandoned. */
export function hasSkippedTerms(s: ReplicationState, term: number): boolean {
  return term - s.log.term(s.commit)! >= skippedMin * (s.options.termStep ?? 1);
}

/** A leader answers reads with an entry of its own term. A member that has committed another entry there must not serve them. */
export function hasCommittedOther({ commit, log, term }: ReplicationState, index: number): boolean {
  return index <= commit && log.term(commit)! < term;
}

/** The report for a restored member. The leader also checks whether that member may take part in quorums again. */
export function reportFor(s: ReplicationState, from: NodeId, greeting: Greeting): Partial<GreetingAnswer> {
  const { restored, confirmed } = greeting;
  if (restored === undefined) return {};
  if (confirmed) {
    s.identity?.copies?.returning.set(from, { at: restored, index: 0 });
    return {};
  }
  const { index } = s.log.last;
  const lastIndex = Math.min(index, s.persistence.stable);
  const own = s.identity?.copies?.restored;
  return {
    restored,
    lastIndex,
    lastTerm: s.log.term(lastIndex) ?? 0,
    members: s.members.configuration,
    membersIndex: s.members.index,
    ...(s.identity?.copies?.isCompared && { unsure: true }),
    ...(own && { skipTo: skipTo(s, own) }),
    ...(hasCaughtUp(s, from, restored) && { caughtUp: true }),
  };
}

function hasCaughtUp(s: ReplicationState, from: NodeId, at: number): boolean {
  const progress = s.progress.get(from);
  if (s.role !== "leader" || progress === undefined) return false;
  const returning = s.identity!.copies!.returning;
  const known = returning.get(from);
  if (known?.at === at) return s.commit >= known.index && progress.match >= known.index;
  if (!s.mayAppend) return false;
  resetProgress(s, from);
  appendOwn(s, EntryKind.NOOP, "", 0, new Uint8Array());
  returning.set(from, { at, index: s.log.lastIndex });
  return false;
}

/**
 * Whether a message was sent before the sender's folder was restored, so that the sender has forgotten it. This leader replies
 * to such a message with a report. A sender that is already confirmed then tells this leader so.
 */
export function isFromBeforeRestore(
  s: ReplicationState,
  from: NodeId,
  { newborn }: LeaderMessage<unknown>,
): boolean {
  const known = s.identity?.copies?.returning.get(from);
  if (known === undefined || newborn || hasCaughtUp(s, from, known.at)) return false;
  const mark = s.identity?.met.get(from) ?? 0;
  const report = reportFor(s, from, { mark, restored: known.at });
  s.send(from, { $case: "greetingAnswer", value: { mark, stranger: false, ...report } });
  return true;
}
