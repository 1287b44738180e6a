import { sleep } from "@coterie/host";
import test from "ava";
import {
  backupTo,
  problemOf,
  problemsOf,
  put,
  rangesOf,
  restored,
  restoreFrom,
  single,
  TestBucket,
  wallOf,
} from "../support/backups.ts";
import { addressOf, began, founders, greeting, hold, Nodes } from "../support/nodes.ts";

const greetingIn = async (bucket, more?) => (await restored(bucket, more)).ask("a", greeting);
const hang = () => new Promise(() => {});
const fail = () => {
  throw new Error("503 Slow Down");
};

/** A node whose backup has a base and a value. */
async function backedUp(seed, more = {}, settings = {}) {
  const bucket = new TestBucket();
  const lines: string[] = [];
  const nodes = await single(seed, {
    ...backupTo(bucket, more),
    ...settings,
    log: (line) => lines.push(line),
  });
  await put(nodes, "first");
  await nodes.world.runFor(2_000);
  return { bucket, nodes, lines };
}

test("a continuous backup restores any time, with services that were opened after its base [slow]", async (t) => {
  const { bucket, nodes } = await backedUp("any time");
  const early = wallOf(nodes);
  const { token } = await nodes.ask("a", async (cluster) => {
    await (await cluster.store()).put("greeting", "second");
    await (await cluster.tasks()).add("mail", "to ada");
    const documents = await cluster.documents();
    for (const name of ["notes", "draft"]) await documents.use(name, (text) => text.insert(0, "milk"));
    await hold(cluster, "held");
    return cluster.tokens.create({ name: "worker", scopes: ["all"] });
  });
  await nodes.world.runFor(1_000);
  await nodes.ask("a", async (cluster) => {
    await (await cluster.documents()).use("notes", (text) => text.insert(4, ", tea"));
    await (await cluster.documents()).delete("draft");
  });
  await nodes.world.runFor(1_000);
  t.is(bucket.names("bases/").length, 1);
  const before = await restored(bucket, { at: early });
  t.deepEqual(before.world.node("a").status().services, ["store"]);
  t.is(await before.ask("a", greeting), "first");
  const latest = await single("latest", { ...restoreFrom(bucket), steadyMs: 0 }, founders);
  await latest.start("b", { founders: [], seeds: [addressOf("a")] });
  await latest.up("b");
  await latest.ask("b", async (cluster) => {
    await cluster.ready();
    t.is(await greeting(cluster), "second");
    t.is((await cluster.tokens.check(token)).name, "worker");
    const documents = await cluster.documents();
    t.deepEqual(
      (await documents.list()).documents.map(({ name }) => name),
      ["notes"],
    );
    t.is(await documents.use("notes", String), "milk, tea");
    const tasks = await cluster.tasks();
    t.is(await new Promise((resolve) => tasks.work("mail", ({ input }) => resolve(input))), "to ada");
  });
  await t.throwsAsync(restored(bucket, { at: early - 60_000 }), {
    message: /begins at .* Choose a later time/,
  });
});

test("every point has the store and the queues at one moment, while leaders move and the uploader fails [slow]", async (t) => {
  const bucket = new TestBucket();
  const nodes = await began("points", founders, backupTo(bucket));
  await nodes.ask("a", (cluster) => cluster.queues());
  await nodes.ask("a", (cluster) =>
    cluster.transferLeadership({ group: "cluster", to: "b" }).catch(() => {}),
  );
  await nodes.world.runFor(2_000);
  let done = 0;
  nodes.world.on("a", async (cluster) => {
    const [store, queue] = [await cluster.store(), await (await cluster.queues()).open("orders")];
    const { clock } = cluster.host;
    for (;;) {
      await store.put("orders", String(done + 1));
      await queue.put(done + 1);
      done++;
      if (done % 4 === 0) await new Promise((resolve) => clock.wake(clock.now() + 53, resolve));
    }
  });
  // The uploader gets the queues' entries late.
  nodes.world.disturb({ pairs: [["c", "b"]], factor: 100 });
  const moments: { at: number; before: number; after: number }[] = [];
  const note = async () => {
    const before = done;
    await nodes.world.runFor(1_500);
    moments.push({ at: wallOf(nodes), before, after: done });
  };
  for (const to of ["c", "a"]) {
    await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "queues", to }).catch(() => {}));
    await note();
  }
  nodes.world.crash("b");
  await nodes.world.runFor(7_000);
  await note();
  t.true(moments[2].before > moments[1].after, "the writes went on");
  for (const { at, before, after } of moments) {
    const [stored, queued] = await (await restored(bucket, { at })).ask("a", async (cluster) => [
      Number((await (await cluster.store()).get("orders")).value),
      (await (await (await cluster.queues()).open("orders")).counts()).ready,
    ]);
    t.true(
      queued >= before && queued <= after + 1 && [queued, queued + 1].includes(stored),
      `${before}, ${stored}, ${queued}`,
    );
  }
  t.is(bucket.names("bases/").length, 1, "the next uploader needs no base");
  t.deepEqual(await problemsOf(bucket), []);
});

