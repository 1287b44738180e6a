// Upgrades a cluster under load, rolls it back, restores its backups, and finally raises its version.
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { RestoreOptions } from "@coterie/cluster";
import { assertRefused, folder, say } from "../trial.ts";
import {
  type App,
  backup,
  deploy,
  ledgerFile,
  type Name,
  nodes,
  optionsOf,
  running,
  startAll,
  startApp,
  stopAll,
  stopLoad,
} from "./deployment.ts";
import {
  type Contents,
  type Entry,
  faultsOfContents,
  faultsOfWork,
  idleKinds,
  idsOf,
  read,
  storedKinds,
} from "./ledger.ts";

const ledger = (): Entry[] => read(ledgerFile);
/** Release 0.3.0 does not report its cluster version. */
const versionsOf = async (app: App): Promise<{ current: number; latest: number }> =>
  (await app.call("status")).clusterVersion ?? { current: 5, latest: 5 };

/** Repeats an assertion until it holds, for up to a minute. */
async function soon(check: () => unknown): Promise<unknown> {
  for (const end = performance.now() + 60_000; ; await sleep(200))
    try {
      return await check();
    } catch (error) {
      if (performance.now() > end) throw error;
    }
}

/** After the change, all nodes must have this cluster version, and work of each kind must go on. */
async function phase(title: string, version: number): Promise<void> {
  const { length } = ledger();
  await soon(() => assert.deepEqual(idleKinds(ledger().slice(length)), []));
  for (const app of [running.a, running.b, running.c1])
    await soon(async () => assert.equal((await versionsOf(app)).current, version));
  say(`${title}: version ${version}, ${ledger().length} entries in the ledger`);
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

async function restoreWithLast(
  label: string,
  restore: string | RestoreOptions,
  entries: Entry[],
): Promise<Contents> {
  await using app = await startApp("last", label);
  await app.call("open", { id: "restored", directory: join(folder, label), restore });
  const contents = await app.call("contents");
  assert.deepEqual(faultsOfContents(entries, contents), []);
  say(`the last release has restored "${label}"`);
  return contents;
}

async function restoreMoment(label: string): Promise<void> {
  const contents = await restoreWithLast(label, { ...backup, at: moment }, beforeUpgrade);
  const later = ledger().filter(({ release }) => release === "today");
  for (const kind of storedKinds)
    assert.deepEqual(
      idsOf(later, kind, "acknowledged").filter((id) => contents[kind].includes(id)),
      [],
    );
}

// In these orders, clients of each release meet nodes of the other.
const all: Name[] = ["producer", "a", "c1", "c2", "b", "worker"];
const half: Name[] = ["worker", "b", "c1"];
const file = join(folder, "today.backup");

await import("./forwarding.ts");
await startAll("last");
const { current } = await versionsOf(running.a);
await phase("the last release", current);
const beforeUpgrade = await uploaded();
const moment = Date.now();

await deploy("today", all);
await phase("forward", current);
const { latest } = await versionsOf(running.a);
await deploy("last", half);
await phase("halfway back", current);
await deploy("today", half);
await phase("forward again", current);

const beforeFile = ledger();
await running.b.call("synchronize");
await running.b.call("takeBackup", file);
await deploy("last", all);
await phase("all the way back", current);
await Promise.all([
  restoreMoment("before-upgrade"),
  restoreWithLast("file-of-today", file, beforeFile),
  uploaded().then((entries) => restoreWithLast("latest-point", backup, entries)),
]);

await deploy("today", all);
await phase("forward for good", current);
await running.producer.call("raiseVersion");
await phase("after raiseVersion", latest);
await uploaded();
await stopAll();
if (latest > current) {
  await using app = await startApp("last", "refused");
  for (const id of nodes) await assertRefused(join(folder, id), () => app.call("open", optionsOf(id)));
  say("the last release refuses each folder, and changes nothing");
} else {
  await startAll("last");
  await phase("back again, because the releases have the same version", current);
  await stopAll();
}
await Promise.all([restoreMoment("before-upgrade-again"), startAll("today")]);
await phase("restarted", latest);

await stopLoad();
await running.b.call("finish");
await soon(() => assert.deepEqual(faultsOfWork(ledger()), []));
await running.b.call("synchronize");
assert.deepEqual(faultsOfContents(ledger(), await running.b.call("contents")), []);
await stopAll();
say("nothing was lost or repeated");
