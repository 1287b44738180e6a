import type { NodeId } from "@coterie/ports";
import type { HeartbeatResponse } from "../gen/leader.ts";
import { isStillApplying } from "./election/backlog.ts";
import { promiseEnd, restartElectionTimer } from "./election/election-timeout.ts";
import { awaitsRenewal, reachedByFolders } from "./folders/counting.ts";
import { holdsEverything, nextHeartbeat, sendHeartbeats } from "./heartbeats.ts";
import { countFromHost, countIdleTime } from "./log-time.ts";
import type { LeaderBody, LeaderMessage, ReplicationState } from "./replication-state.ts";
import { electionMs, timeoutFor } from "./timeouts.ts";

// An idle group goes quiet. Its leader tells the followers to rest. Once all of them have confirmed, no member sends heartbeats
// or expects any. The host still checks whether its peers' processes are alive, with one heartbeat for all its groups.
//
// Quiescence affects liveness only: for terms, votes, logs and leases, it is as if every message had been lost since the group
// went quiet. So it is enough that a member with a reason to act wakes all members that it may need:
//
// - A leader rests only when every live member holds all entries, knows that they are committed, and rests.
//
// - Any other message wakes its receiver. A leader that wakes sends a heartbeat to all.
//
// - A follower that is woken by a member other than its leader sends the leader an unsolicited response. If the leader has
//   failed, no heartbeat follows, and the follower's election timer starts again.
//
// - The loss of the leader's process wakes its followers. The return of a follower's process wakes the leader. The loss of a
//   follower's process also wakes the leader if the remaining members are not a majority.

/** Called when the group is used. Wakes a quiet group. */
export function noteActivity(s: ReplicationState): void {
  if (s.quiescence.quiet) wake(s, s.id);
  else s.quiescence.end(s.now);
}

function wake(s: ReplicationState, by: NodeId): void {
  // A leader that sends a message says itself how long it has led.
  if (s.role === "leader" || by !== s.leader) countIdleTime(s);
  s.quiescence.end(s.now);
  if (s.role === "leader") {
    s.electionDeadline = s.now + s.options.electionTimeoutMs;
    s.quiescence.wokeAt = s.now;
    return sendHeartbeats(s);
  }
  restartElectionTimer(s);
  // If the leader has woken this member, another member may have replaced that leader. Otherwise, the heartbeats between the
  // hosts show that the leader's process was alive until now.
  if (by === s.leader || s.leader === null) return;
  s.leaderContact = s.now;
  s.wakeLeader();
}

/** Any message wakes a quiet member, except the messages that coordinate quiescence. */
export function wakeOnMessage(
  s: ReplicationState,
  from: NodeId,
  message: LeaderMessage<{ readonly $case: string }>,
): void {
  if (!s.quiescence.quiet) return;
  const { term, body } = message as LeaderMessage<LeaderBody>;
  const asksToRest = body?.$case === "heartbeat" && body.value.rest === true && from === s.leader;
  const rests = body?.$case === "heartbeatResponse" && body.value.resting === true && s.role === "leader";
  if (term !== s.term || !(asksToRest || rests)) wake(s, from);
}

/** Called when a peer's process is lost or back, according to the host. A restarting process is lost until it is back. */
export function peerChanged(s: ReplicationState, id: NodeId, isAlive: boolean): void {
  const { resting, quiet } = s.quiescence;
  if (quiet) countIdleTime(s);
  s.quiescence.changed(id, isAlive);
  if (s.role === "leader") {
    if (!quiet || !s.progress.has(id)) return;
    if (!isAlive) resting.delete(id);
    // If the resting members are still a majority, the failure of a host does not have to wake all of its groups.
    if (isAlive || !quorumRests(s)) wake(s, id);
  } else if (!isAlive && (s.leader === id || isSuspected(s, id))) leaderLost(s);
  else if (isAlive && !quiet) electSoonerAgain(s);
}

/** A follower that has campaigned because of a hint has forgotten its leader. */
function isSuspected({ suspicion, term }: ReplicationState, id: NodeId): boolean {
  return suspicion?.leader === id && suspicion.term === term;
}

/** Called when the host has waited for the leader's process for a timeout. Followers may vote once their promise has ended. */
function leaderLost(s: ReplicationState): void {
  s.quiescence.end(s.now);
  restartElectionTimer(s);
  s.electionDeadline -= s.leader === null ? electionMs(s) : timeoutFor(s, s.leader);
  const freeAt = Math.max(s.now, promiseEnd(s));
  s.electionDeadline += freeAt - s.now;
  s.leaderContact = Math.min(s.leaderContact, freeAt - s.options.electionTimeoutMs);
}

