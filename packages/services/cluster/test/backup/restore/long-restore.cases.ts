import { createHash } from "node:crypto";
import { sleep } from "@coterie/host";
import test from "ava";
import { RefusedError, UnreachableError } from "../../../src/backup/buckets/bucket.ts";
import { Archive } from "../../../src/backup/format/archive.ts";
import { Objects } from "../../../src/backup/format/objects.ts";
import { thisRelease } from "../../../src/core/release.ts";
import { backupTo, key, problemOf, put, restoreFrom, single, TestBucket } from "../../support/backups.ts";
import { founders, greeting, hold, Nodes, together } from "../../support/nodes.ts";

const count = 40;
const { signal } = new AbortController();

/** A backup with a small base and many segments. */
async function longBackup() {
  const bucket = new TestBucket();
  const nodes = await single("long", backupTo(bucket, { intervalMs: 50 }));
  await put(nodes, "first");
  await nodes.world.runFor(1_000);
  await nodes.ask("a", async (cluster) => {
    await hold(cluster, "held");
    await (await cluster.documents()).use("notes", (text) => text.insert(0, "milk"));
    await cluster.tokens.create({ name: "web", scopes: ["all"] });
    for (let i = 1; i <= count; i++) {
      await (await cluster.store()).put("greeting", String(i));
      await (await (await cluster.queues()).open("orders")).put(i);
      await sleep(cluster.host.clock, 60);
    }
  });
  await nodes.world.runFor(1_000);
  // Divides the base into two parts.
  const archive = new Archive({ bucket, key }, hasty, signal);
  const base = await archive.base((await archive.bases())[0]);
  const bytes = await archive.read(bucket.names("parts/")[0]);
  for (const name of [...bucket.names("parts/"), ...bucket.names("bases/")]) bucket.objects.delete(name);
  await archive.addPart(base, 0, [bytes.subarray(0, 50)]);
  await archive.addPart(base, 1, [bytes.subarray(50)]);
  await archive.addBase({ ...base, parts: 2 });
  return bucket;
}
let backup: Promise<TestBucket> | undefined;

/** Starts a restore. `before` gets each request and the node's clock. */
async function restoring(t, before, settings = {}) {
  backup ??= longBackup();
  const bucket = (await backup).view();
  const nodes = new Nodes("restoring", ["a"], {}, { stateFiles: {} });
  t.teardown(() => nodes.world[Symbol.dispose]());
  const [lines, reads] = [[], []];
  const prepare = ({ clock }) => {
    bucket.before = (step) => before(step, clock);
  };
  bucket.after = (step) => step.startsWith("read") && reads.push(step);
  const start = () =>
    nodes.start("a", {
      founders: ["a"],
      ...restoreFrom(bucket),
      ...settings,
      prepare,
      log: (line) => lines.push(line),
    });
  await start();
  const end = () =>
    nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 900_000);
  return { nodes, lines, reads, start, end };
}

const complete = [String(count), count, "milk", 1];
const contentOf = (nodes) =>
  nodes.ask("a", async (cluster) => [
    await greeting(cluster),
    (await (await cluster.queues()).existing("orders").counts()).ready,
    await (await cluster.documents()).use("notes", String),
    (await cluster.tokens.list()).length,
  ]);

test("a restore downloads each object once, many at a time, and outlasts five minutes of errors [slow]", async (t) => {
  let [running, most, since] = [0, 0, undefined];
  const { nodes, lines, reads, end } = await restoring(t, async (step, clock) => {
    if (step.endsWith("/030")) since ??= clock.now();
    if (clock.now() < since + 300_000) throw new Error("503 Slow Down");
    most = Math.max(most, ++running);
    await sleep(clock, 30);
    running--;
  });
  await end();
  t.deepEqual(await contentOf(nodes), complete);
  t.deepEqual(reads, [...new Set(reads)]);
  t.is(most, 16);
  t.regex(lines.join(), /Trying again for up to \d+ s.*503 Slow Down.*has applied \d+ of \d+ segments/);
});

for (const [where, settings] of Object.entries({ "in memory": {}, "on disk": { stateFolder: "state" } }))
  test(`a restore of states ${where} keeps its work across a crash, and writes no entries to the logs [slow]`, async (t) => {
    let hangs = true;
    const { nodes, reads, start, end } = await restoring(
      t,
      async (step, clock) => {
        if (step.endsWith("/020")) await sleep(clock, 3_000);
        if (step.endsWith("/030") && hangs) await new Promise(() => {});
      },
      settings,
    );
    await nodes.world.runFor(30_000);
    nodes.world.crash("a");
    [hangs, reads.length] = [false, 0];
    await start();
    await end();
    t.deepEqual(await contentOf(nodes), complete);
    t.notRegex(reads.join(), /parts|\/01\d\b/);
    t.regex(reads.join(), /\/021/);
    t.true(nodes.world.node("a").status().groups.queues.snapshotIndex > count);
  });

