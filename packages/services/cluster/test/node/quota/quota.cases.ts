import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { limitOfNode } from "../../../src/core/quota.ts";
import { checkBackup } from "../../../src/index.ts";
import { QuotaKeeper } from "../../../src/node/quota/quota-keeper.ts";
import { settingsOf } from "../../../src/settings/settings.ts";
import "./disk-budget.cases.ts";
import "./retention.cases.ts";
import { FakeGroup, surroundings } from "../../support/fakes.ts";
import { addressOf, codeOf, founders, Nodes, together } from "../../support/nodes.ts";

const [KiB, MiB, GiB] = [2 ** 10, 2 ** 20, 2 ** 30];
const disk = (bytes) => ({ kind: "disk", bytes });
const heap = (bytes) => ({ kind: "heap", bytes });
const all = (space, quotaBytes?) => ({ store: space, queues: space, quotaBytes });
const inMiB = (bytes) => Math.round(bytes / MiB);

test("quota: the two services share a disk but not a heap", (t) => {
  const large = all(disk(300.5 * GiB));
  for (const [other, queues, wanted] of [
    [large, 0, [100 * 1_024, "disk"]],
    [all(disk(9.5 * GiB)), 0, [3_072, "disk"]],
    [all(disk(9.5 * GiB)), GiB, [2_048, "disk"]],
    [all(disk(9.5 * GiB)), 3 * GiB, [384, "disk"]],
    [all(disk(400 * MiB)), 0, [50, "disk"]],
    [all(heap(4 * GiB)), GiB, [1_024, "heap"]],
    [{ store: disk(9.5 * GiB), queues: heap(4 * GiB) }, GiB, [3_072, "disk"]],
    [all(disk(9.5 * GiB), 8 * GiB), GiB, [7_168, "quotaBytes"]],
    [all(heap(4 * GiB), 8 * GiB), 0, [1_024, "heap"]],
  ]) {
    const { bytesMax, by } = limitOfNode(other, "store", { queues });
    t.deepEqual([inMiB(bytesMax), by], wanted);
  }
});

test("quota: sizes are read as people write them", (t) => {
  const read = (text) => settingsOf({}, { COTERIE_QUOTA: text }).quotaBytes;
  const texts = ["20GB", "20 gb", '"20G"', "20000000000 # for now", "1.5GiB", "512Mi", ""];
  t.deepEqual(texts.map(read), [2e10, 2e10, 2e10, 2e10, 1.5 * GiB, 512 * MiB, undefined]);
  for (const text of ["20", "-1GB", "1,5GB", "much", "20 PB"])
    t.throws(() => read(text), { code: "CLUSTER_OPTION", message: /COTERIE_QUOTA.*such as 20GB/ });
  t.throws(() => settingsOf({ quotaBytes: Number.NaN }, {}), { code: "CLUSTER_OPTION" });
});

/** Three nodes with these disks. A test may change `disks` later. */
async function clusterWith(seed, disks, more = {}) {
  const nodes = new Nodes(seed, [...founders, "d"]);
  const lines = [];
  const machine = (id) => ({
    measure: disks[id] && (async () => all(disk(disks[id]))),
    log: (line) => lines.push(line),
  });
  for (const id of founders) await nodes.start(id, { ...together, ...machine(id), ...more });
  await nodes.up(...founders);
  await nodes.ask("a", (cluster) => cluster.services(["store", "queues"]));
  await nodes.world.runFor(3_000);
  const limits = (id = "c") =>
    nodes.world
      .node(id)
      .status()
      .quotas.map(({ bytesMax }) => inMiB(bytesMax));
  return { nodes, lines, machine, limits };
}

test("quota: the limits follow the majority's disks, also while a node is down [slow]", async (t) => {
  const disks = { a: 30.5 * GiB, b: 9.5 * GiB, c: GiB };
  const { nodes, limits } = await clusterWith("smallest", disks);
  for (const id of founders) t.deepEqual(limits(id), [3_072, 3_072]);
  for (const [size, limit] of [
    [12.5, 4_096],
    [6.5, 4_096],
  ]) {
    disks.b = size * GiB;
    await nodes.world.runFor(20_000);
    t.deepEqual(limits(), [limit, limit]);
  }
  nodes.world.crash("b");
  await nodes.world.runFor(30_000);
  t.deepEqual(limits(), [4_096, 4_096]);
  disks.b = 90 * GiB;
  await nodes.start("b");
  await nodes.world.runFor(20_000);
  t.deepEqual(limits(), [10_240, 10_240]);
  const entries = () => nodes.world.node("c").status().groups.store.lastIndex;
  const before = entries();
  disks.a -= 100 * MiB;
  await nodes.world.runFor(30_000);
  t.is(entries(), before, "a small change costs no log entry");
});

test("quota: the limits stay until all nodes are upgraded, and a program's own limit stays for good", async (t) => {
  const disks = { a: 9.5 * GiB, b: 9.5 * GiB };
  const { nodes, limits, machine } = await clusterWith("upgrade", disks);
  t.deepEqual(limits(), [1_024, 1_024]);
  await nodes.ask("a", async (cluster) =>
    apiOf(await cluster.store()).propose({ type: "limit", bytesMax: 5 * MiB }),
  );
  nodes.world.crash("c");
  disks.c = 9.5 * GiB;
  await nodes.start("c", { ...together, ...machine("c") });
  await nodes.world.runFor(20_000);
  t.deepEqual(limits("a").sort(), [3_072, 5]);
});

