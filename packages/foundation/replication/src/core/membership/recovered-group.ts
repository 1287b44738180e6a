import type { NodeId } from "@coterie/ports";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";

// After a forced recovery, the lost members may return and elect a leader among themselves. That leader would overwrite what
// the recovered group has committed. So the recovery appends its term to the group's list of first members. Candidates and new
// leaders send that list, which shows whether their log includes the recovery.

/** More elections than a member misses in ordinary use, and fewer than any recovery has skipped. */
const skippedMin = 1_024;

/** Whether a message must be ignored, because the sender's log is from before the group's last recovery. */
export function isFromBeforeRecovery(
  s: ReplicationState,
  from: NodeId,
  { body, term }: LeaderMessage<{ readonly $case: string; readonly value: unknown }>,
): boolean {
  const since = recoveredIn(s.members.configuration.firstMembers);
  if (since === 0 || body === undefined) return false;
  const { firstMembers: there } = body.value as { readonly firstMembers?: string };
  const isMember = s.members.all.includes(from);
  const isEarlier = there === undefined ? !isMember && term > 0 && term < since : recoveredIn(there) < since;
  // A member may only be behind, and then gets the recovery from the leader.
  if (isEarlier && !isMember) s.ask({ type: "notice", what: "before-recovery", peer: from });
  return isEarlier;
}

/** Whether a sender's term shows a recovery since this member's last commit, which may then be abandoned. */
export function hasSkippedTerms(s: ReplicationState, term: number): boolean {
  return term - s.log.term(s.commit)! >= skippedMin * (s.options.termStep ?? 1);
}

/** A leader answers reads with an entry of its own term. A member that has committed another entry there must not serve them. */
export function hasCommittedOther({ commit, log, term }: ReplicationState, index: number): boolean {
  return index <= commit && log.term(commit)! < term;
}
