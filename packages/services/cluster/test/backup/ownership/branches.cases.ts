import test from "ava";
import { defaultBranch } from "../../../src/backup/ownership/policy.ts";
import { adopted, recoverOn } from "../../../src/recovery/recovery.ts";
import { running, Site } from "../../support/backup-site.ts";
import {
  backupTo,
  problemOf,
  problemsOf,
  put,
  rangesOf,
  restored,
  TestBucket,
  wallOf,
} from "../../support/backups.ts";
import { addressOf, began, founders, greeting, Nodes } from "../../support/nodes.ts";

const hourMs = 3_600_000;

test("copies of a quiet cluster change only their own branches, and do not become the default [slow]", async (t) => {
  const { site } = await running();
  const own = Object.assign(site.bucket.view(), { changes: [] });
  await site.restore("b", {}, backupTo(own, { retentionMs: 1 }));
  await site.write("b", "test");
  t.is(await site.read(), "first");
  t.regex(site.said, /Branch 2 has other data/);
  await site.restore("c", { branch: 2 });
  await site.write("c", "test of a test");
  await site.world.runFor(11_000);
  t.is(problemOf(site.nodes, "a"), undefined);
  t.regex(problemOf(site.nodes, "b"), /writes to branch 2 .* a restore takes branch 1/);
  t.deepEqual(
    own.changes.filter((change) => !/ (branches|claims)\/000002/.test(change)),
    [],
  );
  site.world.crash("a");
  await site.restore("d");
  t.is(await site.nodes.ask("d", greeting), "first");
  await site.write("d", "second");
  await site.write("b", "later test");
  t.deepEqual([await site.read(), await site.read({ branch: 3 })], ["second", "test of a test"]);
  t.deepEqual(
    (await rangesOf(site.bucket)).map(({ branch }) => [branch.parent, branch.isDefault]),
    [
      [undefined, false],
      [1, false],
      [2, false],
      [1, true],
    ],
  );
  await t.throwsAsync(site.read({ branch: 5 }), { message: /no branch 5.* one of 1, 2, 3, 4/ });
});

test("a copy with another name or key does not replace a cluster that is down [slow]", async (t) => {
  const { site } = await running();
  site.world.crash("a");
  await site.restore("b", {}, backupTo(site.bucket, { key: "another key" }));
  await site.write("b", "test");
  t.regex(problemOf(site.nodes, "b"), /another key/);
  await site.restore("c", {}, { cluster: "staging" });
  await site.write("c", "test");
  t.is(await site.read(), "first");
});

for (const shards of [undefined, 2])
  test(`a restore of a restore is protected before any new full copy${shards ? ", with shards" : ""} [slow]`, async (t) => {
    const { site, first } = await running(() => ({ store: { shards } }));
    const mistake = await site.write("a", "mistake");
    site.world.crash("a");
    site.holdCopies();
    await site.restore("b", { at: first }, { store: { shards: shards && 3 } });
    await site.world.runFor(1_000);
    t.is(await site.read(), "first");
    const second = await site.write("b", "second");
    site.world.crash("b");
    await site.restore("c");
    await site.write("c", "third");
    t.true(site.world.node("c").status().backup.ageMs <= 1_000);
    t.deepEqual(
      [await site.read(), await site.read({ at: second }), await site.read({ at: mistake })],
      ["third", "second", "mistake"],
    );
    t.false(site.bucket.names("branches/").some((name) => name.includes("bases/")));
    t.deepEqual(await problemsOf(site.bucket), []);
  });

test("a parent keeps what a branch without a full copy needs [slow]", async (t) => {
  const { site } = await running(({ bucket }) => backupTo(bucket, { retentionMs: 4_000 }));
  const [base] = site.bucket.names("bases/");
  site.holdCopies();
  await site.restore("b");
  for (let i = 0; i < 8; i++) for (const id of "ba") await site.write(id, id);
  site.world.crash("b");
  t.is(await site.read({ branch: 2 }), "b");
  for (let i = 0; i < 10; i++) await site.write("a", "a");
  t.false(site.bucket.objects.has(base));
});

