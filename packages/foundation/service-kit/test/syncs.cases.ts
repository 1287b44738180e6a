import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileDisk } from "@coterie/storage";
import test from "ava";
import { CrashDisk } from "../../storage/test/support/crash-disk.ts";
import { realSyncs, syncsFolders } from "../../storage/test/support/real-syncs.ts";
import { writeCopy } from "../src/disk/file-copies.ts";
import { realStateDisk, StateFiles } from "../src/disk.ts";
import { Marker } from "../src/node/marker.ts";
import { RunningNode } from "../src/node/node.ts";

const withFolders = test.serial.runIf(syncsFolders);

function folderFor(t) {
  const root = mkdtempSync(join(tmpdir(), "syncs-"));
  t.teardown(() => rmSync(root, { recursive: true }));
  return root;
}

test("a marker stays set, and stays cleared, after a power failure", async (t) => {
  const marker = new Marker("cluster", "busy");
  let disk = new CrashDisk(() => 1);
  for (const change of ["set", "clear"]) {
    await marker[change](disk);
    disk = disk.restart();
    t.is(await marker.isSet(disk), change === "set");
  }
});

withFolders(
  "a new state's folder is durable, and SQLite empties the drive's cache at checkpoints",
  async (t) => {
    const root = folderFor(t);
    const files = new StateFiles(join(root, "a/b/state"), { open: (file) => ({ file, closeReaders() {} }) });
    t.like(await realSyncs(root, () => files.open()), ["a: b", ".: a"]);
    t.is(files.opened.file.get("PRAGMA checkpoint_fullfsync").checkpoint_fullfsync, 1);
    files.close();
  },
);

test.serial("a large copy of a state is synced in parts", async (t) => {
  const root = folderFor(t);
  const copy = () =>
    writeCopy(realStateDisk, join(root, "copy"), [new Uint8Array(2 ** 24), Uint8Array.of(1)]);
  t.deepEqual(await realSyncs(root, copy), [`copy: ${2 ** 24} bytes`]);
});

withFolders("damaged data is durably deleted before the marker of the deletion", async (t) => {
  const directory = folderFor(t);
  const host = { id: "a", listen: "tcp://127.0.0.1:*", directory };
  const run = async () =>
    (await RunningNode.start({ host, replicated: ["raft/log"] }, async () => {}))[Symbol.asyncDispose]();
  await run();
  mkdirSync(join(directory, "raft/log"), { recursive: true });
  await new Marker("cluster", "discarding").set(fileDisk(directory));
  const syncs = await realSyncs(directory, run);
  t.deepEqual(
    syncs.filter((sync) => /^(raft|cluster)/.test(sync)),
    ["raft: ", "cluster: "],
  );
});
