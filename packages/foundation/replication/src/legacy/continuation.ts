import type { NodeId } from "@coterie/ports";
import { isOnlyVoter } from "../core/membership/first-members.ts";
import type { LeaderMessage, ReplicationState } from "../core/replication-state.ts";

// In 1.x, restored voters that reached no other node continued from their copies, in later terms but with the same history id.
// They stored a *continuation*, which names the configuration in their copies. If the group had grown since that backup, there
// are two histories, and only the continuation tells them apart. So all messages of its side carry it, until an adoption.

type Message = LeaderMessage<unknown>;

/** Whether a message is from the other side of a continuation. */
export function isRival(s: ReplicationState, from: NodeId, message: Message, isLeader: boolean): boolean {
  if (s.continuation?.term === message.continuation?.term) return false;
  return isOlderCopy(s, message, isLeader) || (isLeader && isSucceededBy(s, from, message));
}

/** Whether the sender continues from a copy that is older than this member's promotion. */
function isOlderCopy(s: ReplicationState, message: Message, isLeader: boolean): boolean {
  if (message.continuation === undefined) return false;
  const { membersIndex, voters, term } = message.continuation;
  if (!s.members.isVoter(s.id) || s.members.changedAt <= membersIndex || voters.includes(s.id)) return false;
  // This member's hard state may lack a continuation that its log belongs to, so the log decides.
  if (s.log.last.term < term) return true;
  // Its own history may have reached that term too. A leader of that history would know of the promotion.
  if (!message.toNonVoter) return false;
  // Any other sender may only lag behind, and must be able to catch up with its leader.
  return isLeader || (s.continuation !== undefined && !(s.role === "leader" && message.term <= s.term));
}

/** Whether a leader is of the history that this member's copy has left. */
function isSucceededBy(
  s: ReplicationState,
  leader: NodeId,
  { term, continuation: theirs }: Message,
): boolean {
  const { id, members, continuation: own } = s;
  if (own === undefined || !own.voters.includes(id)) return false;
  if (term < own.term) return true;
  if (!members.lists(id, s.folder)) return false;
  if (isOnlyVoter(s) && members.changedAt === own.membersIndex) return true;
  // Other voters may have added that leader. But this member cannot have missed a later restore of its own folder.
  return s.log.last.term >= own.term && theirs?.restored.includes(id) === true && !members.isVoter(leader);
}

/** Called before this member enters the sender's term. Without the continuation, it would pass that term on to the later voters. */
export function takeContinuation(s: ReplicationState, { continuation: theirs }: Message): void {
  if (theirs === undefined || theirs.term <= (s.continuation?.term ?? 0)) return;
  s.continuation = theirs;
  s.persistence.stateChanged();
}
