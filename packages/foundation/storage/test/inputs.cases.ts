import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import {
  fileDisk,
  memoryDisk,
  openAtomicFile,
  openCompactingJournal,
  openHealingJournal,
  openSnapshots,
} from "../src/index.ts";
import { numberOf, openNumbered, record } from "./support/records.ts";

const refused = { code: "INVALID_OPTION", message: /Uint8Array/ };

test("a journal refuses records that are not bytes, and stays usable", async (t) => {
  const disk = memoryDisk();
  await using journal = (await openNumbered(disk)).journal;
  for (const records of [[record(0), "text"], [{ id: 1 }], [record(0).buffer], record(0)])
    await t.throwsAsync(journal.append(records), refused);
  await journal.append([Buffer.from(record(1)), [...record(2)]]);
  t.deepEqual((await openNumbered(disk)).numbers, [1, 2]);
});

test("a journal stores the records of an iterator", async (t) => {
  const disk = memoryDisk();
  await using journal = (await openNumbered(disk)).journal;
  await journal.append([record(0), record(1)].values());
  t.deepEqual((await openNumbered(disk)).numbers, [0, 1]);
});

test("an atomic file refuses a value that is not bytes, and keeps its own", async (t) => {
  const file = await openAtomicFile(memoryDisk(), "a");
  for (const value of ["", [1], record(1).buffer]) await file.replace(value);
  for (const value of ["text", 7, { id: 1 }]) await t.throwsAsync(file.replace(value), refused);
  t.deepEqual(file.value, record(1));
});

test("a snapshot refuses a chunk that is not bytes", async (t) => {
  const store = await openSnapshots(memoryDisk(), { folder: "s" });
  await using writer = await store.begin(record(0));
  await t.throwsAsync(writer.write(record(1).buffer), refused);
});

test("journals that collect their records ignore replayReuses", async (t) => {
  const disk = fileDisk(temporaryFolder(t));
  const numbers = [0, 1, 2, 3];
  await using first = (await openNumbered(disk)).journal;
  await first.append(numbers.map((number) => record(number, 2_000)));
  const options = { folder: "journal", replayReuses: true, recordBytesMax: 2_000 };
  const replayed: number[] = [];
  const replay = (bytes: Uint8Array): void => void replayed.push(numberOf(bytes));
  await using _healing = await openHealingJournal(disk, {
    ...options,
    replay,
    healing: { atOpen: "refuse" },
  });
  const { journal, found } = await openCompactingJournal(disk, {
    ...options,
    codec: { decode: (bytes) => bytes },
  });
  await journal[Symbol.asyncDispose]();
  t.deepEqual([replayed, found.map(numberOf)], [numbers, numbers]);
});

test("a compacting journal stores the changes of an iterator", async (t) => {
  const disk = memoryDisk();
  const codec = {
    encode: (number) => ({ finish: () => Uint8Array.of(number) }),
    decode: ([number]) => number,
  };
  const options = { folder: "j", codec, recordBytesMax: 100, segmentBytes: 65_536, onFailure: t.fail };
  {
    await using journal = (await openCompactingJournal(disk, options)).journal;
    await journal.append([1, 2].values(), { size: 2, parts: () => [[1, 2]] });
  }
  const { journal, found } = await openCompactingJournal(disk, options);
  await using _ = journal;
  t.deepEqual(found, [1, 2]);
});

test("a compacting journal goes on compacting after a part of its state was an iterator", async (t) => {
  const codec = {
    encode: (number) => ({ finish: () => Uint8Array.of(number) }),
    decode: ([number]) => number,
  };
  const options = { folder: "j", codec, recordBytesMax: 100, segmentBytes: 65_536, onFailure: t.fail };
  await using journal = (await openCompactingJournal(memoryDisk(), options)).journal;
  let compactions = 0;
  function parts() {
    compactions++;
    return [[1].values()];
  }
  for (let i = 0; i < 40; i++) await journal.append(Array(100).fill(1), { size: 1, parts });
  t.true(compactions >= 2, `${compactions}`);
});
