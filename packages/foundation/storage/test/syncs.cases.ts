// The syncs whose absence random crashes rarely show.
import { temporaryFolder } from "@coterie/test-support";
import { realSyncs, syncsFolders } from "@coterie/test-support/real-syncs";
import test from "ava";
import { fileDisk, openHealingJournal, openSnapshots } from "../src/index.ts";
import { CrashDisk } from "./support/crash-disk.ts";
import { openNumbered, record } from "./support/records.ts";
import { idle } from "./support/slow-disk.ts";

/** A power failure of this disk loses all unsynced bytes and names. */
const forgetful = (files) => new CrashDisk((below) => (below === 2 ? 1 : 0), {}, files);
const first = "journal/0000000000000000.journal";

/** Lists the disk's operations from now on. */
function operationsOf(disk) {
  const operations = [];
  disk.step = (what) => operations.push(what);
  return operations;
}

/** The files of a closed journal, with a few records in a segment. */
async function journalFiles(count) {
  const disk = forgetful();
  const { journal } = await openNumbered(disk);
  for (let i = 0; i < count; i++) await journal.append([record(i, 1_800)]);
  await journal[Symbol.asyncDispose]();
  return disk.files();
}

test("a journal that has closed loses nothing in a power failure, not even its last mark", async (t) => {
  const disk = forgetful();
  const { journal } = await openNumbered(disk);
  await journal.append([record(1)]);
  await journal[Symbol.asyncDispose]();
  t.true(Buffer.from(disk.files().get(first)).equals(disk.restart().files().get(first)));
});

test("a power failure after a trim does not look like lost segments", async (t) => {
  const disk = forgetful(await journalFiles(9));
  await (await openNumbered(disk, { extent: "check" })).journal[Symbol.asyncDispose]();
  const settled = forgetful(disk.files());
  const { journal, positions } = await openNumbered(settled, { extent: "check" });
  await journal.trim(positions.at(-1));
  t.false(settled.files().has(first));
  t.is((await openNumbered(settled.restart(), { extent: "check" })).numbers.at(-1), 8);
});

test("what a start has replayed is durable, although a killed process had synced neither bytes nor names", async (t) => {
  const disk = forgetful();
  await disk.createFolder("journal");
  const file = await disk.open(first, { create: true });
  await file.write(0, [(await journalFiles(1)).get(first)]);
  t.deepEqual((await openNumbered(disk)).numbers, [0]);
  t.deepEqual((await openNumbered(disk.restart())).numbers, [0]);
});

test("a start durably clears a torn mark at the end of an earlier segment", async (t) => {
  const files = await journalFiles(9);
  const end = files.get(first).findLastIndex((byte) => byte !== 0) + 12;
  files.get(first)[end] = 1;
  const disk = forgetful(files);
  await openNumbered(disk);
  t.is(disk.restart().files().get(first)[end], 0);
});

test("a start durably removes the segments after the last record", async (t) => {
  const disk = forgetful();
  await (await openNumbered(disk, { extent: "none" })).journal.append([0, 1].map((i) => record(i, 1_800)));
  await idle();
  t.is(disk.files().size, 2);
  const next = disk.restart();
  await openNumbered(next, { extent: "none" });
  t.deepEqual([...next.restart().files().keys()], [first]);
});

test("a repair durably removes earlier damaged files before it sets its marker", async (t) => {
  const files = await journalFiles(1);
  files.get(first).fill(1);
  const disk = forgetful(files.set("damaged/journal/earlier", new Uint8Array(1)));
  const operations = operationsOf(disk);
  await using _ = await openHealingJournal(disk, {
    folder: "journal",
    segmentBytes: 8_192,
    healing: { atOpen: "salvage" },
  });
  t.like(operations.slice(operations.indexOf("removal of damaged/journal/earlier") + 1), [
    "sync of damaged/journal",
    "creation of damaged/journal/replacing",
  ]);
});

test("a snapshot that a start has found is durable, although its name was not", async (t) => {
  const disk = forgetful();
  const open = (on) => openSnapshots(on, { folder: "s" });
  const writer = await (await open(disk)).begin(record(1));
  disk.syncFolder = () => new Promise(() => {});
  void writer.commit();
  await idle();
  const next = disk.restart({ power: true });
  t.truthy(await (await open(next)).latest());
  t.truthy(await (await open(next.restart())).latest());
});

test("a large snapshot is synced in parts", async (t) => {
  let syncs = 0;
  const file = { async write() {}, async truncate() {}, sync: async () => syncs++ };
  const disk = Object.assign(forgetful(), { open: async () => file });
  const writer = await (await openSnapshots(disk, { folder: "s" })).begin(record(1));
  await writer.write(new Uint8Array(17 * 2 ** 20));
  t.is(syncs, 1);
});

test.serial.runIf(syncsFolders)("a real disk syncs a folder", async (t) => {
  const root = temporaryFolder(t);
  t.deepEqual(await realSyncs(root, () => fileDisk(root).syncFolder("")), [".: "]);
});
