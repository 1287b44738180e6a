// A node that stands in for a lost holder, or was cut off, does not answer for what it has not seen.
import { sleep } from "@coterie/host";
import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/dht-one-copy.suite.ts";
import { Dots } from "../../src/core/storage/siblings.ts";
import { createDht } from "../../src/index.ts";
import { Table } from "../support/cores.ts";

const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);

/** Two nodes with one copy. Calls go through n1, and concern a key of n2. */
async function cart() {
  let members = ["n1", "n2"];
  const start = (host) => createDht(host, { members: () => members, copies: 1, siblings: true });
  const world = new World({ seed: 1, nodes: 2, start });
  await world.runFor(2_000);
  const owners = await world.call("n1", (table) => Promise.all(keys.map((key) => table.owners(key))));
  const key = keys[owners.flat().indexOf("n2")];
  const call = (name, ...rest) => world.call("n1", (table) => table[name](key, ...rest));
  const holder = (what) => {
    members = what === "crash" ? ["n1"] : ["n1", "n2"];
    world[what]("n2");
    return world.runFor(2_000);
  };
  await call("put", "empty");
  return { world, call, holder };
}

for (const event of ["nothing else", "a restart of the writer"])
  test.serial(`writes after an accepted loss keep an unseen sibling, after ${event}`, async (t) => {
    const { world, call, holder } = await cart();
    const { seen } = await call("get");
    await call("put", "milk", { seen });
    if (event.includes("restart")) for (const what of ["crash", "start"]) world[what]("n1");
    await holder("crash");
    await world.call("n1", (table) => table.acceptLoss());
    for (const item of ["tea", "rice"]) await call("put", item, { seen });
    t.deepEqual((await call("get")).values, ["tea", "rice"]);
    await holder("start");
    t.deepEqual((await call("get")).values, ["milk", "tea", "rice"]);
  });

for (const when of ["at its start", "only later"])
  test.serial(`a returning holder that lists its stand-in ${when} reads no old value`, async (t) => {
    const seen = { n1: ["n1", "n2"], n2: ["n1", "n2"] };
    const start = (host) => createDht(host, { members: () => seen[host.id], copies: 1 });
    const world = new World({ seed: 1, nodes: 2, start });
    const putAll = (value) =>
      world.call("n1", (table) => Promise.all(keys.map((key) => table.put(key, value))));
    await world.runFor(2_000);
    await putAll("old");
    world.crash("n2");
    seen.n1 = ["n1"];
    await world.runFor(2_000);
    await putAll("new");
    if (when === "only later") seen.n2 = ["n2"];
    world.start("n2");
    if (when === "only later") await world.runFor(2_000);
    // The stand-in has not noticed the return, so it hands nothing over.
    seen.n2 = ["n1", "n2"];
    if (when === "only later") await world.runFor(1_000);
    const read = await world.call("n2", (table) => Promise.all(keys.map((key) => table.get(key))));
    t.deepEqual(new Set(read.map(({ value }) => value)), new Set(["new"]));
  });

test.serial("two holders that return together ask the node that stood in for both", async (t) => {
  const all = ["n1", "n2", "n3"];
  let remaining = all;
  const start = (host) => createDht(host, { members: () => (host.id === "n1" ? remaining : all), copies: 1 });
  const world = new World({ seed: 1, nodes: 3, start });
  const each = (id, act) => world.call(id, (table) => Promise.all(keys.map((key) => act(table, key))));
  await world.runFor(2_000);
  await each("n1", (table, key) => table.put(key, "old"));
  for (const id of ["n2", "n3"]) world.crash(id);
  remaining = ["n1"];
  await world.runFor(2_000);
  await each("n1", (table, key) => table.delete(key));
  for (const id of ["n2", "n3"]) world.start(id);
  const read = await each("n2", (table, key) => table.get(key));
  t.deepEqual(new Set(read.map(({ value }) => value)), new Set([undefined]));
});

test.serial("a holder that returns without its neighbour reads no deleted key in a merged arc", async (t) => {
  let members = ["n1", "n2", "n3"];
  const start = (host) => createDht(host, { members: () => members, copies: 1 });
  const world = new World({ seed: 1, nodes: 3, start });
  const each = (id, act) => world.call(id, (table) => Promise.all(keys.map((key) => act(table, key))));
  await world.runFor(2_000);
  await each("n1", (table, key) => table.put(key, "old"));
  for (const id of ["n2", "n3"]) world.crash(id);
  members = ["n1"];
  await world.runFor(2_000);
  await each("n1", (table, key) => table.delete(key));
  members = ["n1", "n2"];
  world.start("n2");
  const read = new Set();
  // The gap between two rounds is short.
  await each("n2", async (table, key) => {
    for (let i = 0; i < 40; i++) {
      read.add((await table.get(key)).value);
      await sleep(world.host("n2").clock, 1);
    }
  });
  t.deepEqual(read, new Set([undefined]));
});

test.serial("a node that has restarted as a table of one answers while a second one joins", async (t) => {
  let members = ["n1"];
  const start = (host) => createDht(host, { members: () => members, copies: 1, handoffBytesPerSecond: 100 });
  const world = new World({ seed: 1, nodes: 2, start });
  const each = (act) => world.call("n1", (table) => Promise.all(keys.map((key) => act(table, key))));
  world.crash("n2");
  await each((table, key) => table.put(key, "old"));
  for (const what of ["crash", "start"]) world[what]("n1");
  await world.runFor(2_000);
  members = ["n1", "n2"];
  world.start("n2");
  await world.runFor(500);
  const read = await each((table, key) => table.get(key, { timeoutMs: 500 }));
  t.deepEqual(new Set(read.map(({ value }) => value)), new Set(["old"]));
});