test("quota: the list of problems has a filling service once, and only until there is room", async (t) => {
  const { nodes } = await clusterWith("listed", { a: GiB, b: GiB, c: GiB }, { quotaBytes: 400 * KiB });
  const store = await nodes.ask("b", (cluster) => cluster.store());
  const queue = await nodes.ask("b", async (cluster) => (await cluster.queues()).open("jobs"));
  const kindsAfter = async (change) => {
    await nodes.ask("b", change);
    await nodes.world.runFor(2_000);
    return (await nodes.ask("c", (cluster) => cluster.inspector.problems())).map(({ kind }) => kind);
  };
  t.deepEqual(await kindsAfter(() => store.put("key/1", "x".repeat(340 * KiB))), ["quota"]);
  t.deepEqual(await kindsAfter(() => store.put("key/2", "x".repeat(10 * KiB))), ["quota"]);
  t.deepEqual(await kindsAfter(() => store.delete({ prefix: "key/" })), []);
  t.deepEqual(await kindsAfter(() => queue.put("x".repeat(340 * KiB))), ["quota"]);
  t.deepEqual(await kindsAfter(() => queue.purge()), []);
});

test("quota: a full cluster has warned, refuses to grow, and still reads, deletes and backs up", async (t) => {
  const disks = { a: GiB, b: GiB, c: GiB };
  const { nodes, lines } = await clusterWith("full", disks, { quotaBytes: 400 * KiB });
  const put = (key) =>
    nodes.ask("b", async (cluster) => codeOf((await cluster.store()).put(key, "x".repeat(4_000))));
  const warning = () =>
    nodes.world
      .node("c")
      .status()
      .quotas.find(({ service }) => service === "store").warning;
  let count = 0;
  while (count < 75) await put(`key/${count++}`);
  t.is(warning(), undefined);
  while (count < 85) await put(`key/${count++}`);
  await nodes.world.runFor(2_000);
  t.regex(warning(), /^The store is almost full: 34\d KiB of 400 KiB .* raise quotaBytes/);
  while ((await put(`key/${count}`)) === "done") count++;
  t.is(await put("more"), "STORE_LIMIT");
  await nodes.world.runFor(5_000);
  t.deepEqual(
    lines.flatMap((line) => line.match(/^The store is [a-z ]+/) ?? []),
    ["The store is almost full", "The store is full"],
  );
  const jobs = await nodes.ask("b", async (cluster) => {
    const queue = await (await cluster.queues()).open("jobs");
    let added = 0;
    while ((await codeOf(queue.put("x".repeat(4_700), { whenFull: "refuse" }))) === "done") added++;
    return added;
  });
  t.is(jobs, 10, "the queues keep an eighth");
  await nodes.world.runFor(2_000);
  await nodes.ask("c", async (cluster) => {
    const store = await cluster.store();
    t.is((await store.get("key/0")).value.length, 4_000);
    t.deepEqual((await checkBackup(cluster.backup())).services.toSorted(), ["queues", "store"]);
    t.is(await store.delete({ prefix: "key/" }), count);
  });
  t.is(await put("more"), "done");
});

test("quota: an empty node that is too small for the data says so, and does not lower the limits", async (t) => {
  const disks = { a: GiB, b: GiB, c: GiB, d: 100 * KiB };
  const { nodes, machine, limits } = await clusterWith("too small", disks);
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("key", "x".repeat(100 * KiB)));
  const before = limits();
  await nodes.start("d", { founders: [], seeds: [addressOf("a")], ...machine("d") });
  nodes.world.crash("b");
  nodes.world.wipe("b");
  disks.b = disks.d;
  await nodes.start("b");
  await nodes.world.runFor(30_000);
  t.deepEqual(
    [...new Set(nodes.world.failures.map(({ error }) => error.message))].sort(),
    ["b", "d"].map(
      (id) =>
        `Node ${id} is too small for the cluster's data. It needs 150 KiB of disk space, and has 100 KiB. Free some space, or give it a larger disk.`,
    ),
  );
  t.deepEqual([limits(), nodes.world.node("a").status().groups.store.learners], [before, []]);
});

test("quota: the history of a store in a small heap stays small", async (t) => {
  const nodes = new Nodes("history", ["a"]);
  await nodes.start("a", { founders: ["a"], measure: async () => all(heap(800 * KiB)) });
  await nodes.up("a");
  const sizes = await nodes.ask("a", async (cluster) => {
    const [store, sizes] = [await cluster.store(), []];
    for (let i = 0; i < 100; i++) {
      await store.put("key", "x".repeat(10 * KiB));
      sizes.push(store.metrics().store_history_bytes / KiB);
    }
    return sizes.slice(20);
  });
  t.true(Math.min(...sizes) > 40 && Math.max(...sizes) < 125, `${sizes}`);
});

test("quota: the size of a service lowers the other one's limit only once the node has caught up", async (t) => {
  const [store, queues] = [new FakeGroup("a", "", { leader: null }), new FakeGroup("a")];
  const scene = surroundings("a", { store, queues });
  const measure = async () => all(disk(GiB));
  using keeper = new QuotaKeeper({ ...scene, log: { write() {} }, measure, quotaBytes: 8 * MiB });
  await keeper.start();
  let bytesMax = GiB;
  store.answer = () => Promise.reject(new Error("No leader."));
  keeper.addStore({ metrics: () => ({ store_bytes: 6 * MiB }) }, {});
  const machine = { state: { isVersion11: true, bytesMax, history: {} } };
  keeper.addQueues({ machine, metrics: () => ({ bytesMax }), setLimit: (bytes) => (bytesMax = bytes) });
  await keeper.prepare("queues", {});
  await scene.clock.pass(3_000);
  t.is(inMiB(bytesMax), 8);
  store.answer = async () => {};
  await scene.clock.pass(3_000);
  t.is(inMiB(bytesMax), 2);
});
