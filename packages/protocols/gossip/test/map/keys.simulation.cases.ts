import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createReplicatedMap } from "../../src/index.ts";

const worldOf = () =>
  new World({
    seed: 1,
    nodes: 3,
    start: (host, peers) => createReplicatedMap(host, { peers, codec: jsonCodec() }),
  });

test("a key with half a surrogate pair is refused, and does not reach another key's value", async (t) => {
  const world = worldOf();
  const key = "ab😀".slice(0, 3);
  await world.call("n1", async (map) => {
    await map.set(key.toWellFormed(), 1);
    await map.set("ab😀", 2);
    for (const call of ["get", "has", "version"] as const)
      t.throws(() => map[call](key), { code: "GOSSIP_OPTION" });
    await t.throwsAsync(map.set(key, 3), { code: "GOSSIP_OPTION" });
    await t.throwsAsync(map.delete(key), { code: "GOSSIP_OPTION" });
  });
  await world.runFor(3_000);
  for (const id of world.ids)
    t.deepEqual([world.node(id).get(key.toWellFormed()), world.node(id).size], [1, 2]);
});

test("no node keeps spreading a value that was overwritten", async (t) => {
  const world = worldOf();
  for (let i = 0; i < 30; i++) await world.call("n1", (map) => map.set("k", `${i}`.repeat(20_000)));
  // Besides the latest, a node keeps at most one packet of values.
  for (const id of world.ids) t.true(world.node(id).metrics().rumors_hot <= 4, id);
});

test("a small value is still spread after it was overwritten", async (t) => {
  const world = worldOf();
  // Otherwise a rumor may end because all nodes have it.
  world.partition(["n1"], ["n2", "n3"]);
  for (let i = 0; i < 3; i++) await world.call("n1", (map) => map.set("k", i));
  t.is(world.node("n1").metrics().rumors_hot, 3);
});

test("a node deletes a key that it has stored before its keyLengthMax was lowered", async (t) => {
  const limits = { n1: 256, n2: 256 };
  const world = new World({
    seed: 1,
    nodes: 2,
    start: (host, peers) =>
      createReplicatedMap(host, { peers, codec: jsonCodec(), keyLengthMax: limits[host.id] }),
  });
  await world.call("n1", (map) => map.set("long", 1));
  await world.runFor(3_000);
  limits.n2 = 2;
  world.crash("n2");
  world.start("n2");
  await world.call("n1", (map) => map.delete("long"));
  await world.runFor(5_000);
  t.deepEqual([world.node("n2").has("long"), world.warnings], [false, []]);
});
