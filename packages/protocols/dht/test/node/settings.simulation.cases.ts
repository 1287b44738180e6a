// A table follows changed zones, and refuses or warns of settings that cannot work.
import { World } from "@coterie/simulation";
import test from "ava";
import { DhtMessage } from "../../src/gen/dht.ts";
import { createDht, createKademlia, createMulticast } from "../../src/index.ts";

test("the owners follow zones that change while the members stay, and stay if zoneOf throws", async (t) => {
  let zoneOf = () => "";
  const start = (host, members) => createDht(host, { members, copies: 2, zoneOf: (id) => zoneOf(id) });
  const world = new World({ seed: 1, nodes: 4, start });
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  const withN1 = async () => {
    await world.runFor(1_000);
    const owners = await world.call("n2", (table) => Promise.all(keys.map((key) => table.owners(key))));
    return owners.filter((nodes) => nodes.includes("n1")).length;
  };
  t.true((await withN1()) < keys.length);
  zoneOf = (id) => (id === "n1" ? "east" : "west");
  t.is(await withN1(), keys.length);
  zoneOf = (id) => undefined[id];
  t.is(await withN1(), keys.length);
  t.deepEqual(world.failures, []);
});

test("a new member whose zoneOf or delay throws stops no node", async (t) => {
  let members = ["n1", "n2", "n3"];
  const known = (id) => ({ n1: [1], n2: [2], n3: [3] })[id][0];
  const start = async (host) => {
    createMulticast(host, { members: () => members, delay: known }).join("g", () => {});
    return createDht(host, { members: () => members, zoneOf: known });
  };
  const world = new World({ seed: 1, nodes: 8, start });
  await world.runFor(1_000);
  members = world.ids;
  await world.runFor(3_000);
  t.deepEqual(world.failures, []);
  t.is(world.node("n1").metrics().members, 8);
  t.regex(world.warnings[0].text, /option zoneOf .* threw TypeError/);
});

const tables = {
  createDht: (host, members, options) => createDht(host, { members, ...options }),
  createKademlia: (host, _, options) => createKademlia(host, { seeds: ["sim://n1"], ...options }),
};

/** Restarts n3 with other options. */
async function restarted(create, changed, { isEmptied = false } = {}) {
  let options = {};
  const world = new World({ seed: 1, nodes: 3, start: (host, members) => create(host, members, options) });
  await world.runFor(2_000);
  await world.call("n1", (table) => table.put("a long key", "x".repeat(1_000)));
  await world.runFor(1_000);
  options = changed;
  world.crash("n3");
  if (isEmptied) world.wipe("n3");
  world.start("n3");
  await world.runFor(5_000);
  return world;
}

/** The options that warnings name after that restart. */
const warned = async (...about) =>
  (await restarted(...about)).warnings.flatMap(({ text }) => /^The option (\w+)/.exec(text)?.[1] ?? []);

const merge = (one, other) => [one, other].sort()[0];

for (const [name, create] of Object.entries(tables)) {
  test(`${name} refuses options that do not fit its folder, and opens it with the former ones`, async (t) => {
    const world = new World({
      seed: 1,
      nodes: 3,
      start: async (host, members) => ({ host, table: await create(host, members, {}) }),
    });
    await world.runFor(5_000);
    await world.call("n1", ({ table }) => table.put("a long key", "x".repeat(1_000)));
    await world.runFor(5_000);
    await world.call("n3", async ({ host, table }) => {
      await table[Symbol.asyncDispose]();
      for (const [option, value] of Object.entries({
        copies: 1,
        valueBytesMax: 100,
        keyLengthMax: 5,
        merge,
        siblings: true,
      }))
        await t.throwsAsync(create(host, world.ids, { [option]: value }), {
          name: "OptionError",
          message: new RegExp(`^The option ${option} .*Restore`),
        });
      t.is((await create(host, world.ids, {})).metrics().entries, 1);
    });
  });

  test(`${name} takes more copies and higher limits on one node`, async (t) => {
    const world = await restarted(create, { copies: 4, valueBytesMax: 2 ** 21, keyLengthMax: 1_000 });
    t.deepEqual([world.failures, world.warnings], [[], []]);
    t.is((await world.call("n3", (table) => table.get("a long key"))).value.length, 1_000);
  });

  test(`${name} does not count a new node that differs in merge`, async (t) => {
    const world = await restarted(create, { merge }, { isEmptied: true });
    await t.throwsAsync(
      world.call("n3", (table) => table.put("k", 1, { timeoutMs: 1_000 })),
      { code: "DHT_TOO_FEW_HOLDERS" },
    );
    t.deepEqual((await world.call("n1", (table) => table.put("k", 2))).holders.toSorted(), ["n1", "n2"]);
    t.regex(world.warnings[0].text, /^The option merge/);
    t.deepEqual(world.failures, []);
  });
}

