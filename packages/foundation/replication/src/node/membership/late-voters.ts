import { type LeaderInspection, type Member, Members, reachedByQuorum } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

/**
 * The voters whose logs end before `index`, if `voters` have no quorum without them. With these voters, the group would commit
 * nothing until they have caught up, not even a change that undoes the last one.
 */
export function neededLateVoters(
  { id: self, matchIndex }: LeaderInspection,
  voters: readonly Member[],
  commitQuorum: number | undefined,
  index: number,
): NodeId[] {
  const quorum = commitQuorum ? { commitQuorum } : {};
  const members = new Members(0, { voters: [...voters], outgoing: [], learners: [], ...quorum });
  const late = members.voters.filter((id) => id !== self && matchIndex(id) < index);
  // `changeMembers` refuses a commit quorum that exceeds the voters.
  if ((commitQuorum ?? 0) > voters.length) return [];
  return reachedByQuorum(members, (id) => Number(!late.includes(id))) > 0 ? [] : late;
}

export function describeLate(
  { matchIndex }: LeaderInspection,
  late: readonly NodeId[],
  index: number,
): string {
  return late.map((id) => `${id} has not caught up: it has ${matchIndex(id)} of ${index} entries.`).join(" ");
}