test("a node that was cut off does not take over from a leader whose uploads work [slow]", async (t) => {
  const nodes = await began("returns", founders, backupTo(new TestBucket()));
  const { world } = nodes;
  const recordOn = (id) => world.node(id).status().groups.cluster;
  const { leader, term } = recordOn("a");
  const away = founders.find((id) => id !== leader);
  // The node still hears the leader, but its questions are lost.
  const mend = world.cut(founders.filter((id) => id !== away).map((id) => [away, id]));
  t.true(await world.until(() => problemOf(nodes, away) !== undefined, 60_000));
  mend();
  await world.runFor(12_000);
  t.like(recordOn(away), { leader, term });
  t.is(problemOf(nodes, away), undefined);
});

test("a node that can reach the bucket takes over from a leader that cannot", async (t) => {
  const bucket = new TestBucket();
  const nodes = await began("cut off", founders, backupTo(bucket));
  const views = new Map(founders.map((id) => [id, bucket.view()]));
  for (const id of founders) {
    nodes.world.crash(id);
    await nodes.start(id, { ...nodes.settings.get(id), ...backupTo(views.get(id)) });
  }
  await nodes.up(...founders);
  await nodes.world.runFor(3_000);
  const { leader } = nodes.world.node("a").status().groups.cluster;
  views.get(leader).before = fail;
  await put(nodes, "later");
  await nodes.world.runFor(8_000);
  for (const id of founders) t.regex(problemOf(nodes, id), /failing.*503 Slow Down/);
  await nodes.world.runFor(30_000);
  t.is(await greetingIn(bucket), "later");
  for (const id of founders) t.is(problemOf(nodes, id), undefined);
});

test("an idle cluster uploads nothing, and its renewals rarely", async (t) => {
  const { bucket, nodes } = await backedUp("idle");
  const uploadsIn = async (ms) => {
    await nodes.world.runFor(2_000);
    const before = bucket.changes.length;
    await nodes.world.runFor(ms);
    return bucket.changes.length - before;
  };
  t.is(await uploadsIn(60_000), 0);
  await nodes.ask("a", async (cluster) => {
    await hold(cluster, "held");
    await (await cluster.tasks()).work("mail", () => {});
  });
  const indexOf = () => nodes.world.node("a").status().groups.coordination.commitIndex;
  const index = indexOf();
  t.is(await uploadsIn(60_000), 0);
  t.true(indexOf() > index + 5, "sessions were renewed");
  t.true(nodes.world.node("a").metrics().backup_age_seconds <= 1);
});

test("writes that would outgrow the backlog within an interval are uploaded early [slow]", async (t) => {
  const store = { snapshotEntries: 5, trailingEntries: 0 };
  const { bucket, nodes } = await backedUp("early", { intervalMs: 5_000 }, { store });
  await nodes.world.runFor(10_000);
  for (let i = 1; i <= 20; i++) {
    await put(nodes, String(i).padEnd(100_000));
    await nodes.world.runFor(20);
  }
  await nodes.world.runFor(5_000);
  t.is(nodes.world.node("a").metrics().backup_gaps_total, 0);
  t.is((await greetingIn(bucket)).trim(), "20");
});

