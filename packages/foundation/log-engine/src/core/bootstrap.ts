import type { NodeId } from "@coterie/ports";
import type { Bootstrap, Configuration, Member } from "../gen/log.ts";

/** The members at the first start of a group. */
export interface FirstMembers {
  readonly voters: readonly NodeId[];
  readonly witness?: NodeId | undefined;
  readonly priorities?: Readonly<Record<NodeId, number>> | undefined;
  readonly commitQuorum?: number | undefined;
  readonly weights?: readonly Readonly<Record<NodeId, number>>[] | undefined;
}

/** A member's weight, in the form that the configuration stores. */
export function weightOf(id: NodeId, weights: FirstMembers["weights"] = []): Pick<Member, "set" | "weight"> {
  const set = weights.findIndex((one) => Object.hasOwn(one, id));
  return set < 0 ? {} : { set, weight: weights[set]![id]! };
}

/**
 * The settings that decide which votes count, as readable text that must be the same on all members. Priorities are left out,
 * because they do not affect votes and may differ while members are restarted one by one.
 */
export function firstMembersOf({ voters, commitQuorum }: Configuration): string {
  const names = voters
    .map(({ id, witness, set, weight }) => {
      if (witness) return `${id} (witness)`;
      return set === undefined ? id : `${id} (weighs ${weight} in set ${set + 1})`;
    })
    .join(", ");
  return commitQuorum ? `${names}; ${commitQuorum} commit` : names;
}

/** The size of a `FirstEntry` without a state. */
export const firstEntryHeadBytes = 32;

/** The first record in a group's journal, which is written when this node starts for the first time. */
export function bootstrap(
  id: NodeId,
  {
    group,
    voters,
    witness,
    priorities = {},
    commitQuorum,
    weights,
  }: FirstMembers & { readonly group: string },
): Bootstrap {
  const members: Member[] = [...voters].sort().map((voter) => ({
    id: voter,
    address: "",
    ...(voter === witness ? { witness: true } : {}),
    ...(priorities[voter] ? { priority: priorities[voter] } : {}),
    ...weightOf(voter, weights),
  }));
  const quorum = commitQuorum === undefined || voters.length === 0 ? {} : { commitQuorum };
  const begins: Configuration = { voters: members, outgoing: [], learners: [], ...quorum };
  // A node that will be added learns the initial members from its first configuration.
  const configuration = voters.length === 0 ? begins : { ...begins, firstMembers: firstMembersOf(begins) };
  return { group, configuration, ...(id === witness ? { witness: true } : {}) };
}
