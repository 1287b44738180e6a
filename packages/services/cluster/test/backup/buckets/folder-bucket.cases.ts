import { cpSync, mkdirSync, readdirSync, rmSync, truncateSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { FolderBucket } from "../../../src/backup/buckets/folder-bucket.ts";
import { backupSettings, restoreSettings } from "../../../src/backup/settings.ts";
import { listBackup, openCluster, verifyBackup } from "../../../src/index.ts";
import { key } from "../../support/backups.ts";
import { checkBucket } from "../../support/bucket-contract.ts";
import "./s3-bucket.cases.ts";
import "./syncs.cases.ts";
import "../../settings/typed-settings.cases.ts";

function setUp(t) {
  const root = temporaryFolder(t);
  const backup = { url: join(root, "bucket"), key, intervalMs: 20 };
  const open = async (name, more = {}) => {
    const cluster = await openCluster({
      id: "a",
      directory: join(root, name),
      log: () => {},
      backup,
      ...more,
    });
    // On a busy machine, the last uploads take longer than a close waits by default.
    return Object.assign(cluster, { [Symbol.asyncDispose]: () => cluster.close({ timeoutMs: 180_000 }) });
  };
  return { root, backup, open };
}

test("a folder is a bucket", (t) => checkBucket(t, new FolderBucket(setUp(t).backup.url)));

test("a folder deletes the unfinished uploads of hours ago, and no other file", async (t) => {
  const { url } = setUp(t).backup;
  const [abandoned, running, foreign] = ["a".repeat(36), "b".repeat(36), "notes"];
  mkdirSync(join(url, "tmp"), { recursive: true });
  for (const [name, minutes] of [
    [abandoned, 90],
    [running, 30],
    [foreign, 90],
  ]) {
    const [path, at] = [join(url, "tmp", name), new Date(Date.now() - minutes * 60_000)];
    writeFileSync(path, "");
    utimesSync(path, at, at);
  }
  await new FolderBucket(url).create("log/1", Uint8Array.of(1), new AbortController().signal);
  t.deepEqual(readdirSync(join(url, "tmp")).sort(), [running, foreign]);
});

test("a node that closes completes its backup, and each restore goes beyond all earlier tokens and revisions", async (t) => {
  const { backup, open } = setUp(t);
  const numbersOf = async (cluster, value) => {
    const { store, coordination } = await cluster.services(["store", "coordination"]);
    await store.put("greeting", value);
    return [store.revision, await coordination.withLock("lock", ({ token }) => token)];
  };
  {
    await using first = await open("first");
    await numbersOf(first, "kept");
    await (await first.tasks()).add("mail", "to ada");
  }
  const [{ to: at }] = await listBackup(backup);
  await using second = await open("first", { backup: false });
  let numbers = await numbersOf(second, "lost");
  for (const name of ["restored", "restored again"]) {
    await using cluster = await open(name, { restore: { at: new Date(at), paused: true } });
    t.is((await (await cluster.store()).get("greeting")).value, "kept");
    t.like((await (await cluster.queues()).list()).queues.find(({ name }) => name.endsWith("mail")).counts, {
      isPaused: true,
    });
    const [revision, token] = await numbersOf(cluster, name);
    t.true(revision > numbers[0] && token > numbers[1], `${revision}, ${token} after ${numbers}`);
    numbers = [revision, token];
  }
  t.deepEqual(
    (await listBackup(backup)).map(({ generation }) => generation),
    [1, 2, 3],
  );
  const third = { ...backup, branch: 3 };
  // The second key holds the pause.
  t.like(await verifyBackup(third), { problems: [], restored: { keys: 2, messages: 1 } });
  const segments = join(backup.url, "branches/000003/log/000000000");
  truncateSync(join(segments, readdirSync(segments).at(-1)), 60);
  t.regex(String((await verifyBackup(third)).problems), /is damaged.*can only be restored up to/);
  await t.throwsAsync(verifyBackup({ ...backup, key: "x".repeat(32) }), { message: /another key/ });
});

test("a copy of a stopped node's folder continues its backup, and the original no longer starts", async (t) => {
  const { root, backup, open } = setUp(t);
  {
    await using original = await open("original");
    await (await original.store()).put("greeting", "hello");
  }
  cpSync(join(root, "original"), join(root, "copy"), { recursive: true });
  const copy = await open("copy");
  await until(() => copy.metrics().backup_uploaded_bytes_total > 0);
  await (await copy.store()).put("greeting", "moved");
  await copy[Symbol.asyncDispose]();
  await t.throwsAsync(open("original"), { code: "CLUSTER_BACKUP", message: /Another instance/ });
  t.like(await listBackup(backup), [
    { branch: { id: 1, isDefault: false } },
    { branch: { id: 2, parent: 1, isDefault: true } },
  ]);
});

test("a node reports a folder that cannot be written, and catches up when it can [slow]", async (t) => {
  const { backup, open } = setUp(t);
  writeFileSync(backup.url, "a file");
  const lines: string[] = [];
  await using cluster = await open("node", { log: (line) => lines.push(line) });
  await (await cluster.store()).put("greeting", "hello");
  await until(() => lines.some((line) => /backup is failing.*ENOTDIR/.test(line)));
  await cluster.ready();
  rmSync(backup.url);
  await until(() => lines.some((line) => line.includes("can restore every point")));
  t.is(cluster.status().backup.problem, undefined);
});

test("the settings of a backup come from options and variables, and mistakes are refused", (t) => {
  const env = {
    ...{
      COTERIE_BACKUP_URL: '"s3://shop/eu/1/"',
      COTERIE_BACKUP_KEY: key,
      COTERIE_BACKUP_RETENTION_MS: "7200000",
    },
    ...{
      AWS_ACCESS_KEY_ID: "id",
      AWS_SECRET_ACCESS_KEY: "secret",
      COTERIE_RESTORE_AT: "2025-01-31T15:05+01:00",
    },
  };
  t.like(backupSettings(undefined, env), { bucket: { url: "s3://shop/eu/1" }, key, retentionMs: 7_200_000 });
  t.is(backupSettings(false, env), undefined);
  t.is(backupSettings(undefined, {}), undefined);
  t.like(restoreSettings("s3://old", {}, env), {
    bucket: { url: "s3://old" },
    at: Date.UTC(2025, 0, 31, 14, 5),
  });
  const mistakes = [
    [{ COTERIE_BACKUP_KEY: "" }, /needs a key/],
    [{ COTERIE_BACKUP_KEY: "short" }, /at least 32/],
    [{ AWS_SECRET_ACCESS_KEY: "" }, /needs credentials/],
    [{ AWS_ENDPOINT_URL: "localhost:9000" }, /endpoint/],
    [{ COTERIE_BACKUP_URL: "https://shop.example/backup" }, /s3:\/\/BUCKET/],
    [{ COTERIE_BACKUP_URL: "s3://shop/../other" }, /s3:\/\/BUCKET/],
    [{ COTERIE_BACKUP_RETENTION_MS: "7 moons" }, /retentionMs/],
    [{ COTERIE_BACKUP_RETENTION_MS: "7" }, /retentionMs/],
  ] as const;
  for (const [more, message] of mistakes)
    t.throws(() => backupSettings(undefined, { ...env, ...more }), { code: "CLUSTER_OPTION", message });
  for (const at of ["2027-01-31T14:05:00", "yesterday", Number.NaN])
    t.throws(() => restoreSettings({ at }, {}, env), { code: "CLUSTER_OPTION", message: /time zone/ });
});

test("a trial restore uses the documents' schemas, but only a real restore calls onChange", async (t) => {
  const { backup, open } = setUp(t);
  {
    await using first = await open("first");
    await (await first.documents()).use("notes", (text) => text.insert(0, "milk"));
  }
  const [opened, reported] = [new Set(), new Set()];
  const documents = {
    content: (name) => opened.add(name) && "text",
    onChange: ({ content }) => reported.add(String(content)),
    debounceMs: 0,
  };
  t.deepEqual((await verifyBackup({ ...backup, documents })).problems, []);
  t.deepEqual([[...opened], [...reported]], [["notes"], []]);
  await using _ = await open("restored", { restore: { url: backup.url, key }, backup: false, documents });
  await until(() => reported.has("milk"));
});
