import type { Position } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { IdleTime } from "../gen/leader.ts";
import { reachedByFolders } from "./folders/counting.ts";
import type { ReplicationState } from "./replication-state.ts";

// Log time runs on the leader's monotonic clock, and each entry records it. So that a new leader does not lose the idle period
// since the last entry, members also learn how far log time has come without entries:
//
// - A leader counts up to the last moment at which a quorum has followed it, and says so in its heartbeats.
//
// - In a quiet group, a follower goes on counting by the clock readings in the heartbeats of its leader's host.
//
// - Members without a leader add what they know to their messages, so a candidate learns it from its voters.
//
// - A member that is closed stores what it knows.
//
// No member measures with its own clock what another one has led. So neither delays, nor pauses, nor a follower's fast clock can
// add time. What a member knows is tied to the last entry, and so a lease that an entry has renewed only loses later time.

/** On a leader: the log time at a time of its clock. */
export function logTimeAt(s: ReplicationState, at: number): number {
  return s.logTimeBase + Math.max(0, Math.floor(at - s.leaderSince));
}

function follows({ index, term, time }: IdleTime, last: Position): boolean {
  return index === last.index && term === last.term && time === last.time;
}

/** What this member knows about the time since its last entry, if anything. */
export function idleTimeOf({ idle, log }: ReplicationState): IdleTime | undefined {
  return idle !== undefined && follows(idle, log.last) ? idle : undefined;
}

function knownTime(s: ReplicationState): number {
  return idleTimeOf(s)?.until ?? s.log.last.time;
}

function raise(s: ReplicationState, until: number): void {
  if (until <= knownTime(s)) return;
  const { index, term, time } = s.log.last;
  s.idle = { index, term, time, until };
}

/** Brings this member's knowledge up to date. Must be called before its role or its rest ends. */
export function countIdleTime(s: ReplicationState): void {
  const { quiet, resting, contactWith, restingSince: since } = s.quiescence;
  if (s.role === "leader") {
    const heardAt = (id: NodeId): number | undefined =>
      id === s.id ? s.now : quiet && resting.has(id) ? contactWith?.(id)?.heardAt : undefined;
    const followed = reachedByFolders(s, (id) => logTimeAt(s, heardAt(id) ?? s.leaderSince));
    raise(s, Math.max(followed, logTimeAt(s, s.reads.lease.confirmedAt)));
  } else if (quiet && since !== undefined)
    raise(s, since.time + Math.floor(since.contact.sentAt! - since.sentAt));
}

/** The part of a leader's heartbeat that says how far log time has come, if that is beyond the last entry. */
export function idleUntil(s: ReplicationState): { readonly idleUntil: number } | undefined {
  const until = Math.max(knownTime(s), logTimeAt(s, s.reads.lease.confirmedAt));
  return until > s.log.last.time ? { idleUntil: until } : undefined;
}

/** Called for each heartbeat. An entry of an earlier term has its time from another clock, and may not be in the leader's log. */
export function hearIdleUntil(s: ReplicationState, until: number | undefined): void {
  countIdleTime(s);
  if (until !== undefined && s.log.last.term === s.term) raise(s, until);
}

/** Called when a follower goes quiet. The hosts of 2.0.0 send no clock readings, so their followers count nothing. */
export function countFromHost(s: ReplicationState, leader: NodeId): void {
  const contact = s.quiescence.contactWith?.(leader);
  s.quiescence.restingSince =
    contact?.sentAt === undefined ? undefined : { contact, sentAt: contact.sentAt, time: knownTime(s) };
}

/** Takes what a member without a leader knows. A candidate of Multi-Paxos may be about to borrow the entry that it follows. */
export function hearIdleTime(s: ReplicationState, idle: IdleTime): void {
  if (s.role === "leader" || s.quiescence.quiet) return;
  if (follows(idle, s.log.last)) raise(s, idle.until);
  else s.offeredIdle = idle;
}

/** Called when this member becomes the leader. */
export function continueLogTime(s: ReplicationState): void {
  if (s.offeredIdle !== undefined && follows(s.offeredIdle, s.log.last)) raise(s, s.offeredIdle.until);
  s.offeredIdle = undefined;
  s.logTimeBase = knownTime(s);
  s.leaderSince = s.now;
}

/** Called before a member is closed, because no other member may be left that knows. A short period is not worth a write. */
export function storeIdleTime(s: ReplicationState): void {
  countIdleTime(s);
  if (knownTime(s) - s.log.last.time >= s.options.electionTimeoutMs) s.persistence.stateChanged();
}
