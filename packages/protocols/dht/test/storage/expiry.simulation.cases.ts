import test from "ava";
import { Table, type TableWorldOptions } from "../../simulation/table.ts";
import { type Entry, Entry as EntryCodec } from "../../src/gen/dht.ts";
import { replicaOf } from "../support/replicas.ts";

const hour = 3_600_000;

async function tableOf(options: Partial<TableWorldOptions>): Promise<Table> {
  const table = new Table({ seed: 1, nodes: 3, first: 3, ...options });
  await table.world.runFor(5_000);
  return table;
}

async function valuesOf(table: Table, key: string, ids: readonly string[]): Promise<unknown[]> {
  const values = [];
  for (const id of ids) values.push((await table.ask(id, (node) => node.get(key))).value);
  return values;
}

for (const geometry of ["members", "ring", "kademlia"] as const) {
  test(`${geometry}: a value expires on time although clocks differ, nodes restart and a node joins [slow]`, async (t) => {
    const table = await tableOf({ geometry, nodes: 6, first: 5 });
    const { world } = table;
    world.jump("n2", hour);
    world.jump("n3", -hour);
    const began = world.now;
    for (const id of ["n2", "n3"]) await table.ask(id, (node) => node.put(id, "here", { ttlMs: 30_000 }));
    await world.runFor(5_000);
    table.join("n6");
    await world.runFor(5_000);
    for (const id of world.ids) world.crash(id);
    await world.runFor(5_000);
    for (const id of world.ids) world.start(id);
    await world.runFor(began + 28_000 - world.now);
    for (const key of ["n2", "n3"])
      t.deepEqual(await valuesOf(table, key, world.ids), Array(6).fill("here"), key);
    await world.runFor(began + 31_000 - world.now);
    for (const key of ["n2", "n3"])
      t.deepEqual(await valuesOf(table, key, world.ids), Array(6).fill(undefined), key);
  });

  test(`${geometry}: one wrong clock expires no value, and most clocks do [slow]`, async (t) => {
    const table = await tableOf({ geometry, nodes: 5, first: 5 });
    const { world } = table;
    const [wrong, ...others] = await table.ask("n1", (node) => node.owners("key"));
    // Its clock is behind when the value arrives, and ahead later.
    world.jump(wrong!, -1_000 * hour);
    await table.ask(others[0]!, (node) => node.put("key", "here", { ttlMs: 100 * hour }));
    for (let i = 0; i < 2; i++) {
      world.jump(wrong!, 1_000 * hour);
      await world.runFor(5_000);
      t.deepEqual(await valuesOf(table, "key", world.ids), Array(5).fill("here"));
    }
    for (const id of world.ids) world.jump(id, 100 * hour);
    await world.runFor(5_000);
    for (const id of others) t.true(world.node(id)!.metrics().bytes! <= 67, "freed without a read");
    t.deepEqual(await valuesOf(table, "key", world.ids), Array(5).fill(undefined));
  });

  test(`${geometry}: an older value does not return from a node that missed the expired one`, async (t) => {
    const table = await tableOf({ geometry, nodes: 5, first: 5 });
    const { world } = table;
    await table.ask("n1", (node) => node.put("key", "old"));
    await world.runFor(1_000);
    const [away] = await table.ask("n1", (node) => node.owners("key"));
    const others = world.ids.filter((id) => id !== away);
    world.crash(away!);
    await world.runFor(3_000);
    await table.ask(others[0]!, (node) => node.put("key", "x".repeat(5_000), { ttlMs: 2_000 }));
    await world.runFor(8_000);
    for (const id of others) t.true(world.node(id)!.metrics().bytes! < 100, "freed without a read");
    world.start(away!);
    await world.runFor(8_000);
    t.deepEqual(await valuesOf(table, "key", world.ids), Array(5).fill(undefined));
  });
}

test("a new owner does not inherit an expiry from a node whose clock is wrong", async (t) => {
  const table = await tableOf({ nodes: 4 });
  const { world } = table;
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  await table.ask("n1", (node) => Promise.all(keys.map((key) => node.put(key, 1, { ttlMs: hour }))));
  world.jump("n3", 2 * hour);
  table.fail("n2");
  table.join("n4");
  await world.runFor(10_000);
  for (const key of keys) t.deepEqual(await valuesOf(table, key, ["n3", "n4"]), [1, 1]);
});

