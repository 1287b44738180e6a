// A copy-on-write file system needs room even to overwrite a journal.
import { DiskFullError, memoryDisk } from "@coterie/storage";
import test from "ava";
import { DocumentStore } from "../../../src/server/storage/document-store.ts";

function scene() {
  const [disk, problems] = [memoryDisk(), new Set()];
  const made = { fullFolder: undefined, problems };
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    const write = file.write.bind(file);
    file.write = (at, chunks) =>
      made.fullFolder && path.startsWith(made.fullFolder)
        ? Promise.reject(new DiskFullError("full"))
        : write(at, chunks);
    return file;
  };
  const wake = (_, run) => {
    const timer = setImmediate(run);
    return () => clearImmediate(timer);
  };
  const impair = (text) => {
    problems.add(text);
    return () => problems.delete(text);
  };
  const host = { disk, epoch: 1, clock: { now: () => 0, wake }, health: { impair, scrub() {} } };
  return Object.assign(made, { open: () => DocumentStore.open(host, false, 8_192) });
}

const full = { instanceOf: DiskFullError };
const updatesOf = async (store, name) => (await store.read(name)).updates.map(([byte]) => byte);

test("a store refuses updates while it cannot overwrite its journal, and then goes on", async (t) => {
  const made = scene();
  const store = await made.open();
  await store.append("other", Uint8Array.of(1));
  made.fullFolder = "crdt-sync/journal";
  await t.throwsAsync(store.append("notes", Uint8Array.of(2)), full);
  await t.throwsAsync(store.append("other", Uint8Array.of(3)), full);
  await t.throwsAsync(store.read("notes"), full, "its update may still be written");
  t.deepEqual([await updatesOf(store, "other"), made.problems.size], [[1], 1]);
  made.fullFolder = undefined;
  t.deepEqual([await updatesOf(store, "notes"), made.problems.size], [[2], 0]);
  await store.append("notes", Uint8Array.of(4));
  made.fullFolder = "crdt-sync/journal";
  await t.throwsAsync(store.append("notes", Uint8Array.of(5)), full);
  await store[Symbol.asyncDispose]();
  made.fullFolder = undefined;
  await using again = await made.open();
  t.deepEqual([await updatesOf(again, "notes"), made.problems.size], [[2, 4], 0]);
});

test("a store goes on after it could not overwrite its index", async (t) => {
  const made = scene();
  await using store = await made.open();
  made.fullFolder = "crdt-sync/index";
  await t.throwsAsync(store.save("notes", Uint8Array.of(1), "one"), full);
  made.fullFolder = undefined;
  await store.save("notes", Uint8Array.of(2), "two");
  t.deepEqual([[...(await store.read("notes")).whole], made.problems.size], [[2], 0]);
});
