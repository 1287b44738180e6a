import test from "ava";
import {
  type Disk,
  type Healing,
  memoryDisk,
  openCompactingJournal,
  openHealingJournal,
} from "../../src/index.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { slowDisk, turns } from "../support/slow-disk.ts";

const words = Array.from({ length: 30 }, (_, i) => `record ${i} `.padEnd(500, "x"));
const first = "j/0000000000000000.journal";

function watcher() {
  const said: string[] = [];
  const checks = new Set<() => AsyncIterable<number>>();
  const health: Healing["health"] = {
    damaged: () => void said.push("damaged"),
    repaired: () => void said.push("repaired"),
    scrub(check) {
      checks.add(check);
      return () => void checks.delete(check);
    },
  };
  const scrub = async (): Promise<void> => {
    for (const check of checks) for await (const _ of check());
  };
  return { said, checks, health, scrub };
}

async function open(disk: Disk, atOpen: Healing["atOpen"], health?: Healing["health"], changes = {}) {
  const { onLoss, ...options } = changes;
  const found: string[] = [];
  const journal = await openHealingJournal(disk, {
    folder: "j",
    segmentBytes: 12_288,
    extent: "check",
    replay: (record) => void found.push(Buffer.from(record).toString()),
    onFailure: () => {},
    healing: { health, atOpen, onLoss, records: () => words.map((word) => Buffer.from(word)) },
    ...options,
  });
  return { journal, found };
}

async function fill(disk: Disk): Promise<void> {
  await using journal = (await open(disk, "refuse")).journal;
  for (const word of words) await journal.append([Buffer.from(word)]);
}

/** Changes the header of the first segment, and its first record. */
async function damage(disk: Disk): Promise<void> {
  await using file = await disk.open(first);
  for (const at of [0, 4_200]) await file.write(at, [Uint8Array.of(1)]);
  await file.sync();
}

for (const [atOpen, kept] of [
  ["salvage", words.slice(1)],
  ["discard", []],
] as const)
  test(`healing: ${atOpen} opens a damaged journal, and keeps the damaged files`, async (t) => {
    const [disk, { said, health, checks }] = [memoryDisk(), watcher()];
    await fill(disk);
    await damage(disk);
    await t.throwsAsync(open(disk, "refuse"), { code: "JOURNAL_CORRUPT" });
    for (let i = 0; i < 2; i++) {
      const { journal, found } = await open(disk, atOpen, health);
      t.deepEqual(found, [...kept]);
      await journal[Symbol.asyncDispose]();
    }
    t.deepEqual([said, checks.size], [["damaged", "repaired"], 0]);
    t.true((await disk.list("damaged/j")).includes(first.slice(2)));
  });

test("healing: an open journal is written again from memory, while appends wait", async (t) => {
  const [disk, { said, health, scrub }] = [memoryDisk(), watcher()];
  await fill(disk);
  let during: Promise<number> | undefined;
  const damaged = (text: string): void => {
    health.damaged(text);
    during = journal.append([Buffer.from("during")]);
  };
  const { journal } = await open(disk, "refuse", { ...health, damaged });
  const { end } = journal;
  await damage(disk);
  await scrub();
  t.true((await during!) > end);
  await journal.trim(end);
  await journal[Symbol.asyncDispose]();
  t.deepEqual(said, ["damaged", "repaired"]);
  t.deepEqual((await open(disk, "refuse")).found, [...words, "during"]);
});

test("healing: a crash during a replacement loses no intact record", async (t) => {
  const step = process.env.EVERY_PLACE ? 1 : 3;
  let crashes = 0;
  for (let after = 0; ; after += step) {
    const disk = new CrashDisk(chance(after));
    await fill(disk);
    await damage(disk);
    disk.faults = { crashAt: disk.operations + after };
    await open(disk, "salvage").catch(() => {});
    if (!disk.crashed) break;
    crashes++;
    const { found } = await open(disk.restart(), "salvage");
    t.deepEqual([...new Set(found)], words.slice(1), `after ${after} operations`);
  }
  t.true(crashes > 5);
});

test("healing: a compacting journal is replaced by its state, also before the first append", async (t) => {
  const [disk, { health, scrub }] = [memoryDisk(), watcher()];
  const codec = {
    encode: (word: string) => ({ finish: () => Buffer.from(word) }),
    decode: (bytes: Uint8Array) => Buffer.from(bytes).toString(),
  };
  const options = { folder: "j", codec, recordBytesMax: 100, segmentBytes: 16_384, onFailure: () => {} };
  const reopen = () => openCompactingJournal(disk, { ...options, healing: { health, atOpen: "refuse" } });
  for (const changes of [["old", "new"], []]) {
    await using journal = (await reopen()).journal;
    if (changes.length > 0) await journal.append(changes, { size: 1, parts: () => [["new"]] });
    await disk.remove(first);
    await scrub();
  }
  t.deepEqual((await reopen()).found, ["new"]);
});

