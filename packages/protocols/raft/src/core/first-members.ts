import type { NodeId } from "@coterie/host";
import { tally } from "@coterie/log-engine";
import { isUnconfirmed } from "./disk-identity.ts";
import { withoutRecovery } from "./recovered-group.ts";
import type { ReplicationState } from "./replication-state.ts";

// Members that were started with different lists of first members would count different votes, and two members could lead the
// same term. So candidates send their list when they request votes, and a leader sends its list when it begins to replicate to
// a follower. Configurations carry the list to members that join later.

/** Whether another member's list of first members differs from this member's list. */
export function hasOtherFirstMembers(s: ReplicationState, there: string | undefined): there is string {
  const [ours, theirs] = [withoutRecovery(s.members.configuration.firstMembers), withoutRecovery(there)];
  return ours !== undefined && theirs !== undefined && ours !== theirs;
}

/**
 * Another member has rejected this member, because their lists of first members differ. `isInUse`: the other member's group
 * holds commands. Returns whether this node must stop.
 *
 * A candidate continues as long as the voters with the same list can elect it. A new member must not help to start a second
 * group if a group already holds data.
 */
export function mustStop(s: ReplicationState, refusedBy: NodeId, isInUse: boolean): boolean {
  s.disagreeing.add(refusedBy);
  const votes = new Map([...s.disagreeing].map((voter) => [voter, false]));
  return tally(s.members, votes) === "lost" || (isInUse && isUnconfirmed(s));
}
