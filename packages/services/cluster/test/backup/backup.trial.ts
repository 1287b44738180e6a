// Continuous backup with real processes, a folder, and a real S3 server on loopback.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { branchFolder } from "../../src/backup/format/layout.ts";
import { archiveSettings } from "../../src/backup/settings.ts";
import { listBackup, openCluster, verifyBackup } from "../../src/index.ts";
import { key } from "../support/backups.ts";
import { checkBucket } from "../support/bucket-contract.ts";
import { findWeed, startWeed } from "../support/seaweed.ts";

const weed = findWeed();
const withS3 = needs("SeaweedFS", weed, test.serial);
let s3: Awaited<ReturnType<typeof startWeed>>;
test.before(async () => {
  if (weed) s3 = await startWeed(weed);
});
test.after.always(() => s3?.stop());

const inS3 = (prefix) => ({ ...s3.access, url: `s3://backups/${prefix}`, key });
const log = () => {};

/** Kills a restored node under load once it has begun its own base, deletes its folder, and restores it again. */
async function loseDisk(t, root, backup, thread) {
  const directory = join(root, "lost");
  const program = join(import.meta.dirname, "../programs/backup-program.ts");
  const start = (role, more = {}) => {
    const flags = [
      "--conditions=@coterie/source",
      program,
      role,
      JSON.stringify({ directory, backup, ...more }),
    ];
    const child = spawn(process.execPath, flags, { stdio: ["ignore", "pipe", "inherit"] });
    t.teardown(() => child.kill("SIGKILL"));
    return child;
  };
  t.deepEqual(await once(start("fill"), "exit"), [0, null]);
  const { bucket } = archiveSettings(backup);
  const list = (folder) => bucket.list(`${branchFolder(2)}${folder}`, "", new AbortController().signal);
  rmSync(directory, { recursive: true });
  const child = start("load", { thread, restore: backup });
  const acknowledged: number[][] = [];
  const lines = createInterface({ input: child.stdout }).on("line", (line) =>
    acknowledged.push(line.split(" ").map(Number)),
  );
  const closed = once(lines, "close");
  await until(() => acknowledged.length > 0 && Date.now() > acknowledged[0][1] + 3_000);
  await until(async () => (await list("parts/")).length >= 2);
  t.true(child.kill("SIGKILL"));
  const killedAt = Date.now();
  await closed;
  rmSync(directory, { recursive: true });
  const moment = (await list("bases/")).length > 0 ? "after" : "during";

  await using cluster = await openCluster({ directory, restore: backup, log });
  const { store, queues } = await cluster.services(["store", "queues"]);
  let count = 0;
  for await (const entry of store.entries({ prefix: "order/" }))
    if (Number(entry.key.slice("order/".length)) !== count++) t.fail(`${entry.key} follows a hole`);
  const { ready } = await (await queues.open("orders")).counts();
  t.true(count > 0 && ready > 0 && ready <= Math.ceil(count / 100), `${ready} jobs for ${count} keys`);
  const [, firstLostAt = killedAt] = acknowledged.find(([done]) => done > count) ?? [];
  const seconds = (killedAt - firstLostAt) / 1_000;
  t.log(
    `restored ${count} of ${acknowledged.at(-1)[0]} acknowledged writes; lost the last ${seconds.toFixed(2)} s, ${moment} the upload of a base`,
  );
}

test.serial("a node in a thread loses its disk under load, and a folder has a prefix of its writes", (t) => {
  const root = temporaryFolder(t);
  return loseDisk(t, root, { url: join(root, "bucket"), key }, true);
});

withS3("a node loses its disk under load, and S3 has a prefix of its writes", (t) =>
  loseDisk(t, temporaryFolder(t), inS3("loss"), false),
);

withS3("an S3 server is a bucket, with more names than fit a page", (t) =>
  checkBucket(t, archiveSettings(inS3("contract/a=1")).bucket, 1_010),
);

withS3("a wrong secret and a missing bucket are named", async (t) => {
  await t.throwsAsync(listBackup({ ...inS3("none"), secretAccessKey: "wrong" }), {
    message: /403 SignatureDoesNotMatch/,
  });
  await t.throwsAsync(listBackup({ ...inS3("none"), url: "s3://missing" }), { message: /404 NoSuchBucket/ });
  await t.throwsAsync(listBackup(inS3("none")), { message: /has no complete backup/ });
});

withS3("writes continue while S3 hangs, and an earlier time is restored afterwards", async (t) => {
  const [root, backup] = [temporaryFolder(t), inS3("hang")];
  await using cluster = await openCluster({ directory: join(root, "first"), backup, log });
  const store = await cluster.store();
  const isSafe = (at) => () => Date.now() - cluster.status().backup.ageMs > at + 5;
  await store.put("greeting", "early");
  await until(isSafe(Date.now()));
  const at = new Date();
  s3.server.kill("SIGSTOP");
  try {
    await until(async () => (await store.put("greeting", "late")) && cluster.status().backup.problem);
  } finally {
    s3.server.kill("SIGCONT");
  }
  await until(isSafe(Date.now()));
  t.like(await verifyBackup(backup), { problems: [], restored: { keys: 1 } });
  for (const [value, restore] of Object.entries({ early: { ...backup, at }, late: backup })) {
    await using restored = await openCluster({ directory: join(root, value), restore, log });
    t.is((await (await restored.store()).get("greeting")).value, value);
  }
});
