import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { freePorts, needs } from "@coterie/test-support";
import test from "ava";
import { Acknowledged } from "../../src/gen/etcd.ts";
import { ImportRequest } from "../../src/gen/transfer.ts";
import { Copy } from "../../src/run/copy.ts";
import { hasEtcd, Original } from "../support/original.ts";
import { connect, etcdctl, hasEtcdctl, servers, until } from "../support/run.ts";

const withEtcd = needs("etcdctl", hasEtcd && hasEtcdctl, test.serial);
const onDisk = `--quota-backend-bytes=${8 * 2 ** 30}`;
const bump = 1_000_000_000;
/** Needs all 63 bits. */
const lease = "7587869753155676421";

async function fill(server) {
  await server.call("Lease/LeaseGrant", { ID: lease, TTL: 600 });
  for (const [key, value] of [
    ["a", "1"],
    ["a", "2"],
    ["gone", "1"],
    ["large", "x".repeat(700_000)],
  ])
    await server.put(key, value);
  await Promise.all(Array.from({ length: 10 }, (_, i) => server.put(`key ${i}`, "v".repeat(3_000))));
  await server.put("leased", "1", lease);
  await server.call("KV/DeleteRange", { key: Buffer.from("gone") });
  return server.all();
}

const at = (server, revision) => server.call("KV/Range", { key: Buffer.from("a"), revision });

withEtcd(
  "copy and a snapshot of etcd keep revisions and lease ids, and the snapshot keeps passwords",
  async (t) => {
    const { folder, start } = await servers(t);
    await using original = await Original.start();
    using source = connect(original.address);
    const { kvs, header } = await fill(source);
    const check = async (server) => {
      t.true(isDeepStrictEqual((await server.all()).kvs, kvs));
      t.is((await server.put("new")).header.revision, header.revision + bump + 1);
      await t.throwsAsync(at(server, header.revision), { message: /compacted/ });
      await server.call("Lease/LeaseRevoke", { ID: lease });
      t.is((await server.all()).count, kvs.length);
    };

    const target = await start("copy");
    const copy = () => new Copy(source.client, target.client).exactly(bump);
    t.deepEqual(await copy(), { keys: kvs.length, leases: 1 });
    await check(target);
    await t.throwsAsync(copy(), { message: /without keys/ });
    await t.throwsAsync(
      target.client.call("Maintenance/Import", ImportRequest, Acknowledged, { importer: "x", revision: -1 }),
      { message: /invalid/ },
    );
    t.is(await new Copy(target.client, source.client).exactly(0), undefined);

    const file = join(folder, "snapshot.db");
    for (const line of [
      "user add root:secret",
      "user grant-role root root",
      "auth enable",
      `--user root:secret snapshot save ${file}`,
    ])
      await etcdctl(`--endpoints=${original.address}`, ...line.split(" "));
    const ports = await freePorts(2);
    const flags = `--initial-snapshot=${file} --members=a=127.0.0.1:${ports[0]},b=127.0.0.1:${ports[1]} --election-timeout=500`;
    const [a, b] = await Promise.all([start("a", flags), start("b", flags)]);
    await t.throwsAsync(b.all(), { message: /user name is empty/ });
    await t.throwsAsync(b.login("root", "wrong"), { message: /authentication failed/ });
    await b.login("root", "secret");
    await check(b);
    await a.stop();
    const again = await start("a", flags);
    await again.login("root", "secret");
    t.true(
      (await again.all()).kvs.some(({ key }) => String(key) === "new"),
      "a restart imports nothing",
    );

    const damaged = await readFile(file);
    damaged[20_000] ^= 1;
    await writeFile(file, damaged);
    await t.throwsAsync(start("damaged", `--initial-snapshot=${file}`), { message: /checksum is wrong/ });
  },
);

withEtcd(
  "a snapshot of a state on disk restores etcd with its history, and this server with its users",
  async (t) => {
    const { folder, start } = await servers(t);
    const server = await start("a", onDisk, { ETCD_ROOT_PASSWORD: "secret" });
    await t.throwsAsync(server.all(), { message: /user name is empty/ });
    await server.login("root", "secret");
    const { kvs, header } = await fill(server);
    const file = join(folder, "snapshot.db");
    await etcdctl(`--endpoints=${server.address}`, "--user=root:secret", "snapshot", "save", file);
    t.is(JSON.parse(await etcdctl("snapshot", "status", file, "-w", "json")).revision, header.revision);

    await etcdctl("snapshot", "restore", file, `--data-dir=${join(folder, "restored")}`);
    await using original = await Original.start(join(folder, "restored"));
    using restored = connect(original.address);
    const isComplete = (all) => isDeepStrictEqual([all.kvs, all.header.revision], [kvs, header.revision]);
    t.true(isComplete(await restored.all()));
    t.is(String((await at(restored, 2)).kvs[0].value), "1");

    const ours = await start("b", `--initial-snapshot=${file} --bump-revision=0`);
    await ours.login("root", "secret");
    t.true(isComplete(await ours.all()));
  },
);

test.serial("a full store raises an alarm, and a larger quota moves the state to disk [slow]", async (t) => {
  const { start } = await servers(t);
  let server = await start("a", "--quota-backend-bytes=10000");
  const hasQuota = (bytes) =>
    until(async () => (await server.call("Maintenance/Status")).dbSizeQuota === bytes);
  await hasQuota(10_000);
  await server.put("a", "x".repeat(6_000));
  for (const bytes of [6_000, 1])
    await t.throwsAsync(server.put("b", "x".repeat(bytes)), { message: /space exceeded/ });
  for (const flags of [onDisk, ""]) {
    await server.stop();
    server = await start("a", flags);
    await hasQuota(8 * 2 ** 30);
    for (const alarm of (await server.call("Maintenance/Alarm")).alarms)
      await server.call("Maintenance/Alarm", { ...alarm, action: 2 });
    await server.put(`after ${flags}`, "x".repeat(6_000));
  }
  t.is((await server.all()).count, 3);
});
