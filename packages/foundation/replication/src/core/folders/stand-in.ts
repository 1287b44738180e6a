import type { Members } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ReplicationState } from "../replication-state.ts";

// In a group of two, every quorum contains both voters. So one listed folder has every committed entry, and knows every term
// that has had a leader. The other voter's copy may then *stand in* for its original, until the leader has listed it.
//
// Both may have missed a third voter that was added with the original's vote. So the copy first asks its host's peers.

function isPair({ voters, isJoint, isRenewing, commitQuorum = 2, weights, witness }: Members): boolean {
  const isPlain = commitQuorum === 2 && weights === undefined && witness === null;
  return voters.length === 2 && isPlain && (!isJoint || isRenewing);
}

/** Whether this member should ask its peers. The other voter must have reported entries of this history, from a listed folder. */
export function wantsToStandIn(s: ReplicationState): boolean {
  const { members, folder, id } = s;
  if (!folder.isCopy || folder.isAdopted || s.log.lastIndex === 0 || isStandIn(s)) return false;
  if (!isPair(members) || !members.isVoter(id) || members.lists(id, folder)) return false;
  const other = members.voters.find((voter) => voter !== id)!;
  const report = s.rollCalls.reports.get(other);
  return report !== undefined && report.lastIndex > 0 && members.markOf(other) === report.mark;
}

/** Whether this member's own folder stands in. */
export function isStandIn({ standIn, id, folder, members }: ReplicationState): boolean {
  return standIn?.id === id && standIn.mark === folder.mark && standIn.membersIndex === members.changedAt;
}

/** Whether the folder from which a voter was heard counts in its original's place, among the voters or the outgoing ones. */
export function standsIn(s: ReplicationState, id: NodeId, isOutgoing: boolean): boolean {
  const { standIn, members } = s;
  if (standIn?.id !== id || standIn.membersIndex !== members.changedAt || !isPair(members)) return false;
  const folderOf = (voter: NodeId) => (voter === s.id ? s.folder : s.heard.get(voter));
  const other = members.voters.find((voter) => voter !== id)!;
  const isOtherListed = folderOf(other) !== undefined && members.counts(other, folderOf(other), isOutgoing);
  return isOtherListed && folderOf(id)?.mark === standIn.mark;
}
