import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, unlinkSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { MessageChannel } from "node:worker_threads";
import test from "ava";
import { RefusedError, UnreachableError } from "../../../src/backup/buckets/bucket.ts";
import { Credentials } from "../../../src/backup/buckets/credentials.ts";
import { FolderBucket } from "../../../src/backup/buckets/folder-bucket.ts";
import { archiveSettings, backupSettings, restoreSettings } from "../../../src/backup/settings.ts";
import { answerCredentials, withProviders } from "../../../src/thread/credentials.ts";
import { threadOptions } from "../../../src/thread/start-thread.ts";
import { key } from "../../support/backups.ts";

const { signal } = new AbortController();
const error = (code) => `<Error><Code>${code}</Code></Error>`;

/** A server on loopback that gives the same answer to every request. */
async function mock(t) {
  const state = { answer: [200, ""], headers: {}, asked: 0 };
  const server = createServer(async (request, response) => {
    await request.toArray();
    state.headers = request.headers;
    response.writeHead(state.answer[0]).end(state.answer[1]);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close().closeAllConnections());
  const credentials = async () => ({
    accessKeyId: `id${++state.asked}`,
    secretAccessKey: "secret",
    sessionToken: "session",
  });
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  return Object.assign(state, archiveSettings({ url: "s3://backups/shop", key, endpoint, credentials }, {}));
}

test("an upload has a signed checksum, and refused credentials are replaced", async (t) => {
  const s3 = await mock(t);
  const bytes = Buffer.alloc(2 ** 20 + 5, "orders");
  await s3.bucket.create("a", bytes, signal);
  t.like(s3.headers, {
    "content-md5": createHash("md5").update(bytes).digest("base64"),
    "x-amz-security-token": "session",
  });
  t.regex(s3.headers.authorization, /SignedHeaders=content-md5/);
  s3.answer = [400, error("ExpiredToken")];
  for (const id of [/=id1/, /=id2/]) {
    await t.throwsAsync(s3.bucket.read("a", signal), { message: /Renew the credentials/ });
    t.regex(s3.headers.authorization, id);
  }
});

test("no odd answer counts as an empty listing, a missing object or a stored one", async (t) => {
  const s3 = await mock(t);
  const list = () => s3.bucket.list("log/", "", signal);
  const all = [list, () => s3.bucket.read("a", signal), () => s3.bucket.create("a", Buffer.of(1), signal)];
  for (const [status, body, kind, calls = all] of [
    [404, error("NoSuchBucket"), RefusedError],
    [403, error("AccessDenied"), RefusedError],
    [501, error("NotImplemented"), RefusedError],
    [503, error("SlowDown"), Error],
    [400, error("RequestTimeout"), Error],
    [409, error("ConditionalRequestConflict"), Error],
    [404, "no route", UnreachableError],
    [200, "<html>Sign in</html>", UnreachableError],
    [200, "", UnreachableError, [list]],
    [200, "<ListBucketResult><Name>backups</Name>", UnreachableError, [list]],
    [200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", UnreachableError, [list]],
    [200, "<ListBucketResult><Key>other/log/1</Key></ListBucketResult>", UnreachableError, [list]],
  ]) {
    s3.answer = [status, body];
    for (const call of calls) t.is((await t.throwsAsync(call)).constructor, kind, body);
  }
});

test("credentials are renewed before they expire, and outlast a provider that fails or hangs", async (t) => {
  let [minutes, calls, fault] = [0, 0, () => {}];
  const provider = async () => {
    calls++;
    await fault();
    return {
      accessKeyId: `from ${minutes}`,
      secretAccessKey: "secret",
      expiration: new Date((minutes + 60) * 60_000),
    };
  };
  const credentials = new Credentials(provider, () => minutes * 60_000);
  const at = async (time) => {
    minutes = time;
    const [{ accessKeyId }] = await Promise.all([credentials.get(), credentials.get(), turn()]);
    return `${accessKeyId}, call ${calls}`;
  };
  t.deepEqual(
    [await at(0), await at(54), await at(56), await at(57)],
    ["from 0, call 1", "from 0, call 1", "from 0, call 2", "from 56, call 2"],
  );
  fault = () => new Promise(() => {});
  t.is(await at(112), "from 56, call 3");
  fault = () => Promise.reject(new Error("No role."));
  t.is(await at(113), "from 56, call 4");
  await t.throwsAsync(at(116), { message: /credentials has failed: No role/ });
  await t.throwsAsync(new Credentials(() => ({})).get(), { message: /must return accessKeyId/ });
});

test("a node's thread gets credentials from the application's function", async (t) => {
  const given = { accessKeyId: "id", secretAccessKey: "secret", expiration: new Date(5) };
  const options = {
    backup: { credentials: () => given },
    restore: { credentials: () => Promise.reject(new Error("No role.")) },
  };
  const { port1, port2 } = new MessageChannel();
  t.teardown(() => port1.close());
  port1.on("message", (request) => answerCredentials(options, request));
  const { backup, restore } = withProviders(structuredClone(threadOptions(options)), port2);
  t.like(await backup.credentials(), given);
  await t.throwsAsync(restore.credentials(), { message: "No role." });
});

test("variables set the interval, and another key for the restore", (t) => {
  const other = "another key, also with 32 letters";
  const env = { COTERIE_BACKUP_URL: "/backups", COTERIE_BACKUP_KEY: key, COTERIE_RESTORE_KEY: other };
  const withInterval = (text) => backupSettings(undefined, { ...env, COTERIE_BACKUP_INTERVAL_MS: text });
  for (const text of ["10s", "10000"]) t.like(withInterval(text), { key, intervalMs: 10_000 });
  for (const text of ["5", "2h", "often"]) t.throws(() => withInterval(text), { message: /INTERVAL_MS/ });
  t.is(restoreSettings("/old", { key }, env).key, other);
  t.is(restoreSettings({ key }, undefined, env).key, key);
});

const [here, elsewhere] = [tmpdir(), "/dev/shm"].map(
  (path) => statSync(path, { throwIfNoEntry: false })?.dev,
);
(elsewhere === undefined || elsewhere === here ? test.skip : test)(
  "a folder whose disk is gone is not empty",
  async (t) => {
    const [root, disk] = [tmpdir(), "/dev/shm"].map((path) => mkdtempSync(join(path, "backup-")));
    for (const path of [root, disk]) t.teardown(() => rmSync(path, { recursive: true }));
    const mount = join(root, "mount");
    symlinkSync(disk, mount);
    const bucket = new FolderBucket(mount);
    const create = () => bucket.create("log/1", Buffer.of(1), signal);
    await create();
    unlinkSync(mount);
    mkdirSync(mount);
    for (const call of [create, () => bucket.list("log/", "", signal), () => bucket.read("log/1", signal)])
      await t.throwsAsync(call, { message: /no longer mounted/ });
    rmSync(mount, { recursive: true });
    symlinkSync(disk, mount);
    t.deepEqual(await bucket.list("log/", "", signal), ["log/1"]);
  },
);
