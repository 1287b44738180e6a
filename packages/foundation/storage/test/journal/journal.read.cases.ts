import test from "ava";
import * as fc from "fast-check";
import { type Journal, memoryDisk } from "../../src/index.ts";
import { createSegment } from "../../src/journal/segments/segment.ts";
import { numberOf, openNumbered, record } from "../support/records.ts";

/** Numbers of the records from `position` to the end, read in pieces of `bytesMax`. */
async function readOn(journal: Journal, position: number, bytesMax: number): Promise<number[]> {
  const numbers: number[] = [];
  for (let at = position; ;) {
    const excerpt = await journal.read(at, bytesMax);
    if (excerpt === undefined) throw new Error(`position ${at} was trimmed`);
    if (excerpt.records.length === 0) return numbers;
    numbers.push(...excerpt.records.map(numberOf));
    at = excerpt.next;
  }
}

test("reading from the position of any append returns all later records, in pieces of any size", async (t) => {
  const appends = fc.array(fc.array(fc.integer({ min: 4, max: 3_000 }), { minLength: 1, maxLength: 5 }), {
    minLength: 1,
    maxLength: 20,
  });
  await fc.assert(
    fc.property(appends, fc.integer({ min: 1, max: 20_000 }), async (sizes, bytesMax) => {
      const { journal } = await openNumbered(memoryDisk(), { segmentBytes: 12_288, recordBytesMax: 3_000 });
      const begins: { readonly position: number; readonly number: number }[] = [];
      let next = 0;
      for (const append of sizes) {
        const number = next;
        const position = await journal.append(append.map((size) => record(next++, size)));
        begins.push({ position, number });
      }
      for (const { position, number } of begins) {
        const wanted = Array.from({ length: next - number }, (_, i) => number + i);
        t.deepEqual(await readOn(journal, position, bytesMax), wanted);
      }
      await journal[Symbol.asyncDispose]();
    }),
    { numRuns: 25 },
  );
});

test("records of an earlier process can be read from the positions of the replay", async (t) => {
  const disk = memoryDisk();
  const options = { segmentBytes: 8192, recordBytesMax: 1_000 };
  const { journal } = await openNumbered(disk, options);
  for (let i = 0; i < 20; i++) await journal.append([record(i, 900)]);
  await journal[Symbol.asyncDispose]();
  const again = await openNumbered(disk, options);
  await again.journal.append([record(20)]);
  t.deepEqual(
    await readOn(again.journal, again.positions[7]!, 2_500),
    [7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20],
  );
});

test("reading does not wait for a write, and stops before it", async (t) => {
  const { journal } = await openNumbered(memoryDisk());
  const position = await journal.append([record(0)]);
  const writing = journal.append([record(1)]);
  t.deepEqual((await journal.read(position, 1_000))?.records.map(numberOf), [0]);
  await writing;
  t.deepEqual(await readOn(journal, position, 1_000), [0, 1]);
});

test("reading a trimmed position returns undefined", async (t) => {
  const { journal } = await openNumbered(memoryDisk(), { segmentBytes: 8192, recordBytesMax: 1_000 });
  const positions: number[] = [];
  for (let i = 0; i < 20; i++) positions.push(await journal.append([record(i, 900)]));
  await journal.trim(positions[15]!);
  t.is(await journal.read(positions[0]!, 1_000), undefined);
  t.deepEqual(await readOn(journal, positions[15]!, 1_000), [15, 16, 17, 18, 19]);
});

test("changed bytes are not returned", async (t) => {
  const disk = memoryDisk();
  const { journal } = await openNumbered(disk);
  const positions: number[] = [];
  for (let i = 0; i < 3; i++) positions.push(await journal.append([record(i, 100)]));
  const [path] = (await disk.list("journal")).map((name) => `journal/${name}`);
  await using file = await disk.open(path!);
  await file.write(positions[1]! + 50, [Uint8Array.of(1, 2, 3)]);
  await t.throwsAsync(readOn(journal, positions[0]!, 10), { code: "JOURNAL_CORRUPT" });
  t.deepEqual(await readOn(journal, positions[2]!, 10), [2]);
});

test("a file that is trimmed during a read counts as trimmed, whichever copy of this package the disk comes from", async (t) => {
  const disk = memoryDisk();
  const { journal } = await openNumbered(disk, { segmentBytes: 12_288, recordBytesMax: 3_000 });
  t.teardown(() => journal[Symbol.asyncDispose]());
  const position = await journal.append([record(0, 100)]);
  const next = await journal.roll!();
  const open = disk.open.bind(disk);
  disk.open = async () => {
    // The trim opens the file of the extent.
    disk.open = open;
    await journal.trim(next);
    throw Object.assign(new Error("it is gone"), { code: "FILE_NOT_FOUND" });
  };
  t.is(await journal.read(position, 1_000), undefined);
});

test("a reader that begins at the start of an empty journal gets the later records", async (t) => {
  await using journal = (await openNumbered(memoryDisk())).journal;
  const { next } = (await journal.read(journal.start, 100))!;
  await journal.append([record(0), record(1)]);
  t.deepEqual(await readOn(journal, next, 100), [0, 1]);
});

test("records that follow a roll and a restart come after the roll's position", async (t) => {
  const disk = memoryDisk();
  await using former = (await openNumbered(disk)).journal;
  const first = await former.append([record(0)]);
  const checkpoint = await former.roll!();
  await using journal = (await openNumbered(disk)).journal;
  await journal.append([record(1)]);
  t.deepEqual(await readOn(journal, checkpoint, 100), [1]);
  t.deepEqual(await readOn(journal, first, 100), [0, 1]);
});

test("a journal opens after it has rolled over 4 GiB without a record", async (t) => {
  const segmentBytes = 2 ** 24;
  const disk = memoryDisk();
  const open = disk.open.bind(disk);
  // Stores only the beginning of each segment, because the rest is zeros.
  disk.open = async (...args) => {
    const file = await open(...args);
    const [read, write] = [file.read.bind(file), file.write.bind(file)];
    file.size = async () => segmentBytes;
    file.write = async (at, [bytes]) => (at < 8192 ? write(at, [bytes!.subarray(0, 8192)]) : undefined);
    file.read = async (at, length) => {
      const bytes = new Uint8Array(length);
      bytes.set(await read(at, length));
      return bytes;
    };
    return file;
  };
  // After a whole segment, all segments have the size that this disk reports.
  await disk.createFolder("journal");
  await createSegment(disk, "journal", { base: 0, bytes: segmentBytes, identity: "" });
  await using former = (await openNumbered(disk, { segmentBytes })).journal;
  await former.append([record(0)]);
  for (let rolls = 0; rolls < 257; rolls++) await former.trim((await former.roll!()) - segmentBytes);
  await former.append([record(1)]);
  t.deepEqual((await openNumbered(disk, { segmentBytes })).numbers, [1]);
});
