// What a program deletes from a loaded record leaves the memory, while the other keys stay packed.
import { setImmediate } from "node:timers/promises";
import { getHeapSnapshot } from "node:v8";
import test from "ava";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { createDocument, decodeDocument, schema, trackValue } from "../../src/index.ts";

const { map, record, text, lwwRegister } = schema;
const board = map({
  cards: record(map({ title: text(), place: lwwRegister() })),
  cells: record(lwwRegister()),
});

/** Made when it is needed, so that the test itself does not keep it. */
const secret = (what: string): string => Buffer.from(`secret ${what}`).toString("hex");
const deleted = ["title", "place", "name", "peer's title", "peer's name", "overwritten"];

function written(): { file: Uint8Array; update: Uint8Array } {
  const ann = createDocument(board, { replica: "ann" });
  for (let at = 0; at < 40; at++) {
    ann.assignAt(["cards", `k${at}`], { title: "title", place: at });
    ann.root.cells.at(`k${at}`).set(at);
  }
  ann.assignAt(["cards", "k0"], { title: secret("title"), place: { at: secret("place") } });
  ann.assignAt(["cards", "k1"], { title: secret("kept"), place: 0 });
  ann.root.cards.add("z").title.insert(0, secret("peer's title"));
  ann.root.cells.at("k0").set({ was: secret("overwritten") });
  for (const what of ["name", "peer's name"]) ann.root.cells.at(secret(what)).set(1);
  ann.root.cards.add("zz").title.insert(0, "deleted before the load");
  ann.root.cards.delete("zz");
  ann.takeUpdate();
  const file = ann.encode();
  ann.root.cards.delete("z");
  ann.root.cells.delete(secret("peer's name"));
  return { file, update: ann.takeUpdate()! };
}

function edited() {
  const { file, update } = written();
  // The history keeps the latest changes, which name their keys.
  const bob = createDocument(board, { replica: "bob", historyBytesMax: 1 });
  const read = trackValue(bob, (_, next) => next);
  bob.onChange(() => void bob.takeUpdate());
  bob.apply(file);
  read();
  bob.apply(update);
  bob.root.cards.delete("k0");
  bob.root.cells.delete(secret("name"));
  bob.root.cells.at("k0").set(0);
  for (let at = 0; at < 4; at++) bob.root.cells.at("k1").set(at);
  bob.value();
  read();
  return bob;
}

test.serial("deleted texts, values and names are freed", async (t) => {
  const bob = edited();
  await setImmediate();
  const heap = Buffer.concat(await getHeapSnapshot().toArray());
  t.deepEqual(
    [...deleted, "kept"].filter((what) => heap.includes(secret(what))),
    ["kept"],
  );
  t.is(DocumentReplica.stateOf(bob as unknown as DocumentReplica).contents.packing?.count, 78);
});

test.serial("a document with packed keys does not keep its file", async (t) => {
  const load = ({ file } = written()) => ({
    bob: decodeDocument(board, file, { replica: "bob" }),
    buffer: new WeakRef(file.buffer),
  });
  const { bob, buffer } = load();
  await setImmediate();
  // Taking a snapshot collects the garbage.
  await getHeapSnapshot().toArray();
  t.is(buffer.deref(), undefined);
  t.is(DocumentReplica.stateOf(bob as unknown as DocumentReplica).contents.packing?.count, 84);
});
