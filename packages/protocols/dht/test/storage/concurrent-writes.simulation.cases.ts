// Concurrent writes of one key, of which a replica misses some or gets them in another order.
import { createHybridClock } from "@coterie/clocks";
import { World } from "@coterie/simulation";
import test from "ava";
import { ClientCalls } from "../../src/core/calls/client-calls.ts";
import { isNewer } from "../../src/core/storage/entry.ts";
import { createDht } from "../../src/index.ts";

const merge = (one, other) => [...new Set([...one, ...other])].sort();
const hour = 3_600_000;

/** The replicas a, b and c, and the clients x and y. A client reads the key from a and b. */
async function tableOf(options) {
  const members = ["a", "b", "c"];
  const links = { isLost: (_from, _to, _kind) => false };
  const start = (host) => {
    const { transport } = host;
    const open = transport.open.bind(transport);
    transport.open = (...given) => {
      const channel = open(...given);
      const send = channel.send.bind(channel);
      channel.send = (to, message) => links.isLost(host.id, to, message.kind.$case) || send(to, message);
      return channel;
    };
    return createDht(host, { members, timeoutMs: 1_000, ...options });
  };
  const world = new World({ seed: 1, nodes: [...members, "x", "y"], start });
  await world.runFor(3_000);
  let key = "k";
  while ((await world.call("x", (table) => table.owners(key))).at(-1) !== "c") key += "k";
  const call = async (id, act) => {
    const result = await world.call(id, act);
    await world.runFor(20);
    return result;
  };
  return {
    world,
    put: (id, value, more) => call(id, (table) => table.put(key, value, more)),
    get: (id) => call(id, (table) => table.get(key)),
    remove: (id) => call(id, (table) => table.delete(key)),
    /** Begins a put, which repeats its lost messages. The result waits for it, and says whether it has succeeded. */
    async begin(id, value) {
      let isDone = false;
      world.on(id, (table) => void table.put(key, value).then(() => (isDone = true)));
      await world.runFor(20);
      return () => world.until(() => isDone, 1_000);
    },
    /** From now on, the writes of each listed node reach only these replicas. */
    route(routes) {
      links.isLost = (from, to, kind) => kind === "write" && routes[from]?.includes(to) === false;
    },
    /** The values after the replicas have compared theirs. */
    async settled() {
      links.isLost = () => false;
      await world.runFor(31_000);
      return (await call("a", (table) => table.get(key))).values;
    },
  };
}

const tooFew = { code: "DHT_TOO_FEW_HOLDERS" };

for (const aheadMs of [0, hour]) {
  const clocks = aheadMs ? "a wrong clock" : "right clocks";

  test(`merge, ${clocks}: a replica that has merged more often does not undo a deletion`, async (t) => {
    const { world, begin, put, remove, route, settled } = await tableOf({ merge });
    world.jump("y", aheadMs);
    route({ y: "c" });
    const finish = await begin("y", ["early on c"]);
    for (const item of "12345") await put("x", [item]);
    route({ b: "ab" });
    t.true(await finish());
    await remove("b");
    t.deepEqual(await settled(), []);
  });

  test(`merge, ${clocks}: an emptied node does not repeat the timestamp of its earlier write`, async (t) => {
    const { world, put, remove, settled } = await tableOf({ merge });
    world.jump("y", aheadMs);
    await remove("y");
    await put("x", ["first"]);
    world.crash("x");
    world.wipe("x");
    world.start("x");
    await put("x", ["second"]);
    t.deepEqual(await settled(), [["first", "second"]]);
  });

  test(`siblings, ${clocks}: a failed write before a restart does not replace a write after it`, async (t) => {
    const { world, put, route, settled } = await tableOf({ siblings: true });
    world.jump("x", aheadMs);
    await put("x", "old");
    route({ x: "c" });
    await t.throwsAsync(put("x", "failed"), tooFew);
    world.crash("x");
    world.jump("x", -aheadMs);
    world.start("x");
    route({});
    await put("x", "kept");
    t.true((await settled()).includes("kept"));
  });
}

