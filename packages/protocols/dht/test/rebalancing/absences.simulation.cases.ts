// Nodes that return after tombstones were dropped, and owners that fail together.
import { World } from "@coterie/simulation";
import test from "ava";
import { AwayTooLongError, createDht } from "../../src/index.ts";

const day = 86_400_000;
const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
const union = (one, other) => [...new Set([...one, ...other])].sort();
const kinds = { plain: {}, merge: { merge: union }, siblings: { siblings: true } };

/** A table whose members are the running nodes. All keys have the item "old". */
async function tableOf(nodes, options = {}) {
  const down = new Set();
  const start = (host, ids) =>
    createDht(host, {
      members: () => ids.filter((id) => !down.has(id)),
      repairIntervalMs: 1_000,
      ...options,
    });
  const world = new World({ seed: 1, nodes, start });
  const each = (id, act) => world.call(id, (table) => Promise.all(keys.map((key) => act(table, key))));
  const get = (table, key) =>
    table.get(key, { timeoutMs: 500 }).then(
      ({ values }) => values.flat().join() || "missing",
      ({ code }) => code,
    );
  await world.runFor(2_000);
  await each("n1", (table, key) => table.put(key, ["old"]));
  await world.runFor(1_500);
  return {
    world,
    each,
    read: async (id) => [...new Set(await each(id, get))].sort().join(" "),
    stop(...ids) {
      for (const id of ids) down.add(id) && world.crash(id);
      return world.runFor(2_000);
    },
    start(...ids) {
      for (const id of ids) down.delete(id) && world.start(id);
      return world.runFor(3_000);
    },
    async passDays(days) {
      for (const id of world.ids) world.jump(id, days * day);
      await world.runFor(2_500);
    },
  };
}

for (const [kind, chosen] of Object.entries(kinds))
  test(`${kind}: a node that has missed deletions for eleven days stops, until it may discard [slow]`, async (t) => {
    const options = { ...chosen };
    const { world, each, read, stop, start, passDays } = await tableOf(4, options);
    await stop("n4");
    await each("n1", (table, key) => table.delete(key));
    await world.runFor(1_500);
    await passDays(11);
    t.is(world.node("n1").metrics().entries, 0);
    await each("n2", (table, key) => table.put(key, ["new"]));
    if (kind === "plain") await each("n1", (table, key) => key !== "k0" && table.delete(key));
    if (kind === "plain") await world.runFor(1_500).then(() => passDays(11));
    const expected = kind === "plain" ? "missing new" : "new";
    await start("n4");
    t.deepEqual([await read("n1"), await read("n4"), world.failures], [expected, "DHT_AWAY_TOO_LONG", []]);
    t.regex(world.warnings.at(-1).text, /whenAwayTooLong: "discard"/);
    await world.call("n4", (table) => table.close());
    const reopen = () =>
      world.call("n4", () => createDht(world.host("n4"), { members: world.ids, ...options }));
    await t.throwsAsync(reopen(), { instanceOf: AwayTooLongError });
    options.whenAwayTooLong = "discard";
    await stop("n4");
    await start("n4");
    t.deepEqual([await read("n4"), world.node("n4").metrics().complete], [expected, 1]);
  });

test("no node stops after a month's shutdown, if the one that had missed deletions returns within an hour [slow]", async (t) => {
  const { world, each, read, stop, start, passDays } = await tableOf(3);
  await stop("n3");
  await each("n1", (table, key) => table.delete(key));
  await stop("n1", "n2");
  await passDays(30);
  await start("n1", "n2");
  await passDays(0.03);
  await start("n3");
  await passDays(1);
  t.deepEqual([await read("n3"), world.node("n3").metrics().entries], ["missing", 0]);
});

test("a clock that is set back does not end that hour", async (t) => {
  const { world, each, read, stop, start, passDays } = await tableOf(3);
  await stop("n3");
  await each("n1", (table, key) => table.delete(key));
  await stop("n1", "n2");
  await passDays(30);
  world.jump("n1", 20 * day);
  await start("n1", "n2");
  world.jump("n1", -20 * day);
  await world.runFor(5_000);
  await start("n3");
  t.is(await read("n3"), "missing");
});

