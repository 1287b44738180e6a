import type { Suite } from "@coterie/simulation";
import { allKeys } from "../src/core/key-range.ts";
import type { Shards } from "../src/node/shards/shards.ts";
import { groupsInvariants } from "./groups-invariants.ts";
import type { Member } from "./member.ts";
import { faults, groups, type Move, withMoves } from "./moves.ts";
import { type Call, suite as store } from "./store.suite.ts";

/** The same promises as those of one group, while keys move between three. */
export const suite: Suite<Member, Call | Move> = {
  name: "store-groups",
  nodes: store.nodes,
  node: store.node,
  heals: "all",
  settings: { groups: [groups], replicas: [0, 3], roams: [0, 1] },
  faults,
  workload: withMoves(store.workload, ["", "lease/3", "list/a", "list/b", "list/b\0", "list/c"]),
  isChief: ({ store: { base }, states }) =>
    states().some((state) => state?.migration !== undefined) || base.status().leader === base.status().id,
  invariants: groupsInvariants,
  // In the end no key is on its way or has outlived its lease, and all hold the same that hold a group, and have told everything.
  converged: (members) => members.every((member) => isSettled(member, members) && hasItsVotes(member)),
};

/** Every voter gets its vote back, also after its folder was replaced. */
function hasItsVotes({ store }: Member): boolean {
  if (store.base.isRemote) return true;
  return (store.base as Shards).all.every(({ log }) => {
    const view = log?.inspect?.();
    return !(view?.isUnconfirmed && view.leader !== null && view.members.isVoter(view.id));
  });
}

function isSettled({ states, told }: Member, members: readonly Member[]): boolean {
  const last = told.at(-1);
  const toldUpTo = last === undefined ? 0 : "revision" in last ? last.revision : last.beginsBehind;
  // A client has no state, and must have been told what a member holds.
  const held = states().length > 0 ? states() : members.find((one) => one.states().length > 0)!.states();
  return held.every((state, i) => {
    const digests = new Set(members.flatMap((member) => member.states()[i]?.keyspace.digest ?? []));
    if (digests.size !== 1) return false;
    if (state === undefined) return true;
    const isOver = !state.migration && state.leases.size === 0;
    const keys = [...state.keyspace.in(allKeys)];
    return isOver && keys.every(({ revision, lease }) => revision <= toldUpTo && lease === 0);
  });
}
