import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { Inventory } from "../../src/server/documents/inventory.ts";
import { Catalog } from "../../src/server/storage/catalog.ts";
import { DocumentStore } from "../../src/server/storage/document-store.ts";
import { timedCall } from "../../src/server/timed-call.ts";

const clock = { now: () => 0, wake: () => () => {} };

test("pages of any size have each name once, for any prefix and any earlier change", (t) => {
  const catalog = new Catalog(["b/2", "a", "b/1"]);
  for (const name of ["c", "b/1", "b/", "b/3"]) catalog.changed(name);
  const all = (query) => {
    const { names, next } = catalog.page(query);
    t.true(names.length <= query.limit && (names.length > 0 || query.after === undefined));
    return next === undefined ? names : [...names, ...all({ ...query, after: next })];
  };
  for (const limit of [1, 2, 6]) {
    t.deepEqual(all({ limit }), ["a", "b/", "b/1", "b/2", "b/3", "c"]);
    t.deepEqual(all({ limit, prefix: "b/", after: "a" }), ["b/", "b/1", "b/2", "b/3"]);
    t.deepEqual(
      [all({ limit, since: 2 }), all({ limit, since: catalog.lastChange })],
      [["b/", "b/1", "b/3"], []],
    );
  }
});

test("a list has more documents than are read at a time, and an import needs a name and bytes", async (t) => {
  const names = Array.from({ length: 40 }, (_, i) => `${100 + i}`);
  const merged = [];
  const documents = {
    catalog: new Catalog(names),
    describe: async (name) => name,
    merge: async (...parts) => merged.push(parts),
  };
  const inventory = new Inventory(clock, documents);
  t.deepEqual(await inventory.list({ limit: 33 }), { documents: names.slice(0, 33), next: "132", total: 40 });
  const bytes = Uint8Array.of(1);
  for (const invalid of [
    undefined,
    { name: "", bytes },
    { name: 1, bytes },
    { name: "ä".repeat(61), bytes },
    { name: "a", bytes: [1] },
  ])
    await t.throwsAsync(inventory.import(invalid), { name: "OptionError" });
  await inventory.import({ name: "ä".repeat(60), bytes });
  bytes.fill(0);
  t.deepEqual(merged, [["ä".repeat(60), Uint8Array.of(1), true]]);
});

test("a store knows which documents are unsaved, the oldest first, and has everything after a restart", async (t) => {
  const disk = memoryDisk();
  const store = await DocumentStore.open({ disk });
  for (const [i, name] of ["a", "B", "c", "a"].entries()) await store.append(name, Uint8Array.of(i));
  t.deepEqual(
    [store.unsaved.oldest.name, store.unsaved.bytes("a"), await store.summary("a")],
    ["a", 2, { bytes: 0 }],
  );
  await Promise.all([store.save("a", Uint8Array.of(9, 9), "digest"), store.append("a", Uint8Array.of(4))]);
  await store.save("c", Uint8Array.of(8), "");
  for (const changes of [10, 9]) await store.saveHistory("a", changes, Uint8Array.of(changes));
  t.deepEqual(
    [store.unsaved.oldest.name, store.unsaved.names, store.unsaved.bytes("a")],
    ["B", ["a", "B"], 1],
  );
  await store[Symbol.asyncDispose]();
  await t.throwsAsync(store.append("a", Uint8Array.of(5)), { code: "JOURNAL_CLOSED" });
  await using again = await DocumentStore.open({ disk });
  const { whole, updates } = await again.read("a");
  t.deepEqual(
    [[...whole], [...updates.at(-1)], await again.summary("a")],
    [[9, 9], [4], { bytes: 2, digest: "digest" }],
  );
  t.deepEqual([(await again.history("a")).map(([first]) => first), await again.history("c")], [[9, 10], []]);
  t.deepEqual(again.catalog.page({ limit: 9 }).names, ["B", "a", "c"]);
});

test("work that ends in time leaves no timer, which would keep the process alive", async (t) => {
  const timers = new Set();
  const wake = (_, callback) => timers.add(callback) && (() => timers.delete(callback));
  const run = (work) => timedCall({ now: () => 0, wake }, { timeoutMs: 30_000 }, "The work", work);
  t.is(await run(() => Promise.resolve().then(() => timers.size)), 1);
  await t.throwsAsync(run(() => Promise.reject(new Error("failed"))));
  t.is(timers.size, 0);
});
