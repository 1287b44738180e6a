import type { Consensus } from "@coterie/log-engine";
import type { GroupStatus } from "../cluster.ts";

/** This node's member of any replicated group. */
export type Group = Omit<Consensus<never, never, never, never>, "propose" | "read" | "openSession">;

/** The open groups of this node, by name. */
export type OpenGroups = ReadonlyMap<string, Group>;

/** The group whose state is the cluster's record. Each other group has the name of its service. */
export const recordGroup = "cluster";

export function statusOf(group: Group): GroupStatus {
  const status = group.status();
  const { leader, voters, learners, role, term, commitIndex, appliedIndex, lastIndex, snapshotIndex } =
    status;
  const isChanging = status.membersIndex > commitIndex || group.inspect().members.isJoint;
  const indexes = { commitIndex, appliedIndex, lastIndex, snapshotIndex };
  return { leader, voters, learners, isChanging, role, term, ...indexes };
}

export function statusOfAll(groups: OpenGroups): Record<string, GroupStatus> {
  return Object.fromEntries([...groups].map(([name, group]) => [name, statusOf(group)]));
}

/** Whether this node is still getting a vote back that the group needs. */
export function awaitsVote(group: Group): boolean {
  const { id, voters, isChanging } = { ...group.status(), ...statusOf(group) };
  if (voters.includes(id)) return isChanging || group.inspect().isUnconfirmed === true;
  // While a voter with a new disk catches up as a learner, the number of voters is even.
  return voters.length % 2 === 0;
}
