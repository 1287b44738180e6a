// The contract must reject disks that break it, and the layers above must pass a disk's errors on.
import { open } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { diskContract } from "../../src/contract.ts";
import * as errors from "../../src/errors.ts";
import { fileDisk, memoryDisk, openJournal, openSnapshots, peekJournal } from "../../src/index.ts";

/** Replaces methods of an object. Each replacement gets the original object first. */
const changed = (target, changes) =>
  new Proxy(target, {
    get: (_, name) => {
      if (Object.hasOwn(changes, name)) return (...parts) => changes[name](target, ...parts);
      return typeof target[name] === "function" ? target[name].bind(target) : target[name];
    },
  });
const withDisk = (changes, disk = memoryDisk()) => changed(disk, changes);
const withFiles = (changes, disk) =>
  withDisk({ open: async (inner, ...parts) => changed(await inner.open(...parts), changes) }, disk);
const lenient = (name, code, instead) => ({
  [name]: (target, ...parts) =>
    target[name](...parts).catch((error) => (error.code === code ? instead : Promise.reject(error))),
});
const failing = (code) => Promise.reject(Object.assign(new Error(code), { code }));

/** The start of a case's name, and disks that this case must reject. */
const defects = {
  "opening a missing": [
    withDisk({ open: (disk, path) => disk.open(path, { create: true }) }),
    withFiles({ size: async () => 1 }),
  ],
  "opening an existing": [
    withDisk({ open: (disk, path, how) => disk.remove(path).then(() => disk.open(path, how)) }),
  ],
  "a file cannot": [withDisk({ open: () => failing("DISK_FAILED") })],
  "a folder cannot": [withDisk(lenient("open", "DISK_FAILED"))],
  "reads return": [withFiles({ write: (file, at, [first]) => file.write(at, [first]) })],
  readNow: [
    withFiles({ readNow: (file, at) => file.readNow(at, 9) }),
    withFiles({ readNow: () => new Uint8Array() }),
  ],
  "a read returns a copy": [
    withFiles({ read: async (file, ...parts) => (file.cached ??= await file.read(...parts)) }),
  ],
  "the buffer of a write": [
    withFiles({ write: async (file, _, [bytes]) => (file.held = bytes), read: async (file) => file.held }),
  ],
  "a write beyond": [withFiles({ write: (file, _, chunks) => file.write(0, chunks) })],
  truncate: [
    withFiles({ truncate: async () => {} }),
    withFiles({ truncate: (file, length) => file.truncate(Math.min(2, length)) }),
  ],
  "calls that are not": [withFiles({ write: async (file, ...parts) => file.write(...(await parts)) })],
  "a closed file": ["read", "write", "sync"].map((name) => withFiles(lenient(name, "DISK_FAILED"))),
  "two handles": [withDisk({ open: (_, ...parts) => memoryDisk().open(...parts) })],
  "a missing folder is listed": [withDisk({ list: () => failing("FILE_NOT_FOUND") })],
  createFolder: [withDisk({ createFolder: (disk, path) => disk.createFolder(path.slice(0, 3)) })],
  "list returns": [withDisk({ list: async (disk, path) => (await disk.list(path)).toReversed() })],
  rename: [withDisk({ rename: async () => {} }), withDisk(lenient("rename", "FILE_NOT_FOUND"))],
  "an open file": [withDisk({ remove: async () => {} })],
  "removing a missing": [withDisk({ remove: () => failing("FILE_NOT_FOUND") })],
  "syncing a missing": [withDisk(lenient("syncFolder", "FILE_NOT_FOUND"))],
  "paths that lead": ["open", "list", "createFolder", "rename", "remove", "syncFolder"].map((name) =>
    withDisk(lenient(name, "INVALID_PATH")),
  ),
};

test("each case of the contract rejects a disk that breaks its requirement", async (t) => {
  for (const { name, run } of diskContract) {
    const [, disks] = Object.entries(defects).find(([start]) => name.startsWith(start));
    for (const disk of disks) await t.throwsAsync(run(disk), undefined, name);
  }
});

test("each error has the name of its class, and its own code", (t) => {
  const made = Object.entries(errors)
    .filter(([name]) => name.endsWith("Error"))
    .map(([name, Class]) => [name, new Class("text", { cause: new Error("cause") })]);
  for (const [name, error] of made) t.true(error.name === name && /^[A-Z_]+$/.test(error.code), name);
  t.is(new Set(made.map(([, { code }]) => code)).size, made.length);
  t.deepEqual(
    [new Error("", { cause: new errors.DiskFullError() }), new errors.DiskError(), null].map(
      errors.isDiskFull,
    ),
    [true, false, false],
  );
});

