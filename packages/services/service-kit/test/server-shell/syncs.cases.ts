import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileDisk } from "@coterie/storage";
import { CrashDisk } from "@coterie/storage/test/crash-disk";
import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test from "ava";
import { Marker } from "../../src/blocks/index.ts";
import { RunningNode } from "../../src/server-shell/node/node.ts";
import { recoverNode } from "../../src/server-shell/node/recovery.ts";

const withFolders = test.serial.runIf(syncsFolders);

test("a marker stays set, and stays cleared, after a power failure", async (t) => {
  const marker = new Marker("cluster", "busy");
  let disk = new CrashDisk(() => 1);
  for (const change of ["set", "clear"]) {
    await marker[change](disk);
    disk = disk.restart();
    t.is(await marker.isSet(disk), change === "set");
  }
});

withFolders("damaged data is durably deleted before the marker of the deletion", async (t) => {
  const directory = temporaryFolder(t);
  const host = { id: "a", listen: "tcp://127.0.0.1:*", directory };
  const run = async () =>
    (await RunningNode.start({ host, replicated: ["raft/log"] }, async () => {}))[Symbol.asyncDispose]();
  await run();
  mkdirSync(join(directory, "raft/log"), { recursive: true });
  await new Marker("cluster", "discarding").set(fileDisk(directory));
  const syncs = await realSyncs(directory, run);
  t.deepEqual(
    syncs.filter((sync) => /^(raft|cluster)/.test(sync)),
    ["raft: ", "cluster: discarded discarding", "cluster: discarded"],
  );
});

test("a sole founder that has deleted its data begins no group, also after a restart", async (t) => {
  const host = { id: "a", listen: "tcp://127.0.0.1:*", directory: temporaryFolder(t) };
  const founders = async () => {
    await using node = await RunningNode.start({ host, replicated: [] }, async () => {});
    return (await node.founding(["a"])).voters;
  };
  t.deepEqual(await founders(), ["a"]);
  await new Marker("cluster", "discarding").set(fileDisk(host.directory));
  t.deepEqual([await founders(), await founders()], [[], []]);
});

test("a recovery marks the folder's format before it changes a group", async (t) => {
  const directory = temporaryFolder(t);
  const files = await recoverNode(fileDisk(directory), 2, async () => readdirSync(join(directory, "host")));
  t.regex(files.join(), /format-\d+-needs-2\./);
});
