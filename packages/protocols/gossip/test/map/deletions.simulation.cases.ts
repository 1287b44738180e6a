import { jsonCodec, simulate, World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/gossip-map-join.suite.ts";
import { createReplicatedMap } from "../../src/index.ts";

/** Maps whose tombstones last two seconds. A test may change `lists`, which has each node's peers. */
function maps(lists, options = {}) {
  const warnings = [];
  const world = new World({
    seed: 1,
    nodes: Object.keys(lists),
    start: (host) =>
      createReplicatedMap(Object.assign(host, { warn: (text) => warnings.push(`${host.id} ${text}`) }), {
        peers: () => [...lists[host.id]],
        codec: jsonCodec(),
        intervalMs: 400,
        answerTimeoutMs: 100,
        certificateMs: 1_000,
        dormantMs: 1_000,
        treeDepth: 1,
        ...options[host.id],
      }),
  });
  return {
    world,
    warnings,
    set: (id, keys) => world.call(id, (map) => Promise.all([...keys].map((key) => map.set(key, 1)))),
    /** Deletes a key, and lets its tombstone expire. */
    async expire(id, key) {
      await world.call(id, (map) => map.delete(key));
      await world.runFor(6_000);
    },
    shown: () =>
      world.ids.map((id) =>
        [...world.node(id).entries()]
          .map(([key]) => key)
          .sort()
          .join(""),
      ),
  };
}

test("a node that has never had peers keeps no tombstones, and later neither erases nor restores a value", async (t) => {
  const lists = { a: "a", b: "b" };
  const { world, set, expire, shown, warnings } = maps(lists);
  await set("a", "x");
  await set("b", "yz");
  await expire("b", "z");
  t.like(world.node("b").metrics(), { dormant: 0, forgotten_total: 1 });
  const seen = [];
  world.node("a").watch(({ key }) => seen.push(key));
  lists.a = lists.b = "ab";
  await world.runFor(2_000);
  t.deepEqual([shown(), seen, warnings], [["xy", "xy"], ["y"], []]);
});

for (const mode of ["push-pull", "push", "pull"])
  test(`a node whose peers have gone keeps no tombstones, and a returning peer drops its deleted values: ${mode}`, async (t) => {
    const lists = { a: "b", b: "a" };
    const { world, set, expire, shown, warnings } = maps(lists, { a: { mode }, b: { mode } });
    await set("a", "xyz");
    await world.runFor(2_000);
    for (const id of world.ids) world.crash(id);
    lists.a = "";
    world.start("a");
    for (const key of "yz") await expire("a", key);
    t.like(world.node("a").metrics(), { dormant: 0, forgotten_total: 2 });
    lists.a = "b";
    // The restart ends the rumors, which would still deliver the tombstones.
    world.crash("a");
    for (const id of world.ids) world.start(id);
    await world.runFor(2_000);
    t.deepEqual([shown(), warnings], [["x", "x"], []]);
  });

test("after a clock was ahead, a new node keeps its writes before and after its first sync", async (t) => {
  const { world, set, expire, shown } = maps({ a: "b", b: "a", c: "ab" });
  world.crash("c");
  world.wipe("c");
  world.jump("a", 3_600_000);
  await world.call("a", (map) => map.delete("x"));
  world.jump("a", -3_600_000);
  await expire("a", "y");
  world.start("c");
  await set("c", "p");
  t.true(await world.until(() => world.node("c").metrics().syncs_completed_total > 0, 5_000));
  await set("c", "q");
  await world.runFor(3_000);
  t.deepEqual(shown(), ["pq", "pq", "pq"]);
});

test("a new node whose clock is behind keeps its first write", async (t) => {
  const { world, set, expire, shown } = maps({ a: "b", b: "a", c: "ab" });
  world.crash("c");
  await expire("a", "x");
  world.jump("c", -3_600_000);
  world.start("c");
  await set("c", "p");
  await world.runFor(2_000);
  world.jump("c", 3_600_000);
  await world.runFor(2_000);
  t.deepEqual(shown(), ["p", "p", "p"]);
});

test("spare nodes whose own tombstone has expired erase nothing", async (t) => {
  const lists = { a: "b", b: "a", x: "y", y: "x" };
  const { world, set, expire, shown } = maps(lists);
  await set("a", "pq");
  await set("x", "st");
  await expire("x", "t");
  for (const id of world.ids) lists[id] = "abxy";
  await world.runFor(3_000);
  t.deepEqual(shown(), Array(4).fill("pqs"));
});

for (const mode of ["push-pull", "push", "pull"])
  test(`a key stays deleted although all other nodes were replaced: ${mode}`, async (t) => {
    const options = { mode, certificateMs: 1_000, dormantMs: 1e6 };
    const { world, set, expire, shown } = maps(
      { a: "b", b: "a", c: "ab" },
      { a: options, b: options, c: options },
    );
    await set("c", "xy");
    await world.runFor(2_000);
    world.crash("c");
    await expire("a", "x");
    for (const id of "ab") {
      world.crash(id);
      world.wipe(id);
      world.start(id);
      await world.runFor(2_000);
    }
    world.start("c");
    await world.runFor(2_000);
    t.deepEqual(shown(), ["y", "y", "y"]);
  });

test("a restored node drops what was deleted since its backup, and its new writes spread", async (t) => {
  const { world, set, expire, shown } = maps({ a: "b", b: "a" });
  await set("a", "x");
  const backup = world.backUp("a");
  await set("a", "y");
  for (const key of "xy") await expire("a", key);
  world.crash("a");
  world.restore("a", backup);
  world.start("a");
  await set("a", "pq");
  await world.runFor(2_000);
  t.deepEqual(shown(), ["pq", "pq"]);
});

test("a listed peer that never starts does not stop the garbage collection", async (t) => {
  const { world, expire } = maps({ a: "bc", b: "ac", c: "" });
  world.crash("c");
  await expire("a", "x");
  t.true(await world.until(() => world.node("a").metrics().forgotten_total === 1, 20_000));
});

test("a node that is only pulled from keeps no tombstones", async (t) => {
  const { world, expire } = maps({ a: "", b: "a" }, { b: { mode: "pull" } });
  await expire("a", "x");
  t.like(world.node("a").metrics(), { dormant: 0, forgotten_total: 1 });
});

test("a node that is only pulled from keeps no tombstones after it has lost its folder", async (t) => {
  const { world, expire } = maps({ a: "", b: "a" }, { b: { mode: "pull" } });
  await expire("a", "x");
  world.crash("a");
  world.wipe("a");
  world.start("a");
  await expire("a", "y");
  t.like(world.node("a").metrics(), { dormant: 0, forgotten_total: 1 });
});

test("a full node that lists no peers erases nothing", async (t) => {
  const { world, set, expire, shown } = maps(
    { a: "", b: "a" },
    { a: { entriesMax: 2 }, b: { mode: "push" } },
  );
  await set("b", "v");
  await world.runFor(1_000);
  await set("b", "xyz");
  await expire("b", "v");
  t.deepEqual([shown()[1], world.node("a").metrics().forgotten_total], ["xyz", 1]);
  await expire("b", shown()[0][0]);
  t.like(world.node("a").metrics(), { values: 2, dormant: 0 });
});

test("a node that only pushes collects tombstones, and later erases none of the values that it has lacked", async (t) => {
  const lists = { a: "", b: "a" };
  const { world, set, expire, shown } = maps(lists, { b: { mode: "push" } });
  await set("a", "v");
  await set("b", "xy");
  await world.runFor(1_000);
  await expire("b", "x");
  t.deepEqual(shown(), ["vy", "y"]);
  t.like(world.node("b").metrics(), { dormant: 0, forgotten_total: 1 });
  // The restart ends the rumor, so that only a sync can deliver the value.
  world.crash("a");
  world.start("a");
  lists.a = "b";
  await world.runFor(3_000);
  t.deepEqual(shown(), ["vy", "vy"]);
});

test("a restart does not make a node keep the dormant tombstones of other nodes", async (t) => {
  const { world } = maps({ a: "b", b: "a" }, { a: { dormantCopies: 0, dormantMs: 1e6 } });
  await world.call("a", (map) => map.delete("x"));
  await world.runFor(500);
  world.crash("a");
  world.start("a");
  await world.runFor(2_000);
  t.deepEqual(
    world.ids.map((id) => world.node(id).metrics().dormant),
    [0, 0],
  );
});

test("neither a full node nor a node that knows only the full one erases a value", async (t) => {
  const { world, set, expire, shown } = maps({ a: "b", b: "ac", c: "b" }, { b: { entriesMax: 2 } });
  await set("a", "vwxyz");
  await world.runFor(1_000);
  await expire("c", shown()[1][0]);
  t.true(world.node("b").metrics().full_total > 0);
  t.is(world.node("a").size, 4);
});

test("worlds in which nodes join on thin links: no live value is lost [slow]", async (t) => {
  for (let seed = 1; seed <= depth(6); seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  }
});

test("a node warns once when dormant tombstones take it beyond entriesMax", async (t) => {
  const { world, warnings, set } = maps({ a: [] }, { a: { entriesMax: 2, dormantMs: 60_000 } });
  for (const key of "xy") await world.call("a", (map) => map.delete(key));
  await world.runFor(1_200);
  t.deepEqual(warnings, []);
  await set("a", "v");
  await set("a", "w");
  t.is(warnings.length, 1);
  t.regex(warnings[0], /holds 3 entries, more than its entriesMax of 2/);
});
