import test from "ava";
import { RefusedError } from "../../../src/backup/buckets/bucket.ts";
import { hasWrites } from "../../../src/backup/ownership/own-writes.ts";
import { running, Site } from "../../support/backup-site.ts";
import { backupTo, key, problemOf, problemsOf, put, rangesOf } from "../../support/backups.ts";
import { addressOf, founders, greeting } from "../../support/nodes.ts";

const hourMs = 3_600_000;
const auto = ({ bucket }) => ({ autoRestore: { settings: () => ({ bucket, key }) } });
const close = (site, id) => site.nodes.ask(id, (cluster) => cluster.close().catch((error) => error.code));
const fail = () => Promise.reject(new Error("503 Slow Down"));
const hang = () => new Promise(() => {});

for (const how of ["closed", "killed"])
  test(`a new instance waits until the old one is ${how}, and has its last writes [slow]`, async (t) => {
    const { site } = await running();
    await site.launch("b", auto(site));
    await site.world.runFor(20_000);
    t.falsy(site.world.node("b"));
    await site.write("a", "last");
    if (how === "closed") await close(site, "a");
    else site.world.crash("a");
    t.truthy(await site.world.until(() => site.world.node("b"), how === "closed" ? 2_000 : 20_000));
    t.is(await site.nodes.ask("b", greeting), "last");
    await site.write("b", "new");
    await t.throwsAsync(site.start("a"), { code: "CLUSTER_BACKUP", message: /Another instance/ });
    t.is(await site.read(), "new");
  });

test("a new instance gives up if the old one stays, even with rare uploads [slow]", async (t) => {
  const { site } = await running();
  await close(site, "a");
  await site.start("a", backupTo(site.bucket, { intervalMs: hourMs }));
  await t.throwsAsync(site.start("b", auto(site)), {
    code: "CLUSTER_BACKUP",
    message: /still writes.* as clients/,
  });
  t.is(problemOf(site.nodes), undefined);
});

test("a frozen instance that was replaced stops when it wakes [slow]", async (t) => {
  const { site } = await running();
  const { failed } = site.world.node("a").host;
  site.world.pause("a");
  await site.start("b", auto(site));
  await site.write("b", "new");
  site.world.resume("a");
  await site.world.runFor(1_000);
  t.regex(failed.reason.message, /Another instance/);
});

for (const before of ["none", "closed", "killed"])
  test(`of two new instances, only one serves (old instance: ${before}) [slow]`, async (t) => {
    const site = before === "none" ? new Site() : (await running()).site;
    if (before === "closed") await close(site, "a");
    site.world.crash("a");
    await Promise.all([..."bc"].map((id) => site.launch(id, auto(site))));
    const served = new Set();
    await site.world.until(() => {
      for (const id of "bc") if (site.world.node(id)) served.add(id);
      return served.size > 0 && site.world.failures.length > 0;
    }, 100_000);
    t.is(served.size, 1);
    t.is(site.world.failures[0].error.code, "CLUSTER_BACKUP");
  });

test("a snapshot from before a restart is refused, also once a failed bucket is back [slow]", async (t) => {
  const [{ site }, { site: snapshot }] = [await running(), await running()];
  await site.world.runFor(100);
  await site.start("a");
  await site.write("a", "second");
  await t.throwsAsync(snapshot.start("a", backupTo(site.bucket)), { message: /is behind its backup/ });
  snapshot.world.failures.length = 0;
  site.bucket.before = fail;
  await snapshot.start("a", backupTo(site.bucket));
  t.regex(snapshot.said, /starts before it could compare/);
  const { failed } = snapshot.world.node("a").host;
  site.bucket.before = () => {};
  await snapshot.world.runFor(2_000);
  t.regex(failed.reason.message, /is behind its backup/);
});

test("staging with another name never replaces or prunes a cluster that is down [slow]", async (t) => {
  const { site } = await running();
  await close(site, "a");
  for (const id of "bc") {
    await site.start(id, { ...auto(site), cluster: "staging" });
    for (let i = 0; i < 3; i++) await site.write(id, "test").then(() => site.skip([id], 13 * hourMs));
    await close(site, id);
  }
  t.regex(site.said, /restored as a copy/);
  t.is(await site.read(), "first");
  t.notRegex(site.said, /If you need that data/);
  await site.start("a");
  t.is(problemOf(site.nodes), undefined);
});

