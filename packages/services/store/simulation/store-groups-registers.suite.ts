import type { RegisterCall, Suite } from "@coterie/simulation";
import { groupsInvariants } from "./groups-invariants.ts";
import type { Member } from "./member.ts";
import { faults, groups, type Move, withMoves } from "./moves.ts";
import { suite as store } from "./store-registers.suite.ts";

const { workload } = store;

/** Each key is linearizable while it moves between groups, also where it is read as one of a range. */
export const suite: Suite<Member, RegisterCall | Move> = {
  name: "store-groups-registers",
  nodes: store.nodes,
  node: store.node,
  settings: { groups: [groups], replicas: [0, 3], roams: [0, 1] },
  faults,
  workload: withMoves(
    {
      ...workload,
      async perform(member, call, wait) {
        if (call.op !== "get" || call.key === "k1") return workload.perform(member, call, wait);
        const { entries } = await member.store.range({ prefix: "k" }, wait);
        const found = entries.find(({ key }) => key === call.key);
        return found ? Number(found.value) : null;
      },
    },
    ["", "k2", "k2\0", "k3"],
  ),
  invariants: groupsInvariants,
};
