import { setImmediate } from "node:timers/promises";
import test from "ava";
import { type JournalCorruptError, peekJournal } from "../../src/index.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { numberOf, openNumbered, record } from "../support/records.ts";

type Files = Map<string, Uint8Array>;

const first = "journal/0000000000000000.journal";
const second = "journal/0000000000008192.journal";
const headerBytes = 4096;

/** The files of a journal with records of these lengths, whose process was killed or which was closed. */
async function written(lengths: readonly number[], { closed = false } = {}): Promise<Files> {
  const disk = new CrashDisk(chance(1));
  const { journal } = await openNumbered(disk);
  for (const [i, length] of lengths.entries()) await journal.append([record(i, length)]);
  if (closed) await journal[Symbol.asyncDispose]();
  // An idle turn of the event loop, in which the journal writes its mark.
  for (let turn = 0; turn < 10; turn++) await null;
  return disk.files();
}

/** The numbers of the records that are replayed from these files, or the error. */
async function outcome(files: Files): Promise<readonly number[] | JournalCorruptError> {
  try {
    const { numbers, journal } = await openNumbered(new CrashDisk(chance(1), {}, files));
    await journal[Symbol.asyncDispose]();
    return numbers;
  } catch (error) {
    const { code } = error as { code?: string };
    if (code === "JOURNAL_CORRUPT" || code === "JOURNAL_MISMATCH") return error as JournalCorruptError;
    throw error;
  }
}

function changed(files: Files, path: string, change: (bytes: Uint8Array) => void): Files {
  const copy = new Map(files);
  const bytes = copy.get(path)!.slice();
  change(bytes);
  return copy.set(path, bytes);
}

const end = (lengths: readonly number[]): number =>
  lengths.reduce((at, length) => at + 12 + Math.ceil(length / 4) * 4, headerBytes);

for (const closed of [false, true]) {
  test(`no flipped bit goes unnoticed in a journal that was ${closed ? "closed" : "killed"}`, async (t) => {
    const lengths = [8, 21, 4, 40];
    const files = await written(lengths, { closed });
    const dataEnd = end(lengths);
    let refused = 0;
    for (let at = 0; at < dataEnd + 64; at++) {
      // Most of the header is padding under one checksum, so every 61st byte is enough.
      if (at > 40 && at < headerBytes - 8 && at % 61 !== 0) continue;
      const bit = (at * 5 + Number(closed)) % 8;
      const found = await outcome(changed(files, first, (bytes) => (bytes[at]! ^= 1 << bit)));
      if (found instanceof Error) refused++;
      else t.deepEqual(found, [0, 1, 2, 3], `bit ${bit} of byte ${at}`);
      // Only changes of padding, of the mark and of bytes behind the end may go unnoticed.
      const padding = at >= headerBytes + 20 + 12 + 21 && at < headerBytes + 20 + 12 + 24;
      t.is(found instanceof Error, at < dataEnd && !padding, `bit ${bit} of byte ${at}`);
    }
    t.true(refused > 200);
  });
}

test("damage is reported with its file and offset", async (t) => {
  const lengths = [8, 8, 8];
  const files = await written(lengths);
  const error = await outcome(changed(files, first, (bytes) => (bytes[end([8]) + 15]! ^= 1)));
  t.like(error, { code: "JOURNAL_CORRUPT", file: first, offset: end([8]) });
  t.regex((error as Error).message, /journal\/0000000000000000\.journal at byte 4116/);
});

test("damage to the last record of a full segment is recognised by the next segment", async (t) => {
  const lengths = [2000, 2036];
  t.is(8192 - end(lengths), 36);
  for (const full of [lengths, [2000, 2036, 12]]) {
    const files = await written(full);
    const last = end(full.slice(0, -1));
    const found = await outcome(changed(files, first, (bytes) => (bytes[last + 12]! ^= 1)));
    t.like(found, { code: "JOURNAL_CORRUPT", file: first, offset: last });
  }
});

