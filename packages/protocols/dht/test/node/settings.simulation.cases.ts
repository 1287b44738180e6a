// A table follows changed zones, and warns of settings that cannot work.
import { World } from "@coterie/simulation";
import test from "ava";
import { createDht, createKademlia } from "../../src/index.ts";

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

const tables = {
  createDht: (host, members, options) => createDht(host, { members, ...options }),
  createKademlia: (host, _, options) => createKademlia(host, { seeds: ["sim://n1"], ...options }),
};

/** Restarts n3 with other options, and returns the options that warnings name. */
async function warned(create, changed, { isEmptied = false } = {}) {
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
  return world.warnings.flatMap(({ text }) => /^The option (\w+)/.exec(text)?.[1] ?? []);
}

for (const [name, create] of Object.entries(tables))
  test(`${name} warns once of each limit that is below what its folder holds`, async (t) => {
    t.deepEqual(await warned(create, { copies: 4, valueBytesMax: 2_000, keyLengthMax: 10 }), []);
    t.deepEqual(await warned(create, { copies: 1, valueBytesMax: 100, keyLengthMax: 5 }), [
      "keyLengthMax",
      "valueBytesMax",
      "copies",
    ]);
  });

test("a new node warns if its limit is below what other nodes hold", async (t) => {
  t.deepEqual(await warned(tables.createDht, { valueBytesMax: 100 }, { isEmptied: true }), ["valueBytesMax"]);
});

test("a node warns if it would be stale between two repairs", async (t) => {
  t.deepEqual(await warned(tables.createDht, { keepDeletedMs: 10_000 }), ["keepDeletedMs"]);
  t.deepEqual(await warned(tables.createDht, { keepDeletedMs: 10_000, repairIntervalMs: 2_000 }), []);
});
