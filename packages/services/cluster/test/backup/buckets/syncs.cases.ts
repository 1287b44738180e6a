import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test from "ava";
import { FolderBucket } from "../../../src/backup/buckets/folder-bucket.ts";
import { chooseSecret } from "../../../src/settings/secret.ts";

const withFolders = test.serial.runIf(syncsFolders);

function syncsOf(t, act) {
  const root = temporaryFolder(t);
  return realSyncs(root, () => act(root));
}

withFolders("a folder bucket syncs an object's new folders, then its bytes, and then its name", async (t) => {
  const { signal } = new AbortController();
  const syncs = await syncsOf(t, (root) =>
    new FolderBucket(root).create("a/b/object", new Uint8Array(3), signal),
  );
  t.true(syncs.includes("a: b"));
  t.regex(syncs.at(-2), /[\da-f]{36}: 3 bytes/);
  t.is(syncs.at(-1), "a/b: object");
});

withFolders("a node durably notes that it ignores the quotes around its secret", async (t) => {
  const parts = {
    secret: `"${"s".repeat(16)}"`,
    previousSecret: "p".repeat(16),
    seeds: [],
    isFirstStart: true,
  };
  const syncs = await syncsOf(t, async (directory) => {
    await mkdir(join(directory, "host"));
    await (await chooseSecret({ ...parts, directory })).store();
  });
  t.regex(syncs.at(-1), /^host: \S/);
});