for (const [what, fault] of Object.entries({ fails: fail, hangs: hang }))
  test(`while the bucket ${what}, a node is ready, keeps its log up to a bound, and then reports a gap [slow]`, async (t) => {
    const store = { snapshotEntries: 5, trailingEntries: 0 };
    const { bucket, nodes, lines } = await backedUp(what, { backlogBytesMax: 50_000 }, { store });
    const outage = async (count) => {
      bucket.before = fault;
      for (let i = 1; i <= count; i++) await put(nodes, String(i).padEnd(1_000));
      await nodes.world.runFor(20_000);
      await nodes.ask("a", (cluster) => cluster.ready({ timeoutMs: 1_000 }));
      t.regex(problemOf(nodes), /failing|lacks the latest writes/);
      t.like(nodes.world.node("a").metrics(), { backup_failing: 1 });
      t.true(nodes.world.node("a").metrics().backup_age_seconds >= 20);
      bucket.before = () => {};
      await nodes.world.runFor(15_000);
      t.is(problemOf(nodes), undefined);
      t.is((await greetingIn(bucket)).trim(), String(count));
    };
    await outage(30);
    t.deepEqual(await problemsOf(bucket), []);
    t.true(lines.includes("The backup works again."));
    const inGap = wallOf(nodes) + 10_000;
    await outage(100);
    t.is(nodes.world.node("a").metrics().backup_gaps_total, 1);
    t.true(lines.some((line) => line.includes("has a gap")));
    t.regex(String(await problemsOf(bucket)), /^The backup has a gap that ends at [^,]+$/);
    const [first, second] = await rangesOf(bucket);
    t.true(first.to < inGap && inGap < second.from);
    const { message } = await t.throwsAsync(restored(bucket, { at: inGap }), { message: /has a gap/ });
    t.true(message.includes(new Date(first.to).toISOString()));
    t.is((await greetingIn(bucket, { at: first.to })).trim(), "30");
  });

test("writes that stay faster than the bucket still get restore points", async (t) => {
  const store = { snapshotEntries: 5, trailingEntries: 0 };
  const { bucket, nodes } = await backedUp("outrun", { backlogBytesMax: 5_000 }, { store });
  const { clock } = nodes.world.node("a").host;
  bucket.before = (step) => step.startsWith("create") && sleep(clock, 3_000);
  const writtenAt: number[] = [];
  for (let i = 0; i < 400; i++) {
    await put(nodes, String(i).padEnd(1_000));
    writtenAt.push(wallOf(nodes));
    await nodes.world.runFor(100);
  }
  t.true(nodes.world.node("a").metrics().backup_gaps_total > 2);
  const { to } = (await rangesOf(bucket.copy())).at(-1);
  // The backup has later writes, but no full copy for them.
  await t.throwsAsync(restored(bucket.copy()), {
    message: new RegExp(`gap.* to ${new Date(to).toISOString()}`),
  });
  const last = Number(await (await restored(bucket.copy(), { at: to })).ask("a", greeting));
  t.true(last > 200);
  t.true(Math.abs(writtenAt[last] - to) < 200, "the point has the time of its data");
  bucket.before = () => {};
  await nodes.world.runFor(15_000);
  t.is(problemOf(nodes), undefined);
  t.is(Number(await greetingIn(bucket)), 399);
});

test("changes are uploaded while a base hangs", async (t) => {
  const { bucket, nodes } = await backedUp("slow base", { retentionMs: 4_000 });
  let hangs = 0;
  bucket.before = (step) => step.startsWith("create parts/") && ++hangs && hang();
  for (const value of ["second", "third"]) {
    await nodes.world.runFor(2_000);
    await put(nodes, value);
  }
  await nodes.world.runFor(600);
  t.is(hangs, 1);
  t.is(await greetingIn(bucket), "third");
});

test("a crash after any request leaves every point within the retention restorable [slow]", async (t) => {
  const retentionMs = 1_600;
  const run = async (hook?: "before" | "after", crashAt = -1) => {
    const bucket = new TestBucket();
    const steps: string[] = [];
    const nodes = await single("steps", {});
    await put(nodes, "0");
    const own = bucket.view();
    own[hook ?? "before"] = (step) =>
      /^(create|remove)/.test(step) && steps.push(step) - 1 === crashAt && hang();
    const restart = async (view) => {
      nodes.world.crash("a");
      await nodes.start("a", { founders: ["a"], ...backupTo(view, { retentionMs }) });
      await nodes.up("a");
    };
    await restart(own);
    const written: number[] = [];
    for (let i = 1; i <= 4 && (crashAt < 0 || steps.length <= crashAt); i++) {
      await put(nodes, String(i));
      await nodes.world.until(() => crashAt >= 0 && steps.length > crashAt, 1_500);
      written.push(wallOf(nodes));
    }
    return { bucket, nodes, steps, written, restart };
  };
  const { steps } = await run();
  for (const kind of [
    "create log",
    "create parts",
    "create bases",
    "remove log",
    "remove parts",
    "remove bases",
  ])
    t.true(
      steps.some((step) => step.startsWith(kind)),
      kind,
    );
  // A crash before a request leaves the same objects as a crash after the previous one.
  for (const [at, step] of steps.entries()) {
    const { bucket, nodes, written, restart } = await run("after", at);
    if (bucket.names("bases/").length > 0) {
      t.deepEqual(await problemsOf(bucket), [], step);
      const first = Number(bucket.changes.find((change) => change.startsWith("create bases")).split("-")[1]);
      t.true((await rangesOf(bucket))[0].from <= Math.max(first, written.at(-1) - retentionMs), step);
      if (written.length > 1)
        t.is(await greetingIn(bucket, { at: written.at(-2) }), String(written.length - 1), step);
    }
    await restart(bucket.view());
    await nodes.world.runFor(2_000);
    t.is(await greetingIn(bucket), String(written.length), step);
    t.deepEqual(await problemsOf(bucket), [], step);
  }
});

