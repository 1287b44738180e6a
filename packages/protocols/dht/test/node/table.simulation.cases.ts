import type { Host } from "@coterie/host";
import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/dht.suite.ts";
import { Table } from "../../simulation/table.ts";
import { createDht, createKademlia, createMulticast, type Dht, type DhtNode } from "../../src/index.ts";

async function acceptLoss(table: Table, ...ids: string[]): Promise<void> {
  for (const id of ids) await table.ask(id, (node) => (node as DhtNode<unknown>).acceptLoss());
}

const keys = Array.from({ length: 30 }, (_, i) => `key ${i}`);
/** How many of them the tests of deletions delete. */
const half = keys.length / 2;

test("deleted keys stay deleted when a node returns that was away longer than tombstones are kept [slow]", async (t) => {
  const table = new Table({ seed: 1, nodes: 4, first: 4, keepDeletedMs: 20_000 });
  const { world } = table;
  await world.run(10);
  for (const key of keys) await table.ask("n1", (node) => node.put(key, "old"));
  await world.runFor(3_000);
  table.fail("n4");
  await world.runFor(2_000);
  for (const key of keys.slice(0, half)) await table.ask("n1", (node) => node.delete(key));
  await world.runFor(60_000);
  const certificates = ["n1", "n2", "n3"].map((id) => world.node(id)!.metrics().entries);
  t.deepEqual(certificates, [half, half, half], "the certificates are gone");
  world.start("n4");
  table.join("n4");
  await world.runFor(10_000);
  for (const [i, key] of keys.entries())
    for (const id of ["n1", "n4"])
      t.is(
        (await table.ask(id, (node) => node.get(key))).value,
        i < half ? undefined : "old",
        `${id}, ${key}`,
      );
});

// Old tombstones may take 250 of 8,000 bytes, which is less than these need.
for (const [geometry, bytesMax] of [
  ["ring", 2 ** 28],
  ["kademlia", 2 ** 28],
  ["kademlia", 8_000],
] as const)
  test(`${geometry}: deleted keys stay deleted after a long absence, with room for ${bytesMax} bytes [slow]`, async (t) => {
    const table = new Table({ seed: 1, nodes: 7, first: 6, geometry, keepDeletedMs: 20_000, bytesMax });
    const { world } = table;
    await world.runFor(5_000);
    for (const key of keys) await table.ask("n1", (node) => node.put(key, "old"));
    await world.runFor(5_000);
    table.fail("n4");
    await world.runFor(5_000);
    for (const key of keys.slice(0, half)) await table.ask("n1", (node) => node.delete(key));
    await world.runFor(60_000);
    // When a node joins, all nodes check their values.
    table.join("n7");
    await world.runFor(20_000);
    world.start("n4");
    await world.until(() => world.node("n4") !== undefined, 1_000);
    const look = async (among: readonly string[]) => {
      for (const key of among)
        for (const id of ["n1", "n4"]) {
          const { value } = await table.ask(id, (node) => node.get(key));
          t.is(value, keys.indexOf(key) < half ? undefined : "old", `${id}, ${key}`);
        }
    };
    // A read repairs replicas, so some keys are not read at first.
    await look(keys.filter((_, i) => i % 5 === 0));
    await world.runFor(20_000);
    await look(keys);
  });

for (const geometry of ["members", "ring", "kademlia"] as const) {
  test(`${geometry}: after all nodes were off for longer than that, all values are back`, async (t) => {
    const table = new Table({ seed: 1, nodes: 5, first: 5, geometry, keepDeletedMs: 20_000 });
    const { world } = table;
    await world.runFor(5_000);
    for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
    await world.runFor(5_000);
    for (const id of world.ids) world.crash(id);
    await world.runFor(100_000);
    for (const id of world.ids) world.start(id);
    await world.until(() => world.node("n2") !== undefined, 1_000);
    for (const key of keys) t.is((await table.ask("n2", (node) => node.get(key))).value, 1, key);
    await world.runFor(30_000);
    for (const key of keys) t.is((await table.ask("n3", (node) => node.get(key))).value, 1, key);
  });
}

