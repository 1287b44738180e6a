// Kills a busy cluster of the last release, and continues it with today's. Each release must refuse the other.
import assert from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterOptions, RestoreOptions } from "@coterie/cluster";
import { assertRefused, folder, type Release, say } from "../trial.ts";
import {
  backup,
  client,
  killAll,
  ledgerFile,
  nodes,
  optionsOf,
  running,
  secret,
  seeds,
  startApp,
  startSome,
  stopAll,
  stopLoad,
} from "./deployment.ts";
import { type Entry, faultsOfContents, faultsOfWork, idleKinds, read } from "./ledger.ts";

const ledger = (): Entry[] => read(ledgerFile);
const namesUpgrade = /From 1\.x/;
const refusalMs = 15_000;

/** Repeats an assertion until it holds, for up to a minute. */
async function soon(check: () => unknown): Promise<unknown> {
  for (const end = performance.now() + 60_000; ; await sleep(200))
    try {
      return await check();
    } catch (error) {
      if (performance.now() > end) throw error;
    }
}

/** After a change, work of each kind must go on. Resolves with the cluster version. */
async function phase(title: string): Promise<number> {
  const { length } = ledger();
  await soon(() => assert.deepEqual(idleKinds(ledger().slice(length)), []));
  const { current: version } = (await running.a.call("status")).clusterVersion;
  say(`${title}: version ${version}, ${ledger().length} entries in the ledger`);
  return version;
}

/** Waits until the continuous backup has everything that is acknowledged now, and resolves with those entries. */
async function uploaded(): Promise<Entry[]> {
  const entries = ledger();
  await running.b.call("synchronize");
  // A document is uploaded up to five seconds after its change.
  await sleep(6_000);
  const since = performance.now();
  await soon(async () => {
    const passedMs = performance.now() - since;
    const { backup } = await running.b.call("status");
    assert(backup && backup.ageMs < passedMs, `the backup lags: ${JSON.stringify(backup)}`);
  });
  return entries;
}

async function restore(
  release: Release,
  label: string,
  from: RestoreOptions,
  entries: Entry[],
): Promise<void> {
  await using app = await startApp(release, label);
  await app.call("open", { id: "restored", directory: join(folder, label), restore: from });
  assert.deepEqual(faultsOfContents(entries, await app.call("contents")), []);
  say(`restored: ${label}`);
}

/** The process must fail to write, and its error or its log must give this reason. */
async function refused(
  release: Release,
  label: string,
  options: ClusterOptions,
  reason: RegExp,
  timeoutMs: number = refusalMs,
): Promise<void> {
  await using app = await startApp(release, label);
  const error = await app.call("refusalOf", options, timeoutMs);
  assert(error !== undefined, `${label} was not refused`);
  assert.match(`${error}\n${app.output()}`, reason, label);
  say(`refused: ${label}`);
}

const filesOfHost = (id: string): string[] => readdirSync(join(folder, id, "host")).sort();

await startSome("last", ["a", "b", "c1", "c2", "producer", "worker"]);
await running.a.call("ready", true);
const lastVersion = await phase("the last release");

const filesBefore = filesOfHost("a");
const empty = (id: string): ClusterOptions => ({
  id,
  directory: join(folder, id),
  listen: "tcp://127.0.0.1:*",
  secret,
});
await Promise.all([
  refused("today", "new-client", client, namesUpgrade),
  refused("today", "new-process-on-a-held-folder", optionsOf("a"), namesUpgrade, 120_000),
  refused("today", "new-founder", { ...empty("d"), seeds, founders: ["d"] }, namesUpgrade),
  refused(
    "today",
    "new-automatic-restore",
    { ...empty("e"), backup, restore: "auto" },
    /still writes/,
    120_000,
  ),
]);
assert.deepEqual(filesOfHost("a"), filesBefore);
await phase("the last release, after its refusals");
const beforeUpgrade = await uploaded();
const moment = Date.now();

await sleep(2_000);
await killAll();
const backupCopy = { ...backup, url: join(folder, "backup-copy") };
cpSync(backup.url, backupCopy.url, { recursive: true });
await startSome("today", ["a", "b", "producer", "worker"]);
const { current, latest } = (await running.a.call("status")).clusterVersion;
assert(current === latest && current > lastVersion, `the cluster has version ${current}`);
await phase("today, with two members");

await Promise.all([
  refused("last", "old-node", optionsOf("c"), namesUpgrade),
  refused("last", "old-client", client, namesUpgrade),
  refused("last", "old-process-on-a-held-folder", optionsOf("a"), /2\.0\.0|From 1\.x/),
]);
for (const app of [running.a, running.b])
  assert.equal(app.output().match(/"c" runs Coterie 1\.x/g)?.length, 1, "a refused node is logged once");
await phase("today, after its refusals");

await startSome("today", ["c1", "c2"]);
await running.c1.call("ready", true);
await phase("today, with three members");
const afterUpgrade = await uploaded();
await stopAll();
{
  await using app = await startApp("last", "refusing");
  for (const id of nodes) await assertRefused(join(folder, id), () => app.call("open", optionsOf(id)));
  say("the last release refuses each folder, and changes nothing");
}
await Promise.all([
  restore("last", "copy-by-the-last-release", backupCopy, beforeUpgrade),
  restore("today", "moment-before-the-upgrade", { ...backup, at: moment }, beforeUpgrade),
  restore("today", "latest-point", backup, afterUpgrade),
]);

await startSome("today", ["a", "b", "c1", "c2", "producer", "worker"]);
await phase("restarted");
await stopLoad();
await running.b.call("finish");
await soon(() => assert.deepEqual(faultsOfWork(ledger()), []));
await running.b.call("synchronize");
const contents = await running.b.call("contents");
assert.deepEqual(faultsOfContents(ledger(), contents), []);
assert(!contents.store.includes("refused"), "a refused process has written");
await stopAll();
say("nothing was lost, and only interrupted handlers were repeated");
