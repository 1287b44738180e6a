import type { NodeId } from "@coterie/ports";
import type { Consensus } from "../consensus.ts";
import type { LogStatus } from "../replicated-log.ts";

interface Log {
  status(): LogStatus;
}

type AnyConsensus = Consensus<never, never, never, never>;

/** A log whose members can be changed. A caller's own implementation may lack the optional methods. */
export type Changeable = Pick<
  AnyConsensus,
  "status" | "replace" | "addLearner" | "promote" | "remove" | "transferLeadership"
> &
  Partial<Pick<AnyConsensus, "inspect" | "destroy" | "metrics">>;

/** The voters of a group; undefined if the log does not report them. */
export function votersOf(log: Log): readonly NodeId[] | undefined {
  return (log.status() as Partial<ReturnType<Changeable["status"]>>).voters;
}

/** Whether this node is a voter. A node that has missed its removal still has the old members in its log. */
export function isVoter(log: Log, id: NodeId): boolean {
  const { voters, isRemoved } = log.status() as Partial<ReturnType<Changeable["status"]>>;
  return !isRemoved && (voters?.includes(id) ?? true);
}

/** The log index of the latest membership change; null until it is committed, undefined if the log does not report it. */
export function settledAt(log: Changeable): number | null | undefined {
  if (!log.inspect) return undefined;
  const { members, commitIndex } = log.inspect();
  return (members.isJoint && !members.isRenewing) || members.changedAt > commitIndex
    ? null
    : members.changedAt;
}

/** The next member to remove; undefined if there is none, or if the replacement is not a learner yet. */
export function nextToLeave(log: Changeable, planned: readonly NodeId[]): NodeId | undefined {
  const { voters, learners } = log.status();
  const joining = planned.find((id) => !voters.includes(id));
  if (joining !== undefined && !learners.includes(joining)) return undefined;
  return voters.find((id) => !planned.includes(id));
}

/** The members, as reported by one of them. */
export interface ReportedMembers {
  readonly voters: readonly NodeId[];
  readonly learners?: readonly NodeId[] | undefined;
  /** The log index of the latest membership change; null until it is committed, undefined if it is not reported. */
  readonly settled?: number | null | undefined;
}

/** Whether the other members have removed this member. `membersIndex` is the last membership change in the member's own log. */
export function hasLeft(id: NodeId, membersIndex: number | undefined, reported: ReportedMembers): boolean {
  const { voters, learners, settled } = reported;
  // The leader may promote a learner at any time, and then relies on what the learner has acknowledged.
  if (voters.length === 0 || voters.includes(id) || learners?.includes(id)) return false;
  if (settled === undefined || membersIndex === undefined) return true;
  return settled !== null && settled >= membersIndex;
}

export function isChangeable(log: Log): log is Changeable {
  return votersOf(log) !== undefined && "replace" in log && "transferLeadership" in log;
}
