import { nextInstant } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Heartbeat } from "../gen/leader.ts";
import { idleUntil } from "./log-time.ts";
import type { Progress } from "./replication/progress.ts";
import type { ReplicationState } from "./replication-state.ts";

// A leader's heartbeats. Heartbeats are separate messages without entries, so they never queue behind entries. The responses
// also confirm reads.

/**
 * Begins a round and sends a heartbeat to every member. A follower that responds to this round or a later round still followed
 * this leader when the round was sent.
 */
export function sendHeartbeats(s: ReplicationState): void {
  s.reads.round++;
  s.reads.lease.sent(s.reads.round, s.now);
  if (s.options.leasesOnDemand && s.now >= s.reads.lease.wantedUntil!)
    s.reads.lease.waivedRound = s.reads.round;
  for (const [peer, progress] of s.progress) sendHeartbeat(s, peer, progress);
  s.heartbeatDeadline = nextHeartbeat(s);
}

export function sendHeartbeat(s: ReplicationState, peer: NodeId, progress: Progress): void {
  // Never send a commit index beyond what the follower is known to hold, because its log may differ after that.
  const leaderCommit = Math.min(s.commit, progress.match);
  progress.commitSent = Math.max(progress.commitSent, leaderCommit);
  // A follower that lacks entries must not rest.
  const rests = s.quiescence.restsFrom !== null && holdsEverything(s, progress);
  const value = {
    leaderCommit,
    ...acknowledgement(s, peer, leaderCommit),
    round: s.reads.round,
    firstMembers: firstMembersFor(s, peer, progress),
    ...(rests ? { rest: true } : {}),
    ...(s.reads.lease.waivedRound === s.reads.round ? { noLease: true } : {}),
    ...s.freshness.for(peer),
    ...idleUntil(s),
  };
  s.send(peer, { $case: "heartbeat", value });
}

/** Lets the follower check that it still has the entry that a heartbeat names. */
function acknowledgement(s: ReplicationState, peer: NodeId, index: number): Partial<Heartbeat> | undefined {
  const acknowledgedBy = index > 0 ? s.heard.get(peer)?.mark : undefined;
  return acknowledgedBy === undefined ? undefined : { acknowledgedBy, commitTerm: s.log.term(index) ?? 0 };
}

/** When the next heartbeats are due. On a host with many groups, all groups send them at the same time, to share messages. */
export function nextHeartbeat({ now, options }: ReplicationState): number {
  const { heartbeatIntervalMs, quiescence } = options;
  return quiescence === null ? now + heartbeatIntervalMs : nextInstant(now, heartbeatIntervalMs);
}

/** The list of first members, for a follower that may hold no entry of this leader's log. */
export function firstMembersFor(s: ReplicationState, peer: NodeId, { state }: Progress): string | undefined {
  return state !== "replicate" || s.disagreeing.has(peer) ? s.members.configuration.firstMembers : undefined;
}

/** Whether a follower's log is known to be equal to the leader's. */
export function holdsEverything({ log }: ReplicationState, { state, match }: Progress): boolean {
  return state === "replicate" && match === log.lastIndex;
}
