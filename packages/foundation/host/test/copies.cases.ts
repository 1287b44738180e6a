// Which changes to a stopped node's folder make it a copy.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  linkSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileDisk, memoryDisk, openMirroredFile } from "@coterie/storage";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { isSameCluster } from "../src/cluster-identity.ts";
import { claim } from "../src/folder.ts";
import { adoptFolder, createHost } from "../src/index.ts";
import { closeStamp } from "../src/stamp.ts";

const hasTimes = process.platform === "linux" && statSync(import.meta.dirname).birthtimeMs > 0;
const onFiles = test.runIf(hasTimes);

async function start(directory: string, during = () => {}): Promise<string> {
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  // File times advance in steps.
  await sleep(12);
  during();
  return host.isAdopted ? "adopted" : host.restoredAt === host.epoch ? "copy" : "same";
}

const copy = (from: string, to: string): unknown => execFileSync("cp", ["-a", `${from}/.`, to]);
const foldersOf = (t): string[] => {
  const root = temporaryFolder(t);
  return ["node", "backup", "other"].map((name) => join(root, name));
};

onFiles("new permissions, hard links, a rename and a deleted lock make no copy", async (t) => {
  const [node, links, renamed] = foldersOf(t);
  await start(node);
  for (const name of readdirSync(join(node, "host"))) {
    chmodSync(join(node, "host", name), 0o660);
    linkSync(join(node, "host", name), `${links}-${name}`);
  }
  rmSync(join(node, "host/lock"));
  renameSync(node, renamed);
  t.is(await start(renamed), "same");
  t.is(readdirSync(join(renamed, "host")).filter((name) => name.startsWith("stamp")).length, 1);
});

onFiles("a backup is a copy in a new place, and when it is written over the folder [slow]", async (t) => {
  const [node, backup, other] = foldersOf(t);
  await start(node);
  copy(node, backup);
  await start(node, () => copy(node, other));
  copy(other, node);
  t.is(await start(node), "copy", "taken while the node was running");
  copy(backup, node);
  t.deepEqual([await start(node), await start(node), await start(backup)], ["copy", "same", "copy"]);
});

onFiles("an adoption lasts across restarts, until the folder is copied", async (t) => {
  const [node, early, late] = foldersOf(t);
  await start(node);
  await adoptFolder(node);
  await sleep(12);
  copy(node, early);
  t.deepEqual([await start(node), await start(node)], ["adopted", "adopted"]);
  copy(node, late);
  t.deepEqual([await start(early), await start(late), await start(late)], ["copy", "copy", "same"]);
});

onFiles(
  "a folder that an adoption has missed belongs to the others once all are adopted again",
  async (t) => {
    const [node, missed, later] = foldersOf(t);
    const lineageOf = async (folder) =>
      (await openMirroredFile(fileDisk(folder), "host/identity", () => {})).value.lineage;
    await start(node);
    copy(node, missed);
    await adoptFolder(node);
    for (const folder of [node, missed]) await start(folder);
    copy(node, later);
    const first = await lineageOf(node);
    for (const folder of [node, missed, later]) await adoptFolder(folder);
    t.true(isSameCluster(await lineageOf(node), await lineageOf(missed)));
    t.false(isSameCluster(first, await lineageOf(later)), "an adopted copy still leaves its original");
  },
);

/** Leaves the folder as Coterie 1.x would. */
async function asOfFirstRelease(directory: string, more = {}): Promise<void> {
  const file = await openMirroredFile(fileDisk(directory), "host/identity", () => {});
  const { cluster, id, epoch, lineage } = file.value;
  const born = String(statSync(join(directory, "host/lock"), { bigint: true }).birthtimeNs);
  await file.replace({ cluster, id, epoch, lineage, born, ...more });
  for (const name of readdirSync(join(directory, "host")))
    if (/^(stamp|format)/.test(name)) rmSync(join(directory, "host", name));
}

onFiles("a folder of 1.x is no copy if it is upgraded in place, and keeps its adoption [slow]", async (t) => {
  for (const [stored, expected] of [
    [{}, "same"],
    [{ restoredAt: 1 }, "same"],
    [{ adopted: true }, "adopted"],
    [{ restoredAt: 1 }, "adopted"],
  ]) {
    const [node, backup] = foldersOf(t);
    await start(node);
    if (expected === "adopted") await adoptFolder(node);
    await asOfFirstRelease(node, stored);
    copy(node, backup);
    t.deepEqual([await start(node), await start(node), await start(backup)], [expected, expected, "copy"]);
  }
});

onFiles("an upgrade changes the time of the lock, so that rsync restores it as a new file", async (t) => {
  const [node] = foldersOf(t);
  await start(node);
  await asOfFirstRelease(node);
  utimesSync(join(node, "host/lock"), 1, 1);
  await start(node);
  t.not(statSync(join(node, "host/lock")).mtimeMs, 1_000);
});

