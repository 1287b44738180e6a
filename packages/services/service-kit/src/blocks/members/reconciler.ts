// The only file outside the consensus packages that changes a group's members. Its callers are policies, which say who should vote.

import type { ChangeOptions, Consensus } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

/** What is needed of a group's member to change the members. A user's own log may lack `inspect`. */
export type ChangeableGroup = Pick<Member, "status" | "addLearner" | "promote" | "remove" | "replace"> &
  Partial<Pick<Member, "changeMembers" | "inspect">>;
type Member = Consensus<never, never, never, never>;

/** One change of a group's members. */
export type MemberChange =
  /** `add` adds a learner. */
  | { readonly type: "add" | "promote" | "remove"; readonly node: NodeId }
  /** `joining` catches up first. */
  | { readonly type: "replace"; readonly leaving: NodeId; readonly joining: NodeId }
  /** By default, all other members become learners. */
  | { readonly type: "voters"; readonly voters: readonly NodeId[]; readonly learners?: readonly NodeId[] };

export interface MemberChangeOptions extends ChangeOptions {
  /** The address of a node that joins, unless the members find it by other means. */
  readonly addressOf?: ((id: NodeId) => string | undefined) | undefined;
}

/** Makes a change on the leader. Resolves once it is committed. Throws what the group's `changeMembers` throws. */
export function changeMembers(
  group: ChangeableGroup,
  change: MemberChange,
  { addressOf = () => undefined, ...wait }: MemberChangeOptions = {},
): Promise<void> {
  // A policy decides as the leader, so a later leader must not carry out its change.
  const here: ChangeOptions = { ...wait, leaderOnly: true };
  switch (change.type) {
    case "add":
      return group.addLearner(change.node, addressOf(change.node), wait);
    case "promote":
      return group.promote(change.node, wait);
    case "remove":
      return group.remove(change.node, here);
    case "replace":
      return group.replace(change.leaving, change.joining, addressOf(change.joining), here);
    case "voters": {
      const status = group.status();
      const before = [...status.voters, ...status.learners];
      const { voters, learners = before.filter((id) => !voters.includes(id)) } = change;
      const added = voters.flatMap((id) => (before.includes(id) ? [] : [[id, addressOf(id) ?? ""]]));
      const addresses = added.length > 0 && { addresses: Object.fromEntries(added) };
      return group.changeMembers!({ voters, learners, ...addresses, expect: status.membersIndex }, wait);
    }
  }
}

/** Says who should be a member of a group. */
export interface MemberPolicy<Change extends MemberChange = MemberChange>
  extends Pick<MemberChangeOptions, "addressOf" | "timeoutMs"> {
  /** The next change; undefined if none is needed. Called on the leader, while no other change is under way. */
  next(): Change | undefined | Promise<Change | undefined>;
  /** The time limit of one change, if it differs from `timeoutMs`. */
  timeoutOf?(change: Change): number | undefined;
  /** Called when a change is committed or, with `error`, has failed. The next step asks the policy again. */
  ended?(change: Change, error?: Error): unknown;
}

/** Brings a group's members closer to what a policy wants, one change at a time, while this node is the leader. */
export class Reconciler<Change extends MemberChange = MemberChange> {
  readonly #group: ChangeableGroup;
  readonly #policy: MemberPolicy<Change>;
  #isStepping = false;

  constructor(group: ChangeableGroup, policy: MemberPolicy<Change>) {
    this.#group = group;
    this.#policy = policy;
  }

  /** Makes the next change, if it is this node's turn. Call it regularly. Throws only what the policy throws. */
  async step(): Promise<void> {
    const [group, policy] = [this.#group, this.#policy];
    if (this.#isStepping || group.status().role !== "leader" || isChanging(group)) return;
    this.#isStepping = true;
    try {
      const answer = policy.next();
      const change = answer instanceof Promise ? await answer : answer;
      if (change === undefined) return;
      const timeoutMs = policy.timeoutOf?.(change) ?? policy.timeoutMs;
      await changeMembers(group, change, { timeoutMs, addressOf: policy.addressOf }).then(
        () => policy.ended?.(change),
        (error: Error) => policy.ended?.(change, error),
      );
    } finally {
      this.#isStepping = false;
    }
  }
}

/** Whether a change of the members has begun and is not complete. That includes listing this member's own folder. */
export function isChanging(group: Pick<ChangeableGroup, "status" | "inspect">): boolean {
  const { membersIndex, commitIndex } = group.status();
  const view = group.inspect?.();
  return membersIndex > commitIndex || view?.members.isJoint === true || view?.isUnconfirmed === true;
}

/** Whether this member's folder may belong to a voter, but does not count yet. The leader lists it by itself. */
export function awaitsVote(member: Pick<Member, "status" | "inspect">): boolean {
  const { voters, isRestoring } = member.status();
  // An empty folder knows no members, and a copy may know outdated ones.
  return voters.length === 0 || isRestoring === true || member.inspect().isUnconfirmed === true;
}
