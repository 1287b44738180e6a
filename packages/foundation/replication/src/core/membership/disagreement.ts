import { tally } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Introduction } from "../../gen/leader.ts";
import { isRival } from "../../legacy/continuation.ts";
import { foundersIn, recoveredIn } from "../fingerprint.ts";
import { hasOtherGroupId, logIdOf } from "../folders/charter.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { hasOtherFirstMembers, isOnlyVoter } from "./first-members.ts";

// Two groups with the same name have met. These functions only judge, and `LeaderCore` acts on their verdict.

/** Whether the sender has other first members (`there`) or another history. */
export function isFromAnotherGroup(
  s: ReplicationState,
  from: NodeId,
  message: LeaderMessage<unknown>,
  there: string | undefined,
  isLeader: boolean,
): boolean {
  // An unrecognized copy of a founder from before its group grew has the same id. But no one else can succeed the only voter.
  const isSucceeded = isLeader && s.role === "leader" && message.term >= s.term;
  const isFork = isSucceeded && s.options.marksFolder && isOnlyVoter(s) && s.members.changedAt <= s.commit;
  const { groupId = isLeader && message.term >= s.term ? message.charterId : undefined } = message;
  // A log that has no id has begun without a charter.
  const offered = message.introduction?.charter;
  const lacksCharter = offered !== undefined && !offered.adoption && s.log.lastIndex > 0 && !logIdOf(s);
  // A leader with this member's charter names it, and two leaders of one history never share a term.
  const named = message.groupId ?? message.charterId;
  const sharesTerm = message.term === s.term && (s.leader ?? from) !== from;
  const isUnrelated =
    isLeader &&
    s.charter !== undefined &&
    (named === undefined || sharesTerm) &&
    named !== (logIdOf(s) ?? named);
  const isOtherHistory =
    lacksCharter || isUnrelated || hasOtherGroupId(s, groupId) || isRival(s, from, message, isLeader);
  return isFork || isOtherHistory || hasOtherFirstMembers(s, there);
}

/** A message from another group. */
export interface Disagreement {
  readonly from: NodeId;
  /** The refusal of this member's own request, a leader's message, or any other. */
  readonly kind: "refusal" | "leader" | "other";
  /** The sender's list of first members, if the message has it. */
  readonly there: string | undefined;
  /** Whether the sender has a vote in a group that has begun. */
  readonly isInUse: boolean;
  readonly introduction: Introduction | undefined;
}

export interface Verdict {
  /** The founders of both groups. */
  readonly here: string;
  readonly there: string;
  readonly stops: boolean;
}

/**
 * A stranger must not stop a healthy group. So a leader stops only a member that belongs to its own group too, and that has no
 * other leader. A member that is refused for its founders continues as long as the other voters can elect it. But a founder stops if one of its voters
 * has a group with other founders, because its options are wrong.
 */
export function judgeDisagreement(
  s: Pick<ReplicationState, "id" | "members" | "disagreeing" | "leader" | "folder" | "log">,
  { from, kind, there, isInUse, introduction }: Disagreement,
): Verdict {
  const { id, members, leader } = s;
  const here = members.configuration.firstMembers;
  const founders = { here: foundersIn(here ?? there) ?? "", there: foundersIn(there ?? here) ?? "" };
  const isAlone = leader === null || isOnlyVoter(s);
  if (kind === "leader") {
    const { toVoter = false, added = false, refusedBy } = introduction ?? {};
    // The operator has chosen a recovered folder over all that know nothing of that recovery, and an adopted one over lost ones.
    const mayBeLate = s.folder.isAdopted && refusedBy !== s.folder.mark;
    const isChosen = mayBeLate || recoveredIn(here) > recoveredIn(there);
    return {
      ...founders,
      stops: isAlone && !isChosen && (toVoter || (added && !members.lists(id, s.folder))),
    };
  }
  // Voters with the same founders may be copies from an earlier history, which must give way themselves.
  const isOfOptions = kind === "refusal" && founders.here !== founders.there;
  if (!isOfOptions || leader !== null || !members.isVoter(from)) return { ...founders, stops: false };
  const refusals = new Map([...s.disagreeing.keys(), from].map((voter) => [voter, false]));
  return { ...founders, stops: tally(members, refusals) === "lost" || (isInUse && s.log.lastIndex === 0) };
}