test("a value that only one running owner has expires, although the other one that had it is dead", async (t) => {
  const table = await tableOf({});
  const { world } = table;
  world.crash("n2");
  await table.ask("n1", (node) => node.put("key", 1, { ttlMs: 2_000 }));
  for (const id of ["n1", "n3"]) world.crash(id);
  await world.runFor(5_000);
  for (const id of ["n1", "n2"]) world.start(id);
  await world.runFor(6_000);
  t.deepEqual(await valuesOf(table, "key", ["n1", "n2"]), [undefined, undefined]);
});

for (const [geometry, beforeMs] of [
  ["members", -24 * hour],
  ["kademlia", 0],
] as const)
  test(`${geometry}: nodes that lack a value do not confirm the expiry of its only running holder's wrong clock`, async (t) => {
    const table = await tableOf({ geometry, nodes: 5, first: 5, copies: geometry === "members" ? 3 : 2 });
    const { world } = table;
    const [wrong, restarts, misses] = await table.ask("n1", (node) => node.owners("key"));
    world.jump(wrong!, beforeMs);
    if (misses) world.crash(misses);
    await table.ask(restarts!, (node) => node.put("key", 1, { ttlMs: hour }));
    world.crash(restarts!);
    world.jump(wrong!, 24 * hour);
    if (misses) world.start(misses);
    await world.runFor(8_000);
    world.jump(wrong!, -24 * hour - beforeMs);
    world.start(restarts!);
    await world.runFor(8_000);
    t.deepEqual(await valuesOf(table, "key", [restarts!]), [1]);
  });

test("a failed put that one owner has expires, although only the wall clocks have moved", async (t) => {
  const table = await tableOf({});
  const { world } = table;
  const heal = world.partition(["n1"], ["n2", "n3"]);
  await t.throwsAsync(table.ask("n1", (node) => node.put("key", 1, { ttlMs: hour, timeoutMs: 100 })));
  await world.runFor(60_000);
  for (const id of world.ids) world.jump(id, 2 * hour);
  heal();
  await world.runFor(10_000);
  t.deepEqual(await valuesOf(table, "key", ["n1"]), [undefined]);
});

test("a read says so if one of two running owners has a clock that is far ahead", async (t) => {
  const table = await tableOf({});
  await table.ask("n1", (node) => node.put("key", 1, { ttlMs: hour }));
  await table.world.runFor(1_000);
  table.world.crash("n2");
  table.world.jump("n3", 2 * hour);
  await t.throwsAsync(valuesOf(table, "key", ["n1"]), {
    message: /disagree on whether the value has expired/,
  });
});

test("a later put replaces the time to live, also from a node whose clock is behind", async (t) => {
  const table = await tableOf({});
  table.world.jump("n2", -hour);
  for (const key of ["renewed", "kept", "again"])
    await table.ask("n1", (node) => node.put(key, 1, { ttlMs: 2_000 }));
  await table.ask("n2", (node) => node.put("renewed", 2, { ttlMs: 10_000 }));
  await table.ask("n2", (node) => node.put("kept", 2));
  await table.world.runFor(5_000);
  await table.ask("n2", (node) => node.put("again", 2));
  t.deepEqual(await valuesOf(table, "renewed", ["n3"]), [2]);
  await table.world.runFor(6_000);
  t.deepEqual(await valuesOf(table, "renewed", ["n3"]), [undefined]);
  for (const key of ["kept", "again"]) t.deepEqual(await valuesOf(table, key, ["n3"]), [2]);
});

test("a stored value expires although only its writer id has the expiry", (t) => {
  const stamp = { wallMs: 9_000, logical: 0, writer: "n1#1@10001" };
  const entry: Entry = EntryCodec.decode(
    EntryCodec.encode({
      key: "k",
      stamp,
      value: Uint8Array.of(1),
      deleted: false,
      after: undefined,
    }).finish(),
  );
  const replica = replicaOf();
  replica.copy([entry]);
  t.deepEqual(replica.seeminglyExpired(), []);
  replica.clock.wallMs = 10_001;
  t.deepEqual(replica.seeminglyExpired(), ["k"]);
});

test("an invalid ttlMs is rejected, and so is any ttlMs in a table with siblings", async (t) => {
  const table = await tableOf({});
  for (const ttlMs of [0, -1, Number.NaN, Number.POSITIVE_INFINITY, "5", null] as number[])
    await t.throwsAsync(
      table.ask("n1", (node) => node.put("key", 1, { ttlMs })),
      { message: /ttlMs must be/ },
    );
  const carts = await tableOf({ siblings: true });
  await t.throwsAsync(
    carts.ask("n1", (node) => node.put("key", 1, { ttlMs: 5 })),
    { message: /without merge and siblings/ },
  );
});
