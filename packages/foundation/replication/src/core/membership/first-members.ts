import type { NodeId } from "@coterie/ports";
import { foundersIn } from "../fingerprint.ts";
import { holdCharter } from "../folders/charter.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { noMembers } from "../replication-state.ts";

// Members that were started with different lists of first members would count different votes, and two members could lead the
// same term. So candidates send their list when they request votes, and a leader sends its list when it begins to replicate to
// a follower. Configurations carry the list to members that join later.

/** Whether another member's list of first members differs from this member's list. */
export function hasOtherFirstMembers(s: ReplicationState, there: string | undefined): there is string {
  if (there === undefined) return false;
  const [ours, theirs] = [foundersIn(s.members.configuration.firstMembers), foundersIn(there)];
  return ours !== undefined && theirs !== undefined && ours !== theirs;
}

export const isOnlyVoter = ({ members, id }: Pick<ReplicationState, "members" | "id">): boolean =>
  members.voters.length === 1 && members.voters[0] === id && members.outgoing.every((voter) => voter === id);

/**
 * Lets a node with an empty log join a group that has added it, whatever list of voters it was started with. `there` is the
 * sender's list of first members, if the message has it.
 */
export function joinIfMember(
  s: ReplicationState,
  from: NodeId,
  { introduction }: LeaderMessage<unknown>,
  there: string | undefined,
): void {
  if (!introduction?.added || s.log.lastIndex > 0 || !hasOtherFirstMembers(s, there)) return;
  s.hasJoined = true;
  s.givenMembers = noMembers;
  holdCharter(s, undefined);
  s.history.reset(noMembers);
  s.membersChanged();
  s.ask({ type: "notice", what: "joins", peer: from });
}