test("a deletion that has failed in a month's partition stops no node of the majority [slow]", async (t) => {
  let isApart = false;
  const start = (host, ids) =>
    createDht(host, {
      members: () => ids.filter((id) => !isApart || (id === "n4") === (host.id === "n4")),
      repairIntervalMs: 1_000,
    });
  const world = new World({ seed: 1, nodes: 6, start });
  const many = Array.from({ length: 200 }, (_, i) => `k${i}`);
  const each = (id, some, act) =>
    world.call(id, (table) => Promise.allSettled(some.map((key) => act(table, key))));
  await world.runFor(2_000);
  await each("n1", many.slice(0, 40), (table, key) => table.put(key, "old"));
  const heal = world.partition(["n4"], ["n1", "n2", "n3", "n5", "n6"]);
  await each("n4", many.slice(0, 40), (table, key) => table.delete(key, { timeoutMs: 300 }));
  isApart = true;
  await world.runFor(3_000);
  await each("n1", many.slice(40), (table, key) => table.delete(key));
  await world.runFor(1_500);
  for (const id of world.ids) world.jump(id, 30 * day);
  await world.runFor(3_000);
  heal();
  isApart = false;
  await world.runFor(5_000);
  t.deepEqual(
    world.warnings.filter(({ text }) => text.includes("has stopped")),
    [],
  );
});

test("a node that has left returns with its old folder after a month, and does not stop [slow]", async (t) => {
  const { world, each, read, stop, start, passDays } = await tableOf(4);
  await world.call("n4", (table) => table.leave());
  await stop("n4");
  await each("n1", (table, key) => table.delete(key));
  await world.runFor(1_500);
  await passDays(30);
  await start("n4");
  t.deepEqual([await read("n4"), world.node("n4").metrics().entries], ["missing", 0]);
});

for (const [kind, options] of Object.entries(kinds))
  test(`${kind}: a writer whose clock is a year behind loses no write to a horizon [slow]`, async (t) => {
    const { world, each, read, passDays } = await tableOf(3, options);
    await each("n1", (table, key) => table.delete(key));
    await world.runFor(1_500);
    await passDays(11);
    world.jump("n3", -365 * day);
    await each("n3", (table, key) => table.put(key, ["new"]));
    await passDays(11);
    t.deepEqual([await read("n1"), await read("n3")], ["new", "new"]);
  });

test("overlapping puts of a writer whose clock is far behind stay in order", async (t) => {
  const { world, each, read } = await tableOf(3);
  world.jump("n3", -365 * day);
  await each("n3", (table, key) => Promise.all(["a", "b", "c"].map((item) => table.put(key, [item]))));
  t.is(await read("n1"), "c");
});

for (const way of ["one returns", "the loss is accepted"])
  test(`if two owners fail with a write that the third has missed, reads wait until ${way} [slow]`, async (t) => {
    const { world, each, read, stop, start } = await tableOf(5);
    const owners = await world.call("n1", (table) => table.owners("k0"));
    const [third, ...pair] = owners;
    const get = () => world.call(third, (table) => table.get("k0", { timeoutMs: 500 }));
    const heal = world.partition(
      [third],
      world.ids.filter((id) => id !== third),
    );
    await world.call(pair[0], (table) => table.put("k0", ["new"]));
    const stopped = stop(...pair);
    heal();
    await stopped;
    await world.runFor(5_000);
    await t.throwsAsync(get(), {
      message: new RegExp(`Former members may have the key: ${pair.toSorted().join(", ")}`),
    });
    await each(third, (table, key) => key !== "k0" && table.put(key, ["new"]));
    t.is(await read(third), "DHT_TOO_FEW_HOLDERS new");
    await (way === "one returns" ? start(pair[1]) : world.call(third, (table) => table.acceptLoss()));
    t.is(await read(third), way === "one returns" ? "new" : "new old");
  });

test("with siblings, clean restarts do not lengthen seen, and a crash takes a new writer id", async (t) => {
  const { world } = await tableOf(1, kinds.siblings);
  const conflict = () =>
    world.call("n1", async (table) => {
      const { seen } = await table.get("k0");
      for (const item of "ab") await table.put("k0", [item], { seen });
      return (await table.get("k0")).seen.length;
    });
  const restart = async (isClean) => {
    if (isClean) await world.call("n1", (table) => table.close());
    world.crash("n1", "process");
    world.start("n1");
    await world.runFor(500);
    return conflict();
  };
  const first = await conflict();
  t.deepEqual([await restart(true), await restart(true)], [first, first]);
  t.true((await restart(false)) > first);
});

