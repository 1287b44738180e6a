// A store with shards on real sockets and files.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster, verifyBackup } from "../../../src/index.ts";

const wait = { timeoutMs: 60_000 };
const keys = Array.from({ length: 600 }, (_, i) => `key/${String(i).padStart(3, "0")}`);

const count = async (cluster) =>
  (await Array.fromAsync((await cluster.store(wait)).entries({ prefix: "key/" }, wait))).length;

test("five nodes share four shards, repair a damaged one, serve a client, and are restored from their backup", async (t) => {
  const root = temporaryFolder(t);
  const backup = { url: join(root, "backup"), key: "0123456789abcdef".repeat(4) };
  const nodes = new Map();
  const open = async (id) => {
    const seeds = [...nodes.values()].map(({ membership }) => membership.self.address);
    const options = {
      id,
      listen: "tcp://127.0.0.1:*",
      seeds,
      backup,
      steadyMs: 0,
      store: { shards: 4 },
      log() {},
    };
    nodes.set(id, await openCluster({ ...options, directory: join(root, id) }));
  };
  const close = async (id) => {
    await nodes.get(id).close();
    nodes.delete(id);
  };
  const filesOf = (id) => readdirSync(join(root, id, "state")).filter((name) => /^store.*sqlite$/.test(name));
  await open("a");
  const store = await nodes.get("a").store(wait);
  for (const key of keys) await store.put(key, "x".repeat(20_000), wait);
  for (const id of "bcde") await open(id);
  await Promise.all([...nodes.values()].map((node) => node.store(wait)));
  const held = () => [...nodes.values()].map((node) => node.metrics().store_keys);
  await until(() => [...nodes.keys()].flatMap(filesOf).length === 12 && Math.min(...held()) > 50);
  t.true(Math.max(...held()) < keys.length, `${held()}`);

  await close("e");
  const file = join(root, "e", "state", filesOf("e")[0]);
  writeFileSync(file, readFileSync(file).fill(7, 100));
  await open("e");
  await nodes.get("e").ready(wait);
  t.is(await count(nodes.get("e")), keys.length);
  await until(() => nodes.get("e").metrics().health_repairs > 0);

  const revision = await (async () => {
    await using client = await openCluster({ directory: join(root, "d"), backup, log() {} });
    t.is(await count(client), keys.length);
    return await (await client.store(wait)).put("key/last", "written by a client", wait);
  })();
  const written = Date.now();
  await until(() => Date.now() - nodes.get("a").status().backup.ageMs > written);
  for (const id of [...nodes.keys()]) await close(id);

  t.like(await verifyBackup(backup), { restored: { keys: keys.length + 1 } });
  await using restored = await openCluster({ directory: join(root, "new"), restore: backup, log() {} });
  t.is(await count(restored), keys.length + 1);
  const again = await restored.store(wait);
  for (const key of keys.filter((_, i) => i % 50 === 0))
    t.true((await again.put(key, "", wait)) > 1e6 * revision);
});