for (const [geometry, isLast] of [
  ["members", false],
  ["ring", true],
  ["kademlia", false],
  ["kademlia", true],
] as const)
  test(`${geometry}: a node that was away long restores what all others have lost with their disks${isLast ? ", after they have started again" : ""} [slow]`, async (t) => {
    const table = new Table({ seed: 1, nodes: 5, first: 5, geometry, keepDeletedMs: 20_000 });
    const { world } = table;
    await world.runFor(5_000);
    for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
    await world.runFor(5_000);
    const held = world.node("n5")!.metrics().entries!;
    t.true(held > 0);
    for (const id of world.ids) world.crash(id);
    const others = world.ids.slice(0, 4);
    for (const id of others) world.wipe(id);
    await world.runFor(100_000);
    for (const id of others) world.start(id);
    if (isLast) await world.runFor(30_000);
    world.start("n5");
    await world.runFor(30_000);
    await acceptLoss(table, "n2");
    let found = 0;
    for (const key of keys) if ((await table.ask("n2", (node) => node.get(key))).value === 1) found++;
    t.is(found, held);
  });

test("kademlia: the only node of a table keeps its values through a long absence, also with new nodes", async (t) => {
  const table = new Table({ seed: 1, nodes: 4, first: 1, geometry: "kademlia", keepDeletedMs: 20_000 });
  const { world } = table;
  await world.run(10);
  for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
  await table.ask("n1", (node) => node.delete(keys[0]!));
  world.crash("n1");
  await world.runFor(100_000);
  world.start("n1");
  await world.until(() => world.node("n1") !== undefined, 1_000);
  const valueAt = async (id: string, key: string) => (await table.ask(id, (node) => node.get(key))).value;
  for (const [i, key] of keys.entries()) t.is(await valueAt("n1", key), i === 0 ? undefined : 1, key);
  world.crash("n1");
  await world.runFor(100_000);
  for (const id of world.ids) world.start(id);
  await world.runFor(20_000);
  for (const [i, key] of keys.entries()) t.is(await valueAt("n3", key), i === 0 ? undefined : 1, key);
});

test("a ring starts once all founders are up, and again after all were off, with its values", async (t) => {
  const table = new Table({ seed: 1, nodes: 5, first: 5, geometry: "ring" });
  const { world } = table;
  await world.runFor(5_000);
  for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) {
    t.true(world.ids.every((one) => !world.node(one)?.metrics().members));
    world.start(id);
    await world.runFor(3_000);
  }
  await world.runFor(5_000);
  for (const key of keys) t.is((await table.ask("n2", (node) => node.get(key))).value, 1, key);
});

test("a missing value and too few replies have different results", async (t) => {
  const table = new Table({ seed: 1, nodes: 3, first: 3 });
  const { world } = table;
  await world.run(10);
  const { value, agreed } = await table.ask("n1", (node) => node.get("nothing"));
  t.is(value, undefined);
  t.true(agreed.length >= 2);
  // The node sees at once that it is alone, but remembers that a key has three replicas.
  table.fail("n2", 0);
  table.fail("n3", 0);
  await world.runFor(500);
  const error = await t.throwsAsync(table.ask("n1", (node) => node.get("nothing", { timeoutMs: 1_000 })));
  t.like(error, { code: "DHT_TOO_FEW_HOLDERS", asked: ["n1"], answered: [], mayCommit: false });
  const lost = await t.throwsAsync(table.ask("n1", (node) => node.put("a", 1, { timeoutMs: 1_000 })));
  t.like(lost, { code: "DHT_TOO_FEW_HOLDERS", mayCommit: true });
});

test("an error names the seeds if no node was found through them", async (t) => {
  const table = new Table({ seed: 1, nodes: 2, first: 2, geometry: "kademlia" });
  table.world.crash("n1");
  await table.world.run(10);
  const error = await t.throwsAsync(table.ask("n2", (node) => node.get("a", { timeoutMs: 1_000 })));
  t.regex(error.message, /through the seeds \S*n1\. Check that one of them is up/);
});