test("ancestors expire although no branch lasts for the retention, and not by a wrong clock [slow]", async (t) => {
  const { site, first } = await running();
  const branches = async () => (await rangesOf(site.bucket)).map(({ branch }) => branch.id);
  await close(site, "a");
  for (const id of "bcd") {
    site.clockErrorMs += 1_000 * hourMs;
    await site.start(id, auto(site));
    await site.write(id, id);
    await site.skip([id], 0.45 * hourMs);
    // The last base before the retention always stays, so only a second successor can delete too much.
    if (id === "c") t.is(await site.read({ at: first }), "first");
    await close(site, id);
  }
  t.deepEqual(await branches(), [2, 3, 4]);
  t.false(site.bucket.names().some((name) => /^(log|bases|parts|merged)/.test(name)));
  t.deepEqual([await site.read(), await problemsOf(site.bucket)], ["d", []]);
});

for (const [what, fault, ms, writes, code] of [
  ["fails for a while", fail, 5_000, true, undefined],
  ["fails", fail, hourMs, true, "CLUSTER_BACKUP"],
  ["hangs", hang, hourMs, true, "CLUSTER_BACKUP"],
  ["hangs, but has all writes", hang, hourMs, false, undefined],
])
  test(`a stop ${code ? "fails" : "succeeds"} if the bucket ${what}`, async (t) => {
    const { site } = await running();
    const began = site.world.now;
    site.bucket.before = () => site.world.now < began + ms && fault();
    if (writes) await put(site.nodes, "last");
    t.is(await close(site, "a"), code);
    t.true(site.world.now < began + 8_000);
    site.bucket.before = () => {};
    if (code) await site.start("a");
    t.is(await site.read(), writes ? "last" : "first");
  });

test("a stop uploads a new base after a gap, but takes no backup for the program", async (t) => {
  const { site } = await running(({ bucket }) => ({
    ...backupTo(bucket, { backlogBytesMax: 0 }),
    snapshots: { snapshotEntries: 20, trailingEntries: 1 },
  }));
  await site.nodes.ask("a", async (cluster) => void (await cluster.documents()));
  site.bucket.before = fail;
  for (let i = 0; i <= 60; i++) await put(site.nodes, `${i}`);
  await site.world.runFor(3_000);
  const [node, began] = [site.world.node("a"), site.world.now];
  let refusal: Promise<unknown> | undefined;
  site.bucket.before = (step) => {
    if (step.startsWith("create parts")) refusal ??= node.backup().next().catch(String);
    return site.world.now < began + 100 && fail();
  };
  t.is(await close(site, "a"), undefined);
  t.regex(site.said, /has a gap/);
  t.is(await site.read(), "60");
  t.regex(await refusal, /was closed/);
});

test("the error of a stop has the bucket's error", async (t) => {
  const { site } = await running();
  site.bucket.before = fail;
  await put(site.nodes, "last");
  t.regex(await site.nodes.ask("a", (cluster) => cluster.close().catch(String)), /503 Slow Down/);
});

test("instances that have closed without a write have replaced no cluster [slow]", async (t) => {
  const { site } = await running();
  await close(site, "a");
  for (const id of "bc") {
    await site.start(id, auto(site));
    await site.nodes.ask(id, async (cluster) => void (await (await cluster.tasks()).work("mail", () => {})));
    await site.world.runFor(20_000);
    await close(site, id);
  }
  await site.start("a");
  await site.write("a", "second");
  t.deepEqual([problemOf(site.nodes), await problemsOf(site.bucket)], [undefined, []]);
  await close(site, "a");
  await t.throwsAsync(site.start("c"), { message: /Another instance/ });
  t.is(await site.read(), "second");
});

