// Several nodes leave at once, and the remaining nodes serve all keys.
import test from "ava";
import { Table } from "../../simulation/table.ts";
import { identifierOf } from "../../src/core/identifiers.ts";

const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);

async function filled(options) {
  const table = new Table({ seed: 1, first: options.nodes, repairIntervalMs: 30_000, ...options });
  await table.world.runFor(options.geometry === "ring" ? 15_000 : 2_000);
  await table.ask("n1", (node) => Promise.all(keys.map((key) => node.put(key, 1))));
  const ring = table.world.ids.toSorted((one, other) => identifierOf(one) - identifierOf(other));
  return { table, world: table.world, ring };
}

/** Calls `leave()` on all nodes at once, and waits for them. `left` is called when a call has resolved. */
async function leave(world, ids, left = () => {}) {
  let count = 0;
  for (const id of ids) world.on(id, (node) => void node.leave().then(() => [count++, left(id)]));
  return world.until(() => count === ids.length, 20_000);
}

const read = async (table, id) => [
  ...new Set(
    await table.ask(id, (node) => Promise.all(keys.map(async (key) => (await node.get(key)).value))),
  ),
];

for (const copies of [1, 3])
  test(`a ring with ${copies} copies keeps all keys when seven neighbours leave, and then stop together`, async (t) => {
    const { table, world, ring } = await filled({ geometry: "ring", nodes: 12, copies });
    const [leavers, staying] = [ring.slice(0, 7), ring.slice(7)];
    t.true(await leave(world, leavers));
    for (const id of leavers) world.crash(id);
    await world.runFor(15_000);
    t.deepEqual(await read(table, staying[0]), [1]);
    t.is(
      staying.reduce((sum, id) => sum + world.node(id).metrics().entries, 0),
      copies * keys.length,
    );
  });

test("a ring stays available when every other node leaves, although most of them were not neighbours", async (t) => {
  const { table, world, ring } = await filled({ geometry: "ring", nodes: 16, copies: 2 });
  const leavers = ring.filter((_, i) => i % 2 === 1 || i === 2);
  t.true(await leave(world, leavers));
  for (const id of leavers) world.crash(id);
  await world.runFor(30_000);
  t.deepEqual(await read(table, ring[0]), [1]);
});

test("if all nodes of a ring leave, each call resolves before the ring misses a node", async (t) => {
  const { world, ring } = await filled({ geometry: "ring", nodes: 12 });
  const began = world.now;
  t.true(await leave(world, ring, (id) => world.at(world.now + 1, () => world.crash(id))));
  t.true(world.now - began < 1_000);
});

for (const order of ["before", "after"])
  test(`a table with five copies goes on with two nodes, if the others leave ${order} they are removed`, async (t) => {
    const { table, world } = await filled({ nodes: 6, first: 5, copies: 5 });
    const leavers = ["n3", "n4", "n5"];
    if (order === "after") for (const id of leavers) table.remove(id, 0);
    t.true(await leave(world, leavers));
    for (const id of leavers) table.fail(id);
    await world.runFor(2_000);
    // n6 is a client.
    for (const id of ["n1", "n6"]) t.deepEqual(await read(table, id), [1]);
    t.is((await table.ask("n2", (node) => node.put("k", 2))).holders.length, 2);
  });

test("failures do not lower the quorum of five copies, but acceptLoss() does", async (t) => {
  const { table, world } = await filled({ nodes: 5, copies: 5 });
  for (const id of ["n3", "n4", "n5"]) table.fail(id);
  await world.runFor(5_000);
  await t.throwsAsync(
    table.ask("n1", (node) => node.get("k1", { timeoutMs: 1_000 })),
    { code: "DHT_TOO_FEW_HOLDERS" },
  );
  await table.ask("n1", (node) => node.acceptLoss());
  t.deepEqual(await read(table, "n2"), [1]);
});

test("leave() does not wait for the next repair if nothing is left to hand over", async (t) => {
  const { table, world } = await filled({ nodes: 4 });
  table.remove("n4");
  await world.runFor(5_000);
  const rounds = () => world.node("n1").metrics().repair_rounds;
  const before = rounds();
  for (let i = 0; i < 2; i++) t.true(await leave(world, ["n4"]));
  t.is(rounds(), before);
});

test("a few nodes that are cut off form no ring of their own, because none of their successors has left", async (t) => {
  const { table, world, ring } = await filled({ geometry: "ring", nodes: 12 });
  const few = [ring[0], ring[1], ring[6]];
  world.partition(
    few,
    ring.filter((id) => !few.includes(id)),
  );
  await world.runFor(30_000);
  const reads = await table.ask(few[0], (node) =>
    Promise.allSettled(keys.map((key) => node.get(key, { timeoutMs: 1_000 }))),
  );
  t.deepEqual([...new Set(reads.map(({ status }) => status))], ["rejected"]);
  t.is(world.node(few[0]).metrics().members, 0);
});

for (const geometry of ["ring", "kademlia"])
  test(`${geometry}: leave() right after a restart waits for the other nodes`, async (t) => {
    const { table, world } = await filled({ geometry, nodes: 7, copies: 1, repairIntervalMs: 2_000 });
    const id = geometry === "ring" ? "n7" : "n1";
    world.crash(id, "process");
    world.start(id);
    await world.until(() => world.node(id) !== undefined, 1_000);
    t.not(world.node(id).metrics().entries, 0);
    t.true(await leave(world, [id], () => world.at(world.now + 1, () => world.crash(id))));
    await world.runFor(10_000);
    t.deepEqual(await read(table, "n2"), [1]);
  });

test("leave() throws if the other nodes have failed, and works once they are back or if they have left", async (t) => {
  for (const hasLeft of [true, false]) {
    const { table, world } = await filled({ nodes: 2 });
    if (hasLeft) await leave(world, ["n2"]);
    table.fail("n2", 0);
    await world.runFor(100);
    if (!hasLeft) {
      await t.throwsAsync(
        table.ask("n1", (node) => node.leave()),
        { name: "TimeoutError", message: /sees none/ },
      );
      table.join("n2", 0);
      await world.runFor(100);
    }
    t.true(await leave(world, ["n1"]));
  }
});

test("kademlia: a call goes on soon after a short cut", async (t) => {
  const { table, world } = await filled({ geometry: "kademlia", nodes: 4 });
  const heal = world.partition(["n3"], ["n1", "n2", "n4"]);
  world.at(world.now + 2_000, heal);
  t.is((await table.ask("n3", (node) => node.get("k1", { timeoutMs: 4_000 }))).value, 1);
});

test("the nodes of a ring leave one at a time, down to the last", async (t) => {
  const { world } = await filled({ geometry: "ring", nodes: 5 });
  for (const id of world.ids) {
    t.true(await leave(world, [id]), id);
    world.crash(id);
    await world.runFor(8_000);
  }
});

test("leave() does not wait for a node that has failed long ago", async (t) => {
  const { table, world } = await filled({ nodes: 2 });
  table.fail("n2");
  await world.runFor(20_000);
  const began = world.now;
  await t.throwsAsync(
    table.ask("n1", (node) => node.leave()),
    { name: "TimeoutError" },
  );
  t.true(world.now - began < 1_000);
});
