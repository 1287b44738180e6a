import type { NodeId } from "@coterie/host";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";

// After a forced recovery, the lost members may return and elect a leader among themselves. That leader would overwrite what
// the recovered group has committed. So the recovery appends its term to the group's list of first members. Candidates and new
// leaders send that list, which shows whether their log includes the recovery.

/** Whether a message must be ignored, because the sender's log is from before the group's last recovery. */
export function isFromBeforeRecovery(
  s: ReplicationState,
  from: NodeId,
  { body, term }: LeaderMessage<{ readonly $case: string; readonly value: unknown }>,
): boolean {
  const since = recoveredIn(s.members.configuration.firstMembers);
  // A member with a new folder greets the others before it has the log.
  if (since === 0 || body === undefined || body.$case.startsWith("greeting")) return false;
  const { firstMembers: there } = body.value as { readonly firstMembers?: string };
  const isMember = s.members.all.includes(from);
  const isEarlier = there === undefined ? !isMember && term > 0 && term < since : recoveredIn(there) < since;
  // A member may only be behind, and then gets the recovery from the leader.
  if (isEarlier && !isMember)
    s.ask({ type: "stranger", reason: "before-recovery", to: from, isFromBeforeRecovery: true });
  return isEarlier;
}
