import type { NodeId } from "@coterie/ports";
import type { ReplicationState } from "../replication-state.ts";
import { timeoutFor } from "../timeouts.ts";

// A leader answers no call until it has applied its log. So a priority favours no voter that is far behind in applying, as after
// a restart. A favoured voter names its applied index in each heartbeat response. Other voters have no advantage to lose.

/** Whether a member has a higher priority than some voter. */
function isFavoured({ members }: ReplicationState, id: NodeId): boolean {
  const priority = members.priority(id);
  for (const voter of members.voters) if (members.priority(voter) < priority) return true;
  return false;
}

/** The index up to which the state machine is known to have finished. */
function appliedIndex(s: ReplicationState): number {
  return s.applying ? (s.appliedBefore ?? 0) : s.lastApplied.index;
}

/** A follower's part of a heartbeat response. */
export function backlogReport(s: ReplicationState): { readonly applied?: number } {
  return isFavoured(s, s.id) ? { applied: appliedIndex(s) } : {};
}

/** Called on a leader for each response to a heartbeat. */
export function noteBacklog(s: ReplicationState, from: NodeId, applied: number | undefined): void {
  if (!isFavoured(s, from)) return;
  const progress = s.progress.get(from)!;
  if (applied === undefined) {
    // A voter that lacks the configuration may not know its priority.
    progress.backlog = undefined;
    return;
  }
  const next = { goal: appliedIndex(s), endsAt: s.now + timeoutFor(s, from) };
  const last = progress.backlog;
  // The index falls when the voter restarts.
  const goesOn = last !== undefined && s.now <= last.endsAt && applied >= last.applied;
  const round = goesOn ? last : { ...next, isFar: true };
  progress.backlog = applied >= round.goal ? { ...next, applied, isFar: false } : { ...round, applied };
}

/** On a leader: whether a favoured voter is far behind, or has not reported yet. */
export function isFarBehind(s: ReplicationState, peer: NodeId): boolean {
  return isFavoured(s, peer) && s.progress.get(peer)!.backlog?.isFar !== false;
}

/** On a leader: whether a favoured voter has entries left to apply. A quiet leader would not hear when it has finished. */
export function isStillApplying(s: ReplicationState, peer: NodeId): boolean {
  const { backlog } = s.progress.get(peer)!;
  return backlog !== undefined && backlog.applied < s.commit && isFavoured(s, peer);
}

/** Called before the state machine gets a slice, while the entries up to `last` are ready for it. */
export function noteSlice(s: ReplicationState, last: number): void {
  s.appliedBefore = s.lastApplied.index;
  if (s.appliedBefore < (s.applyGoal?.index ?? 0)) return;
  s.applyGoal = isFavoured(s, s.id) ? { index: last, since: s.now } : undefined;
}

/** Whether this member is favoured, but has not applied entries that were ready an election timeout ago. */
export function forgoesPriority(s: ReplicationState): boolean {
  const { applyGoal: goal, now, options } = s;
  return goal !== undefined && appliedIndex(s) < goal.index && now - goal.since > options.electionTimeoutMs;
}
