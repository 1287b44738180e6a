import type { ConsensusStatus } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Entry } from "../roster/copy.ts";

export interface StackStatus {
  /** All nodes that are not removed. `answers`: whether the node has answered this call. */
  readonly nodes: readonly (Readonly<Entry> & { readonly answers: boolean })[];
  /** The groups, and each shard. */
  readonly groups: readonly GroupStatus[];
}

export interface GroupStatus {
  readonly name: string;
  /** The leader of the highest term that a node has reported. */
  readonly leader: NodeId | null;
  /** Empty if no member has answered. */
  readonly members: readonly MemberStatus[];
  /** Set while a shard's members differ from these planned voters. */
  readonly movingTo?: readonly NodeId[];
}

export interface MemberStatus {
  readonly id: NodeId;
  /** `lost-vote`: a voter whose folder was emptied or restored, and does not count yet. `unknown`: it has not reported on this group. */
  readonly state: "voter" | "learner" | "lost-vote" | "unknown";
  /** How many committed entries it lacks. Undefined unless the leader hears from it. */
  readonly lag?: number;
}

/** What one node knows of one group. A program's own group may lack the optional fields. */
export interface GroupReport
  extends Pick<ConsensusStatus, "id" | "leader" | "voters" | "learners">,
    Partial<Pick<ConsensusStatus, "term" | "commitIndex" | "followers" | "lostDiskSeenBy">> {
  readonly group: string;
}
