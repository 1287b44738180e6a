import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { type Charter, type RollCall, Standing } from "../../gen/leader.ts";
import { becomeFollower } from "../leadership.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { holdCharter, membersOf, promisedCharter } from "./charter.ts";
import { isHeir } from "./destroyed.ts";
import { isUnlisted } from "./own-folder.ts";
import { isStandIn } from "./stand-in.ts";

// A voter that has no leader and may not campaign asks the other voters about their folders. Their reports begin a history
// (founding.ts), or explain the wait (obstacle.ts). A roll call also passes on the charter that its sender has promised.

/** The pause between two roll calls doubles up to this many election timeouts. A voter that starts later asks by itself. */
const pauseTimeoutsMax = 2;
/** The operator is told of the wait after this many roll calls, which take about seven election timeouts. */
const callsBeforeNotice = 8;

export function standingOf(s: ReplicationState): Standing {
  if (s.leader !== null) return Standing.IN_USE;
  if (s.log.lastIndex === 0) return Standing.EMPTY;
  if (s.folder.isAdopted) return Standing.ADOPTED;
  return s.members.lists(s.id, s.folder) ? Standing.IN_USE : Standing.UNLISTED;
}

/** When the next roll call is due. A founders' record may be outdated, so its holder asks too if no election succeeds. */
export function rollCallAt(s: ReplicationState): number {
  if (s.leader !== null) return Number.POSITIVE_INFINITY;
  const hasOnlyRecord = s.log.lastIndex === 0 && s.charter?.isPromised === false;
  return hasOnlyRecord || isUnlisted(s) ? s.rollCalls.askAt : Number.POSITIVE_INFINITY;
}

export function callRoll(s: ReplicationState): void {
  const { rollCalls, options } = s;
  const pauseMs = options.heartbeatIntervalMs * 2 ** rollCalls.count++;
  rollCalls.askAt = s.now + Math.min(pauseMs, pauseTimeoutsMax * options.electionTimeoutMs);
  if (rollCalls.count === callsBeforeNotice) s.ask({ type: "notice", what: "waits", peer: s.id });
  for (const voter of askedVoters(s)) s.send(voter, report(s, true));
}

/** A late message may have brought the charter of a lost history. Only that charter's voters can release this folder. */
function askedVoters(s: ReplicationState): NodeId[] {
  const charter = promisedCharter(s);
  return [
    ...new Set([
      ...votersExcept(s.members, s.id),
      ...(charter ? votersExcept(membersOf(charter), s.id) : []),
    ]),
  ];
}

export function report(s: ReplicationState, asks: boolean): { $case: "rollCall"; value: RollCall } {
  const { index: lastIndex, term: lastTerm } = s.log.last;
  const { firstMembers } = s.members.configuration;
  const charter = s.charter?.isPromised ? s.charter.charter : undefined;
  const value: RollCall = { asks, standing: standingOf(s), firstMembers, charter, lastIndex, lastTerm };
  if (s.destroyed) value.destroyed = s.destroyed.id ?? 0;
  if (isStandIn(s)) value.standsInAt = s.members.changedAt;
  return { $case: "rollCall", value };
}

export function onRollCall(
  s: ReplicationState,
  from: NodeId,
  { mark = 0, toMark, term, groupId, charterId }: LeaderMessage<unknown>,
  call: RollCall,
): void {
  // With `needsAllFounders: false`, only a node that lists voters is a founder.
  const abstains = s.options.needsAllFounders === false && s.members.voters.length === 0;
  if (abstains && call.standing === Standing.EMPTY) return;
  const { reports } = s.rollCalls;
  const listens = s.leader === null && (askedVoters(s).includes(from) || s.members.voters.length === 0);
  const known = reports.get(from);
  // A question may be a late one from an earlier folder, so only answers are reports.
  if (listens && toMark !== undefined)
    reports.set(from, { ...call, mark, term, groupId: groupId ?? charterId });
  const hasJustDestroyed =
    known !== undefined && known.destroyed === undefined && call.destroyed !== undefined;
  if (hasJustDestroyed || (call.lastIndex > 0 && isHeir(s, undefined))) s.rollCalls.hasMetInherited = true;
  // This folder waits for its own `destroy`, so its mark must not get into the new charter.
  if (call.destroyed !== undefined && s.rollCalls.hasMetInherited && isHeir(s, call.charter)) return;
  if (call.standsInAt !== undefined && s.members.lists(s.id, s.folder) && s.members.isVoter(from))
    s.standIn = { id: from, mark, membersIndex: call.standsInAt };
  const isUnused = call.charter !== undefined && call.charter.groupId !== (groupId ?? charterId);
  if (isUnused && mayPromise(s, call.charter!)) promise(s, call.charter!);
  // A non-voter has no timer for roll calls. It calls the roll only when it holds up another charter.
  const holdsUp = isUnused && call.asks && s.leader === null && !s.members.isVoter(s.id);
  const isRival = holdsUp && (promisedCharter(s) ?? call.charter!).groupId !== call.charter!.groupId;
  if (isRival && s.now >= s.rollCalls.askAt) callRoll(s);
  const isNews = known?.mark !== mark || known.standing !== call.standing;
  if (call.asks) s.send(from, report(s, listens && toMark === undefined && isNews));
}

function mayPromise(s: ReplicationState, charter: Charter): boolean {
  const listed = membersOf(charter);
  if (promisedCharter(s) !== undefined || !listed.isVoter(s.id) || isAbandoned(s, charter)) return false;
  if (charter.groupId === s.destroyed?.id || isHeir(s, charter)) return false;
  const standing = standingOf(s);
  return standing === Standing.EMPTY || (standing === Standing.ADOPTED && listed.lists(s.id, s.folder));
}

/** Whether none of the charter's folders is left, as after all voters have destroyed the group. */
export function isAbandoned(s: ReplicationState, charter: Charter): boolean {
  const listed = membersOf(charter);
  const markOf = (id: NodeId): number | undefined =>
    id === s.id ? s.folder.mark : s.rollCalls.reports.get(id)?.mark;
  return listed.voters.every((id) => (markOf(id) ?? listed.markOf(id)) !== listed.markOf(id));
}

/** From now on, this folder helps to begin no other history. The answer that says so waits for the disk. */
export function promise(s: ReplicationState, charter: Charter): void {
  const { isOpen = false, charter: own } = s.charter ?? {};
  const staysOpen = isOpen && own!.groupId === charter.groupId;
  const opens = s.options.needsAllFounders === false && !charter.adoption;
  if (!staysOpen && s.role !== "follower") becomeFollower(s, s.term, null);
  holdCharter(s, { charter, isPromised: true, isOpen: staysOpen || opens });
  s.rollCalls.askAt = s.now;
  s.rollCalls.peers = "unasked";
}
