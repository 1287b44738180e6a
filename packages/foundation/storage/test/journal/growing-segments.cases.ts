import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { DiskFullError, diskRoomOf, memoryDisk } from "../../src/index.ts";
import { createSegment } from "../../src/journal/segments/segment.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { numberOf, openNumbered, record } from "../support/records.ts";

const KiB = 1_024;
const segmentBytes = 1_024 * KiB;
const upTo = (count) => [...Array(count).keys()];

/** The sizes of the segments in KiB, with the prepared one. */
async function sizesOn(disk) {
  await idle();
  const sizes = [];
  for (const name of (await disk.list("journal")).filter((one) => one.endsWith(".journal"))) {
    await using file = await disk.open(`journal/${name}`);
    sizes.push((await file.size()) / KiB);
  }
  return sizes;
}

function withRoom() {
  const clock = new ManualClock();
  return { clock, room: diskRoomOf({ clock, health: { impair: () => () => {} } }) };
}

test("segments double from 128 KiB up to segmentBytes, also across restarts", async (t) => {
  const disk = memoryDisk();
  for (let number = 0; number < 40; number++) {
    const { journal, numbers } = await openNumbered(disk, { segmentBytes: 800 * KiB });
    t.deepEqual(numbers, upTo(number));
    if (number === 0) t.deepEqual(await sizesOn(disk), [128]);
    await journal.append([record(number, 50 * KiB)]);
    await journal[Symbol.asyncDispose]();
  }
  t.deepEqual(await sizesOn(disk), [128, 256, 512, 800, 800, 800]);
});

test("a record that is larger than the current and the prepared segment gets one that fits", async (t) => {
  for (const [firstBytes, sizes] of [
    [8, [128, 2_048]],
    [100 * KiB, [128, 256, 2_048]],
  ]) {
    const disk = memoryDisk();
    const options = { segmentBytes: 2 ** 24 };
    const { journal } = await openNumbered(disk, options);
    await journal.append([record(0, firstBytes)]);
    const position = await journal.append([record(1, 2_000 * KiB)]);
    t.deepEqual((await sizesOn(disk)).slice(0, -1), sizes);
    t.deepEqual((await journal.read(position, 1)).records.map(numberOf), [1]);
    await journal[Symbol.asyncDispose]();
    t.like(await openNumbered(disk, options), { numbers: [0, 1], positions: { 1: position } });
  }
});

test("a folder that began with a whole segment goes on with whole segments", async (t) => {
  const disk = memoryDisk();
  await disk.createFolder("journal");
  await createSegment(disk, "journal", { base: 0, bytes: segmentBytes, identity: "" });
  const { journal } = await openNumbered(disk, { segmentBytes });
  for (const number of upTo(6)) await journal.append([record(number, 200 * KiB)]);
  t.deepEqual(await sizesOn(disk), [1_024, 1_024]);
});

test("a growing journal has no reserve, even under large writes", async (t) => {
  const disk = Object.assign(memoryDisk(), { freeBytes: async () => 2 ** 40 });
  const { journal } = await openNumbered(disk, { segmentBytes: 2 ** 24, ...withRoom() });
  await journal.append([record(0, 3_000 * KiB)]);
  await idle();
  t.false((await disk.list("journal")).includes("reserve"));
});

test("after the small segment of a full disk, the next one has the full size again", async (t) => {
  const disk = memoryDisk();
  const { open } = disk;
  let fileBytesMax = Infinity;
  disk.open = async (...given) => {
    const file = await open.apply(disk, given);
    const { write } = file;
    file.write = (position, chunks) =>
      file.path.endsWith(".draft") && position + chunks[0].length > fileBytesMax
        ? Promise.reject(new DiskFullError("full"))
        : write.call(file, position, chunks);
    return file;
  };
  const { journal } = await openNumbered(disk, { segmentBytes, ...withRoom() });
  for (const _ of upTo(2)) await journal.roll();
  fileBytesMax = 128 * KiB;
  await journal.roll();
  fileBytesMax = Infinity;
  await journal.append([record(0)]);
  t.deepEqual(await sizesOn(disk), [128, 256, 512, 128, 1_024]);
});

test("a growing journal survives a power failure at any operation", async (t) => {
  // The first record skips the first segment, and the third skips a prepared one.
  const lengths = [200 * KiB, 8, 900 * KiB, 8];
  const options = { segmentBytes, recordBytesMax: 900 * KiB };
  for (let crashAt = 0, hasCrashed = true; hasCrashed; crashAt++) {
    const disk = new CrashDisk(chance(crashAt));
    disk.faults = { crashAt };
    let acknowledged = 0;
    const write = async () => {
      const { journal } = await openNumbered(disk, options);
      for (; acknowledged < lengths.length; acknowledged++)
        await journal.append([record(acknowledged, lengths[acknowledged])]);
      await journal[Symbol.asyncDispose]();
    };
    await write().catch(() => {});
    hasCrashed = disk.crashed;
    const restarted = disk.restart();
    if (!hasCrashed) t.deepEqual((await sizesOn(restarted)).slice(0, 4), [128, 256, 512, 1_024]);
    const { journal, numbers } = await openNumbered(restarted, options);
    t.deepEqual(numbers, upTo(Math.max(numbers.length, acknowledged)));
    const count = numbers.length + 1;
    await journal.append([record(numbers.length, 300 * KiB)]);
    t.deepEqual((await openNumbered(restarted.restart(), options)).numbers, upTo(count));
  }
});
