import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaftGroups } from "../../src/index.ts";

test("in a group that has become quiet, a learner replaces a voter at once", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 4,
    start: async (host) => {
      const groups = await createRaftGroups(host, smallJournal);
      const voters = host.id === "n4" ? [] : ["n1", "n2", "n3"];
      return groups.open("g", { voters, stateMachine: new Registers() });
    },
  });
  const leader = () => world.ids.find((id) => world.node(id)?.status().role === "leader");
  t.true(await world.until(() => leader() !== undefined && world.node("n4") !== undefined, 10_000));
  const change = async (act) => {
    let ending = null;
    world.on(leader(), (node) =>
      act(node).then(
        () => (ending = "done"),
        (error) => (ending = error.message),
      ),
    );
    await world.until(() => ending, 30_000);
    t.is(ending, "done");
  };
  await change((node) => node.addLearner("n4"));
  await world.runFor(60_000);
  t.true(world.node(leader()).inspect().isQuiet);
  const began = world.now;
  const leaving = ["n1", "n2", "n3"].find((id) => id !== leader());
  await change((node) => node.replace(leaving, "n4"));
  t.true(world.now - began < 1_000, `${world.now - began} ms`);
  t.true(world.node(leader()).status().voters.includes("n4"));
});
