import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { DiskFullError, diskRoomOf, memoryDisk, openHealingJournal, openJournal } from "../../src/index.ts";
import { createSegment } from "../../src/journal/segments/segment.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { numberOf, record } from "../support/records.ts";

const segmentBytes = 2 ** 20;
const largeBytes = 250_000;
const pageBytes = 4_096;

const openers = {
  "a journal": openJournal,
  "a healing journal": (disk, options) =>
    openHealingJournal(disk, {
      ...options,
      healing: { health: undefined, atOpen: "refuse", records: () => [] },
      onFailure: () => {},
    }),
};

/** A disk on which only written pages take space. It always reports `freeBytes`, as under a quota. */
function pagedDisk(disk = memoryDisk()) {
  const pages = new Map();
  const usedBytes = () => [...pages.values()].reduce((sum, { size }) => sum + size * pageBytes, 0);
  const scene = { disk, usedBytes, freeBytes: 2 ** 30, bytesMax: Infinity, sparseSegments: 0 };
  const { open, remove, rename } = disk;
  disk.freeBytes = async () => scene.freeBytes;
  disk.open = async (path, options) => {
    const file = await open.call(disk, path, options);
    const own = pages.getOrInsert(path, new Set());
    const { write, truncate } = file;
    file.write = async (position, [chunk]) => {
      for (let page = Math.floor(position / pageBytes); page * pageBytes < position + chunk.length; page++) {
        if (own.has(page) || usedBytes() < scene.bytesMax) own.add(page);
        else {
          await write.call(file, position, [chunk.subarray(0, Math.max(0, page * pageBytes - position))]);
          throw new DiskFullError("full");
        }
      }
      await write.call(file, position, [chunk]);
    };
    file.truncate = (length) => {
      if (length === segmentBytes) scene.sparseSegments++;
      return truncate.call(file, length);
    };
    return file;
  };
  disk.remove = (path) => remove.call(disk, path).then(() => void pages.delete(path));
  disk.rename = async (from, to) => {
    await rename.call(disk, from, to);
    pages.set(to, pages.get(from));
    pages.delete(from);
  };
  return scene;
}

async function opened(disk, open = openJournal, changes = {}) {
  // Only segments of full size can be sparse, so the journal begins with one.
  if ((await disk.list("j")).length === 0) {
    await disk.createFolder("j");
    await createSegment(disk, "j", { base: 0, bytes: segmentBytes, identity: "" });
  }
  const clock = new ManualClock();
  const room = diskRoomOf({ clock, health: { impair: () => () => {} } });
  const numbers = [];
  const replay = (bytes) => void numbers.push(numberOf(bytes));
  const journal = await open(disk, { folder: "j", segmentBytes, clock, room, replay, ...changes });
  const writer = { clock, room, numbers, journal, acknowledged: numbers.length };
  writer.append = async (count, bytes = largeBytes) => {
    for (let i = 0; i < count; i++) {
      await journal.append([record(writer.acknowledged, bytes)]);
      writer.acknowledged++;
    }
  };
  return writer;
}

const upTo = (count) => [...Array(count).keys()];

test("segments are sparse only under large writes, with plenty of room, in a journal that can wait", async (t) => {
  async function hasSparse(prepare, { bytes = largeBytes, ...changes } = {}) {
    const scene = pagedDisk();
    const writer = await opened(scene.disk, openJournal, changes);
    prepare(scene, writer);
    await writer.append(24, bytes);
    await writer.journal[Symbol.asyncDispose]();
    t.is(writer.clock.alarms.size, 0);
    return scene.sparseSegments > 0;
  }
  t.true(await hasSparse(() => {}));
  t.false(await hasSparse(() => {}, { bytes: 100_000 }));
  t.false(await hasSparse(() => {}, { room: undefined }));
  t.false(await hasSparse(() => {}, { clock: undefined }));
  t.false(await hasSparse((scene) => scene.freeBytes--));
  t.false(
    await hasSparse(({ disk }) => Object.assign(disk, { freeBytes: () => Promise.reject(new Error()) })),
  );
  t.false(await hasSparse((_, { room }) => room.makeRoom()));
});

test("segments get zeros if the reserve does not fit", async (t) => {
  const scene = pagedDisk();
  const writer = await opened(scene.disk);
  await writer.append(4);
  await idle();
  const { freeBytes } = scene.disk;
  scene.disk.freeBytes = () => {
    scene.bytesMax = scene.usedBytes() + 1.5 * segmentBytes;
    return freeBytes();
  };
  await writer.append(12);
  await writer.journal[Symbol.asyncDispose]();
  t.true(scene.bytesMax < Infinity);
  t.deepEqual([scene.sparseSegments, (await scene.disk.list("j")).includes("reserve")], [0, false]);
});

