import { type Entry, EntryKind, type Members, sizeOf } from "@coterie/log-engine";
import { anyFolder } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import { restartElectionTimer } from "./election/election-timeout.ts";
import { transferToPreferred } from "./election/preferred-leader.ts";
import { firstEntry, isObstructed } from "./folders/charter.ts";
import { reachedByFolders } from "./folders/counting.ts";
import { RollCalls } from "./folders/folder-state.ts";
import { isStandIn } from "./folders/stand-in.ts";
import { sendHeartbeats } from "./heartbeats.ts";
import { continueLogTime, countIdleTime, logTimeAt } from "./log-time.ts";
import { beginQuietly, noteActivity } from "./quiescence.ts";
import type { ReplicationState } from "./replication-state.ts";
import { isOverdue } from "./timeouts.ts";

// How a member becomes a follower or a leader. Each protocol has its own way to become a candidate.

/** Enters `term`, or stays in it, as a follower of `leader`. A leader steps down. */
export function becomeFollower(s: ReplicationState, term: number, leader: NodeId | null): void {
  countIdleTime(s);
  if (term > s.term) s.setTerm(term, null);
  if (s.role === "leader") s.reads.stepDown(s.id);
  s.role = "follower";
  if (s.leader !== leader) s.reads.askAgain();
  s.leader = leader;
  s.heartbeatDeadline = Number.POSITIVE_INFINITY;
  s.progress.clear();
  s.probed.clear();
  for (const id of s.heard.keys()) if (!s.members.all.includes(id)) s.heard.delete(id);
  if (leader !== null) s.rollCalls = new RollCalls();
  endCandidacy(s);
  s.handover = null;
  s.quiescence.end(s.now);
  restartElectionTimer(s);
}

function endCandidacy(s: ReplicationState): void {
  s.votes.clear();
  // A founder collects its refusals over many election timeouts.
  if (s.log.lastIndex > 0 || s.leader !== null) s.disagreeing.clear();
  s.transfer = false;
}

/** Called when a message from the current leader arrives. */
export function followLeader(s: ReplicationState, leader: NodeId): void {
  if (s.role === "leader") s.log.demand(false, `${leader} leads term ${s.term} as well`);
  if (s.role !== "follower" || s.leader !== leader) becomeFollower(s, s.term, leader);
  s.leaderContact = s.now;
  s.suspicion = undefined;
  s.quiescence.attempts = 0;
  restartElectionTimer(s);
}

/**
 * Called when the caller knows that the leader has failed, so that this node supports the next candidate. With leases, the node
 * still ignores candidates as long as the leader's lease may rely on it. Returns whether a leader was known.
 */
export function forgetLeader(s: ReplicationState): boolean {
  if (s.role === "leader" || s.leader === null) return false;
  s.leader = null;
  s.reads.askAgain();
  if (!s.options.leaseReads) s.leaderContact = Number.NEGATIVE_INFINITY;
  return true;
}

/**
 * Only a listed folder campaigns. One that its latest configuration removes must still campaign until that configuration is
 * committed, because no other node may be up to date enough to win (thesis §4.2.2). In that case, it does not count its own vote.
 */
export function mayCampaign(s: ReplicationState): boolean {
  if (s.options.isWitness || s.members.isWitness(s.id) || isObstructed(s)) return false;
  // After a restart, the commit index may lie before the configuration that made this node a voter.
  const indexes = [s.commit, Math.max(s.commit, s.members.index - 1)];
  // After a recovery, any folder may vote for the other voters, so only the survivor may lead until it has listed them.
  const lists = (members: Members): boolean =>
    members.markOf(s.id) !== anyFolder &&
    (members.counts(s.id, s.folder, false) || members.counts(s.id, s.folder, true));
  if (s.members.markOf(s.id) === anyFolder) return false;
  return lists(s.members) || isStandIn(s) || indexes.some((index) => lists(s.history.at(index)));
}

/** Called when a quorum has voted for this node: it now leads its term. */
export function becomeLeader(s: ReplicationState): void {
  s.role = "leader";
  s.leader = s.id;
  s.suspicion = undefined;
  s.wantsToCampaign = false;
  endCandidacy(s);
  s.progress.clear();
  s.rollCalls = new RollCalls();
  for (const peer of s.members.all) s.track(peer);
  continueLogTime(s);
  s.uncommittedBytes = 0;
  s.hasTransferTurn = false;
  s.quiescence.end(s.now);
  s.quiescence.attempts = 0;
  s.reads.becomeLeader(s.id);
  s.freshness.becomeLeader();
  s.proposals.becomeLeader();
  s.electionDeadline = s.now + s.options.electionTimeoutMs;
  // A leader can only commit, and learn what is committed, through an entry of its own term (Raft, §5.4.2 and §8).
  s.termStart = s.log.lastIndex + 1;
  const first = s.termStart === 1 ? firstEntry(s) : undefined;
  appendOwn(s, EntryKind.NOOP, "", 0, first ?? new Uint8Array());
  if (s.options.quiescence === null) sendHeartbeats(s);
  else beginQuietly(s);
}

/** Appends an entry in the leader's own term. The next drain sends it to the followers and to the disk. */
export function appendOwn(
  s: ReplicationState,
  kind: EntryKind,
  origin: NodeId,
  id: number,
  data: Uint8Array,
  version?: number,
): void {
  s.log.demand(s.role === "leader", "only a leader appends entries of its own");
  noteActivity(s);
  const time = logTimeAt(s, s.now);
  const entry: Entry = { index: s.log.lastIndex + 1, term: s.term, kind, time, origin, id, data };
  if (version !== undefined) entry.version = version;
  s.log.append(entry);
  s.commitNotices.appended(s.now);
  const proposer = s.progress.get(origin);
  if (proposer !== undefined) proposer.awaited = entry.index;
  s.uncommittedBytes += sizeOf(entry);
}

/** A leader steps down if no quorum responds, so that its clients look for another leader (thesis §6.2). */
export function checkQuorum(s: ReplicationState): void {
  const heard = reachedByFolders(s, (voter) => Number(voter === s.id || !isUnresponsive(s, voter)));
  if (!(heard > 0)) return becomeFollower(s, s.term, null);
  s.electionDeadline = s.now + s.options.electionTimeoutMs / 2;
  transferToPreferred(s);
}

/** Whether an active leader has waited too long for a member's response. */
export function isUnresponsive(s: ReplicationState, id: NodeId): boolean {
  const heardAt = s.progress.get(id)?.lastContact ?? Number.NEGATIVE_INFINITY;
  return isOverdue(s, "response", id, Math.max(heardAt, s.quiescence.wokeAt!));
}

/** Discards what this leader knew about a member, because it was only true for another folder. */
export function resetProgress(s: ReplicationState, from: NodeId): void {
  s.track(from);
  s.progress.get(from)!.answeredAt = s.now;
  // The member may lack entries now. Even a response that says that the member rests can lead here.
  if (s.quiescence.quiet) noteActivity(s);
}
