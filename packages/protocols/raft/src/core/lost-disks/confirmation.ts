import type { NodeId } from "@coterie/host";
import { type Members, type Quorum, reachedByQuorum, tally, votersExcept } from "@coterie/log-engine";
import type { LogEnd } from "./disk-identity.ts";
import { goesAsFar } from "./restored-folder.ts";

/** A voter's reply that it knows no other folder of this member. */
export interface Welcome {
  /** The voter was unconfirmed when it replied, and it and this member are not both founders. */
  readonly isUnsure: boolean;
  /** The voter had seen an election when it replied. */
  readonly hasBegun: boolean;
  /** The floor that the welcome names, if this member has not stored that entry. */
  readonly missingFloor: LogEnd | undefined;
}

/** Which voters have welcomed a member's folder. */
export interface WelcomeFacts {
  readonly id: NodeId;
  readonly members: Members;
  /** Only from the other voters of `members`. */
  readonly welcomes: ReadonlyMap<NodeId, Welcome>;
}

/** What else a member with a new folder knows. */
export interface ConfirmationContext {
  /** The time to wait for the replies of all voters is over. */
  readonly hasWaited: boolean;
  /** A voter knows an earlier folder of this member. */
  readonly isRefused: boolean;
  /** A voter's host refuses this founder, and may have the group's data. */
  readonly isRefusedFounder: boolean;
  readonly needsAllFounders: boolean;
  readonly hasLeader: boolean;
  /** The member has received entries or a snapshot, so it does not begin the group. */
  readonly hasLog: boolean;
}

export type Confirmation =
  | { readonly kind: "wait" }
  /** The welcomes suffice once the log has the floor. Until then, the member may vote for a candidate that has it. */
  | { readonly kind: "catchUp"; readonly floor: LogEnd }
  | { readonly kind: "confirm" };

/**
 * The voters whose welcomes count.
 *
 * An unconfirmed node may itself have been emptied, and then knows neither marks nor a floor. So its welcome counts only where no
 * other one can be had: between two founders, and from a voter that a joint configuration brings in. With a small
 * `commitQuorum`, the old voters can end that configuration without the new ones, which the next election needs. Only in such a
 * group do these welcomes also count once the other welcomes make a commit quorum. INTERNALS.md gives the argument and its limit.
 */
export function countedWelcomes({ members, welcomes }: WelcomeFacts): NodeId[] {
  const isSure = (voter: NodeId): boolean => welcomes.get(voter)?.isUnsure === false;
  const isIncoming = (voter: NodeId): boolean => members.isJoint && !members.outgoing.includes(voter);
  const established = establishedVoters(members);
  const doAllCount =
    established.commitQuorum !== undefined &&
    reachedByQuorum(established, (voter) => Number(isSure(voter))) > 0;
  return [...welcomes.keys()].filter((voter) => doAllCount || isSure(voter) || isIncoming(voter));
}

/**
 * Decides whether the welcomes suffice to confirm a new folder.
 *
 * For example, one of three voters has a new folder. Two welcomes confirm it at once. A single welcome confirms it only after the
 * wait, and only if the third voter has not refused it, because that voter may know an earlier folder.
 */
export function confirmationOf(facts: WelcomeFacts, context: ConfirmationContext): Confirmation {
  const mayStopWaiting = isWelcomedByAll(facts) || (context.hasWaited && !context.isRefused);
  if (!mayStopWaiting || waitsForFounders(facts, context) || context.isRefusedFounder)
    return { kind: "wait" };
  const counted = countedWelcomes(facts);
  // With weights, this member alone may be a quorum of a configuration from before its removal.
  const isSoleVoter = votersExcept(facts.members, facts.id).length === 0;
  if (counted.length === 0 && context.hasLog && !isSoleVoter) return { kind: "wait" };
  const votes = new Map([facts.id, ...counted].map((voter) => [voter, true]));
  if (tally(facts.members, votes) !== "won") return { kind: "wait" };
  // A floor applies even if its welcome does not count.
  const floors = [...facts.welcomes.values()].flatMap(({ missingFloor }) => missingFloor ?? []);
  const floor = floors.find((one) => floors.every((other) => goesAsFar(one, other)));
  return floor === undefined ? { kind: "confirm" } : { kind: "catchUp", floor };
}

/** False for a member that knows no voters yet. */
export function isWelcomedByAll({ id, members, welcomes }: WelcomeFacts): boolean {
  return members.voters.length > 0 && votersExcept(members, id).every((voter) => welcomes.has(voter));
}

/** A founder that does not reply may have the data. One that has seen an election may have removed the others since. */
export function waitsForFounders(
  facts: WelcomeFacts,
  { needsAllFounders, hasLeader }: Pick<ConfirmationContext, "needsAllFounders" | "hasLeader">,
): boolean {
  if (!needsAllFounders || hasLeader) return false;
  return !isWelcomedByAll(facts) || [...facts.welcomes.values()].some(({ hasBegun }) => hasBegun);
}

/** The voters without those that a joint configuration brings in, which may all be waiting to be confirmed. */
function establishedVoters(members: Members): Quorum {
  const { outgoing: voters, outgoingCommitQuorum: commitQuorum } = members;
  return members.isJoint ? { voters, outgoing: [], commitQuorum } : members;
}