/** Shortens the election timeout again, because a peer is back and an election may succeed now. */
function electSoonerAgain(s: ReplicationState): void {
  if (s.role === "leader" || s.leader !== null || s.quiescence.attempts < 2) return;
  s.quiescence.attempts = 0;
  restartElectionTimer(s);
}

/** Whether a silent member may be alive: the group is quiet, and the host has not lost contact with the member's process. */
export function mayBeAlive({ quiescence }: ReplicationState, id: NodeId): boolean {
  return quiescence.quiet && !quiescence.lost.has(id);
}

// The leader's side.

/**
 * Treats a new leader as idle. Its first entry announces the leader. Once all followers have that entry, the first heartbeat
 * may already tell them to rest. This halves the number of messages when thousands of groups elect leaders at once.
 */
export function beginQuietly(s: ReplicationState): void {
  s.quiescence.idleSince = Number.NEGATIVE_INFINITY;
  s.heartbeatDeadline = nextHeartbeat(s);
}

/** Sends the heartbeats that are due. In an idle group they tell the followers to rest. */
export function sendDueHeartbeats(s: ReplicationState): void {
  const { quiescence } = s;
  if (!mayRest(s)) {
    quiescence.restsFrom = null;
    quiescence.resting.clear();
  } else quiescence.restsFrom ??= s.reads.round + 1;
  if (!rest(s)) sendHeartbeats(s);
}

/** Whether the leader has been idle for long enough and all live members hold all entries. */
function mayRest(s: ReplicationState): boolean {
  const { options, quiescence, log, commit, members } = s;
  const { afterMs = Number.POSITIVE_INFINITY } = options.quiescence ?? {};
  if (afterMs === Number.POSITIVE_INFINITY || s.now - quiescence.idleSince < afterMs) return false;
  if (commit !== log.lastIndex || s.lastApplied.index !== commit || commit < s.termStart) return false;
  if (quiescence.staysAwake) return false;
  if (members.isJoint || s.handover !== null || !s.proposals.isIdle || !s.reads.isIdle) return false;
  for (const [peer, progress] of s.progress) {
    const isBusy = !holdsEverything(s, progress) || isStillApplying(s, peer) || awaitsRenewal(s, peer);
    if (isBusy && !quiescence.lost.has(peer)) return false;
  }
  return true;
}

/** Handles a heartbeat response, which may confirm that the follower rests. */
export function restAnswered(s: ReplicationState, from: NodeId, { round, resting }: HeartbeatResponse): void {
  const { quiescence } = s;
  if (quiescence.restsFrom === null || round < quiescence.restsFrom || !resting) {
    quiescence.resting.delete(from);
    return;
  }
  quiescence.resting.add(from);
  rest(s);
}

/** Goes quiet if all live members rest and are a majority. Returns whether this leader is quiet now. */
function rest(s: ReplicationState): boolean {
  const { quiescence } = s;
  if (quiescence.restsFrom === null || !mayRest(s)) return false;
  for (const peer of s.progress.keys())
    if (!quiescence.lost.has(peer) && !quiescence.resting.has(peer)) return false;
  if (!quorumRests(s)) return false;
  quiescence.quiet = true;
  s.heartbeatDeadline = Number.POSITIVE_INFINITY;
  s.electionDeadline = Number.POSITIVE_INFINITY;
  return true;
}

function quorumRests(s: ReplicationState): boolean {
  return reachedByFolders(s, (voter) => Number(voter === s.id || s.quiescence.resting.has(voter))) > 0;
}

// The follower's side.

/**
 * Called when the leader tells this follower to rest. The follower rests if it holds all entries, is idle, and the leader's
 * process is alive. Returns the corresponding part of the heartbeat response.
 */
export function restIfIdle(s: ReplicationState, leader: NodeId, leaderCommit: number): { resting?: true } {
  const { quiescence, log, commit } = s;
  const complete = log.lastIndex === leaderCommit && commit === leaderCommit;
  const idle = s.proposals.isIdle && s.reads.isIdle && !quiescence.staysAwake;
  quiescence.quiet = s.options.quiescence !== null && complete && idle && !quiescence.lost.has(leader);
  if (!quiescence.quiet) return {};
  countFromHost(s, leader);
  s.electionDeadline = Number.POSITIVE_INFINITY;
  return { resting: true };
}
