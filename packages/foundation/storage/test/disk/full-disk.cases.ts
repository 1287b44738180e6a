// On a full disk, removing old data must work, and make room for new data.
import test from "ava";
import { DiskFullError, memoryDisk, openSnapshots } from "../../src/index.ts";
import { openNumbered, record } from "../support/records.ts";

/** A disk that has room for `bytesMax` bytes. */
function smallDisk(bytesMax) {
  const disk = memoryDisk();
  const sizes = new Map();
  const { open, remove, rename } = disk;
  const used = () => [...sizes.values()].reduce((sum, size) => sum + size, 0);
  disk.open = async (path, options) => {
    const file = await open.call(disk, path, options);
    const size = async () => sizes.set(path, await file.size());
    const write = file.write.bind(file);
    const truncate = file.truncate.bind(file);
    file.write = async (position, chunks) => {
      const end = position + chunks.reduce((sum, { length }) => sum + length, 0);
      if (used() + Math.max(0, end - (await file.size())) > bytesMax) throw new DiskFullError("full");
      await write(position, chunks);
      await size();
    };
    file.truncate = async (length) => {
      await truncate(length);
      await size();
    };
    await size();
    return file;
  };
  disk.remove = async (path) => {
    await remove.call(disk, path);
    sizes.delete(path);
  };
  disk.rename = async (from, to) => {
    await rename.call(disk, from, to);
    sizes.set(to, sizes.get(from));
    sizes.delete(from);
  };
  return { disk, used };
}

test("a journal that fills its disk continues after each trim, and keeps every acknowledged record", async (t) => {
  const { disk, used } = smallDisk(3 * 8_192);
  const { journal } = await openNumbered(disk, { extent: "none" });
  const positions = [];
  let trimmed = 0;
  for (let round = 0; round < 8; round++) {
    for (;;) {
      const number = positions.length;
      const outcome = await journal.append([record(number, 900)]).catch(({ code }) => code);
      if (outcome === "JOURNAL_FULL") break;
      positions.push(outcome);
    }
    t.is(journal.pendingBytes, 0);
    t.is(used(), 3 * 8_192, "the part of a segment that did not fit is removed");
    // Further appends arrive while the first one is being rejected. None of them may be stored later.
    const refused = [];
    for (let turn = 0; turn < 6; turn++) {
      refused.push(journal.append([record(90_000 + turn, 900)]).catch(({ code }) => code));
      await null;
    }
    t.deepEqual(await Promise.all(refused), Array(6).fill("JOURNAL_FULL"));
    trimmed = positions.length - 5;
    await journal.trim(positions[trimmed]);
  }
  t.true(positions.length > 30);
  await journal[Symbol.asyncDispose]();
  const { numbers } = await openNumbered(disk);
  t.true(numbers[0] <= trimmed);
  t.deepEqual(
    numbers,
    Array.from({ length: positions.length - numbers[0] }, (_, i) => numbers[0] + i),
  );
});

test("a snapshot for which there is no room leaves nothing, and the next smaller one is stored", async (t) => {
  const { disk, used } = smallDisk(700_000);
  const store = await openSnapshots(disk, { folder: "s", keep: 1 });
  const take = async (length) => {
    await using writer = await store.begin(Uint8Array.of(1));
    for (let at = 0; at < length; at += 100_000) await writer.write(new Uint8Array(100_000));
    return await writer.commit();
  };
  await take(300_000);
  const before = used();
  for (const length of [500_000, 900_000]) {
    await t.throwsAsync(take(length), { code: "DISK_FULL" });
    t.is(used(), before);
    t.is((await store.latest()).sequence, store.sequences[0]);
  }
  const sequence = await take(100_000);
  t.deepEqual(store.sequences, [sequence]);
  t.true(used() < before);
  await store.clear();
  await take(600_000);
});
