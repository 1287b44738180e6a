import type { NodeId } from "@coterie/ports";
import { reachedByFolders } from "../folders/counting.ts";
import type { ReplicationState } from "../replication-state.ts";
import { isOverdue } from "../timeouts.ts";

/** What a leader knows about a member, which may be the leader itself. */
export interface FollowerStatus {
  /** The latest heartbeat round that the leader has begun. */
  readonly sentRound: number;
  /** The latest heartbeat round that both the member and a quorum have responded to. */
  readonly answeredRound: number;
  /** Identifies the snapshot transfer that is queued or running, if the member responds. */
  readonly transfer: number | undefined;
}

export function followerStatus(s: ReplicationState, id: NodeId): FollowerStatus {
  const roundOf = (member: NodeId): number =>
    member === s.id ? s.reads.round : (s.progress.get(member)?.round ?? 0);
  const progress = s.progress.get(id);
  const receives = progress?.state === "snapshot" && !isOverdue(s, "response", id, progress.lastContact);
  return {
    sentRound: s.reads.round,
    answeredRound: Math.min(roundOf(id), reachedByFolders(s, roundOf)),
    transfer: receives ? progress.transfers : undefined,
  };
}