test("a failed write of a snapshot is reported by that call, and the next snapshot is stored", async (t) => {
  let isFull = true;
  const disk = withFiles({
    write: (file, at, chunks) => (isFull && at > 0 ? failing("DISK_FULL") : file.write(at, chunks)),
  });
  const store = await openSnapshots(disk, { folder: "s" });
  const writer = await store.begin(new Uint8Array());
  await t.throwsAsync(writer.write(new Uint8Array(600_000)), { code: "DISK_FULL" });
  await t.throwsAsync(writer.commit(), { code: "SNAPSHOT_STATE", message: /failed/ });
  isFull = false;
  t.deepEqual([await disk.list("s"), await (await store.begin(new Uint8Array())).commit()], [[], 2]);
});

test("snapshots are removed oldest first, so that an old one never outlasts a newer one", async (t) => {
  const removed = [];
  const store = await openSnapshots(
    withDisk({ remove: (_, path) => removed.push(Number(/\d+/.exec(path))) }),
    { folder: "s", keep: 3 },
  );
  for (let i = 0; i < 3; i++) await (await store.begin(new Uint8Array())).commit();
  await store.clear();
  t.deepEqual(removed, [1, 2, 3]);
});

test("a damaged header of a snapshot is reported with its reason", async (t) => {
  for (const [at, message] of [
    [0, /does not begin like/],
    [4, /version \d+ of the format/],
    [19, /metadata claims/],
    [8, /checksum of the header/],
  ]) {
    const disk = memoryDisk();
    const store = await openSnapshots(disk, { folder: "s" });
    await (await store.begin(new Uint8Array(4))).commit();
    await (await disk.open(`s/${(await disk.list("s"))[0]}`)).write(at, [Uint8Array.of(99)]);
    await t.throwsAsync(store.latest(), { message });
  }
});

async function journalOn(disk) {
  return openJournal(disk, { folder: "j", segmentBytes: 8_192, recordBytesMax: 3_000, replay() {} });
}

test("peeking skips a segment that was trimmed in the meantime, and reports other errors", async (t) => {
  const disk = memoryDisk();
  await using journal = await journalOn(disk);
  for (const first of [1, 2]) await journal.append([new Uint8Array(3_000).fill(first)]);
  const peek = async (code) => {
    const firsts = [];
    const open = (inner, path) => (code && path.endsWith("0000.journal") ? failing(code) : inner.open(path));
    await peekJournal(withDisk({ open }, disk), { folder: "j", replay: (record) => firsts.push(record[0]) });
    return firsts;
  };
  t.deepEqual([await peek(), await peek("FILE_NOT_FOUND")], [[1, 2], [2]]);
  await t.throwsAsync(peek("DISK_FAILED"), { code: "DISK_FAILED" });
});

test("appends of one turn that continue in the next segment get the positions of their records", async (t) => {
  await using journal = await journalOn(memoryDisk());
  const positions = await Promise.all(
    [1, 2, 3].map((first) => journal.append([new Uint8Array(3_000).fill(first)])),
  );
  const read = await Promise.all(positions.map((position) => journal.read(position, 1)));
  t.deepEqual(
    read.map(({ records }) => records[0][0]),
    [1, 2, 3],
  );
});

test.serial("a real disk completes short writes, and names the call and the file if one fails", async (t) => {
  const root = temporaryFolder(t);
  const disk = fileDisk(root);
  await using file = await disk.open("a", { create: true });
  const handle = await open(join(root, "a"));
  const prototype = Object.getPrototypeOf(handle);
  await handle.close();
  const { write } = prototype;
  prototype.write = function (bytes, from, length, at) {
    return write.call(this, bytes, from, length > 3 ? 2 : length, at);
  };
  await file
    .write(1, [Uint8Array.of(1, 2, 3, 4, 5), Uint8Array.of(6)])
    .finally(() => (prototype.write = write));
  t.deepEqual(await file.read(0, 9), Uint8Array.of(0, 1, 2, 3, 4, 5, 6));
  await t.throwsAsync(file.write(0, [{ length: 1 }]), { code: "DISK_FAILED", message: /^write to a failed/ });
  await t.throwsAsync(disk.open("b"), { message: /^open of b failed/ });
  await disk.createFolder("f");
  await t.throwsAsync(disk.remove("f"), { code: "DISK_FAILED", message: /^removal of f failed/ });
  await t.throwsAsync(disk.list("a"), { message: /^list of a failed.*not a folder/ });
});
