import type { NodeId, Random } from "@coterie/host";
import { Configuration, type RecoveredLog, votersExcept } from "@coterie/log-engine";
import type { HardState, Heartbeat, Introduction, StoredFolder } from "../../gen/leader.ts";
import { folderOfBirth } from "../../legacy/birth.ts";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderOptions } from "../leader-options.ts";
import { isOnlyVoter } from "../membership/first-members.ts";
import type { ReplicationState } from "../replication-state.ts";

// A voter is a folder. The other members rely on the votes and entries that it has stored. So a folder that may lack some of
// them draws a new mark. No configuration lists that mark, and the folder counts in no quorum until a leader lists it
// (renewal.ts).

/** The folder of a core without marks. */
export const plainFolder: StoredFolder = {
  mark: 0,
  isOriginal: true,
  restoredAt: 0,
  isCopy: false,
  isAdopted: false,
};

/** An integer from 1 to 2^52. */
export function drawMark(random: Random): number {
  return 1 + random.uint32() + 2 ** 32 * random.between(0, 2 ** 20 - 1);
}

/** The folder at this start: the stored one, or one with a new mark. */
export function openFolder(
  { epoch, restoredAt = 0, isAdopted = false, founding }: LeaderOptions,
  random: Random,
  recovered: RecoveredLog,
  stored: HardState,
): StoredFolder {
  // A member that is destroyed and created again by one process gets the same `random`, but it needs another mark.
  const drawn = drawMark(random.fork(`mark/${epoch}/${restoredAt}`));
  const fresh = { mark: drawn, isOriginal: false, restoredAt, isCopy: false, isAdopted: false };
  const hasEntries = recovered.log.lastIndex > 0;
  if (recovered.state === null && !hasEntries) return { ...fresh, mark: founding?.mark ?? drawn };
  const found = stored.folder ?? folderOfBirth(stored, fresh);
  const isRecovered = stored.folder ? stored.folder.isRecovered : isJustRecovered(recovered, stored.term);
  if (isRecovered) return { ...found, restoredAt, isRecovered: undefined };
  if (found.restoredAt === restoredAt) return found;
  return { ...fresh, isCopy: hasEntries || !isAdopted, isAdopted: hasEntries && isAdopted };
}

/** Whether `recoverQuorum` has chosen this folder, which has held no election since. */
export function isJustRecovered({ configurations }: RecoveredLog, term: number): boolean {
  const last = configurations.at(-1);
  return last?.term === term && recoveredIn(Configuration.decode(last.data).firstMembers) === term;
}

export function changeFolder(s: ReplicationState, change: Partial<StoredFolder>): void {
  s.folder = { ...s.folder, ...change };
  s.persistence.stateChanged();
}

/** Whether this member is a voter whose folder has no vote yet. */
export function isUnlisted({ id, members, folder }: ReplicationState): boolean {
  return members.isVoter(id) && !members.lists(id, folder);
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
    changeFolder(s, { mark: drawMark(s.random), isOriginal: false });
  return introduction !== undefined;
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
  s.lostDiskSeenBy = [...s.lostDiskSeenBy, from];
  if (!folder.isCopy) s.ask({ type: "notice", what: "lost-disk", peer: from });
}

/** Keeps `lostDiskSeenBy` set from the first sign that this voter's folder is unlisted until its vote is committed. */
export function watchOwnVote(s: ReplicationState): void {
  const { id, members, folder, log, commit } = s;
  const isListed = members.lists(id, folder);
  if (!isListed && members.isVoter(id)) {
    if (s.lostDiskSeenBy.length === 0 && log.lastIndex > 0)
      s.lostDiskSeenBy = isOnlyVoter(s) ? [id] : votersExcept(members, id);
    return;
  }
  if (s.lostDiskSeenBy.length === 0 && !folder.isCopy) return;
  const isCurrent =
    isListed || (s.leader !== null && log.term(commit) === s.term && commit >= s.leaderCommit);
  if (!isCurrent || commit === 0 || members.index > commit) return;
  s.lostDiskSeenBy = [];
  // An adopted learner may have to follow the adoption of the voters.
  if (folder.isCopy) changeFolder(s, { isCopy: false, isAdopted: folder.isAdopted && !isListed });
}
