import { simulatedAddress, World } from "@coterie/simulation";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { createStack } from "../src/index.ts";

test("a founder that knows a leader passes its voters again, until it has applied an entry", async (t) => {
  const given = [];
  const status = { leader: "n1", voters: ["n1"], learners: [], appliedIndex: 0 };
  const group = { on() {}, status: () => status };
  const parts = { first: (part) => part.group("first", async (voters) => given.push(voters) && group) };
  const addresses = { n1: simulatedAddress("n1") };
  const start = (host) =>
    createStack(host, { name: "app", rpc: createRpc(host), addresses, founds: true, parts });
  const world = new World({ seed: 1, nodes: 1, start });
  for (const appliedIndex of [0, 1, 1]) {
    status.appliedIndex = appliedIndex;
    await world.runFor(5_000);
    world.crash("n1", "process");
    world.start("n1");
  }
  t.deepEqual(given, [["n1"], ["n1"], []]);
});
