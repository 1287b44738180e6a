import { votersExcept } from "@coterie/log-engine";
import { anyFolder } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import type { Heartbeat, Introduction, StoredFolder } from "../../gen/leader.ts";
import { isOnlyVoter } from "../membership/first-members.ts";
import type { ReplicationState } from "../replication-state.ts";
import { dropLog } from "./charter.ts";
import { drawMark } from "./folder-state.ts";

// A voter is a folder. The other members rely on the votes and entries that it has stored. So a folder that may lack some of
// them draws a new mark. No configuration lists that mark, and the folder counts in no quorum until a leader lists it
// (renewal.ts).

export function changeFolder(s: ReplicationState, change: Partial<StoredFolder>): void {
  s.folder = { ...s.folder, ...change };
  s.persistence.stateChanged();
}

/** Whether this member is a voter whose folder has no vote yet. */
export function isUnlisted({ id, members, folder }: ReplicationState): boolean {
  return members.isVoter(id) && (!members.lists(id, folder) || members.markOf(id) === anyFolder);
}

/**
 * Whether this folder has acknowledged the entry that a heartbeat names. If it has, but the log lacks that entry, the disk has gone
 * back unnoticed, as with a snapshot of the volume. The folder then draws a new mark.
 */
export function hasAcknowledged(s: ReplicationState, from: NodeId, heartbeat: Heartbeat): boolean {
  const { leaderCommit, acknowledgedBy, commitTerm } = heartbeat;
  if (acknowledgedBy === undefined || leaderCommit <= s.commit) return true;
  if (acknowledgedBy !== s.folder.mark) return false;
  const term = s.log.term(leaderCommit);
  if (term !== undefined && term === (commitTerm || term)) return true;
  changeFolder(s, { mark: drawMark(s.random), isOriginal: false, isCopy: true });
  s.reads.offers?.clear();
  s.ask({ type: "notice", what: "went-back", peer: from });
  s.wakeLeader();
  return false;
}

/**
 * Whether this folder may give up its entries for those of a leader with another charter. If that charter lists this folder too,
 * they were never committed. Otherwise the message may be a late one of a lost history, and the folder needs a new mark.
 */
export function givesWay(s: ReplicationState, introduction: Introduction | undefined): boolean {
  if (introduction !== undefined && introduction.listedMark !== s.folder.mark)
    changeFolder(s, { mark: drawMark(s.random), isOriginal: false, isAdopted: false });
  return introduction !== undefined;
}

/** A copy may be from any earlier history. If its log has no id, it cannot be compared with the leader's, and is fetched again. */
export function dropNamelessLog(s: ReplicationState): void {
  s.hasNamelessLog = false;
  if (s.groupId !== undefined || s.commit > 0) return;
  changeFolder(s, { mark: drawMark(s.random), isAdopted: false });
  dropLog(s);
}

/** Called with what a member of a running group lists for this id. An empty log cannot tell that itself. */
export function noteListing(s: ReplicationState, from: NodeId, introduction: Introduction): void {
  const { folder, log } = s;
  const { added, toVoter, listedMark } = introduction;
  const isOwn = listedMark === undefined ? folder.isOriginal : listedMark <= 0 || listedMark === folder.mark;
  if (log.lastIndex > 0 || (toVoter ? isOwn : !added)) return;
  // The entries on their way begin with a configuration without marks, which must not count this folder.
  if (folder.isOriginal) changeFolder(s, { isOriginal: false });
  if (!toVoter || s.lostDiskSeenBy.includes(from)) return;
  s.lostDiskSeenBy = [...s.lostDiskSeenBy.filter((id) => id !== s.id), from];
  if (!folder.isCopy) s.ask({ type: "notice", what: "lost-disk", peer: from });
}

/** Keeps `lostDiskSeenBy` set from the first sign that this voter's folder is unlisted until its vote is committed. */
export function watchOwnVote(s: ReplicationState): void {
  const { id, members, folder, log, commit } = s;
  const isListed = members.lists(id, folder) && members.markOf(id) !== anyFolder;
  if (!isListed && members.isVoter(id)) {
    if (s.lostDiskSeenBy.length === 0 && (log.lastIndex > 0 || s.leader !== null))
      s.lostDiskSeenBy = isOnlyVoter(s) || log.lastIndex === 0 ? [id] : votersExcept(members, id);
    return;
  }
  if (s.lostDiskSeenBy.length === 0 && !folder.isCopy) return;
  const isCurrent =
    isListed || (s.leader !== null && log.term(commit) === s.term && commit >= s.leaderCommit);
  // A voter that was started without `voters` knows no configuration until its mark is listed.
  if (!isCurrent || commit === 0 || members.index > commit || members.voters.length === 0) return;
  s.lostDiskSeenBy = [];
  // An adopted learner may have to follow the adoption of the voters.
  if (folder.isCopy) changeFolder(s, { isCopy: false, isAdopted: folder.isAdopted && !isListed });
}