test("a misspelled or invalid option of a call is rejected", async (t) => {
  const table = new Table({ seed: 1, nodes: 1, first: 1 });
  await table.world.run(10);
  for (const wait of [
    { timeout: 1_000 },
    { timeoutMs: "1s" },
    { timeoutMs: Number.NaN },
    { signal: {} },
    1_000,
    null,
  ])
    for (const call of ["get", "delete", "lookup"] as const) {
      const refused = table.ask<unknown>("n1", (node) => node[call]("a", wait as never));
      await t.throwsAsync(refused, { code: "COTERIE_OPTION" }, `${call} ${JSON.stringify(wait)}`);
    }
});

test("members that are not ids are rejected at once", async (t) => {
  const host = { id: "a", epoch: 1, clock: {} } as Host;
  const members = () => [{ id: "a" }] as never;
  const wanted = { code: "COTERIE_OPTION", message: /\.map\(\(\{ id \}\) => id\)/ };
  await t.throwsAsync(createDht(host, { members }), wanted);
  t.throws(() => createMulticast(host, { members }), wanted);
});

test("a second table with the same name on a host is rejected, and the first is not affected", async (t) => {
  const tables = [
    (host: Host) => createDht(host, { members: [host.id] }),
    (host: Host) => createKademlia(host, { seeds: [] }),
  ];
  for (const create of tables) {
    const refused: unknown[] = [];
    const world = new World({
      seed: 1,
      nodes: 1,
      start: async (host) => {
        const table = await create(host);
        await create(host).catch((error) => refused.push(error.code));
        return table;
      },
    });
    await world.run(10);
    t.deepEqual(refused, ["ERR_CHANNEL_IN_USE"]);
    const table = world.node("n1")!;
    const answer = table.put("a", 1).then(() => table.get("a"));
    await world.runFor(1_000);
    t.is((await answer).value, 1);
  }
});

test("both halves of a partitioned table work once they accept the loss, and after the partition the later of two writes wins [slow]", async (t) => {
  const table = new Table({ seed: 1, nodes: 6, first: 6 });
  const { world } = table;
  await world.run(10);
  await table.ask("n1", (node) => node.put("both", "before"));
  const heal = table.part(world.ids.slice(0, 3), world.ids.slice(3));
  await world.runFor(3_000);
  await acceptLoss(table, "n1", "n4");
  await table.ask("n1", (node) => node.put("both", "first"));
  await table.ask("n4", (node) => node.put("both", "second"));
  await table.ask("n1", (node) => node.put("left", 1));
  await table.ask("n4", (node) => node.put("right", 2));
  t.is((await table.ask("n2", (node) => node.get("both"))).value, "first");
  heal();
  await world.runFor(5_000);
  for (const id of world.ids) {
    t.is((await table.ask(id, (node) => node.get("both"))).value, "second");
    t.is((await table.ask(id, (node) => node.get("left"))).value, 1);
    t.is((await table.ask(id, (node) => node.get("right"))).value, 2);
  }
});

for (const geometry of ["members", "ring", "kademlia"] as const)
  test(`${geometry}: merged values contain all writes of both sides of a partition [slow]`, async (t) => {
    const merge = (one: unknown, other: unknown) => [
      ...new Set([...(one as string[]), ...(other as string[])]),
    ];
    const table = new Table({ seed: 1, nodes: 8, first: 8, geometry, merge });
    const { world } = table;
    await world.run(5_000);
    await table.ask("n1", (node) => node.put("list", ["before"]));
    const heal = table.part(world.ids.slice(0, 4), world.ids.slice(4));
    await world.runFor(10_000);
    await acceptLoss(table, "n1", "n8");
    await table.ask("n1", (node) => node.put("list", ["here"]));
    await table.ask("n2", (node) => node.put("list", ["here too"]));
    await table.ask("n8", (node) => node.put("list", ["there"]));
    heal();
    await world.runFor(20_000);
    for (const id of world.ids) {
      const { value, agreed } = await table.ask(id, (node) => node.get("list"));
      t.deepEqual((value as string[]).toSorted(), ["before", "here", "here too", "there"], id);
      t.true(agreed.length >= 2, `${agreed}`);
    }
    await table.ask("n3", (node) => node.delete("list"));
    t.is((await table.ask("n5", (node) => node.get("list"))).value, undefined);
  });

