import { type Folder, reachedByQuorum, type Tally, tally } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ReplicationState } from "../replication-state.ts";
import { standsIn } from "./stand-in.ts";

// Quorums consist of folders. Each message names its sender's folder, and an answer counts only if the configuration lists that
// folder. All that a member knows about another one is about the folder that it has heard last.

/** Undefined for a node that was not heard. */
export function folderOf(s: ReplicationState, id: NodeId): Folder | undefined {
  return id === s.id ? s.folder : s.heard.get(id);
}

/** Whether a voter has answered from a folder that does not have its vote. */
export function isUncounted(s: ReplicationState, id: NodeId): boolean {
  const folder = folderOf(s, id);
  return folder !== undefined && s.members.isVoter(id) && !s.members.lists(id, folder);
}

/** Like `reachedByQuorum`. A voter that answers from an unlisted folder has reached nothing. */
export function reachedByFolders(s: ReplicationState, reached: (voter: NodeId) => number): number {
  const { members } = s;
  return reachedByQuorum(members, (voter, isOutgoing = false) => {
    if (standsIn(s, voter, isOutgoing)) return reached(voter);
    return members.counts(voter, folderOf(s, voter), isOutgoing) ? reached(voter) : 0;
  });
}

/** Decides an election. The vote of an unlisted folder counts as a refusal. */
export function countVotes(s: ReplicationState): Tally {
  const { members, votes } = s;
  const counts = (id: NodeId, isFor: boolean, isOutgoing: boolean): boolean =>
    standsIn(s, id, isOutgoing) ? isFor : isFor && members.counts(id, folderOf(s, id), isOutgoing);
  const counted = (isOutgoing: boolean): Map<NodeId, boolean> =>
    new Map([...votes].map(([id, isFor]) => [id, counts(id, isFor, isOutgoing)]));
  return tally(members, counted(false), counted(true));
}

/** Whether this member has voted in this term for the folder whose request it is handling. */
export function hasVotedFor(s: ReplicationState, candidate: NodeId): boolean {
  return s.vote === candidate && s.voteMark === s.askerMark;
}

/** Whether a voter has answered from a folder whose mark the configuration lacks. */
export function awaitsRenewal(s: ReplicationState, id: NodeId): boolean {
  const mark = folderOf(s, id)?.mark;
  return (
    s.options.marksFolder && mark !== undefined && mark !== s.members.markOf(id) && s.members.isVoter(id)
  );
}
