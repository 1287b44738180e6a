import { isChanging, awaitsVote as isUnlisted } from "@coterie/service-kit/internal";
import type { Group } from "@coterie/service-kit/internal/node";

/** The group whose state is the cluster's record. Each other group has the name of its service. */
export const recordGroup = "cluster";

/** Whether this node is still getting a vote, or must keep its vote until a change is complete. */
export function awaitsVote(group: Group): boolean {
  const { id, voters } = group.status();
  return isUnlisted(group) || (voters.includes(id) && isChanging(group));
}

export function addGroup(groups: Map<string, Group>, name: string, member: Group): void {
  groups.set(name, member);
  // The node logs its empty folder once, so it needs no warning from each group.
  member.on("lost-disk", () => {});
}