test("damage in an earlier segment is reported with its place", async (t) => {
  const lengths = [2000, 1900, 1000, 8];
  const files = await written(lengths);
  const early = await outcome(changed(files, first, (bytes) => (bytes[end([2000]) + 100]! ^= 4)));
  t.like(early, { code: "JOURNAL_CORRUPT", file: first, offset: end([2000]) });
  const later = await outcome(changed(files, second, (bytes) => (bytes[headerBytes + 50]! ^= 4)));
  t.like(later, { code: "JOURNAL_CORRUPT", file: second, offset: headerBytes });
});

test("records that have changed places count as damage", async (t) => {
  const lengths = [8, 8, 8];
  const files = await written(lengths);
  const swapped = changed(files, first, (bytes) => {
    const one = bytes.slice(end([]), end([8]));
    bytes.copyWithin(end([]), end([8]), end([8, 8]));
    bytes.set(one, end([8]));
  });
  t.like(await outcome(swapped), { code: "JOURNAL_CORRUPT", offset: headerBytes });
});

test("a record left by an earlier use of the same blocks is ignored", async (t) => {
  const files = await written([8, 8]);
  const stale = changed(files, first, (bytes) => bytes.copyWithin(end([8, 8]) + 12, end([8]), end([8, 8])));
  t.deepEqual(await outcome(stale), [0, 1]);
});

test("records of a torn write never come back", async (t) => {
  const disk = new CrashDisk(chance(1));
  const { journal } = await openNumbered(disk);
  await journal.append([record(0)]);
  await journal[Symbol.asyncDispose]();
  // One write of two records, torn: the first is lost, the second is kept.
  const again = await openNumbered(disk);
  const position = await again.journal.append([record(1, 20), record(2)]);
  const torn = changed(disk.files(), first, (bytes) => bytes.fill(0, position, position + 12 + 20));
  torn.get(first)!.fill(0, position + 32 + 20);
  // A torn write was never acknowledged, so no extent would cover it.
  torn.delete("journal/extent");
  const after = new CrashDisk(chance(1), {}, torn);
  const cut = await openNumbered(after);
  t.deepEqual(cut.numbers, [0]);
  // With its mark, this record ends exactly where the surviving one begins.
  t.is(await cut.journal.append([record(7)]), position);
  await cut.journal[Symbol.asyncDispose]();
  t.deepEqual((await openNumbered(after)).numbers, [0, 7]);
});

test("a torn mark at the end of a full segment is not damage, neither at the start nor when reading", async (t) => {
  const lengths = [2000, 1900, 2000];
  const files = await written(lengths);
  const torn = changed(files, first, (bytes) => bytes.fill(7, end([2000, 1900]), end([2000, 1900]) + 8));
  const { numbers, positions, journal } = await openNumbered(new CrashDisk(chance(1), {}, torn));
  t.deepEqual(numbers, [0, 1, 2]);
  const excerpt = await journal.read(positions[0]!, 8192);
  t.is(excerpt?.records.length, 2);
  t.is((await journal.read(excerpt!.next, 8192))?.records.length, 1);
  await journal[Symbol.asyncDispose]();
});

test("a lost, cut or renamed segment is damage", async (t) => {
  const files = await written([2000, 1900, 2000, 1900, 2000]);
  const lost = new Map(files);
  lost.delete(second);
  t.like(await outcome(lost), {
    code: "JOURNAL_CORRUPT",
    file: "journal/0000000000016384.journal",
    offset: 0,
  });
  const cut = new Map(files).set(first, files.get(first)!.slice(0, 5000));
  t.like(await outcome(cut), { code: "JOURNAL_CORRUPT", file: first, offset: 5000 });
  const empty = new Map(files).set(first, new Uint8Array());
  t.like(await outcome(empty), { code: "JOURNAL_CORRUPT", file: first, offset: 0 });
  const renamed = new Map([["journal/0000000000024576.journal", files.get(first)!]]);
  t.like(await outcome(renamed), { code: "JOURNAL_CORRUPT" });
});

test("the draft of an interrupted creation is removed", async (t) => {
  const files = await written([8]);
  files.set("journal/next.draft", new Uint8Array(100).fill(9));
  const disk = new CrashDisk(chance(1), {}, files);
  t.deepEqual((await openNumbered(disk)).numbers, [0]);
  t.false(disk.names.has("journal/next.draft"));
});