test("owners that return together after their loss was accepted restore no key [slow]", async (t) => {
  const { world, each, read, stop, start, passDays } = await tableOf(4, {
    copies: 2,
    whenAwayTooLong: "discard",
  });
  await stop("n3", "n4");
  await world.call("n1", (table) => table.acceptLoss());
  await each("n1", (table, key) => table.delete(key));
  await world.runFor(1_500);
  await passDays(11);
  await start("n3", "n4");
  await world.runFor(3_000);
  t.is(await read("n3"), "missing");
});

test("a deletion that has failed on a node that was cut off for long stops no node that is restarting [slow]", async (t) => {
  const { world, each, read, passDays } = await tableOf(3, { members: ["n1", "n2", "n3"] });
  const heal = world.partition(["n1"], ["n2", "n3"]);
  await each("n1", (table, key) => table.delete(key, { timeoutMs: 100 }).catch(() => {}));
  await world.runFor(6_000);
  await passDays(11);
  await world.runFor(10_000);
  world.crash("n3");
  heal();
  await world.runFor(15_000);
  world.start("n3");
  await world.runFor(3_000);
  t.is(await read("n3"), "missing");
});

test("a node whose clock is slow does not stop for values that have expired while it restarted [slow]", async (t) => {
  const { world, each, read, stop, start, passDays } = await tableOf(3);
  await each("n1", (table, key) => table.put(key, ["session"], { ttlMs: 12 * day }));
  await world.runFor(1_500);
  await passDays(11.99);
  await stop("n3");
  world.jump("n3", -day);
  for (const days of [0.02, 0.1]) await passDays(days);
  t.is(world.node("n1").metrics().entries, 0);
  await start("n3");
  t.deepEqual([await read("n3"), world.node("n3").metrics().entries], ["missing", 0]);
});

test("a program that runs for a few seconds each day drops its tombstones", async (t) => {
  const { world, each, stop, start, passDays } = await tableOf(1);
  await each("n1", (table, key) => table.delete(key));
  const left = [];
  for (const days of [11, 0.01, 1]) {
    await stop("n1");
    await passDays(days);
    await start("n1");
    left.push(world.node("n1").metrics().entries);
  }
  t.deepEqual(left, [keys.length, keys.length, 0]);
});

test("with a short keepDeletedMs, a returning node discards and warns, but one from a second table stops [slow]", async (t) => {
  for (const isApart of [false, true]) {
    const { world, each, read, stop, start, passDays } = await tableOf(3, { keepDeletedMs: day });
    await stop("n3");
    if (isApart) {
      await stop("n1", "n2");
      world.wipe("n3");
      await start("n3");
      await each("n3", (table, key) => table.put(`${key} apart`, ["only copy"]));
      await stop("n3");
      await start("n1", "n2");
    }
    await each("n1", (table, key) => Promise.all([..."abcde", ""].map((end) => table.delete(key + end))));
    await world.runFor(1_500);
    await passDays(2);
    await start("n3");
    t.is(await read("n3"), isApart ? "DHT_AWAY_TOO_LONG" : "missing");
    t.regex(world.warnings.at(-1).text, isApart ? /has stopped/ : /has dropped old values/);
  }
});

test("a node that began alone with an empty table later discards like any other [slow]", async (t) => {
  const all = ["n1", "n2", "n3", "n4"];
  let [own, others] = [["n4"], all.slice(0, 3)];
  const members = (id) => (id === "n4" ? own : others);
  const start = (host) =>
    createDht(host, { members: () => members(host.id), keepDeletedMs: 10_000, repairIntervalMs: 1_000 });
  const world = new World({ seed: 1, nodes: 4, start });
  const each = (id, act) => world.call(id, (table) => Promise.all(keys.map((key) => act(table, key))));
  world.crash("n4");
  await world.runFor(2_000);
  world.start("n4");
  await world.runFor(2_000);
  own = others = all;
  await world.runFor(15_000);
  await each("n1", (table, key) => table.put(key, "old"));
  await world.runFor(3_000);
  world.crash("n4");
  others = all.slice(0, 3);
  await world.runFor(2_000);
  await each("n1", (table, key) => table.delete(key));
  await world.runFor(15_000);
  others = all;
  world.start("n4");
  await world.runFor(3_000);
  const read = await each("n4", (table, key) => table.get(key));
  t.deepEqual(new Set(read.map(({ value }) => value)), new Set([undefined]));
  t.regex(world.warnings.at(-1).text, /has dropped old values/);
});

