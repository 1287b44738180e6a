import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test, { type ExecutionContext } from "ava";
import { backup } from "../../../../packages/servers/server/src/commands/backups/backup.ts";
import { demoNodes } from "../../src/command-line/demo-nodes.ts";
import { restore } from "../../src/commands/restore.ts";
import { createServer } from "../../src/http/server.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import { revisionsSkipped } from "../../src/store/migration.ts";
import { consensus } from "../support/consensus.ts";
import { LocalStore } from "../support/local-store.ts";
import { quiet } from "../support/nodes.ts";

async function cluster(t: ExecutionContext, name: string) {
  const store = new LocalStore();
  const server = createServer(store, { cluster: name });
  t.teardown(() => server.close());
  const url = await server.listen({ host: "127.0.0.1", port: 0 });
  return { store, url, client: new StoreClient([url], { timeoutMs: 60_000 }) };
}

const silent = (): void => {};
const text = (value: Uint8Array | undefined): string | undefined => value && Buffer.from(value).toString();

/** Half a megabyte, which takes several parts. */
async function filled(t: ExecutionContext) {
  const source = await cluster(t, "shop");
  for (let i = 0; i < 6; i++) await source.client.put(`large/${i}`, Buffer.alloc(100_000, i));
  await source.client.put("größe", "1");
  await source.client.put("gone", "1");
  await source.client.remove("gone");
  const file = join(temporaryFolder(t), "shop.backup");
  const said: string[] = [];
  await backup(source.client, file, (line) => said.push(line), demoNodes);
  return { ...source, file, said };
}

test("a backup restores values, types and revisions, and no revision is reused [slow]", async (t) => {
  const { url, client, file, said } = await filled(t);
  t.regex(said.join(), /has the 7 keys of cluster shop, up to revision 9/);
  // Windows has no permission bits.
  if (process.platform !== "win32") t.is((await stat(file)).mode & 0o777, 0o600);
  const target = await cluster(t, "staging");
  await restore(target.client, file, silent);
  for (const key of ["large/0", "large/5", "größe"]) {
    const [there, here] = [await target.client.get(key), await client.get(key)];
    t.is(there?.revision, here!.revision);
    t.is(Buffer.compare(there!.value, here!.value), 0);
  }
  t.is(await target.client.get("gone"), undefined);
  t.is(await target.client.put("new", "1"), 9 + revisionsSkipped + 1);
  await fetch(`${url}/kv/type`, { method: "PUT", headers: { "content-type": "image/png" }, body: "x" });
  await backup(client, file, silent, demoNodes);
  t.deepEqual(
    await readdir(join(file, "..")),
    ["shop.backup"],
    "it replaces the earlier backup, and leaves no temporary file",
  );
});

test("a truncated, foreign, newer or damaged file is rejected, and nothing is changed", async (t) => {
  const { file } = await filled(t);
  const whole = await readFile(file);
  const target = await cluster(t, "staging");
  const refused = async (content: Uint8Array, reason: string): Promise<void> => {
    await writeFile(file, content);
    const error = await t.throwsAsync(restore(target.client, file, silent), { code: "BACKUP" });
    t.like(error, { reason });
    t.true(error!.message.startsWith(file));
    t.like(target.store.status(), { isRestoring: false });
    t.is(target.store.size(), 0);
  };
  for (const length of [18, 30, 50, 100_100, whole.length - 1])
    await refused(whole.subarray(0, length), "truncated");
  for (const content of ["", "hello\n", "PK\u0003\u0004", "coterie backup\n", "coterie backup 1"])
    await refused(Buffer.from(content), "foreign");
  await refused(Buffer.from(`coterie backup 2\n${"x".repeat(100)}`), "newer");
  for (const at of [17, 25, 50, 300_000, whole.length - 1]) {
    const changed = Buffer.from(whole);
    changed[at]! ^= 1;
    await writeFile(file, changed);
    await t.throwsAsync(restore(target.client, file, silent), { code: "BACKUP" }, `byte ${at}`);
  }
  await refused(Buffer.concat([whole, Buffer.from("x")]), "damaged");
});