for (const [what, write] of Object.entries({
  key: async (cluster) => (await cluster.store()).delete("greeting"),
  job: async (cluster) => (await cluster.tasks()).add("mail", 1),
}))
  test(`an instance that has changed a ${what} and closed has replaced a single node`, async (t) => {
    const { site } = await running();
    await close(site, "a");
    await site.start("b", auto(site));
    await site.nodes.ask("b", write);
    await close(site, "b");
    await t.throwsAsync(site.start("a"), { message: /another COTERIE_BACKUP_URL.* restore/ });
  });

for (const end of ["closes", "is killed", "runs"])
  for (const writes of [false, true])
    test(`three voters meet a successor that ${end} ${writes ? "with" : "without"} writes [slow]`, async (t) => {
      const site = new Site();
      const own = site.bucket.view();
      for (const id of founders)
        await site.launch(id, { founders, seeds: [addressOf("a")], mark: "a", ...backupTo(own) });
      await site.nodes.up(...founders);
      const hosts = founders.map((id) => site.world.node(id).host);
      await site.write("a", "first");
      await site.world.runFor(3_000);
      own.before = fail;
      await site.write("a", "order");
      await site.restore("d");
      if (writes) await site.write("d", "drill");
      if (end === "closes") await close(site, "d");
      if (end === "is killed") site.world.crash("d");
      own.before = () => {};
      const stopped = () => hosts.filter(({ failed }) => failed.aborted).length;
      await site.world.until(() => stopped() > 0, 25_000);
      t.is(stopped() > 0, end === "runs" && writes);
      if (stopped() > 0) return;
      if (end === "closes" && !writes)
        return t.deepEqual([problemOf(site.nodes), await site.read()], [undefined, "order"]);
      t.regex(problemOf(site.nodes), /a restore takes branch 2/);
      t.is(await site.read({ branch: 1 }), "order");
      if (end === "closes")
        await t.throwsAsync(site.start("reader-9", auto(site)), { message: /still writes/ });
    });

test("a new instance that can only read the bucket does not serve", async (t) => {
  const { site } = await running();
  const bucket = site.bucket.view();
  bucket.before = (step) => step.startsWith("create") && Promise.reject(new RefusedError("403"));
  await t.throwsAsync(site.start("b", { ...auto({ bucket }), ...backupTo(bucket) }), {
    message: /must write.*403/,
  });
});

test("a new instance waits for a bucket whose uploads fail for some seconds", async (t) => {
  const { site } = await running();
  await close(site, "a");
  const until = site.world.now + 5_000;
  site.bucket.before = (step) => step.startsWith("create") && site.world.now < until && fail();
  await site.start("b", auto(site));
  t.is(await site.nodes.ask("b", greeting), "first");
});

test("an instance that overlaps with a busy one has all its acknowledged writes [slow]", async (t) => {
  const { site } = await running(auto);
  const keys = Array.from({ length: 40 }, (_, i) => `order/${i}`);
  await site.launch("b", auto(site));
  for (const name of keys) {
    await site.world.runFor(400);
    await site.nodes.ask("a", async (cluster) => (await cluster.store()).put(name, "paid"));
  }
  t.falsy(site.world.node("b"));
  await close(site, "a");
  await site.nodes.up("b");
  for (const name of keys)
    t.truthy(await site.nodes.ask("b", async (cluster) => (await cluster.store()).get(name)));
});

test("the thirtieth deployment makes at most twice the requests of the second, and one can go around damage [slow]", async (t) => {
  const ids = Array.from({ length: 30 }, (_, i) => `disk-${i}`);
  const site = new Site(ids);
  const requests = ids.map(() => 0);
  const starts = [];
  site.bucket.namesMax = 1_000;
  for (const [i, id] of ids.entries()) {
    site.bucket.before = () => requests[i]++;
    await site.start(id, auto(site));
    starts.push(requests[i]);
    await site.write(id, id);
    await close(site, id);
  }
  for (const counts of [starts, requests]) t.true(counts[29] <= 2 * counts[1], String(counts));
  t.log(String(starts), String(requests));
  for (const name of site.bucket.names())
    if (/0000(28|29|30)\/parts/.test(name)) site.bucket.objects.delete(name);
  await site.start("a", auto(site));
  t.is(await site.nodes.ask("a", greeting), "disk-29");
});

