import { sets, simulate, simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { openStore, type Store } from "../src/store.ts";

test("a removal reaches a node that was down, and survives a crash of all nodes", async (t) => {
  const world = new World<Store>({
    seed: 1,
    nodes: 3,
    start: (host, nodes) => openStore(host, nodes.map(simulatedAddress)),
  });
  for (const value of ["milk", "tea"]) await world.call("n1", (store) => store.add("cart", value));
  world.crash("n1");
  await world.call("n2", (store) => store.remove("cart", "milk"));
  for (const id of ["n2", "n3"]) world.crash(id);
  for (const id of world.ids) world.start(id);
  for (const id of world.ids) t.deepEqual(await world.call(id, (store) => store.values("cart")), ["tea"]);
});

test("the same faults cause a stale read with quorums of one, and none with quorums of two [slow]", async (t) => {
  const run = (quorum: number) =>
    simulate({
      name: "dynamo",
      nodes: 5,
      node: (host, nodes) => openStore(host, nodes.map(simulatedAddress), quorum),
      workload: sets<Store>({
        add: (store, key, value, wait) => store.add(key, value, wait),
        read: (store, key, wait) => store.values(key, wait),
      }),
      heals: "all",
      seed: 1,
    });
  t.regex((await run(1)).violation?.message ?? "", /a later read, does not contain it/);
  const { ok, story } = await run(2);
  t.true(ok, story);
});
