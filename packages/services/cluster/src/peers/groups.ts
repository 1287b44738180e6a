import { type Group, statusOf } from "@coterie/server-shell/internal";

/** The group whose state is the cluster's record. Each other group has the name of its service. */
export const recordGroup = "cluster";

/** Whether this node is still getting a vote back that the group needs. */
export function awaitsVote(group: Group): boolean {
  const { id, voters, isChanging } = { ...group.status(), ...statusOf(group) };
  if (voters.includes(id)) return isChanging || group.inspect().isUnconfirmed === true;
  // While a voter with a new disk catches up as a learner, the number of voters is even.
  return voters.length % 2 === 0;
}

export function addGroup(groups: Map<string, Group>, name: string, member: Group): void {
  groups.set(name, member);
  // The leader restores the vote of a member with an empty disk, so the member's own advice to the operator is not needed.
  member.on("lost-disk", () => {});
}
