// Buckets with too little room, and links with too little speed.
import { randomBytes } from "node:crypto";
import test from "ava";
import { RefusedError } from "../../../src/backup/buckets/bucket.ts";
import { backupTo, problemOf, problemsOf, put, restored, single, TestBucket } from "../../support/backups.ts";
import { greeting, sleep } from "../../support/nodes.ts";

const greetingIn = async (bucket) => (await restored(bucket)).ask("a", greeting);
const copiesIn = (bucket) => new Set(bucket.names("parts/").map((name) => name.split("/")[1])).size;

async function restart(nodes, settings = {}) {
  nodes.world.crash("a");
  await nodes.start("a", { ...nodes.settings.get("a"), ...settings });
  await nodes.up("a");
}

for (const restarts of [false, true])
  test(`a full bucket gets room from the copies that expire${restarts ? ", also after a restart" : ""}`, async (t) => {
    const bucket = new TestBucket();
    const nodes = await single("full bucket", backupTo(bucket, { retentionMs: 12_000 }));
    for (let i = 0; bucket.names("bases/").length < 2; i++) {
      await put(nodes, String(i));
      await nodes.world.runFor(2_000);
    }
    // The segment before the first copy would expire earlier, and make room.
    bucket.objects.delete("log/000000000/001");
    const countMax = bucket.objects.size;
    bucket.before = (step) => {
      if (step.startsWith("create") && bucket.objects.size >= countMax) throw new Error("ENOSPC");
    };
    if (restarts) await restart(nodes);
    await put(nodes, "last");
    await nodes.world.runFor(5_000);
    t.regex(problemOf(nodes), /ENOSPC/);
    t.is(bucket.objects.size, countMax);
    await nodes.world.runFor(15_000);
    t.is(await greetingIn(bucket), "last");
  });

test("a full copy that fails gives its room back, although the bucket takes no segment", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("half a copy", backupTo(bucket, { retentionMs: 12_000 }));
  await put(nodes, "first");
  await nodes.world.runFor(2_000);
  // The part is stored, but its upload fails.
  bucket.before = (step) => {
    if (step.startsWith("create") && copiesIn(bucket) > 1) throw new RefusedError("QuotaExceeded");
  };
  const failed = Promise.withResolvers();
  bucket.after = (step) => step.startsWith("create parts") && failed.promise;
  while (copiesIn(bucket) < 2) {
    await put(nodes, "second");
    await nodes.world.runFor(1_000);
  }
  await put(nodes, "last");
  await nodes.world.runFor(2_000);
  t.regex(problemOf(nodes), /QuotaExceeded/);
  failed.reject(new RefusedError("QuotaExceeded"));
  await nodes.world.runFor(10_000);
  t.is(await greetingIn(bucket), "last");
});

test("the next uploader deletes the parts of an unfinished full copy, but not its own", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("unfinished", backupTo(bucket, { retentionMs: 12_000 }));
  await put(nodes, "first");
  await nodes.world.runFor(2_000);
  const slow = () => sleep(nodes.world.node("a"), 7_000);
  bucket.after = (step) => step.startsWith("create parts") && slow();
  await nodes.world.runFor(7_000);
  await put(nodes, "second");
  await nodes.world.runFor(1_000);
  for (let i = 0; i < 3; i++) {
    await restart(nodes);
    await put(nodes, "last");
    await nodes.world.runFor(3_000);
  }
  t.deepEqual([bucket.names("bases/").length, copiesIn(bucket)], [1, 2]);
  await nodes.world.runFor(6_000);
  t.deepEqual([bucket.names("bases/").length, copiesIn(bucket), await problemsOf(bucket)], [2, 2, []]);
});

test("a burst of writes reaches the bucket over a link that is slower than assumed", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("thin link", backupTo(bucket, { intervalMs: 5_000 }));
  await put(nodes, "first");
  await nodes.world.runFor(11_000);
  const create = bucket.create.bind(bucket);
  bucket.create = async (name, bytes, signal) => {
    await sleep(nodes.world.node("a"), bytes.length / 10);
    signal.throwIfAborted();
    return create(name, bytes);
  };
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("burst", randomBytes(120_000)));
  await put(nodes, "last");
  await nodes.world.runFor(80_000);
  t.deepEqual([problemOf(nodes), await greetingIn(bucket)], [undefined, "last"]);
});
