import type { NodeId } from "@coterie/ports";
import { type Charter, type RollCall, Standing } from "../../gen/leader.ts";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { groupIdOf, logIdOf, promisedCharter } from "./charter.ts";
import { isUnlisted } from "./own-folder.ts";

// An empty log does not show why it is empty, so the host's register remembers two things. If the program has *destroyed* the
// group, the old history must not fill the folder again. If the folder has *inherited* the name, no new history may begin.

/** In a reset, the other hosts get this many election timeouts to destroy the group too. */
const timeoutsBeforeNotice = 7;

/** Whether to ignore a message, because it is from the history that this folder has destroyed. */
export function isOfDestroyedHistory(
  s: ReplicationState,
  from: NodeId,
  message: LeaderMessage<{ readonly $case: string; readonly value: unknown }>,
  isLeader: boolean,
): boolean {
  if (s.destroyed?.id === undefined || s.log.lastIndex > 0) return false;
  const { groupId = message.charterId, body } = message;
  const { firstMembers, standing } = body!.value as Partial<RollCall>;
  s.rollCalls.undestroyed.delete(from);
  // An adoption begins another history, and needs the report of each empty voter.
  if (groupId !== s.destroyed.id || standing === Standing.ADOPTED) return false;
  if (recoveredIn(firstMembers) > s.destroyed.recoveredIn || (isLeader && hasAddedAgain(s, message))) {
    s.destroyed = undefined;
    return false;
  }
  if (isLeader || s.members.isVoter(from)) s.rollCalls.undestroyed.add(from);
  return true;
}

/** Whether the destroyed history may still list this node, which knows of no group in which it votes. A quiet one sends nothing. */
export function mayStayEmpty(s: ReplicationState): boolean {
  if (s.destroyed?.id === undefined || s.log.lastIndex > 0 || s.members.isVoter(s.id)) return false;
  return s.leader === null && (s.rollCalls.undestroyed.size > 0 || s.destroyed.members.includes(s.id));
}

/** Called at each drain. Such a node calls no roll, so it needs a timer of its own to tell the operator. */
export function watchEmptiness(s: ReplicationState): void {
  const { rollCalls } = s;
  if (!mayStayEmpty(s)) {
    rollCalls.warnAt = undefined;
    return;
  }
  rollCalls.warnAt ??= s.now + timeoutsBeforeNotice * s.options.electionTimeoutMs;
  if (s.now < rollCalls.warnAt) return;
  rollCalls.warnAt = Number.POSITIVE_INFINITY;
  s.ask({ type: "notice", what: "stays-empty", peer: s.id });
}

/** The leader names no index to a node that it is about to add. A voter that it has added again lacks a mark, or has this one. */
function hasAddedAgain(s: ReplicationState, { introduction }: LeaderMessage<unknown>): boolean {
  if (introduction === undefined) return false;
  const { membersIndex = Number.POSITIVE_INFINITY, toVoter, listedMark } = introduction;
  const listsOtherFolder = toVoter && listedMark !== 0 && listedMark !== s.folder.mark;
  return !listsOtherFolder && membersIndex > s.destroyed!.membersIndex;
}

/** Whether this group has had another history than the charter's, and none of its members is known to have destroyed that. */
export function isHeir(s: ReplicationState, charter: Charter | undefined): boolean {
  const inherited = s.log.lastIndex === 0 ? s.options.founding?.inherited?.() : undefined;
  if (inherited === undefined || s.options.needsAllFounders === false) return false;
  if (charter !== undefined && (charter.adoption || charter.groupId === inherited.id)) return false;
  // A group that has moved on to other nodes is theirs to defend, as the host's peers.
  if (!inherited.members.some((id) => id === s.id || s.members.isVoter(id))) return false;
  // The others were destroyed while this member was open. Its own `destroy` follows, and would hit the new history.
  if (s.rollCalls.hasMetInherited) return true;
  return !inherited.members.some((id) => {
    const destroyed = s.rollCalls.reports.get(id)?.destroyed;
    return destroyed !== undefined && (!destroyed || destroyed === (inherited.id ?? destroyed));
  });
}

/** Called at each drain. Tells the register what it must know once the group is closed. */
export function reportHistory(s: ReplicationState): void {
  const { log, members, noted } = s;
  if (s.options.founding?.inherited === undefined) return;
  const id = log.lastIndex > 0 ? logIdOf(s) : promisedCharter(s)?.groupId;
  if (noted?.stage === "current" && noted.members === members && noted.id === id) return;
  if (log.lastIndex === 0 && id === undefined) return;
  const hasVote = s.lostDiskSeenBy.length === 0 && !isUnlisted(s) && !s.folder.isCopy;
  const isApplied = s.lastApplied.index >= Math.max(1, members.index);
  const isCurrent = s.leader !== null && hasVote && isApplied && s.commit >= s.leaderCommit;
  const stage = log.lastIndex === 0 ? "promised" : isCurrent ? "current" : "entered";
  const hasBegun = groupIdOf(s) !== undefined || s.commit > 0;
  if (noted?.stage === stage && noted.members === members && noted.id === id && noted.hasBegun === hasBegun)
    return;
  s.noted = { id, members, stage, hasBegun };
  if (stage !== "promised") s.destroyed = undefined;
  const recovery = recoveredIn(members.configuration.firstMembers);
  const history = {
    id,
    members: members.all,
    membersIndex: members.changedAt,
    recoveredIn: recovery,
    hasBegun,
  };
  s.ask({ type: "history", history, stage });
}