test("own writes: each command that changes data is one, also among routine commands", (t) => {
  const group = { committedLog: { commandOf: (entry) => entry } };
  const counts = (command) =>
    hasWrites(
      new Map([
        ["a", group],
        ["b", group],
      ]),
      { a: [], b: [{ type: "tick" }, command] },
      false,
    );
  for (const type of [
    ...["put", "put-batch", "put-flows", "publish", "settle", "acknowledge-late", "reschedule", "pause"],
    ...["cancel-id", "cancel-message", "delete-messages", "move-messages", "purge", "remove-queue"],
    ...["delete", "write", "remove", "acl"],
  ])
    t.true(counts({ type }), type);
  for (const queue of ["coterie.schedules.dead", "my.coterie.schedules"])
    t.true(counts({ type: "put", queue }), queue);
  for (const key of ["history", "a/$history", "$objects/history/a"])
    t.true(counts({ type: "put", key }), key);
  const [get, write] = [{ type: "get" }, { type: "put" }];
  t.deepEqual([{ do: [get, write] }, { do: [get], else: [write] }, { do: [get], else: [get] }].map(counts), [
    true,
    true,
    false,
  ]);
});

for (const isResumed of [false, true])
  test(`own writes: a paused restore ${isResumed ? "that resumes a queue has one" : "has none"}`, async (t) => {
    const { site } = await running();
    await site.nodes.ask("a", async (cluster) => (await cluster.tasks()).add("mail", 1));
    await close(site, "a");
    await site.restore("b", { paused: true });
    if (isResumed) await site.nodes.ask("b", async (cluster) => (await cluster.tasks()).resume("mail"));
    await close(site, "b");
    if (isResumed) await t.throwsAsync(site.start("a"), { message: /Another instance/ });
    else await t.notThrowsAsync(site.start("a"));
  });

for (const isRevoked of [false, true])
  test(`own writes: a token that is ${isRevoked ? "revoked before a crash is one" : "inherited is none"}`, async (t) => {
    const { site } = await running();
    await site.nodes.ask("a", (cluster) => cluster.tokens.create({ name: "web", scopes: ["all"] }));
    await close(site, "a");
    await site.start("b", auto(site));
    site.bucket.before = fail;
    if (isRevoked) await site.nodes.ask("b", (cluster) => cluster.tokens.revoke("web"));
    site.world.crash("b");
    site.bucket.before = () => {};
    await site.start("b");
    await close(site, "b");
    if (isRevoked) await t.throwsAsync(site.start("a"), { message: /Another instance/ });
    else await t.notThrowsAsync(site.start("a"));
  });

async function threeVoters() {
  const site = new Site();
  const own = site.bucket.view();
  const launch = (id) => site.launch(id, { founders, seeds: [addressOf("a")], mark: "a", ...backupTo(own) });
  for (const id of founders) await launch(id);
  await site.nodes.up(...founders);
  await site.write("a", "first");
  await site.world.runFor(3_000);
  const replaceBy = async (id) => {
    await site.restore(id);
    await site.write(id, "later");
    await close(site, id);
  };
  return { site, own, launch, replaceBy };
}

test("replaced voters that have outlasted two drills keep a new instance from serving [slow]", async (t) => {
  const { site, own, replaceBy } = await threeVoters();
  own.before = fail;
  for (const id of ["d", "reader-8"]) await replaceBy(id);
  own.before = () => {};
  await site.world.runFor(12_000);
  await t.throwsAsync(site.start("reader-9", auto(site)), { message: /still writes/ });
  for (const id of founders) site.world.crash(id);
  await site.start("reader-10", auto(site));
  t.regex(site.said, /Branch 1 has other data/);
});

test("replaced voters that restart on outdated folders stop each time [slow]", async (t) => {
  const { site, launch, replaceBy } = await threeVoters();
  for (const id of founders) site.world.crash(id);
  await replaceBy("d");
  const stopped = () => founders.filter((id) => site.world.node(id)?.host.failed.aborted ?? true);
  for (let i = 0; i < 5; i++) {
    for (const id of stopped()) await launch(id);
    await site.world.runFor(15_000);
    site.world.failures.length = 0;
    t.true(stopped().length >= 2, `start ${i}`);
  }
});
