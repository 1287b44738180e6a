import { Members, type SnapshotMeta, type SnapshotOrigin } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { recoveredIn } from "../fingerprint.ts";
import { hasOtherGroupId, hasRivalEntries, logIdOf } from "../folders/charter.ts";
import { becomeFollower } from "../leadership.ts";
import { hasOtherFirstMembers } from "../membership/first-members.ts";
import type { Progress } from "../replication/progress.ts";
import type { ReplicationState } from "../replication-state.ts";

// The core's part of snapshots (§7). The node takes snapshots, sends them in chunks and stores them: see src/snapshots in
// @coterie/log-engine.

/** Asks the node to send the latest snapshot to a follower that needs compacted entries. */
export function sendSnapshot(s: ReplicationState, to: NodeId, progress: Progress): void {
  progress.becomeSnapshot(s.log.base.index);
  // A witness needs only the snapshot's position.
  if (s.members.isWitness(to)) return s.ask({ type: "transfer", to, stateless: true });
  const includes = progress.firstSnapshotIndex;
  s.ask({ type: "transfer", to, ...(includes !== undefined && { includes }) });
}

/** Handles the end of a transfer: the follower has the snapshot at `index`, or the transfer failed (null). */
export function snapshotSent(s: ReplicationState, to: NodeId, index: number | null): void {
  const progress = s.progress.get(to);
  if (s.role !== "leader" || progress?.state !== "snapshot") return;
  // The follower's own response tells the leader what the follower holds. Until then it is safe to probe from here.
  progress.becomeProbe(index === null ? progress.match + 1 : index + 1);
  progress.snapshotIndex = index ?? 0;
}

/** Whether a snapshot is of this member's history, and has a state exactly if this member needs one. */
export function acceptsSnapshot(
  s: ReplicationState,
  { groupId, firstMembers, hasState }: SnapshotOrigin,
): boolean {
  if (hasState === s.options.isWitness || hasOtherGroupId(s, groupId) || hasRivalEntries(s, groupId))
    return false;
  if (groupId !== undefined && groupId === s.destroyed?.id) return false;
  // The leader's introduction must first show whether these entries can stay.
  if (s.hasNamelessLog && groupId !== undefined) return false;
  // A sender with this member's charter names it.
  if (groupId === undefined && s.charter !== undefined && logIdOf(s) !== undefined) return false;
  // After a crash, the snapshot would count as part of the history that the disk names.
  const isUnsure = s.groupId !== undefined && (s.groupId !== groupId || !s.persistence.stateIsDurable);
  if (s.log.lastIndex === 0 && isUnsure) return false;
  if (firstMembers === undefined) return true;
  const isBeforeRecovery = recoveredIn(firstMembers) < recoveredIn(s.members.configuration.firstMembers);
  return !isBeforeRecovery && !hasOtherFirstMembers(s, firstMembers);
}

/**
 * Installs a leader's snapshot that is durable in this node's snapshot store. The sender's term does not matter, because a
 * snapshot holds only committed state. Entries that this node has committed beyond the snapshot stay.
 */
export function installSnapshot(s: ReplicationState, from: NodeId, meta: SnapshotMeta): void {
  if (s.log.term(meta.index) === meta.term) {
    // The log already has all entries of the snapshot. Later entries may have been acknowledged, so they stay.
    s.commitTo(meta.index);
  } else if (meta.index > s.commit) {
    const { index, term, time, configurationIndex, configuration } = meta;
    // A leader's log must not be replaced, and a candidate's votes may be from folders that these members have replaced.
    if (s.role !== "follower" || term > s.term) becomeFollower(s, Math.max(term, s.term), null);
    s.proposalsUnknown(term);
    s.log.reset(meta);
    s.persistence.reset(meta);
    s.commit = index;
    s.lastApplied = { index, term, time };
    if (s.options.founding) s.lastCommand = index;
    s.applying = true;
    s.proposals.releaseBefore(term);
    s.history.reset(
      new Members(configurationIndex, configuration ?? { voters: [], outgoing: [], learners: [] }),
    );
    s.membersChanged();
    s.ask({ type: "restore", meta });
  }
  const index = Math.min(meta.index, s.commit);
  const value = { rejected: false, index, hintIndex: 0, hintTerm: 0, round: 0 };
  s.sendOnceDurable(from, { $case: "appendResponse", value }, index);
}