test("a restore keeps the downloaded parts of the full copy across a crash", async (t) => {
  let hangs = true;
  const { nodes, reads, start, end } = await restoring(
    t,
    (step) => hangs && /parts.*1$/.test(step) && new Promise(() => {}),
    { stateFolder: "state" },
  );
  await nodes.world.runFor(30_000);
  const parts = () => reads.filter((step) => step.includes("parts/")).map((step) => step.at(-1));
  t.deepEqual(parts(), ["0"]);
  nodes.world.crash("a");
  hangs = false;
  await start();
  await end();
  t.deepEqual([parts(), await contentOf(nodes)], [["0", "1"], complete]);
  const { disk, stateDisk } = nodes.world.node("a").host;
  t.deepEqual(await nodes.ask("a", () => disk.list("cluster/restore/parts")), []);
  t.deepEqual(
    ["", ".old"].map((ending) => !!stateDisk.stat(`state/queues.sqlite${ending}`)),
    [true, false],
  );
});

test("a restore gives up soon if it is refused, or has never reached the bucket", async (t) => {
  for (const [Kind, least, most] of [
    [RefusedError, 0, 2_000],
    [UnreachableError, 20_000, 30_000],
    [Error, 600_000, 610_000],
  ]) {
    const times = [];
    const { nodes, end } = await restoring(t, (_, clock) => {
      times.push(clock.now());
      throw new Kind("No.");
    });
    await end();
    t.like(nodes.world.failures[0].error, { code: "CLUSTER_BACKUP" });
    const ms = times.at(-1) - times[0];
    t.true(ms >= least && ms <= most, `${Kind.name}: ${ms}`);
  }
});

test("the upload of a full copy repeats only the part that has failed", async (t) => {
  const [bucket, tried] = [new TestBucket(), new Set()];
  bucket.before = (step) =>
    step.startsWith("create parts/") && tried.add(step) && Promise.reject(new Error("503"));
  const nodes = await single("patient upload", backupTo(bucket));
  await nodes.world.runFor(120_000);
  t.truthy(problemOf(nodes));
  bucket.before = () => {};
  await nodes.world.runFor(15_000);
  t.deepEqual([tried.size, bucket.names("bases/").length, problemOf(nodes)], [1, 1, undefined]);
});

test("the backup follows the cluster version, and a restore keeps a version above the floor", async (t) => {
  const bucket = new TestBucket();
  const nodes = new Nodes("formats", founders);
  const { latest, versions } = thisRelease;
  const release = {
    ...thisRelease,
    name: "9.0.0",
    latest: latest + 1,
    versions: { ...versions, [latest + 1]: versions[latest] },
  };
  const settings = { ...together, ...backupTo(bucket) };
  for (const id of founders) await nodes.start(id, id === "c" ? settings : { ...settings, release });
  await nodes.up(...founders);
  await put(nodes, "mixed");
  nodes.world.crash("c");
  await nodes.start("c", { ...settings, release });
  await nodes.world.runFor(35_000);
  const restored = async () =>
    (await single("restored", { ...restoreFrom(bucket), release })).world.node("a").status().clusterVersion;
  t.like(await restored(), { current: latest, canRollBack: true });
  await nodes.ask("b", (node) => node.raiseVersion());
  await nodes.world.runFor(3_000);
  t.like(await restored(), { current: latest + 1, canRollBack: false });
});

/** A clock that stands still, and ends each pause at once. */
const hasty = {
  now: () => 0,
  wake: (at, wake) => (at < 5_000 ? queueMicrotask(wake) : undefined) ?? (() => {}),
};

test("objects are compressed, and those of the first format are still read", async (t) => {
  const bucket = new TestBucket();
  const objects = new Objects({ bucket, key }, hasty, signal);
  const noise = createHash("shake256", { outputLength: 200_000 }).digest();
  for (const [name, bytes, most] of [
    ["text", Buffer.alloc(300_000, "an order "), 3_000],
    ["noise", noise, 200_100],
    ["empty", Buffer.alloc(0), 60],
  ]) {
    await objects.create(name, [bytes]);
    t.true(bucket.objects.get(name).length <= most && bytes.equals(await objects.read(name)), name);
  }
  bucket.objects.get("text")[0] = 1;
  await t.throwsAsync(objects.read("text"), { message: /damaged/ });
  const old = "AbiCBjy1a1WymnhQXq2Tl+t8tCQpR8EPOE7b9GX+ZLMUgK2+2QKRyegDM1sy4q+J7h6GWQo55VZ4ABc6MkMs";
  bucket.objects.set("old", Buffer.from(old, "base64"));
  t.is(String(await objects.read("old")), "orders");
});

test("a bucket that silently lacks something is named", async (t) => {
  for (const [flaw, message] of [
    [{ read: async () => undefined }, /consistent reads/],
    [{ list: async () => [] }, /consistent listings/],
    [{ list: async () => ["probe"] }, /ignores start-after/],
  ]) {
    const bucket = Object.assign(new TestBucket(), flaw);
    await t.throwsAsync(new Objects({ bucket, key }, hasty, signal).demandSupport(), { message });
  }
});