test("replaced bytes never cause a changed record or a hang", async (t) => {
  const files = await written([8, 100, 8]);
  const random = chance(7);
  for (let run = 0; run < 150; run++) {
    const garbled = changed(files, first, (bytes) => {
      const from = random(bytes.length);
      for (let i = from; i < Math.min(bytes.length, from + 1 + random(600)); i++) bytes[i] = random(256);
    });
    const found = await outcome(garbled);
    // If the last record and the mark behind it are both damaged, they look like a torn tail.
    if (!(found instanceof Error)) t.deepEqual(found, [0, 1, 2].slice(0, found.length));
  }
});

for (const ending of ["a pause", "closing"])
  test(`with a clock, quick appends share one mark, which is written after ${ending}`, async (t) => {
    const wakes = new Map<() => void, number>();
    const clock = {
      now: () => 0,
      wake(at: number, fn: () => void) {
        wakes.set(fn, at);
        return () => void wakes.delete(fn);
      },
    };
    const disk = new CrashDisk(chance(1));
    const { journal } = await openNumbered(disk, { clock });
    const positions: number[] = [];
    for (let i = 0; i < 4; i++) {
      positions.push(await journal.append([record(i, 8)]));
      await setImmediate();
    }
    // A record takes 20 bytes, and only the first is followed by a mark of 12.
    t.deepEqual(positions, [4096, 4128, 4148, 4168]);
    t.deepEqual([...wakes.values()], [10]);
    if (ending === "closing") await journal[Symbol.asyncDispose]();
    else for (const wake of wakes.keys()) wake();
    await setImmediate();
    if (ending === "closing") t.is(wakes.size, 0);
    const damaged = changed(disk.files(), first, (bytes) => void bytes.fill(0xff, 4180, 4181));
    t.like(await outcome(damaged), { code: "JOURNAL_CORRUPT" });
  });

/** The files of a journal early on, and after a trim up to the record `kept`, when it is closed. */
async function twoCopies(kept: number): Promise<readonly [Files, Files]> {
  const disk = new CrashDisk(chance(1));
  const { journal } = await openNumbered(disk);
  const positions = [await journal.append([record(0, 1_500)])];
  const early = new Map([...disk.files()].map(([path, bytes]) => [path, bytes.slice()]));
  for (let i = 1; i < 12; i++) positions.push(await journal.append([record(i, 1_500)]));
  await journal.trim(positions[kept]!);
  await journal[Symbol.asyncDispose]();
  return [early, disk.files()];
}

test("a copy that is written over an earlier one opens without the segments that were trimmed since", async (t) => {
  // The earlier copy's segment is followed by the next one, or by a gap.
  for (const kept of [2, 8]) {
    const [early, late] = await twoCopies(kept);
    const expected = Array.from({ length: 12 - kept }, (_, i) => kept + i);
    for (const extent of ["check", "reset"] as const) {
      const disk = new CrashDisk(chance(1), {}, new Map([...early, ...late]));
      const peeked: number[] = [];
      await peekJournal(disk, { folder: "journal", replay: (bytes) => void peeked.push(numberOf(bytes)) });
      const { journal, numbers } = await openNumbered(disk, { extent });
      await journal[Symbol.asyncDispose]();
      t.deepEqual([peeked, numbers, disk.files().has(first)], [expected, expected, false]);
    }
  }
});

test("old segments are no leftovers unless the others cover the extent, and then nothing is removed", async (t) => {
  const [early, late] = await twoCopies(8);
  const [start, end] = [...late.keys()].filter((path) => path.endsWith(".journal")).sort();
  const lastRecords = (files: Files): Files => changed(files, end!, (bytes) => bytes.fill(0, headerBytes));
  const without = (path: string) => (files: Files) => new Map([...files].filter(([one]) => one !== path));
  for (const damage of [without(start!), without(end!), without("journal/extent"), lastRecords])
    for (const extent of ["check", "reset"] as const) {
      const disk = new CrashDisk(chance(1), {}, damage(new Map([...early, ...late])));
      await t.throwsAsync(openNumbered(disk, { extent }), { code: "JOURNAL_CORRUPT" });
      t.true(disk.files().has(first));
    }
});