test("a moved or recovered folder continues the backup [slow]", async (t) => {
  const { site, first } = await running();
  await site.start("a", { mark: "moved" });
  await site.write("a", "second");
  t.regex(site.said, /was moved.* as branch 2/);
  t.deepEqual([await site.read(), await site.read({ at: first })], ["second", "first"]);
  await site.start("a", { mark: "moved", ...backupTo(site.bucket, { retentionMs: 1_000 }) });
  await site.write("a", "third");
  t.is(await site.read(), "third");

  const other = new Site();
  const nodes = await began("recovered", founders, backupTo(other.bucket));
  await nodes.world.runFor(2_000);
  const { leader } = nodes.world.node("a").status().groups.cluster;
  const survivor = founders.find((id) => id !== leader);
  const { disk } = nodes.world.node(survivor).host;
  await nodes.ask(survivor, (cluster) => cluster.close());
  await put(nodes, "lost", leader);
  await nodes.world.runFor(1_000);
  await nodes.ask(survivor, () => recoverOn(disk, survivor, true));
  for (const id of founders) nodes.world.crash(id);
  // Ids jump only from 2026 on.
  nodes.world.jump(survivor, 7 * 8_760 * hourMs);
  await nodes.start(survivor, { ...nodes.settings.get(survivor), log: (line) => other.lines.push(line) });
  await nodes.up(survivor);
  await nodes.world.runFor(3_000);
  t.regex(other.said, /backup is ahead of the recovered node/);
  t.deepEqual([await other.read(), await other.read({ branch: 1 })], ["hello", "lost"]);
});

test("an old copy of a folder starts only once it is adopted, and writes nothing, even after its logs have moved on", async (t) => {
  const [{ site }, { site: copy }] = [await running(), await running()];
  await site.write("a", "second");
  const changes = site.bucket.changes.length;
  const snapshots = { snapshotEntries: 5, trailingEntries: 0 };
  for (let i = 0; i < 2; i++)
    await t.throwsAsync(copy.start("a", { mark: "copy", ...backupTo(site.bucket) }), {
      message: /is behind its backup/,
    });
  await copy.start("a", { mark: "copy", continuousBackup: undefined });
  await copy.nodes.ask("a", ({ host }) => adopted.set(host.disk));
  await copy.start("a", { mark: "copy", ...backupTo(site.bucket) });
  await copy.write("a", "old");
  await copy.start("a", { mark: "copy", snapshots, ...backupTo(site.bucket, { backlogBytesMax: 1 }) });
  for (let i = 0; i < 20; i++) await copy.write("a", "old");
  t.regex(problemOf(copy.nodes), /is behind its backup/);
  t.is(site.bucket.changes.length, changes);
});

test("a restore goes around a damaged full copy, and stops if no path is left, until the operator names the time", async (t) => {
  const { site } = await running();
  site.world.crash("a");
  await site.restore("b");
  await site.write("b", "second");
  await site.write("b", "third");
  const lost = site.bucket.names("branches/000002/log/").at(-1);
  const at = await site.write("b", "fourth");
  site.world.crash("b");
  site.bucket.objects.set(site.bucket.names("branches/000002/parts/")[0], new Uint8Array(99));
  t.is(await site.read(), "fourth");
  t.regex(site.said, /is damaged.* without it/);
  site.bucket.objects.delete(lost);
  const { message } = await t.throwsAsync(site.read(), { code: "CLUSTER_BACKUP" });
  const [, reached] = /set restore.at .* to (\S+Z)/.exec(message);
  await t.throwsAsync(site.read({ at }), { message: new RegExp(`set restore.at .* to ${reached}`) });
  t.is(await site.read({ at: Date.parse(reached) }), "second");
});

