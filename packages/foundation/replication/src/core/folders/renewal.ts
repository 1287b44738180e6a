import { anyFolder } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import { resetProgress } from "../leadership.ts";
import { appendConfiguration, areEnough } from "../membership/membership-changes.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { awaitsRenewal, folderOf, reachedByFolders } from "./counting.ts";

// The leader gives a voter's new folder the vote of its id. That removes one voter and adds another, so it takes a joint
// configuration. The same change lists the original folders of a configuration without marks.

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

/** Called at each drain of a leader. */
export function renewMarks(s: ReplicationState): void {
  const { members, commit } = s;
  if (!members.voters.some((id) => awaitsRenewal(s, id))) return;
  if (members.isJoint || members.index > commit || commit < s.termStart || s.handover !== null) return;
  const others = members.voters.filter((id) => id !== s.id && awaitsRenewal(s, id));
  const ready = others.filter((id) => isReady(s, id));
  // The leader's own mark can wait for theirs.
  if (ready.length === 0 && others.length > 0) return;
  const { configuration } = members;
  const renewed = [s.id, ...ready];
  // After a recovery, the first renewal ends all marks that stand for any folder.
  const isOpen = members.voters.some((id) => members.markOf(id) === anyFolder);
  if (isOpen && !areEnough(configuration.voters, members.commitQuorum ?? 0, renewed)) return;
  const voters = configuration.voters.map((voter) => {
    if (renewed.includes(voter.id)) return { ...voter, mark: folderOf(s, voter.id)!.mark };
    return voter.mark === anyFolder ? { ...voter, mark: 0 } : voter;
  });
  const { voters: outgoing, commitQuorum: outgoingCommitQuorum } = configuration;
  appendConfiguration(s, {
    ...configuration,
    voters,
    outgoing,
    outgoingCommitQuorum,
    renews: members.changedAt,
  });
}

/**
 * The folder must have caught up, and the listed folders must have answered since it came. Otherwise the change could not commit,
 * and would block the group even if the former folder returned.
 */
function isReady(s: ReplicationState, id: NodeId): boolean {
  const { match, since } = s.progress.get(id)!;
  const roundOf = (voter: NodeId): number => (voter === s.id ? s.reads.round : s.progress.get(voter)!.round);
  return match >= Math.max(s.members.index, since.commit) && reachedByFolders(s, roundOf) > since.round;
}
