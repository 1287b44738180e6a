import type { NodeId } from "@coterie/host";
import type { Members } from "@coterie/log-engine";
import type { Continuation, GreetingAnswer } from "../../gen/leader.ts";
import { becomeFollower } from "../leadership.ts";
import { hasOtherFirstMembers, hasOtherGroupId, isOnlyVoter } from "../membership/first-members.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { isUnconfirmed } from "./disk-identity.ts";

// Restored voters that reach no other node continue from their copies. But their group may have grown since the backup, and
// their skipped terms would outrank its history. So they store a *continuation*, which names the configuration in their copies.
// All their messages carry it, and so do those of each member that follows them.
//
// A voter that was promoted after that configuration ignores these messages, unless its own log has the continuation. If it
// leads, it sends a notice, which stops the restored voters. INTERNALS.md has a table of the scenes.

type Message = LeaderMessage<{ readonly $case: string; readonly value: unknown }>;

/** What a member knows about itself when it gets a message with a continuation. */
export interface Receiver {
  readonly id: NodeId;
  readonly members: Pick<Members, "index" | "isVoter">;
  readonly isRestored: boolean;
  readonly leads: boolean;
  readonly term: number;
  /** The term of its last entry. */
  readonly lastTerm: number;
  readonly own: Continuation | undefined;
}

/** What that message says about its sender. */
export interface Sender extends Pick<Message, "term" | "newborn" | "toNonVoter"> {
  readonly continuation: Continuation;
  readonly leads: boolean;
}

/** Whether the sender's history continues from a copy that is older than the receiver's promotion, and is not the receiver's own. */
export function isOlderCopy(receiver: Receiver, sender: Sender): boolean {
  const { id, members, own } = receiver;
  const { membersIndex, voters, term } = sender.continuation;
  const wasPromoted = members.isVoter(id) && members.index > membersIndex && !voters.includes(id);
  if (!wasPromoted || own?.term === term) return false;
  // Two restored members compare their logs, whatever their histories.
  if (receiver.isRestored && sender.newborn) return false;
  // The receiver's hard state may lack a continuation that its log belongs to, so the log decides.
  if (receiver.lastTerm < term) return true;
  // The receiver's own history may have reached that term too. A leader of this history would know of the promotion.
  if (!sender.toNonVoter) return false;
  if (sender.leads) return true;
  // Any other sender may only lag behind. It must be able to ask for a report, and to catch up with its leader.
  const catchesUp = sender.newborn || (receiver.leads && sender.term <= receiver.term);
  return own !== undefined && !catchesUp;
}

/** Called on a restored voter that goes on from `members`. No later entry of its history has a term below `term`. */
export function beginContinuation(
  s: ReplicationState,
  members: Members,
  restored: NodeId[],
  term: number,
): void {
  const voters = members.all.filter((id) => members.isVoter(id));
  store(s, { membersIndex: members.index, voters, restored, term });
}

function store(s: ReplicationState, continuation: Continuation): void {
  s.continuation = continuation;
  s.persistence.stateChanged();
}

/** Handles a message from the other side of a continuation. Returns false for any other message. */
export function onRivalMessage(
  s: ReplicationState,
  from: NodeId,
  message: Message,
  isLeader: boolean,
): boolean {
  const { id, members, continuation: own } = s;
  const { continuation: theirs, toNonVoter, newborn, groupId, term, body } = message;
  if (own === undefined && theirs === undefined) return false;
  const { firstMembers, ignoredTerm } = body!.value as Partial<GreetingAnswer>;
  if (hasOtherFirstMembers(s, firstMembers) || hasOtherGroupId(s, groupId)) return false;
  if (ignoredTerm !== undefined) {
    // A voter that was promoted in this history may belong to its healthy majority.
    if (ignoredTerm === own?.term && (own.voters.includes(id) || !members.isVoter(id))) stop(s, from);
    return true;
  }
  const isRestored = Boolean(s.identity?.copies?.restored);
  const leads = s.role === "leader";
  const receiver = { id, members, isRestored, leads, term: s.term, lastTerm: s.log.last.term, own };
  if (theirs && isOlderCopy(receiver, { continuation: theirs, leads: isLeader, term, newborn, toNonVoter })) {
    s.ask({ type: "stranger", oldCopy: "ignored", to: from });
    const notice = { mark: s.identity?.mark ?? 1, stranger: false, ignoredTerm: theirs.term };
    if (leads) s.send(from, { $case: "greetingAnswer", value: notice });
    return true;
  }
  if (!isLeader || term < s.term || !isSucceededBy(s, from, theirs)) return false;
  stop(s, from);
  return true;
}

/** Whether a leader is of the history that this member's copy has left. Its term may be too high for it to notice that itself. */
function isSucceededBy(s: ReplicationState, leader: NodeId, theirs: Continuation | undefined): boolean {
  const { id, members, continuation: own } = s;
  if (own === undefined || theirs?.term === own.term || isUnconfirmed(s)) return false;
  if (isOnlyVoter(s) && members.index === own.membersIndex) return true;
  // Other voters may have added that leader. But this member cannot have missed a later restore of its own folder.
  const hasContinued = own.voters.includes(id) && s.log.last.term >= own.term;
  return hasContinued && theirs?.restored.includes(id) === true && !members.isVoter(leader);
}

/** Stores the stop first. Otherwise each restart would acknowledge more writes until the next notice arrives. */
function stop(s: ReplicationState, leader: NodeId): void {
  if (s.stoppedBy !== undefined) return;
  s.stoppedBy = leader;
  s.wasStopped = true;
  s.persistence.stateChanged();
  becomeFollower(s, s.term, null);
}

/** Called when the hard state is durable. */
export function finishStop(s: ReplicationState): void {
  if (s.stoppedBy !== undefined)
    s.ask({ type: "stranger", oldCopy: "stopped", to: s.stoppedBy, divergedAt: s.commit });
}

/**
 * Called when a message names a later term. This member may enter that term, or campaign above it. Without the sender's
 * continuation, it would pass the term on to the later voters.
 */
export function takeContinuationWithTerm(
  s: ReplicationState,
  from: NodeId,
  { continuation: theirs }: Message,
): void {
  const { id, members, continuation: own } = s;
  if (theirs === undefined || theirs.term <= s.log.last.term || theirs.term === own?.term) return;
  // A sender that is no voter here may be of the history that this member's own copy has left.
  if (own?.voters.includes(id) && !members.isVoter(from)) return;
  const hasMovedOn = members.isVoter(id) && members.index > theirs.membersIndex && !isUnconfirmed(s);
  if (!hasMovedOn) store(s, theirs);
}

/** Called after a leader's message. A log that ends in this leader's term belongs to the leader's history. */
export function takeLeadersContinuation(s: ReplicationState, { continuation }: Message): void {
  if (continuation === undefined || continuation.term === s.continuation?.term) return;
  if (s.log.last.term === s.term) store(s, continuation);
}