test("a request that has succeeded without an answer leaves no gap", async (t) => {
  const { bucket, nodes } = await backedUp("lost answers");
  let count = 0;
  bucket.after = (step) => step.startsWith("create") && count++ % 2 === 0 && fail();
  for (const value of ["second", "third"]) {
    await put(nodes, value);
    await nodes.world.runFor(1_000);
  }
  t.is(count, 4);
  t.is(await greetingIn(bucket), "third");
});

test("a swapped, truncated, missing or changed object is noticed, and so is a wrong key [slow]", async (t) => {
  const [{ bucket, nodes }, other] = [await backedUp("damage"), await backedUp("another")];
  for (const value of ["second", "third"])
    for (const one of [nodes, other.nodes]) {
      await put(one, value);
      await one.world.runFor(1_000);
    }
  for (const bytes of bucket.objects.values())
    t.false(/greeting|second|store/.test(Buffer.from(bytes).toString("latin1")));
  const [base, part, log] = [bucket.names("bases/")[0], bucket.names("parts/")[0], bucket.names("log/")];
  const damages = {
    swapped: () => bucket.objects.get(log.at(-1)),
    truncated: (bytes) => bytes.subarray(0, -1),
    empty: () => new Uint8Array(),
    missing: () => undefined,
    changed: (bytes) => bytes.with(50, bytes[50] ^ 1),
    "changed at its start": (bytes) => bytes.with(3, bytes[3] ^ 1),
    "of another backup": (_, name) => other.bucket.objects.get(name),
  };
  for (const name of [base, part, log.at(-2)])
    for (const [what, damage] of Object.entries(damages)) {
      const copy = bucket.copy();
      const bytes = damage(copy.objects.get(name), name);
      if (bytes) copy.objects.set(name, bytes);
      else copy.objects.delete(name);
      const expected = /damaged|missing|another backup|no complete backup/;
      t.regex(String(await problemsOf(copy).catch(String)), expected, `${name} is ${what}`);
      const { message } = await t.throwsAsync(restored(copy), { code: "CLUSTER_BACKUP", message: expected });
      if (name === log.at(-2)) {
        const at = Date.parse(/RESTORE_AT\) to (\S+Z)/.exec(message)[1]);
        t.is(await (await restored(copy, { at })).ask("a", greeting), "first", what);
      }
      await t.throwsAsync(
        restored(copy, { at: wallOf(nodes) }),
        { code: "CLUSTER_BACKUP", message: expected },
        `${name} is ${what}`,
      );
    }
  await t.throwsAsync(restored(bucket, { key: "x".repeat(32) }), { message: /encrypted with another key/ });
});

test("an empty cluster neither writes to nor prunes the backup of another", async (t) => {
  const { bucket } = await backedUp("owner");
  const changes = bucket.changes.length;
  const stranger = await single("stranger", backupTo(bucket.view(), { retentionMs: 1 }));
  await put(stranger, "strange");
  await stranger.world.runFor(20_000);
  t.regex(problemOf(stranger), /has the backup of another cluster/);
  t.is(bucket.changes.length, changes);
});

test("a cluster that has paused does not write into the place of a pruned segment", async (t) => {
  const { bucket, nodes } = await backedUp("sleeper");
  const next = `log/000000000/00${bucket.names("log/").length + 1}`;
  // With the same seed, this is a copy of the whole machine.
  const clone = await backedUp("sleeper");
  clone.nodes.world.crash("a");
  await clone.nodes.start("a", { founders: ["a"], ...backupTo(bucket.view(), { retentionMs: 1 }) });
  await clone.nodes.world.runFor(2_000);
  await put(clone.nodes, "cloned");
  await clone.nodes.world.runFor(3_000);
  t.true(bucket.changes.includes(`remove ${next}`));
  const changes = bucket.changes.length;
  await nodes.world.runFor(40_000);
  await put(nodes, "too late");
  await nodes.world.runFor(2_000);
  t.is(bucket.changes.length, changes);
});

