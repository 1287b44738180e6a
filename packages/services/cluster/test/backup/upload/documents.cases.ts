import test from "ava";
import {
  archiveOf,
  backupTo,
  problemOf,
  put,
  restored,
  restoreFrom,
  single,
  TestBucket,
  wallOf,
} from "../../support/backups.ts";
import { began, founders, greeting, sleep } from "../../support/nodes.ts";

const names = [..."uvwxyz"];

const write = (nodes, some, id = "a") =>
  nodes.ask(id, async (cluster) => {
    for (const name of some) await (await cluster.documents()).use(name, (text) => text.insert(0, id));
  });

const textsIn = async (bucket) =>
  (await restored(bucket)).ask("a", async (cluster) => {
    const documents = await cluster.documents();
    return (await Promise.all(names.map((name) => documents.use(name, String)))).join();
  });

/** Returns a function that lists the documents which were uploaded since this call. */
async function watchUploads(bucket) {
  const first = (await archiveOf(bucket).lastNumber()) + 1;
  return async () => {
    const [archive, found] = [archiveOf(bucket), []];
    for await (const { documents } of archive.segments(first, await archive.lastNumber()))
      found.push(...documents.map(({ name }) => name));
    return found;
  };
}

/** Makes each export of the node wait for `before`. */
async function beforeExports(nodes, before) {
  const documents = await nodes.ask("a", (cluster) => cluster.documents());
  const exportNow = documents.export;
  documents.export = async function* (options) {
    await before();
    yield* exportNow(options);
  };
}

/** A segment then takes only one changed document. */
const slowExports = (nodes) => beforeExports(nodes, () => sleep(nodes.world.node("a"), 300));

async function keepWriting(nodes, some, ms) {
  for (const end = nodes.world.now + ms; nodes.world.now < end; await nodes.world.runFor(250))
    await write(nodes, some);
}

test("documents that one segment cannot take follow at once, and count in the age until then", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("age", backupTo(bucket, { intervalMs: 5_000 }));
  const cluster = nodes.world.node("a");
  await write(nodes, ["first"]);
  await nodes.world.runFor(11_000);
  await slowExports(nodes);
  await write(nodes, names);
  const writtenAt = nodes.world.now;
  t.true(
    await nodes.world.until(() => cluster.status().backup.ageMs < nodes.world.now - writtenAt - 1, 10_000),
  );
  t.is(await textsIn(bucket), "a,a,a,a,a,a");
});

test("a busy document is uploaded once in an interval", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("busy", backupTo(bucket, { intervalMs: 5_000 }));
  await write(nodes, ["first"]);
  await nodes.world.runFor(11_000);
  await slowExports(nodes);
  const uploaded = await watchUploads(bucket);
  await keepWriting(nodes, ["u", "v"], 9_000);
  t.regex((await uploaded()).join(""), /^(uv|vu){1,2}$/);
});

test("busy documents do not hold up the comparison after a restart", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("compare", backupTo(bucket));
  await write(nodes, names);
  await nodes.world.runFor(2_000);
  bucket.before = () => Promise.reject(new Error("503 Slow Down"));
  await write(nodes, ["z"]);
  await nodes.world.runFor(1_000);
  nodes.world.crash("a");
  await nodes.start("a", { founders: ["a"], ...backupTo(bucket) });
  await nodes.up("a");
  await slowExports(nodes);
  await write(nodes, ["u", "v"]);
  bucket.before = () => {};
  await keepWriting(nodes, ["u", "v"], 6_000);
  t.regex(await textsIn(bucket), /,a,aa$/);
});

for (const recovers of [true, false])
  test(`an unreadable document counts in the age, and close() ${recovers ? "reads it again" : "reports it"}`, async (t) => {
    const bucket = new TestBucket();
    const nodes = await single("unreadable", backupTo(bucket));
    await write(nodes, names);
    await nodes.world.runFor(2_000);
    let tries = 0;
    await beforeExports(nodes, () => {
      if (++tries === 1 || !recovers) throw new Error("The disk is busy.");
    });
    await write(nodes, ["u"]);
    await nodes.world.runFor(3_000);
    t.true(nodes.world.node("a").status().backup.ageMs >= 3_000);
    const error = await nodes.ask("a", (cluster) => cluster.close().catch((error) => error));
    t.is(tries, 2);
    if (recovers) t.deepEqual([error, await textsIn(bucket)], [undefined, "aa,a,a,a,a,a"]);
    else t.regex(`${error.code} ${error.message}`, /^CLUSTER_BACKUP .*document u cannot be read/);
  });

test("a restart uploads only the documents that the backup lacks, also after a run without a backup", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("restart", {});
  const restart = async (settings) => {
    nodes.world.crash("a");
    await nodes.start("a", { founders: ["a"], ...settings });
    await nodes.up("a");
    await nodes.world.runFor(3_000);
  };
  await write(nodes, names);
  await nodes.world.runFor(1_000);
  await restart(backupTo(bucket));
  const uploaded = await watchUploads(bucket);
  await write(nodes, ["u"]);
  await nodes.world.runFor(1_000);
  await restart({});
  await write(nodes, ["v"]);
  await nodes.world.runFor(1_000);
  for (let i = 0; i < 2; i++) await restart(backupTo(bucket));
  t.deepEqual(await uploaded(), ["u", "v"]);
  t.is(await textsIn(bucket), "aa,aa,a,a,a,a");
});

test("a new leader uploads no unchanged document", async (t) => {
  const bucket = new TestBucket();
  const nodes = await began("leader", founders, backupTo(bucket));
  for (const id of founders) await write(nodes, names, id);
  await nodes.world.runFor(8_000);
  const uploaded = await watchUploads(bucket);
  const { leader } = nodes.world.node("a").status().groups.cluster;
  const to = founders.find((id) => id !== leader);
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "cluster", to }));
  await nodes.world.runFor(3_000);
  t.deepEqual(await uploaded(), []);
  t.is(problemOf(nodes, to), undefined);
});

for (const restarts of [false, true])
  test(`a restore refuses only a time within the bucket's outage${restarts ? ", also after a crash" : ""}`, async (t) => {
    const bucket = new TestBucket();
    const nodes = await single("outage", backupTo(bucket));
    await put(nodes, "first");
    await nodes.world.runFor(5_000);
    const idle = wallOf(nodes) - 2_000;
    bucket.before = () => Promise.reject(new Error("503 Slow Down"));
    await put(nodes, "second");
    await nodes.world.runFor(8_000);
    const within = wallOf(nodes) - 1_000;
    if (restarts) nodes.world.crash("a");
    bucket.before = () => {};
    if (restarts) await nodes.start("a", { founders: ["a"], ...backupTo(bucket) });
    await nodes.world.runFor(5_000);
    const read = async (at) =>
      (await single("restored", restoreFrom(bucket.copy(), { at }))).ask("a", greeting);
    const { message } = await t.throwsAsync(read(within), {
      code: "CLUSTER_BACKUP",
      message: /uploads had stopped/,
    });
    const [before, after] = message.match(/\S+Z(?= for)/g).map(Date.parse);
    t.deepEqual([await read(before), await read(after)], ["first", "second"]);
    if (!restarts) t.is(await read(idle), "first");
  });
