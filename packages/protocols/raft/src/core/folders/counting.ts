import type { NodeId } from "@coterie/host";
import { type Folder, reachedByQuorum, type Tally, tally } from "@coterie/log-engine";
import { resetProgress } from "../leadership.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";

// Quorums consist of folders. Each message names its sender's folder, and an answer counts only if the configuration lists that
// folder. All that a member knows about another one is about the folder that it has heard last.

/** Undefined for a node that was not heard. */
export function folderOf(s: ReplicationState, id: NodeId): Folder | undefined {
  return id === s.id ? s.folder : s.heard.get(id);
}

/** Called for each message of this group. Forgets the votes and acknowledgements of the sender's other folder. */
export function noteFolder(
  s: ReplicationState,
  from: NodeId,
  { mark, isOriginal = false }: LeaderMessage<unknown>,
): void {
  const known = s.heard.get(from);
  if (mark === undefined || (known?.mark === mark && known.isOriginal === isOriginal)) return;
  if (known === undefined && s.role !== "leader" && !s.members.all.includes(from)) return;
  s.heard.set(from, { mark, isOriginal });
  s.votes.delete(from);
  if (known !== undefined && s.progress.has(from)) resetProgress(s, from);
}

/** Whether a voter has answered from a folder that does not have its vote. */
export function isUncounted(s: ReplicationState, id: NodeId): boolean {
  const folder = folderOf(s, id);
  return folder !== undefined && s.members.isVoter(id) && !s.members.lists(id, folder);
}

/** Like `reachedByQuorum`. A voter that answers from an unlisted folder has reached nothing. */
export function reachedByFolders(s: ReplicationState, reached: (voter: NodeId) => number): number {
  const { members } = s;
  return reachedByQuorum(members, (voter, isOutgoing = false) =>
    members.counts(voter, folderOf(s, voter), isOutgoing) ? reached(voter) : 0,
  );
}

/** Decides an election. The vote of an unlisted folder counts as a refusal. */
export function countVotes(s: ReplicationState): Tally {
  const { members, votes } = s;
  const counted = (isOutgoing: boolean): Map<NodeId, boolean> =>
    new Map([...votes].map(([id, isFor]) => [id, isFor && members.counts(id, folderOf(s, id), isOutgoing)]));
  return tally(members, counted(false), counted(true));
}

/** Whether this member has voted in this term for the folder whose request it is handling. */
export function hasVotedFor(s: ReplicationState, candidate: NodeId): boolean {
  return s.vote === candidate && s.voteMark === s.askerMark;
}
