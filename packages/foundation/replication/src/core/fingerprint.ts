import type { Configuration } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { withoutGroupId } from "../legacy/birth.ts";

// The list of first members is a text: the founders, then the last recovery.

const separator = "; recovered in term ";

/** The list of first members of a group that was recovered in `term`. */
export function withRecovery(firstMembers: string | undefined, term: number): string {
  return `${withoutRecovery(firstMembers) ?? ""}${separator}${term}`;
}

/** The list of first members as it was when the group began. */
export function withoutRecovery(firstMembers: string | undefined): string | undefined {
  return firstMembers?.includes(separator) ? firstMembers.split(separator)[0] || undefined : firstMembers;
}

/** The term of the last recovery; 0 if there was none. */
export function recoveredIn(firstMembers: string | undefined): number {
  return firstMembers?.includes(separator) ? Number(firstMembers.split(separator)[1]) : 0;
}

/** The founders in a list of first members. */
export function foundersIn(firstMembers: string | undefined): string | undefined {
  const first = withoutRecovery(firstMembers);
  return first === undefined ? undefined : withoutGroupId(first);
}

/** The ids of the founders and members of a configuration. */
export function idsIn({ voters, outgoing, learners, firstMembers }: Configuration): NodeId[] {
  const founders = foundersIn(firstMembers)?.split(", ") ?? [];
  const members = [...voters, ...outgoing, ...learners].map(({ id }) => id);
  return [...new Set([...founders.map((text) => text.split(/[ ;]/)[0]!), ...members])];
}