test("the search for groups skips a user's files", async (t) => {
  const [directory] = foldersOf(t);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  mkdirSync(join(directory, "raft"));
  for (const name of ["raft/notes.txt", "zab"]) writeFileSync(join(directory, name), "mine");
  t.truthy((await host.register.offer("raft/g", ["a"])).mark);
});

const claimOn = (disk, born?: string) =>
  claim(disk, "data", { cluster: "c", id: "a", birthOf: async () => born, drawn: "1" });

test("starts that are interrupted at any step make no copy", async (t) => {
  const disk = memoryDisk();
  await disk.createFolder("host");
  let interruptions = 0;
  for (let steps = 0; steps < 40; steps++) {
    let left = steps >> 1;
    const dying = new Proxy(disk, {
      get:
        (_, name) =>
        async (...args) => {
          if (name !== "list" && name !== "open" && left-- <= 0) throw new Error("killed");
          return disk[name](...args);
        },
    });
    const run = async () => closeStamp(dying, (await claimOn(dying, "1")).stamp);
    await run().catch(() => interruptions++);
    if (steps % 2) t.is((await claimOn(disk, "1")).restoredAt, 0);
  }
  t.true(interruptions > 10 && interruptions < 40, `${interruptions}`);
});

test("without creation times, a folder counts as the original, and that is reported once", async (t) => {
  const disk = memoryDisk();
  await disk.createFolder("host");
  const starts = [];
  for (const born of [undefined, undefined, "1", undefined, "2"]) starts.push(await claimOn(disk, born));
  t.deepEqual(
    starts.map(({ restoredAt, isNewlyUntimed }) => restoredAt > 0 || isNewlyUntimed),
    [true, false, false, true, false],
  );
  t.is(starts.at(-1).restoredAt, 0);
  // The stamp of a later run, or of a later close, remains if a backup is written over the folder.
  for (const left of ["host/stamp-6-closed", "host/stamp-6-closed", "host/stamp-9"]) {
    await (await disk.open(left, { create: true })).close();
    t.true((await claimOn(disk)).moved, left);
  }
});

onFiles(
  "a stamp is modified after its creation, so a copy on macOS gets another creation time",
  async (t) => {
    const [node] = foldersOf(t);
    await start(node, () => {
      const { mtimeNs, birthtimeNs } = statSync(join(node, "host/stamp-1"), { bigint: true });
      t.true(mtimeNs > birthtimeNs);
    });
  },
);

/** Copies a node while it runs, and again after it has closed. In between, the node replaces some files. */
async function copyTwice(t): Promise<{ node: string; early: string; moved: string }> {
  const [node, early, moved] = foldersOf(t);
  const write = (path: string, text: string): void => writeFileSync(join(node, "state", path), text);
  await start(node, () => {
    mkdirSync(join(node, "state"));
    write("extent", "1");
    write("db-wal", "old");
    copy(node, early);
    rmSync(join(node, "state/db-wal"));
    write("extent", "2");
    write("db", "new");
  });
  copy(early, moved);
  copy(node, moved);
  return { node, early, moved };
}

const stateIn = (directory: string): string[] => readdirSync(join(directory, "state")).sort();

onFiles("a copy in two passes sets aside the files that the node has deleted in between", async (t) => {
  for (const first of [start, adoptFolder]) {
    const { moved } = await copyTwice(t);
    mkdirSync(join(moved, "notes"));
    for (const path of ["notes/old", "old", "state/later"]) writeFileSync(join(moved, path), "");
    for (const path of ["notes/old", "old"]) utimesSync(join(moved, path), 1, 1);
    utimesSync(join(moved, "state/later"), 2e9, 2e9);
    await first(moved);
    t.deepEqual(stateIn(moved), ["db", "extent", "later"]);
    t.deepEqual(readdirSync(join(moved, "leftovers"), { recursive: true }), ["state", "state/db-wal"]);
  }
});

onFiles("no file is set aside without a second stamp, or unless the last copy is whole", async (t) => {
  const changes = {
    "one stamp": ({ moved }) => rmSync(join(moved, "host/stamp-1")),
    "a missing file": ({ moved }) => rmSync(join(moved, "state/db")),
    "the early copy comes last": ({ early, moved }) => copy(early, moved),
    "no list, as from 2.0.0": ({ moved }) => writeFileSync(join(moved, "host/stamp-1-closed"), ""),
  };
  for (const [name, change] of Object.entries(changes)) {
    const folders = await copyTwice(t);
    change(folders);
    await start(folders.moved);
    t.true(stateIn(folders.moved).includes("db-wal"), name);
  }
});
