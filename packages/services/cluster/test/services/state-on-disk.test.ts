// The store of `openCluster` is in SQLite, unless it is asked to stay in memory.
import { existsSync, readdirSync, renameSync, statSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster, recoverCluster } from "../../src/index.ts";

const wait = { timeoutMs: 60_000 };
/** The log is compacted soon, so that a state cannot be rebuilt from it. */
const shortLog = { snapshotEntries: 10, trailingEntries: 0 };

const open = (directory, inMemory, more = {}) =>
  openCluster({ directory, log: () => {}, store: { ...shortLog, inMemory }, ...more });
const fileOf = (directory) => join(directory, "state", "store.sqlite");

/** Adds 25 keys, and waits until the log has been compacted. */
async function write(cluster, prefix) {
  const store = await cluster.store(wait);
  const { appliedIndex } = store.status();
  for (let i = 0; i < 25; i++) await store.put(`${prefix}/${i}`, `${i}`, wait);
  await until(() => store.status().snapshotIndex > appliedIndex);
}

async function count(cluster) {
  return (await Array.fromAsync((await cluster.store(wait)).entries({ prefix: "" }, wait))).length;
}

async function withCluster(opening, use) {
  await using cluster = await opening;
  return await use(cluster);
}

test("a store in memory is converted, also after an interrupted attempt, and does not return to memory with old data [slow]", async (t) => {
  const directory = temporaryFolder(t);
  await withCluster(open(directory, true), (cluster) => write(cluster, "memory"));
  t.false(existsSync(join(directory, "state")));
  t.is(await withCluster(open(directory, false, { store: {} }), count), 25);
  t.true(existsSync(fileOf(directory)));
  // That start has not compacted the log, so the way back is open. The file then falls behind the log.
  await withCluster(open(directory, true), (cluster) => write(cluster, "memory again"));
  writeFileSync(`${fileOf(directory)}.new`, "the beginning of a conversion");
  await withCluster(open(directory, false), async (cluster) => {
    t.is(await count(cluster), 50);
    await write(cluster, "disk");
    for (const name of readdirSync(join(directory, "state")))
      t.is(statSync(join(directory, "state", name)).mode, statSync(join(directory, "cluster/origin")).mode);
  });
  await t.throwsAsync(withCluster(open(directory, true), count), { message: /on disk.*Nothing was changed/ });
  t.is(await withCluster(open(directory, false), count), 75);
  renameSync(join(directory, "state"), join(directory, "elsewhere"));
  await t.throwsAsync(withCluster(open(directory, false), count), { message: /store\.sqlite.*missing/ });
  const store = { folder: join(directory, "elsewhere") };
  t.is(await withCluster(open(directory, false, { store }), count), 75);
  const both = { store: { ...store, inMemory: true } };
  await t.throwsAsync(withCluster(open(directory, false, both), count), { code: "CLUSTER_OPTION" });
});

test("a backup is restored from memory to disk, and back [slow]", async (t) => {
  const folder = temporaryFolder(t);
  let restore: string | undefined;
  for (const [i, inMemory] of [true, false, true].entries()) {
    await using cluster = await open(join(folder, `${i}`), inMemory, restore && { restore });
    t.is(await count(cluster), 25 * i);
    t.is(existsSync(fileOf(join(folder, `${i}`))), !inMemory);
    await write(cluster, `${i}`);
    restore = join(folder, `${i}.backup`);
    await writeFile(restore, cluster.backup(wait));
  }
});

test("members in memory and on disk send each other their state, and the last one is recovered [slow]", async (t) => {
  const folder = temporaryFolder(t);
  await using nodes = new AsyncDisposableStack();
  const start = async (id, inMemory, seed) => {
    const seeds = seed ? [seed.host.transport.address] : [];
    return nodes.use(
      await open(join(folder, id), inMemory, { id, seeds, listen: "tcp://127.0.0.1:*", steadyMs: 100 }),
    );
  };
  const a = await start("a", true);
  await write(a, "a");
  const b = await start("b", false, a);
  t.is(await count(b), 25);
  await a.leave(wait);
  await a.close();
  await write(b, "b");
  const [c, d] = await Promise.all([start("c", true, b), start("d", false, b)]);
  t.deepEqual([await count(c), await count(d)], [50, 50]);
  await until(() => d.status().groups.store.voters.length === 3);
  await write(d, "d");
  await nodes.disposeAsync();
  t.true((await recoverCluster({ directory: join(folder, "d"), acceptLoss: true })).lost.has("store"));
  t.is(await withCluster(open(join(folder, "d"), false), count), 75);
});