test("healing: a replacement of several batches has each record once, and positions go on after two replacements", async (t) => {
  const [disk, { said, health, scrub }] = [memoryDisk(), watcher()];
  const state = Array.from({ length: 9 }, (_, i) => Buffer.alloc(2 ** 18, i));
  const found: number[] = [];
  const reopen = () =>
    openHealingJournal(disk, {
      ...{ folder: "j", segmentBytes: 2 ** 20, recordBytesMax: 2 ** 18, extent: "check" },
      replay: (record) => void found.push(record[0]!),
      onFailure: (error) => t.fail(error.message),
      healing: { health, atOpen: "refuse", records: () => state },
    });
  const journal = await reopen();
  const positions = [await journal.append(state)];
  for (let i = 0; i < 2; i++) {
    const { end } = journal;
    await disk.remove(first);
    await Promise.all([scrub(), scrub()]);
    t.true(journal.start >= end);
    positions.push(await journal.append([Buffer.of(100 + i)]));
    t.true(positions.at(-1)! > journal.start + 9 * 2 ** 18 && positions.at(-1)! < journal.end);
  }
  await journal.trim(journal.start + 1);
  await journal[Symbol.asyncDispose]();
  await (await reopen())[Symbol.asyncDispose]();
  t.deepEqual(found, [0, 1, 2, 3, 4, 5, 6, 7, 8, 101]);
  t.deepEqual(said, ["damaged", "repaired", "damaged", "repaired"]);
});

test("healing: the owner learns of a loss before any file is moved, and can prevent it", async (t) => {
  const [disk, { said, health }] = [memoryDisk(), watcher()];
  await fill(disk);
  await damage(disk);
  const refuse = () => turns(500).then(() => Promise.reject(new RangeError()));
  await t.throwsAsync(open(disk, "discard", health, { onLoss: refuse }), { name: "RangeError" });
  t.deepEqual(await disk.list("damaged"), []);
  await open(disk, "discard", health, { onLoss: async () => said.push("lost") });
  t.deepEqual(said, ["damaged", "damaged", "lost"]);
});

test("healing: an error of the disk or of the owner is no damage, and leaves no file open", async (t) => {
  const [failing, { said, health, scrub }] = [new CrashDisk(chance(1)), watcher()];
  const disk = slowDisk(failing, () => 1);
  await fill(disk);
  const replay = () => {
    throw Object.assign(new Error(), { code: "OWNER_CORRUPT" });
  };
  await t.throwsAsync(open(disk, "discard", health, { replay }), { code: "OWNER_CORRUPT" });
  failing.faults = { failing: "read of" };
  await t.throwsAsync(open(disk, "discard", health), { code: "DISK_FAILED" });
  t.is(disk.openFiles, 0);
  failing.faults = {};
  const { found } = await open(disk, "discard", health);
  failing.faults = { failing: "read of" };
  await t.throwsAsync(scrub(), { code: "DISK_FAILED" });
  t.deepEqual([said, found], [[], words]);
});

test("healing: a replacement that fails at any step says so, and never leaves a part of the records as the journal", async (t) => {
  let failures = 0;
  for (let after = 0, isDone = false; !isDone; after += process.env.EVERY_PLACE ? 1 : 3) {
    const [disk, { health, scrub }, errors] = [new CrashDisk(chance(after)), watcher(), []];
    await fill(disk);
    let during: Promise<string> | undefined;
    const damaged = (): void => {
      disk.faults = { failAt: disk.operations + after };
      const bytes = Buffer.from("during");
      during = journal.append([bytes]).then(String, ({ code }) => code);
      bytes.fill(0);
    };
    const onFailure = (error) => errors.push(error);
    const { journal } = await open(disk, "refuse", { ...health, damaged }, { onFailure });
    await damage(disk);
    await scrub();
    const isStored = /^\d+$/.test(await during!);
    isDone = disk.operations <= disk.faults.failAt!;
    failures += errors.length;
    if (errors.length > 0) t.false(isStored);
    else t.regex(await during!, /^\d+$|JOURNAL_FAILED/);
    const { found, code } = await open(disk.restart(), "refuse").catch((error) => error);
    if (isStored) t.deepEqual(found, [...words, "during"]);
    else if (found) t.deepEqual(found.slice(0, words.length), words);
    else t.is(code, "JOURNAL_CORRUPT");
  }
  t.true(failures > 5);
});

test("healing: closing waits for a replacement, and a closed journal is not replaced", async (t) => {
  for (const isReplacing of [true, false]) {
    const [disk, { said, health }] = [slowDisk(memoryDisk(), () => 1), watcher()];
    await fill(disk);
    const begun = Promise.withResolvers();
    const { journal } = await open(disk, "refuse", { ...health, damaged: begun.resolve });
    await damage(disk);
    const verified = Array.fromAsync(journal.verify!());
    if (isReplacing) await begun.promise;
    await journal[Symbol.asyncDispose]();
    t.deepEqual(said, isReplacing ? ["repaired"] : []);
    await verified;
    t.deepEqual([(await disk.list("damaged")).length, disk.openFiles], [isReplacing ? 1 : 0, 0]);
  }
});

test("healing: salvage skips a file that the disk cannot read, and fails on other errors", async (t) => {
  for (const code of ["EIO", "EMFILE"]) {
    const disk = memoryDisk();
    await fill(disk);
    await damage(disk);
    const real = disk.open.bind(disk);
    const cause = Object.assign(new Error(), { code, syscall: "read" });
    const read = () => Promise.reject(new Error("unreadable", { cause }));
    disk.open = async (path, options) =>
      Object.assign(await real(path, options), path === `damaged/${first}` && { read });
    const { found, message } = await open(disk, "salvage").catch((error) => error);
    t.deepEqual(found ?? message, code === "EIO" ? words.slice(15) : "unreadable");
  }
});