test("of two copies of a whole machine, the one that is behind the backup stops writing", async (t) => {
  // With the same seed, the two worlds have the same disks and the same process.
  const [original, clone] = [await backedUp("clone"), await backedUp("clone")];
  for (const value of ["second", "third"]) await put(original.nodes, value);
  await original.nodes.world.runFor(1_000);
  await clone.nodes.world.runFor(1_000);
  clone.bucket.objects = original.bucket.objects;
  await put(clone.nodes, "cloned");
  await clone.nodes.world.runFor(2_000);
  t.regex(problemOf(clone.nodes), /is behind its backup/);
  for (const value of ["cloned again", "and again"]) await put(clone.nodes, value);
  await clone.nodes.world.runFor(30_000);
  t.is(await greetingIn(original.bucket), "third");
});

test("a point that fills several segments counts only once all are stored [slow]", async (t) => {
  const { bucket, nodes } = await backedUp("large point", { backlogBytesMax: 2 ** 26 });
  bucket.before = fail;
  await nodes.ask("a", async (cluster) =>
    (await cluster.documents()).use("notes", (text) => text.insert(0, "milk")),
  );
  for (let i = 0; i < 12; i++) await put(nodes, String(i).padEnd(900_000));
  await nodes.world.runFor(2_000);
  let count = 0;
  bucket.before = (step) => step.startsWith("create log") && count++ > 0 && hang();
  await nodes.world.until(() => count === 2, 10_000);
  t.is(await greetingIn(bucket), "first");
  nodes.world.crash("a");
  await nodes.start("a", { founders: ["a"], ...backupTo(bucket.view()) });
  await nodes.world.runFor(3_000);
  const latest = await restored(bucket);
  t.is((await latest.ask("a", greeting)).trim(), "11");
  t.is(await latest.ask("a", async (cluster) => (await cluster.documents()).use("notes", String)), "milk");
});

test("a bucket that overwrites objects is refused", async (t) => {
  const bucket = Object.assign(new TestBucket(), { create: async () => true });
  const nodes = await single("overwrites", backupTo(bucket));
  await nodes.world.runFor(2_000);
  t.regex(problemOf(nodes), /ignores If-None-Match/);
});

test("a restore that crashes at any write is completed by the next start [slow]", async (t) => {
  const { bucket, nodes } = await backedUp("interrupted");
  await nodes.ask("a", async (cluster) => (await (await cluster.queues()).open("orders")).put(1));
  await put(nodes, "second");
  await nodes.world.runFor(1_000);
  let crashes = 0;
  for (let isDone = false; !isDone; crashes++) {
    let syncs = 0;
    const prepare = ({ disk }) => {
      const open = disk.open.bind(disk);
      disk.open = async (...args) => {
        const file = await open(...args);
        const sync = file.sync.bind(file);
        return Object.assign(file, { sync: () => (syncs++ === crashes ? hang() : sync()) });
      };
    };
    const again = new Nodes("interrupted", ["a"]);
    const settings = { founders: ["a"], ...restoreFrom(bucket, { paused: true }) };
    await again.start("a", { ...settings, prepare });
    await again.world.until(() => syncs > crashes || again.world.node("a"), 60_000);
    isDone = syncs <= crashes;
    again.world.crash("a");
    await again.start("a", settings);
    await again.up("a");
    const seen = await again.ask("a", async (cluster) => {
      return [await greeting(cluster), await (await cluster.queues()).existing("orders").counts()];
    });
    t.like(seen, ["second", { ready: 1, isPaused: true }], `sync ${crashes}`);
  }
  t.true(crashes > 10);
});

test("snapshots right after a service has opened leave no gap in the backup", async (t) => {
  const snapshots = { snapshotEntries: 10, trailingEntries: 1 };
  const { bucket, nodes } = await backedUp("early snapshots", {}, { snapshots });
  const gaps = () => nodes.world.node("a").metrics().backup_gaps_total;
  const before = gaps();
  await nodes.ask("a", async (cluster) => {
    const queue = await (await cluster.queues()).open("early");
    for (let i = 0; i < 40; i++) await queue.put(i);
    t.true(cluster.status().groups.queues.snapshotIndex > 0);
  });
  await nodes.world.runFor(2_000);
  t.deepEqual([gaps(), await problemsOf(bucket)], [before, []]);
});
