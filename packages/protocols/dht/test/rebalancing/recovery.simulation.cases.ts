// Tables go on, and keep their values, while some of their nodes are in trouble.
import { World } from "@coterie/simulation";
import { diskRoomOf } from "@coterie/storage";
import test from "ava";
import { createDht, createKademlia } from "../../src/index.ts";

const kinds = {
  table: (host, members, options) => createDht(host, { ...options, members }),
  Kademlia: (host, _, options) => createKademlia(host, { ...options, seeds: ["sim://n1"] }),
};

/** A world in which only the first `running` nodes have started. `members` can be changed. */
function tableOf(kind, { nodes, running = nodes, options, ...rest }) {
  const members = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const start = (host) => kinds[kind](host, () => members, options);
  const world = new World({ seed: 1, nodes, start, ...rest });
  for (const id of world.ids.slice(running)) world.crash(id);
  const each = (id, count, act) =>
    world.call(id, (table) => Promise.all(Array.from({ length: count }, (_, i) => act(table, `k${i}`))));
  return {
    world,
    members,
    put: (id, count, value = 1) => each(id, count, (table, key) => table.put(key, value)),
    countMissing: async (id, count) =>
      (await each(id, count, (table, key) => table.get(key))).filter(({ value }) => !value).length,
  };
}

for (const kind of Object.keys(kinds))
  test(`${kind}: a node with a full disk refuses writes, and catches up once there is room`, async (t) => {
    const { world, put } = tableOf(kind, { nodes: 3, machines: { health: true } });
    await world.runFor(1_000);
    const endLack = diskRoomOf(world.host("n3")).lack(new Error("full"));
    await put("n3", 3);
    await world.runFor(11_000);
    t.is(world.node("n3").metrics().entries, 0);
    endLack();
    t.true(await world.until(() => world.node("n3").metrics().entries === 3, 60_000));
  });

test("a journal that fills the disk does not stop the host [slow]", async (t) => {
  const { world, put } = tableOf("table", { nodes: 1, machines: { health: true } });
  await put("n1", 1);
  const platter = world.platter("n1");
  platter.sizeBytes = platter.usedBytes;
  await t.throwsAsync(put("n1", 18, new Uint8Array(1_000_000)));
  t.regex(world.host("n1").health.problems.join(), /is full/);
  platter.sizeBytes = 2 ** 30;
  await world.runFor(1_000);
  await put("n1", 1);
  t.deepEqual([world.failures, world.host("n1").health.problems], [[], []]);
});

for (const [nodes, pauseMs] of [
  [3, 0],
  [5, 5_000],
])
  test(`a list of ${nodes} members founds a table although one of them never starts`, async (t) => {
    const { world, put } = tableOf("table", { nodes, running: 0 });
    for (const id of world.ids.slice(0, -1)) {
      world.start(id);
      await world.runFor(pauseMs);
    }
    await world.runFor(15_000);
    await t.notThrowsAsync(put("n1", 20));
  });

test("a member that is dead for longer than tombstones are kept does not stop the others", async (t) => {
  const options = { keepDeletedMs: 20_000, repairIntervalMs: 5_000 };
  const { world, put, countMissing } = tableOf("table", { nodes: 3, options });
  await put("n1", 3);
  world.crash("n3");
  await world.runFor(30_000);
  t.is(await countMissing("n1", 3), 0);
});

test("a node that has lost its disk does not count while another owner is dead", async (t) => {
  const { world, put, countMissing } = tableOf("table", { nodes: 3 });
  await world.runFor(1_000);
  const heal = world.partition(["n1"], ["n2", "n3"]);
  await put("n2", 1);
  for (const id of ["n2", "n3"]) world.crash(id);
  world.wipe("n2");
  world.start("n2");
  heal();
  await world.runFor(15_000);
  await t.throwsAsync(countMissing("n1", 1), { code: "DHT_TOO_FEW_HOLDERS" });
});

const thin = (mbit) => ({ delay: { minMs: 15, meanMs: 1 }, bytesPerMs: 125 * mbit });