test("with siblings a write only replaces values that its writer has seen [slow]", async (t) => {
  const table = new Table({ seed: 1, nodes: 8, first: 8, siblings: true });
  const { world } = table;
  await world.run(5_000);
  const valuesAt = async (id: string) => (await table.ask(id, (node) => node.get("cart"))).values;
  await table.ask("n1", (node) => node.put("cart", "milk"));
  await table.ask("n2", (node) => node.put("cart", "bread"));
  t.deepEqual(await valuesAt("n3"), ["bread"], "the second writer has seen the first");

  const { seen } = await table.ask("n3", (node) => node.get("cart"));
  for (const value of ["eggs", "tea", "salt"])
    await table.ask("n4", (node) => node.put("cart", value, { seen }));
  t.deepEqual(await valuesAt("n5"), ["eggs", "tea", "salt"], "three clients of one node, with the same seen");

  const heal = table.part(world.ids.slice(0, 4), world.ids.slice(4));
  await world.runFor(10_000);
  await acceptLoss(table, "n1", "n8");
  await table.ask("n1", (node) => node.put("cart", "all here"));
  await table.ask("n8", (node) => node.delete("cart"));
  await table.ask("n8", (node) => node.put("cart", "all there"));
  heal();
  await world.runFor(20_000);
  for (const id of world.ids) t.deepEqual((await valuesAt(id)).toSorted(), ["all here", "all there"], id);

  await table.ask("n1", (node) => node.delete("cart", { seen }));
  t.is((await valuesAt("n2")).length, 2, "a deletion takes away only what it has seen");
  await table.ask("n3", (node) => node.delete("cart"));
  t.deepEqual(await valuesAt("n6"), []);
});

test("with siblings, seen does not grow with restarts, does not count against the value, and is valid for one key", async (t) => {
  const table = new Table({ seed: 1, nodes: 1, first: 1, siblings: true, valueBytesMax: 16 });
  const { world } = table;
  await world.run(10);
  const lengths = new Set<number>();
  for (let i = 0; i < 5; i++) {
    const { seen } = await table.ask("n1", (node) => node.get("a"));
    lengths.add(seen.length);
    await table.ask("n1", (node) => node.put("a", i, i % 2 ? { seen } : {}));
    world.crash("n1");
    world.start("n1");
    await world.runFor(100);
  }
  const { values, seen } = await table.ask("n1", (node) => node.get("a"));
  t.deepEqual([values, lengths], [[4], new Set([0, seen.length])]);
  const tooLong = table.ask("n1", (node) => node.put("a", "x".repeat(17)));
  await t.throwsAsync(tooLong, { code: "DHT_VALUE_TOO_LARGE" });

  await table.ask("n1", (node) => node.put("b", "precious"));
  const ofAnother = table.ask("n1", (node) => node.put("b", "new", { seen }));
  await t.throwsAsync(ofAnother, { code: "COTERIE_OPTION", message: /another key/ });
  t.deepEqual((await table.ask("n1", (node) => node.get("b"))).values, ["precious"]);
});

test("merged values: a node that was away does not bring back deleted values, even if the key is in use again", async (t) => {
  const merge = (one: unknown, other: unknown) => [
    ...new Set([...(one as string[]), ...(other as string[])]),
  ];
  const table = new Table({ seed: 1, nodes: 4, first: 4, merge });
  const { world } = table;
  await world.run(10);
  for (const key of keys.slice(0, 10)) await table.ask("n1", (node) => node.put(key, ["old"]));
  await world.runFor(3_000);
  table.fail("n4");
  await world.runFor(2_000);
  for (const key of keys.slice(0, 10)) {
    await table.ask("n1", (node) => node.delete(key));
    await table.ask("n2", (node) => node.put(key, ["new"]));
    await table.ask("n3", (node) => node.put(key, ["newer"]));
  }
  world.start("n4");
  table.join("n4");
  await world.runFor(10_000);
  for (const key of keys.slice(0, 10))
    t.deepEqual(
      ((await table.ask("n1", (node) => node.get(key))).value as string[]).toSorted(),
      ["new", "newer"],
      key,
    );
});

