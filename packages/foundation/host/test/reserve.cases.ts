import { AtomicFileFailedError, DiskFullError, memoryDisk } from "@coterie/storage";
import test from "ava";
import { withReserve } from "../src/reserve.ts";

test("a node that repeatedly starts on a full disk has space for what it must write", async (t) => {
  const disk = memoryDisk();
  await disk.createFolder("host");
  const reserved = async () => (await disk.list("host")).includes("reserve");
  t.is(await withReserve(disk, async () => "first"), "first");
  for (const start of ["second", "third"]) {
    t.true(await reserved());
    const write = async () => {
      if (await reserved()) throw new AtomicFileFailedError("no room", { cause: new DiskFullError() });
      return start;
    };
    t.is(await withReserve(disk, write), start);
  }
});

test("the reserve takes up real space, and only a full disk uses it", async (t) => {
  const disk = memoryDisk();
  await disk.createFolder("host");
  await withReserve(disk, async () => {});
  const content = async () => {
    await using file = await disk.open("host/reserve");
    return await file.read(0, 1_000_000);
  };
  const before = await content();
  t.is(before.length, 65_536);
  t.true(new Set(before).size > 200, "zeros might take up no space");
  let calls = 0;
  const fail = async () => {
    calls++;
    throw new Error("a broken disk");
  };
  await t.throwsAsync(withReserve(disk, fail), { message: "a broken disk" });
  t.is(calls, 1);
  await withReserve(disk, async () => {});
  t.deepEqual(await content(), before);
});

test("on a nearly full disk, the reserve leaves one page", async (t) => {
  for (const [room, reserved] of [
    [20_000, 15_904],
    [100, 0],
  ] as const) {
    const disk = memoryDisk();
    await disk.createFolder("host");
    const { open } = disk;
    disk.open = async (path, options) => {
      const file = await open.call(disk, path, options);
      const write = file.write.bind(file);
      file.write = async (position, chunks) => {
        await write(position, [chunks[0]!.subarray(0, room)]);
        throw new DiskFullError();
      };
      return file;
    };
    t.is(await withReserve(disk, async () => "started"), "started");
    t.is(await (await disk.open("host/reserve")).size(), reserved);
  }
});
