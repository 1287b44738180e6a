import { promises, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test from "ava";
import { writeCopy } from "../../src/disk-state/file-copies.ts";
import { realStateDisk, StateFiles } from "../../src/disk-state/index.ts";

const withFolders = test.serial.runIf(syncsFolders);

withFolders(
  "a new state's folder is durable, and SQLite empties the drive's cache at checkpoints",
  async (t) => {
    const root = temporaryFolder(t);
    const files = new StateFiles(join(root, "a/b/state"), { open: (file) => ({ file, closeReaders() {} }) });
    t.like(await realSyncs(root, () => files.open()), ["a: b", ".: a"]);
    t.is(files.opened.file.get("PRAGMA checkpoint_fullfsync").checkpoint_fullfsync, 1);
    files.close();
  },
);

test.serial("a large copy of a state is synced in parts", async (t) => {
  const root = temporaryFolder(t);
  const copy = () =>
    writeCopy(realStateDisk, join(root, "copy"), [
      new Uint8Array(2 ** 24),
      new Uint8Array(2 ** 24),
      Uint8Array.of(1),
    ]);
  const sizes = (await realSyncs(root, copy)).map((sync) => Number(/\d+/.exec(sync)));
  t.is(sizes.length, 2);
  // The second part is written during the first sync, and the third part waits for it.
  t.true(sizes[0] >= 2 ** 24 && sizes[0] <= 2 ** 25, String(sizes));
});

test.serial("space is counted in the volume's blocks, not in its size for transfers", async (t) => {
  const { statfs } = promises;
  t.teardown(() => Object.assign(promises, { statfs }));
  for (const sizes of [{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096 }]) {
    promises.statfs = async () => ({ ...sizes, bavail: 1, blocks: 2 });
    t.like(await realStateDisk.usage(temporaryFolder(t)), { freeBytes: 4096, totalBytes: 8192 });
  }
});

withFolders("other users cannot read a new state", async (t) => {
  const root = temporaryFolder(t);
  const files = new StateFiles(join(root, "a/state"), { open: (file) => ({ file, closeReaders() {} }) });
  (await files.open()).file.exec("CREATE TABLE numbers (number); COMMIT; BEGIN");
  const rights = readdirSync(root, { recursive: true }).map(
    (name) => statSync(join(root, name)).mode & 0o007,
  );
  t.deepEqual(rights, [0, 0, 0]);
  files.close();
});