test("a backup is not restored into a cluster with keys", async (t) => {
  const { file } = await filled(t);
  const target = await cluster(t, "staging");
  await target.client.put("mine", "1");
  await t.throwsAsync(restore(target.client, file, silent), { message: /has 1 keys.*start a new one/ });
  t.is(text((await target.client.get("mine"))?.value), "1");
  t.is(target.store.size(), 1);
});

test("after an interrupted restore the cluster serves nothing, and can be restored again [slow]", async (t) => {
  const { file } = await filled(t);
  const target = await cluster(t, "staging");
  const execute = target.store.execute.bind(target.store);
  let parts = 0;
  target.store.execute = (command) => {
    if (++parts > 2) target.store.failure = new Error("the node has stopped");
    return execute(command);
  };
  // The first parts may take any time. Only the requests that must fail have a short timeout.
  const client = new StoreClient([target.url], { timeoutMs: 100 });
  const impatiently = client.restore.bind(client);
  // The request that drops the restore is not sent, because it could arrive after the store works again.
  let failing: ReturnType<typeof impatiently> | undefined;
  client.restore = (part) => {
    if (parts >= 2) failing ??= impatiently(part);
    return failing ?? target.client.restore(part);
  };
  await t.throwsAsync(restore(client, file, silent), { code: "CLUSTER_UNREACHABLE" });
  target.store.failure = undefined;
  target.store.execute = execute;
  t.like((await (await fetch(`${target.url}/readyz`)).json()) as object, { error: { code: "RESTORING" } });
  t.is((await fetch(`${target.url}/kv/a`, { method: "PUT", body: "x" })).status, 503);
  await restore(target.client, file, silent);
  t.is(target.store.size(), 7);
  t.is((await fetch(`${target.url}/readyz`)).status, 200);
});

test("an interrupted backup leaves the earlier file unchanged", async (t) => {
  const { client, store, file } = await filled(t);
  const before = await readFile(file);
  store.backup = async (origin) => {
    const { writeBackup } = await import("../../src/store/backup.ts");
    return (function* () {
      yield* [...writeBackup(origin, [Buffer.alloc(1_000)])].slice(0, 2);
      throw new Error("the node has stopped");
    })();
  };
  await t.throwsAsync(backup(client, file, silent, demoNodes), { code: "CLUSTER_UNREACHABLE" });
  t.true(before.equals(await readFile(file)));
  t.deepEqual(await readdir(join(file, "..")), ["shop.backup"]);
});

test("a restored backup survives a restart, on nodes with other names and another number of nodes [slow]", async (t) => {
  t.timeout(300_000);
  const { file } = await filled(t);
  const layout = { nodes: 1, cluster: "other", directory: temporaryFolder(t), port: 0, consensus };
  const [settings] = await layOut(layout);
  const { http } = settings!;
  const client = new StoreClient([`http://${http.host}:${http.port}`], { timeoutMs: 60_000 });
  {
    await using _node = await startNode(settings!, quiet);
    await restore(client, file, silent);
  }
  await using _node = await startNode(settings!, quiet);
  t.is(text((await client.get("größe"))?.value), "1");
  t.is((await client.get("large/5"))?.value.length, 100_000);
  await client.put("after", "1");
});

test.serial.runIf(syncsFolders)(
  "a backup file is synced before it gets its name, and then the name",
  async (t) => {
    const [{ client }, folder] = [await cluster(t, "shop"), temporaryFolder(t)];
    const syncs = await realSyncs(folder, () => backup(client, join(folder, "file"), silent, demoNodes));
    const { size } = await stat(join(folder, "file"));
    t.deepEqual(syncs, [`file.${process.pid}.part: ${size} bytes`, ".: file"]);
  },
);
