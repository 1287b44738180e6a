import { CrashDisk } from "@coterie/storage/test/crash-disk";
import test from "ava";
import { Feed } from "../../src/follow/feed.ts";
import { destroyLog, removeEpoch } from "../../src/journal/destroyed.ts";
import { RequiredVersion } from "../../src/journal/required-version.ts";

test("a log's version, its deletion and its new beginning each survive a power failure", async (t) => {
  // This disk loses all unsynced names.
  let disk = new CrashDisk(() => 1, {}, new Map([["log/journal/0", new Uint8Array(1)]]));
  const survivors = () => {
    disk = disk.restart();
    return [...disk.files().keys()];
  };
  const required = await RequiredVersion.read({ disk }, "log");
  required.raise(2);
  await required.close();
  t.deepEqual(survivors(), ["log/journal/0", "log/needs-version-2"]);
  await destroyLog(disk, "log", 1);
  t.deepEqual(survivors(), ["log/destroyed"]);
  await removeEpoch(disk, "log");
  t.deepEqual(survivors(), []);
});

test("a state with followers is synced, and can report a full disk", async (t) => {
  t.false(await new Feed({ isOnDisk: true, sync: async () => false }).machine.sync());
});