for (const [kind, open] of Object.entries(openers)) {
  test(`${kind} waits if the disk fills within a sparse segment, and loses nothing [slow]`, async (t) => {
    const scene = pagedDisk();
    const writer = await opened(scene.disk, open);
    await writer.append(21);
    await idle();
    scene.bytesMax = scene.usedBytes() + 100_000;
    const appended = writer.append(12);
    await writer.clock.pass(3_000);
    t.true(writer.acknowledged < 33 && writer.room.isFull);
    scene.bytesMax = Infinity;
    await writer.clock.until(appended);
    await writer.journal[Symbol.asyncDispose]();
    t.deepEqual((await opened(scene.disk, open)).numbers, upTo(33));
  });

  test(`${kind} has space to give up if the disk fills during large writes`, async (t) => {
    const scene = pagedDisk();
    const writer = await opened(scene.disk, open);
    await writer.append(21);
    await idle();
    t.true(scene.sparseSegments > 1);
    scene.bytesMax = scene.usedBytes();
    const appended = writer.append(6);
    await writer.clock.pass(3_000);
    t.is(writer.acknowledged, 27);
    await appended;
    await writer.journal[Symbol.asyncDispose]();
    t.deepEqual((await opened(scene.disk, open)).numbers, upTo(27));
  });

  test(`${kind} with a torn write in a sparse segment restarts on a full disk, and goes on`, async (t) => {
    const scene = pagedDisk();
    const before = await opened(scene.disk, open);
    await before.append(21);
    await before.journal[Symbol.asyncDispose]();
    const last = (await scene.disk.list("j")).filter((name) => name.endsWith(".journal")).at(-2);
    await using file = await scene.disk.open(`j/${last}`);
    await file.write(2 * largeBytes, [Uint8Array.of(1)]);
    scene.bytesMax = scene.usedBytes();
    const writer = await opened(scene.disk, open);
    t.deepEqual(writer.numbers, upTo(21));
    const appended = writer.append(4);
    await writer.clock.pass(3_000);
    t.is(writer.acknowledged, 25);
    await appended;
  });

  test(`${kind} with a torn write opens on a full disk after it has given up its reserve`, async (t) => {
    const scene = pagedDisk();
    const before = await opened(scene.disk, open);
    await before.append(21);
    await before.journal[Symbol.asyncDispose]();
    const last = (await scene.disk.list("j")).filter((name) => name.endsWith(".journal")).at(-2);
    await using file = await scene.disk.open(`j/${last}`);
    await file.write(2 * largeBytes, [Uint8Array.of(1)]);
    await scene.disk.remove("j/reserve");
    scene.bytesMax = scene.usedBytes();
    t.deepEqual((await opened(scene.disk, open)).numbers, upTo(21));
    t.deepEqual([...(await file.read(2 * largeBytes, 1))], [0]);
  });

  test(`${kind} owns the rest of a sparse segment after a restart`, async (t) => {
    const scene = pagedDisk();
    const before = await opened(scene.disk, open);
    await before.append(21);
    await before.journal[Symbol.asyncDispose]();
    const writer = await opened(scene.disk, open);
    t.false((await scene.disk.list("j")).includes("reserve"));
    scene.bytesMax = scene.usedBytes();
    writer.append(3);
    await writer.clock.pass(3_000);
    t.is(writer.acknowledged, 24);
  });

  test(`${kind} survives a power failure while it spends the reserve [slow]`, async (t) => {
    for (let after = 0, hasCrashed = true; hasCrashed; after++) {
      const first = pagedDisk(new CrashDisk(chance(after))).disk;
      await (await opened(first, open)).append(17);
      const disk = first.restart();
      t.true((await disk.list("j")).includes("reserve"));
      disk.faults = { crashAt: disk.operations + after };
      await opened(disk, open).catch(() => {});
      hasCrashed = disk.crashed;
      t.deepEqual((await opened(disk.restart(), open)).numbers, upTo(17));
    }
  });

  test(`${kind} with sparse segments survives a power failure at any operation [slow]`, async (t) => {
    for (let after = 0, hasCrashed = true; hasCrashed; after++) {
      const scene = pagedDisk(new CrashDisk(chance(after)));
      const writer = await opened(scene.disk, open, { writesMax: 1 + (after % 2) });
      // The reserve and the first sparse segment follow.
      await writer.append(12);
      scene.disk.faults = { crashAt: scene.disk.operations + after };
      await writer.append(2).catch(() => {});
      await writer.clock.pass(1_000);
      await writer.append(4).catch(() => {});
      hasCrashed = scene.disk.crashed;
      if (!hasCrashed) t.true(after > 40 && scene.sparseSegments > 1);
      const { numbers } = await opened(scene.disk.restart(), open);
      t.deepEqual(numbers, upTo(Math.max(numbers.length, writer.acknowledged)));
    }
  });
}

test("recovery clears scattered sectors of a torn write, and writes into no hole between them", async (t) => {
  const scene = pagedDisk();
  const before = await opened(scene.disk);
  await before.append(21);
  await before.journal[Symbol.asyncDispose]();
  const last = (await scene.disk.list("j")).filter((name) => name.endsWith(".journal")).at(-2);
  await using file = await scene.disk.open(`j/${last}`);
  const intact = Buffer.from(await file.read(0, segmentBytes));
  for (const at of [before.journal.end % segmentBytes, 600_063, 600_064, 700_000, segmentBytes - 21])
    await file.write(at + 20, [Uint8Array.of(1)]);
  await scene.disk.remove("j/reserve");
  scene.bytesMax = scene.usedBytes();
  t.deepEqual((await opened(scene.disk)).numbers, upTo(21));
  t.true(intact.equals(await file.read(0, segmentBytes)));
});