for (const kind of Object.keys(kinds)) {
  test(`${kind}: reads find all keys while most nodes are new [slow]`, async (t) => {
    // The earlier nodes hand over nothing before the reads.
    const options = kind === "table" ? { membersIntervalMs: 60_000 } : {};
    const { world, members, put, countMissing } = tableOf(kind, { nodes: 14, running: 3, options });
    const later = members.splice(3);
    await world.runFor(1_000);
    await put("n1", 60);
    members.push(...later);
    for (const id of later) world.start(id);
    await world.runFor(150);
    t.is(await countMissing("n14", 60), 0);
  });

  test(`${kind}: nodes that leave together hand their values to those that stay`, async (t) => {
    const { world, put } = tableOf(kind, { nodes: 7 });
    await world.runFor(1_000);
    await put("n1", 40);
    await world.runFor(21_000);
    let left = 0;
    for (const id of world.ids.slice(2))
      world.on(id, async (table) => {
        await table.leave();
        left++;
      });
    t.true(await world.until(() => left === 5, 20_000));
    t.deepEqual([world.node("n1").metrics().entries, world.node("n2").metrics().entries], [40, 40]);
  });

  test(`${kind}: calls succeed while a node gets its values over a thin link [slow]`, async (t) => {
    const { world, members, put } = tableOf(kind, { nodes: 3, running: 2, network: thin(0.5) });
    members.pop();
    await world.runFor(1_000);
    for (let i = 0; i < 16; i++)
      await world.call("n1", (table) => table.put(`v${i}`, new Uint8Array(100_000)));
    await world.runFor(60_000);
    members.push("n3");
    world.start("n3");
    await world.until(() => world.node("n3")?.metrics().entries > 0, 20_000);
    await t.notThrowsAsync(put("n3", 1));
    t.true(await world.until(() => world.node("n3").metrics().entries === 17, 90_000));
  });
}

test("Kademlia: a node that returns at once with an empty disk gets its values again", async (t) => {
  const { world, put } = tableOf("Kademlia", { nodes: 3 });
  await world.runFor(1_000);
  await put("n1", 3);
  await world.runFor(21_000);
  world.crash("n3");
  world.wipe("n3");
  world.start("n3");
  t.true(await world.until(() => world.node("n3")?.metrics().entries === 3, 21_000));
});

test("Kademlia: a new node whose seed falls silent does not answer alone", async (t) => {
  const { world, put, countMissing } = tableOf("Kademlia", { nodes: 2, running: 1 });
  await put("n1", 1);
  world.start("n2");
  await world.until(() => world.node("n2")?.metrics().contacts === 1, 1_000);
  world.pause("n1");
  await t.throwsAsync(countMissing("n2", 1), { code: "DHT_TOO_FEW_HOLDERS" });
});

test("Kademlia: the first node needs a majority as soon as it knows other nodes", async (t) => {
  const { world, put } = tableOf("Kademlia", { nodes: 3 });
  await world.until(() => world.node("n1")?.metrics().contacts === 2, 1_000);
  const [{ holders }] = await put("n1", 1);
  t.is(holders.length, 2);
});

for (const kind of Object.keys(kinds))
  test(`${kind}: a key that cannot be merged makes leave() throw until it is replaced, and is reported once`, async (t) => {
    const merge = (one, other) => [...new Set([...one, ...other])].sort();
    const { world } = tableOf(kind, {
      nodes: 3,
      options: { merge, valueBytesMax: 100, repairIntervalMs: 1_000 },
    });
    await world.runFor(2_000);
    for (const id of ["n2", "n3"])
      world.on(id, (table) => void table.put("set", [id.repeat(30)]).catch(() => {}));
    await world.runFor(4_000);
    const leave = () => world.call("n2", (table) => table.leave({ timeoutMs: 5_000 }));
    await t.throwsAsync(leave(), { code: "DHT_FULL", message: /key "set"/ });
    t.is(world.node("n2").metrics().entries, 1);
    const named = world.warnings.filter((one) => JSON.stringify(one).includes("cannot merge"));
    t.true(named.length > 0 && named.length <= 3);
    t.regex(JSON.stringify(named[0]), /the key \\"set\\"/);
    await world.call("n1", (table) => table.delete("set"));
    await world.call("n1", (table) => table.put("set", ["small"]));
    await t.notThrowsAsync(leave());
  });