test("the nodes that know of deletions do not leave before the last one has learned of them [slow]", async (t) => {
  const members = ["n1", "n2", "n3"];
  const options = { members: () => members, whenAwayTooLong: "discard" };
  const { world, each, read, passDays } = await tableOf(3, options);
  const heal = world.partition(["n3"], ["n1", "n2"]);
  await each("n1", (table, key) => table.delete(key));
  await world.runFor(6_000);
  await passDays(11);
  await world.runFor(6_000);
  heal();
  for (const id of ["n1", "n2"]) {
    await world.call(id, (table) => table.leave());
    world.crash(id);
    members.splice(0, 1);
  }
  await world.runFor(3_000);
  t.false((await read("n3")).includes("old"));
});

test("two nodes can leave together soon after two others have failed one by one [slow]", async (t) => {
  const { world, read, stop } = await tableOf(7, { repairIntervalMs: 30_000 });
  await world.runFor(31_000);
  for (const id of ["n7", "n6"]) await stop(id);
  let left = 0;
  for (const id of ["n4", "n5"]) world.on(id, (table) => void table.leave().then(() => left++));
  await world.until(() => left === 2, 10_000);
  await stop("n4", "n5");
  t.deepEqual([await read("n1"), world.node("n1").metrics().complete], ["old", 1]);
});

test("a copy that passes through two nodes that leave does not make up for two lost owners [slow]", async (t) => {
  const { world, stop } = await tableOf(7);
  const many = Array.from({ length: 200 }, (_, i) => `m${i}`);
  const all = (id, act) => world.call(id, (table) => Promise.all(many.map((key) => act(table, key))));
  const heal = world.partition(
    ["n3"],
    world.ids.filter((id) => id !== "n3"),
  );
  await all("n1", (table, key) => table.put(key, 1));
  const stopped = stop("n1", "n2");
  heal();
  await stopped;
  for (const id of ["n3", "n6"]) {
    await world.call(id, (table) => table.leave());
    await stop(id);
  }
  const found = await all("n7", (table, key) =>
    table.get(key, { timeoutMs: 100 }).then(
      ({ value }) => value,
      () => "throws",
    ),
  );
  t.deepEqual([...new Set(found)].sort(), [1, "throws"]);
});

test("a second table keeps its merged write after an absent node has added a deleted one [slow]", async (t) => {
  const older = ["n1", "n2", "n3"];
  const seen = { n1: older, n2: older, n3: older, n4: ["n4"] };
  const start = (host) =>
    createDht(host, { members: () => seen[host.id], merge: union, repairIntervalMs: 1_000 });
  const world = new World({ seed: 1, nodes: 4, start });
  world.crash("n4");
  await world.call("n1", (table) => table.put("k", ["old"]));
  await world.runFor(1_500);
  world.crash("n3");
  await world.call("n1", (table) => table.delete("k"));
  await world.runFor(6_000);
  for (const id of world.ids) world.jump(id, 11 * day);
  await world.runFor(10_000);
  t.is(world.node("n1").metrics().entries, 0);
  world.start("n4");
  await world.call("n4", (table) => table.put("k", ["new"]));
  const heal = world.partition(["n1", "n2"], ["n3", "n4"]);
  for (const id of world.ids) seen[id] = world.ids;
  world.start("n3");
  await world.runFor(10_000);
  heal();
  await world.runFor(8_000);
  // It has the only copy, so it stops instead of dropping it.
  const found = await world.call("n4", (table) =>
    table.get("k").then(
      ({ value }) => value,
      ({ code }) => code,
    ),
  );
  t.is(found, "DHT_AWAY_TOO_LONG");
});
