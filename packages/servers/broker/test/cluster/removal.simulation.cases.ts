import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { Membership } from "../../src/node/cluster/membership.ts";

test("a leader that has just failed is removed through its successor", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 3,
    start: async (host, voters) => {
      const machine = stateMachine({ initial: {}, apply: () => null });
      const log = await createRaft(host, { group: "broker", voters, stateMachine: machine });
      return { log, membership: new Membership(host, log, { voters }, async () => {}) };
    },
  });
  await world.runFor(5_000);
  const { leader } = world.node("n1").log.status();
  const others = world.ids.filter((id) => id !== leader);
  world.crash(leader);
  t.is(await world.call(others[0], ({ membership }) => membership.remove(leader, {})), null);
  await world.runFor(500);
  t.deepEqual(world.node(others[0]).log.status().voters, others);
});