for (const [ahead, order, reached] of [
  ["x", "a later", "ab"],
  ["y", "an earlier", "ab"],
  ["y", "an earlier", "abc"],
])
  test(`merge: a write with ${order} timestamp than a concurrent deletion restores no values, if it reaches ${reached}`, async (t) => {
    const { world, begin, put, remove, route, settled } = await tableOf({ merge });
    await put("x", ["deleted"]);
    world.jump(ahead, hour);
    route({ x: "", y: "ab" });
    const finish = await begin("x", ["new"]);
    await remove("y");
    route({ x: reached });
    t.true(await finish());
    t.deepEqual(await settled(), [["new"]]);
  });

test("siblings: a write does not replace a failed one that it has not seen", async (t) => {
  const { world, put, get, route, settled } = await tableOf({ siblings: true });
  await put("y", "old");
  const { seen } = await get("x");
  route({ x: "c" });
  await t.throwsAsync(put("x", "replaces old", { seen }), tooFew);
  route({});
  // Until then, x asks the silent replicas last.
  await world.runFor(6_000);
  await put("x", "other", { seen: "" });
  t.deepEqual(await settled(), ["replaces old", "other"]);
});

test("siblings: after a restart, a write does not replace a failed one together with an unseen value", async (t) => {
  const { world, put, get, route, settled } = await tableOf({ siblings: true });
  await put("x", "first");
  const { seen } = await get("x");
  await put("y", "unseen");
  route({ x: "c" });
  await t.throwsAsync(put("x", "replaces unseen"), tooFew);
  world.crash("x");
  world.start("x");
  route({});
  await put("x", "other", { seen });
  t.deepEqual(await settled(), ["replaces unseen", "other"]);
});

for (const isReadAgain of [false, true])
  test(`siblings: retries with ${isReadAgain ? "a newer" : "the same"} context do not lengthen it`, async (t) => {
    const { put, get, route } = await tableOf({ siblings: true, timeoutMs: 300 });
    const lengths = [];
    for (let round = 0; round < 3; round++) {
      let { seen } = await get("x");
      route({ x: "" });
      await t.throwsAsync(put("x", "failed", { seen }), tooFew);
      route({});
      await put("y", "other");
      if (isReadAgain) ({ seen } = await get("y"));
      await put("x", "retried", { seen, timeoutMs: 8_000 });
      const read = await get("y");
      t.deepEqual(read.values, isReadAgain ? ["retried"] : ["other", "retried"]);
      lengths.push(read.seen.length);
    }
    t.is(lengths.at(-1), lengths[0]);
  });

test("siblings: values that are too large to be stored together are read and deleted together", async (t) => {
  const { put, get, remove, route, settled } = await tableOf({ siblings: true, valueBytesMax: 70_010 });
  const [failed, confirmed] = ["f", "c"].map((letter) => letter.repeat(70_000));
  route({ x: "c", y: "ab", c: "" });
  await t.throwsAsync(put("x", failed), tooFew);
  await put("y", confirmed);
  t.deepEqual(
    (await get("c")).values.map(([letter]) => letter),
    ["f", "c"],
  );
  route({});
  await remove("c");
  t.is((await settled()).length, 0);
});

test("overlapping writes that are all overtaken keep their order, and do not each visit all others", (t) => {
  const [count, wall] = [1_000, () => 1_000];
  const clock = createHybridClock({ wall });
  const calls = new ClientCalls({ clock, wall, keepDeletedMs: hour, writer: "x#1", pauseMs: 1, tell() {} });
  let visits = 0;
  const begun = Array.from({ length: count }, (_, value) => {
    const call = calls.begin("k", calls.entry("k", { value }), 1, 1, 0);
    const { number } = call;
    return Object.defineProperty(call, "number", { get: () => ++visits && number });
  });
  let latest = { wallMs: hour, logical: 0, writer: "y#1" };
  for (const call of begun) {
    call.answered("a", { foundedAt: 1 }, { newer: { wallMs: hour, logical: 0, writer: "y#1" } });
    if (!calls.isRedated(call) || !isNewer(call.entry.stamp, latest)) return t.fail("out of order");
    latest = call.entry.stamp;
  }
  t.true(visits < 50 * count, `${visits} visits`);
});