for (const [what, errors, restarts] of [
  ["ahead for a while", [2, 2, 0, 0]],
  ["behind for a while", [-2, -2, 0, 0]],
  ["ahead until the end", [0, 2, 2]],
  ["behind until the end", [0, -2, -2]],
  ["ahead in one process", [2, 0, 0], true],
  ["behind in one process", [-2, 0, 0], true],
])
  test(`a restore finds its moment although the clock was ${what} [slow]`, async (t) => {
    const { site, first } = await running();
    const times = new Map([["first", first]]);
    for (const [i, hours] of errors.entries()) {
      site.clockErrorMs = hours * hourMs;
      if (restarts) await site.start("a");
      const at = await site.write("a", `value ${i}`);
      // Nothing measures how long a node was down.
      if (!restarts || hours === 0) times.set(`value ${i}`, at);
    }
    site.world.crash("a");
    for (const [value, at] of times) t.is(await site.read({ at }), value);
  });

test("revisions do not repeat although the clock was ahead at the previous restore", async (t) => {
  const { site } = await running();
  const rightMs = Date.UTC(2027, 0) - site.now();
  site.world.crash("a");
  site.clockErrorMs = rightMs + 24 * hourMs;
  await site.restore("b");
  site.clockErrorMs = rightMs;
  await site.write("b", "second");
  const lost = await put(site.nodes, "lost", "b");
  site.world.crash("b");
  await site.restore("c", { branch: 1 });
  t.true((await put(site.nodes, "new", "c")) > lost);
});

test("an uploader that has caught up from a snapshot gets the missing entries from another node [slow]", async (t) => {
  const bucket = new TestBucket();
  const snapshots = { snapshotEntries: 5, trailingEntries: 0 };
  const settings = { ...backupTo(bucket), snapshots, steadyMs: 0, seeds: [addressOf("a")] };
  const nodes = new Nodes("late uploader", founders);
  // This node drops its entries at once, as if it had installed a snapshot.
  const forgetful = backupTo(bucket, { backlogBytesMax: 1 });
  for (const id of founders) await nodes.start(id, { ...settings, founders, ...(id === "c" && forgetful) });
  await nodes.up(...founders);
  const lead = (to) => nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "cluster", to }));
  await lead("a");
  await put(nodes, "first");
  await nodes.world.runFor(3_000);
  bucket.before = () => Promise.reject(new Error("503 Slow Down"));
  for (let i = 0; i <= 30; i++) await put(nodes, String(i));
  await lead("c");
  nodes.world.crash("a");
  bucket.before = () => {};
  await nodes.world.runFor(10_000);
  t.deepEqual([await problemsOf(bucket), await (await restored(bucket)).ask("a", greeting)], [[], "30"]);
});

test("a restore allows for an uploader whose clock differs from that of the others", async (t) => {
  const bucket = new TestBucket();
  const nodes = await began("two clocks", founders, backupTo(bucket));
  const { leader } = nodes.world.node("a").status().groups.cluster;
  const other = founders.find((id) => id !== leader);
  nodes.world.jump(other, 2 * hourMs);
  await nodes.world.runFor(6_000);
  const times = new Map();
  for (const to of [other, leader]) {
    await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "cluster", to }));
    await put(nodes, to);
    await nodes.world.runFor(6_000);
    times.set(to, wallOf(nodes, leader) - 1_000);
  }
  for (const [value, at] of times) t.is(await (await restored(bucket, { at })).ask("a", greeting), value);
});

test("of two heirs the first is the default, and a settled branch stays so when its parent writes again", (t) => {
  const replaces = { branch: 1, number: 5 };
  const end = (id, last, branch?) => ({ id, last, head: { header: { branch } } });
  const chosen = (last, isSettled) =>
    defaultBranch([end(1, last), end(2, 7, { replaces, isSettled }), end(3, 9, { replaces })]).id;
  t.deepEqual([chosen(5, false), chosen(6, false), chosen(6, true)], [2, 1, 2]);
});
