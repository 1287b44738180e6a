import type { NodeId } from "@coterie/ports";
import type { OtherPriorities, ReplicationState } from "../replication-state.ts";

// Until the members first change, each founder has the priorities from its own options. If those differ, the founders may take
// the leadership from each other for ever. So a leader names its priorities when it hands over to a voter that it prefers.

function describe({ members }: ReplicationState): string {
  const ids = members.voters.filter((id) => members.priority(id) !== 0).sort();
  return ids.map((id) => `${id}: ${members.priority(id)}`).join(", ");
}

/** A leader's part of the request to campaign. */
export function prioritiesFor(s: ReplicationState, to: NodeId): { readonly priorities?: string } {
  const { members } = s;
  return members.index === 0 && members.priority(to) > members.priority(s.id)
    ? { priorities: describe(s) }
    : {};
}

/** Called on the successor. A difference matters only if this member would pass the leadership on. */
export function comparePriorities(s: ReplicationState, leader: NodeId, there: string | undefined): void {
  if (there === undefined || s.members.index > 0 || s.members.prioritiesAbove(s.id) === 0) return;
  const here = describe(s);
  if (here !== there) s.otherPriorities = { leader, here, there };
}

/** The difference that this member has found, until a configuration in the log gives all members the same priorities. */
export function otherPrioritiesOf(s: ReplicationState): OtherPriorities | undefined {
  return s.members.index === 0 ? s.otherPriorities : undefined;
}
