import test from "ava";
import { running, Site } from "./backup-site.ts";
import { backupTo, key, problemOf, problemsOf, put, rangesOf } from "./backups.ts";
import { greeting } from "./nodes.ts";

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
  await t.throwsAsync(site.start("b", auto(site)), { code: "CLUSTER_BACKUP", message: /still writes/ });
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
  site.clockErrorMs = 1_000 * hourMs;
  for (const id of "bcd") {
    await site.start(id, auto(site));
    await site.write(id, id);
    await site.skip([id], 0.45 * hourMs);
    if (id === "b") t.is(await site.read({ at: first }), "first");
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