test.serial("a holder that restarts during a slow handoff answers for the keys that it keeps", async (t) => {
  let members = ["n1", "n2"];
  const start = (host) =>
    createDht(host, { members: () => members, copies: 1, handoffBytesPerSecond: 20_000 });
  const world = new World({ seed: 1, nodes: 3, start });
  world.crash("n3");
  await world.runFor(2_000);
  const many = Array.from({ length: 400 }, (_, i) => `k${i}`);
  await world.call("n1", (table) => Promise.all(many.map((key) => table.put(key, key.padEnd(10_000)))));
  members = ["n1", "n2", "n3"];
  world.start("n3");
  await world.runFor(1_500);
  for (const what of ["crash", "start"]) world[what]("n1");
  const read = await world.call("n2", (table) => Promise.all(keys.map((key) => table.get(key))));
  t.deepEqual(
    read.map(({ value }) => value.trim()),
    keys,
  );
});

test.serial("a node that returns long after all but one have left learns that they did", async (t) => {
  let members = ["n1", "n2", "n3", "n4"];
  const world = new World({
    seed: 1,
    nodes: 4,
    start: (host) => createDht(host, { members: () => members }),
  });
  await world.runFor(3_000);
  await world.call("n1", (table) => table.put("key", "value"));
  for (const id of ["n4", "n2", "n3"]) {
    if (id !== "n4") await world.call(id, (table) => table.leave());
    world.crash(id);
    members = members.filter((other) => other !== id);
    await world.runFor(5_000);
  }
  await world.runFor(360_000);
  members = ["n1", "n4"];
  world.start("n4");
  await world.runFor(10_000);
  t.is((await world.call("n1", (table) => table.get("key"))).value, "value");
});

test("a writer id whose last use is forgotten is used again only if the new holder has it", (t) => {
  const dots = new Dots("a", 1);
  const write = (key, seen = new Map(), there = new Map()) => {
    dots.begin(key);
    const dot = dots.next(key, there, seen, 0, { isPartial: true, keepsUnseen: true });
    dots.end(key);
    return dot;
  };
  const { writer, number } = write("cart");
  for (let i = 0; i < 2 ** 14; i++) write(`k${i}`);
  const seen = new Map([[writer, number]]);
  t.not(write("cart", seen).writer, writer);
  t.is(write("cart", seen, seen).writer, writer);
});

test("tombstones do not fill a stand-in whose holder never returns", (t) => {
  const table = new Table(2, { copies: 1, keepDeletedMs: 10_000, bytesMax: 2_000 });
  table.fail("n2");
  for (let i = 0; i < 150; i++) {
    table.run(1_000);
    t.is(table.put("n1", `k${i}`, "new"), "done");
    table.delete("n1", `k${i}`);
  }
});

for (const event of ["its last writes", "a loss that the others accept"])
  test(`a pair that was cut off keeps the only copies, after ${event} [slow]`, (t) => {
    const isLoss = event.includes("loss");
    const table = new Table(isLoss ? 6 : 5, { keepDeletedMs: 10_000 });
    const [pair, rest] = [table.members.slice(0, 2), table.members.slice(2, 5)];
    const owners = isLoss ? [...pair, "n6"] : pair;
    const key = Array.from({ length: 60 }, (_, i) => `k${i}`).find((one) =>
      owners.every((id) => table.lookup("n1", one).includes(id)),
    );
    if (isLoss) {
      table.put("n3", key, "live");
      table.fail("n6");
    }
    for (const a of pair) for (const b of rest) table.cut.add(`${a}>${b}`).add(`${b}>${a}`);
    if (!isLoss) t.is(table.put("n1", key, "live"), "done");
    for (const side of [pair, rest]) for (const id of side) table.views.set(id, side);
    const end = isLoss ? table.core("n3").acceptLoss(table.now) : undefined;
    table.run(15_000);
    end?.();
    for (const id of pair) table.start(id);
    t.deepEqual(table.holders(key), pair);
    table.cut.clear();
    table.views.clear();
    table.run(5_000);
    t.is(table.get("n3", key), "live");
  });

test("a stand-in keeps its tombstones until the lost holder has them", (t) => {
  const table = new Table(2, { copies: 1, keepDeletedMs: 10_000 });
  for (const key of keys) table.put("n1", key, "old");
  table.fail("n2");
  table.run(1_000);
  for (const key of keys) t.is(table.delete("n1", key), "done");
  table.run(20_000);
  table.join("n2");
  table.run(10_000);
  t.deepEqual(
    table.members.map((id) => table.metrics(id).entries),
    [0, 0],
  );
});

test("a pair that was cut off restores no deleted key, although the members return one by one [slow]", (t) => {
  const table = new Table(7, { keepDeletedMs: 10_000 });
  const [pair, rest] = [table.members.slice(0, 2), table.members.slice(2)];
  for (const key of keys) table.put("n3", key, "old");
  for (const side of [pair, rest]) for (const id of side) table.views.set(id, side);
  table.run(2_000);
  for (const key of keys.slice(1)) t.is(table.delete("n3", key), "done");
  table.run(20_000);
  for (const id of rest) {
    table.views.set("n1", [...table.views.get("n1"), id]);
    table.run(400);
  }
  table.views.clear();
  table.run(5_000);
  t.deepEqual(keys.map((key) => table.get("n1", key)).filter(Boolean), ["old"]);
  for (const id of pair) t.is(table.metrics(id).complete, 1);
});

test.serial("worlds with one copy keep exactly the items that were not deleted [slow]", async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  }
});