test("a new node warns if its limit is below what other nodes hold", async (t) => {
  t.deepEqual(await warned(tables.createDht, { valueBytesMax: 100 }, { isEmptied: true }), ["valueBytesMax"]);
});

test("a received entry whose siblings cannot be decoded stops no node", async (t) => {
  const start = (host) =>
    host.id === "n1"
      ? createDht(host, { members: ["n1"], siblings: true })
      : host.transport.open("dht:values.siblings", DhtMessage, { lane: "bulk" });
  const world = new World({ seed: 1, nodes: 2, start });
  await world.runFor(1_000);
  await world.call("n1", (table) => table.put("k", 1));
  const stamp = { wallMs: 1, logical: 0, writer: "n2" };
  const entries = [{ key: "k", stamp, value: Uint8Array.of(10, 200), deleted: false }];
  world.on("n2", (channel) =>
    channel.send("n1", { number: 1, kind: { $case: "write", value: { entries } } }),
  );
  await world.runFor(1_000);
  t.deepEqual(world.failures, []);
  t.is((await world.call("n1", (table) => table.get("k"))).value, 1);
});

test("a raised limit on some nodes stops none of the others", async (t) => {
  const world = await restarted(tables.createDht, { keyLengthMax: 1_000 });
  await t.throwsAsync(world.call("n3", (table) => table.put("k".repeat(600), 1, { timeoutMs: 500 })));
  t.deepEqual(world.failures, []);
  t.regex(world.warnings[0].text, /^The option keyLengthMax/);
});

test("a table starts with 2,500 members", async (t) => {
  const members = Array.from({ length: 2_500 }, (_, i) => `m${i}`);
  const world = new World({ seed: 1, nodes: 1, start: (host) => createDht(host, { members }) });
  await world.runFor(100);
  t.is((await world.call("n1", (table) => table.owners("k"))).length, 3);
});

test("a clock that is far behind for a moment does not stop a table with a dead member", async (t) => {
  const start = (host, members) =>
    createDht(host, { members, keepDeletedMs: 60_000, repairIntervalMs: 5_000 });
  const world = new World({ seed: 1, nodes: 3, start });
  await world.runFor(2_000);
  await world.call("n1", (table) => table.put("k", 1));
  world.crash("n3");
  for (const restarts of [false, true]) {
    world.jump("n2", -3_600_000);
    if (restarts) world.crash("n2", "process");
    if (restarts) world.start("n2");
    await world.runFor(20_000);
    world.jump("n2", 3_600_000);
    await world.runFor(10_000);
    t.is((await world.call("n1", (table) => table.get("k"))).value, 1);
  }
});

test("a new node warns if it has no room for the values that it owns", async (t) => {
  const { warnings } = await restarted(tables.createDht, { bytesMax: 500 }, { isEmptied: true });
  t.regex(warnings[0].text, /no room .* Raise bytesMax/);
});

test("a former owner does not acknowledge a write for owners that are full", async (t) => {
  let members = ["n1", "n2", "n3"];
  const start = (host) => createDht(host, { members: () => members, bytesMax: host.id > "n3" ? 1 : 2 ** 20 });
  const world = new World({ seed: 1, nodes: 5, start });
  await world.runFor(5_000);
  members = world.ids;
  await world.runFor(300);
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
  const puts = await world.call("n1", (table) => Promise.allSettled(keys.map((key) => table.put(key, 1))));
  const stored = keys.filter((_, i) => puts[i].status === "fulfilled");
  t.true(stored.length > 0 && stored.length < keys.length);
  const reads = await world.call("n4", (table) => Promise.all(stored.map((key) => table.get(key))));
  t.deepEqual([...new Set(reads.map(({ value }) => value))], [1]);
});

test("a deletion succeeds although a full replica refuses the node's next put", async (t) => {
  const start = (host, members) => createDht(host, { members, bytesMax: host.id === "n2" ? 1 : 2 ** 20 });
  const world = new World({ seed: 1, nodes: 2, start, network: { reorder: 0.5 } });
  await world.runFor(2_000);
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
  const calls = await world.call("n2", (table) =>
    Promise.all(keys.map((key) => Promise.allSettled([table.delete(key), table.put(key, 1)]))),
  );
  t.deepEqual(
    [...new Set(calls.map((both) => both.map(({ status }) => status).join()))],
    ["fulfilled,rejected"],
  );
});