test("values of a new owner are kept until it has them, however long it is unreachable", async (t) => {
  const table = new Table({ seed: 1, nodes: 3, first: 2, copies: 1 });
  const { world } = table;
  await world.run(10);
  for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
  const heal = world.partition(["n3"], ["n1", "n2"]);
  table.join("n3");
  await world.runFor(10_000);
  heal();
  await world.runFor(5_000);
  t.true(world.node("n3")!.metrics().entries! > 3);
  for (const key of keys) t.is((await table.ask("n1", (node) => node.get(key))).value, 1, key);
});

for (const geometry of ["members", "kademlia"] as const)
  test(`${geometry}: with disks slower than a request may take, writes are confirmed, and a new node gets its values [slow]`, async (t) => {
    const disk = { sync: { minMs: 1_000, meanMs: 300 } };
    const table = new Table({ seed: 1, nodes: 8, first: 7, disk, repairIntervalMs: 10_000, geometry });
    const { world } = table;
    await world.runFor(30_000);
    const failed: unknown[] = [];
    let kept = 0;
    const write = async (node: Dht<unknown>, client: string) => {
      for (let i = 0; i < 5; i++) await node.put(`${client} ${i}`, i).then(() => kept++);
    };
    for (const id of world.ids.slice(0, 7))
      for (const client of ["a", "b", "c", "d"])
        world.on(id, (node) => void write(node, `${id} ${client}`).catch((error) => failed.push(error)));
    await world.runFor(25_000);
    t.deepEqual([failed, kept], [[], 7 * 4 * 5]);
    table.join("n8");
    await world.runFor(40_000);
    t.true(world.node("n8")!.metrics().entries! > 0);
    t.is(world.node("n8")!.metrics().complete ?? 1, 1);
  });

test("a journal compacted in parts contains all values, including concurrent changes", async (t) => {
  const table = new Table({ seed: 1, nodes: 1, first: 1 });
  const { world } = table;
  await world.run(10);
  // The values that never change fill more than one part.
  const valueFor = (round, i) => `${round}`.padEnd(i < 50 ? 0 : 24_000, "x");
  const keys = Array.from({ length: 100 }, (_, i) => `key ${i}`);
  for (let round = 1; round <= 30; round++) {
    const changed = keys.slice(0, round === 1 ? 100 : 50);
    await table.ask("n1", (node) => Promise.all(changed.map((key, i) => node.put(key, valueFor(round, i)))));
  }
  world.crash("n1", "power");
  world.start("n1");
  await world.runFor(1_000);
  for (const [i, key] of keys.entries())
    t.is((await table.ask("n1", (node) => node.get(key))).value, valueFor(i < 50 ? 30 : 1, i), key);
});

test("when one node joins many, only nodes whose values it takes over are asked [slow]", async (t) => {
  const table = new Table({ seed: 1, nodes: 25, first: 24, copies: 2, repairIntervalMs: 60_000 });
  const { world } = table;
  const requests = () => world.ids.reduce((sum, id) => sum + world.node(id)!.metrics().requests!, 0);
  await world.runFor(5_000);
  const before = requests();
  table.join("n25", 0);
  await world.runFor(5_000);
  t.is(world.node("n25")!.metrics().complete, 1);
  t.true(requests() - before < 400, `${requests() - before} requests, where all with all are 600`);
});

test("a node that leaves hands over all values first", async (t) => {
  const table = new Table({ seed: 1, nodes: 5, first: 5, copies: 1 });
  const { world } = table;
  await world.run(10);
  for (const key of keys) await table.ask("n1", (node) => node.put(key, 1));
  // With one copy no other node has it.
  for (const id of ["n5", "n4", "n3", "n2"]) {
    await table.ask(id, (node) => node.leave());
    table.fail(id, 0);
    await world.runFor(300);
  }
  for (const key of keys) t.is((await table.ask("n1", (node) => node.get(key))).value, 1);
});

test("worlds with fixed members and all other kinds of faults: reads return the last confirmed write", async (t) => {
  for (let seed = 1; seed <= 2; seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  }
});
