import { buffer } from "node:stream/consumers";
import test from "ava";
import { autoSettings } from "../../../src/backup/restore/auto-restore.ts";
import type { BackupSource, ClusterHandle } from "../../../src/index.ts";
import { backupTo, key, put, single, TestBucket } from "../../support/backups.ts";
import { addressOf, began, founders, greeting, Nodes, together } from "../../support/nodes.ts";

let taken: Promise<BackupSource> | undefined;

function backup(): Promise<BackupSource> {
  taken ??= began("for all").then(async (old) => {
    const bytes: Uint8Array = await old.ask("a", (cluster: ClusterHandle) => buffer(cluster.backup()));
    return async function* () {
      yield bytes;
    };
  });
  return taken;
}

/** Three nodes whose seed is a name, which lists the addresses in `listed`. */
async function pods(seed: string, hasFounders: boolean) {
  const [nodes, restore] = [new Nodes(seed, founders), await backup()];
  const [listed, restorers]: [string[], string[]] = [[], []];
  const seedAddresses = async () => ({ fixed: [], listed });
  const start = (id: string) => {
    const log = (line: string) => line.includes("has restored") && restorers.push(id);
    const own = hasFounders ? { founders } : { founders: [id], seedAddresses };
    return nodes.start(id, { ...together, ...own, restore, log, steadyMs: 0 });
  };
  return { nodes, listed, restorers, start };
}

for (const hasFounders of [true, false])
  test(`a backup on every node gives one cluster, ${hasFounders ? "with" : "without"} founders`, async (t) => {
    const { nodes, listed, restorers, start } = await pods("every node", hasFounders);
    const mend = nodes.world.partition(["a"], ["b"], ["c"]);
    for (const id of founders) await start(id);
    await nodes.world.runFor(60_000);
    t.deepEqual(restorers, []);
    t.regex(nodes.warnings.join("\n"), hasFounders ? /all founders are up/ : /set COTERIE_FOUNDERS=b/);
    mend();
    listed.push(...founders.map(addressOf));
    t.true(await nodes.up(...founders));
    await nodes.ask("c", async (cluster: ClusterHandle) => (await cluster.store()).put("greeting", "again"));
    await nodes.world.runFor(5_000);

    // Only the node that loses its disk still has the setting.
    for (const id of founders) nodes.world.crash(id);
    nodes.world.wipe("a");
    for (const id of ["b", "c"]) await nodes.start(id, { ...together, founders: [] });
    await start("a");
    t.true(await nodes.up(...founders));
    t.is(await nodes.ask("a", greeting), "again");
    t.deepEqual([restorers, nodes.world.failures], [["a"], []]);
  });

test("one node restores while the others are down, and they join although they have the backup and come first by id", async (t) => {
  const { nodes, listed, restorers, start } = await pods("one first", false);
  listed.push(...founders.map(addressOf));
  nodes.world.crashAt("c", "raft:after-snapshot-commit");
  await start("c");
  await nodes.world.runFor(15_000);
  t.is(nodes.world.node("c"), undefined, "the restore was interrupted");
  for (const id of founders) await start(id);
  t.true(await nodes.up(...founders));
  t.is(await nodes.ask("a", greeting), "hello");
  t.deepEqual(restorers, ["c"]);
});

test("a node restores later if its seeds list only nodes that are down", async (t) => {
  const { nodes, listed, restorers, start } = await pods("outdated", false);
  listed.push(addressOf("b"));
  await start("a");
  await nodes.world.runFor(30_000);
  t.deepEqual(restorers, []);
  t.true(await nodes.up("a"));
});

const auto = (bucket) => ({ ...backupTo(bucket), autoRestore: { settings: () => ({ bucket, key }) } });
const refuse = () => Promise.reject(new Error("no route"));

test("the same settings serve a first start, one lost disk and the loss of all disks [slow]", async (t) => {
  const [nodes, bucket] = [new Nodes("auto", founders), new TestBucket()];
  const startEmpty = async (...ids: string[]) => {
    for (const id of ids) nodes.world.crash(id);
    for (const id of ids) nodes.world.wipe(id);
    for (const id of ids) await nodes.start(id, { ...together, ...auto(bucket) });
    t.true(await nodes.up(...ids));
  };
  await startEmpty(...founders);
  t.deepEqual(nodes.votersOf("a"), founders);
  await put(nodes, "hello");
  await nodes.world.runFor(15_000);

  bucket.before = refuse;
  await startEmpty("a");
  t.is(await nodes.ask("a", greeting), "hello");
  bucket.before = () => {};
  await startEmpty(...founders);
  t.deepEqual([await nodes.ask("c", greeting), nodes.world.failures], ["hello", []]);
});

test("a single node begins empty only if it can read its empty bucket", async (t) => {
  const bucket = new TestBucket();
  const nodes = new Nodes("unreachable", ["a"]);
  await nodes.start("a", { founders: ["a"], ...auto(Object.assign(bucket.view(), { before: refuse })) });
  await nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 1_800_000);
  t.is(nodes.world.failures[0]?.error.code, "CLUSTER_BACKUP");
  t.is(await (await single("reachable", auto(bucket))).ask("a", greeting), undefined);
});

test("an automatic restore refuses a time or a branch that was left in the settings", (t) => {
  const backup = { url: "/backups/shop", key };
  t.is(autoSettings(backup, { COTERIE_RESTORE: "auto", COTERIE_RESTORE_AT: "" })().at, undefined);
  for (const env of [{ COTERIE_RESTORE_AT: "2026-01-31T14:05:00Z" }, { COTERIE_RESTORE_BRANCH: "1" }])
    t.throws(() => autoSettings(backup, env), { code: "CLUSTER_OPTION", message: /cannot be combined/ });
});
