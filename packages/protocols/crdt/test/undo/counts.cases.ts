// A document's counter counts each addition at most once, and a removal excludes the additions that it has seen.
import { readFileSync } from "node:fs";
import test from "ava";
import { Reader } from "../../src/bytes/reader.ts";
import { Writer } from "../../src/bytes/writer.ts";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { counterDots } from "../../src/document/leaves/counter-store.ts";
import { causalCounter, createDocument, decodeDocument, integer, schema } from "../support/crdt-exact-ids.ts";

const { record, removeWinsRecord, listOf, counter } = schema;

function pair(type, options = {}) {
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(type, { replica, ...options }));
  const sync = () => {
    ann.apply(bob.updateSince(ann.version()));
    bob.apply(ann.updateSince(bob.version()));
    return decodeDocument(type, bob.encode(), { replica: "cid" }).value();
  };
  return { ann, bob, sync, undos: [ann, bob].map((one) => one.trackUndo()) };
}

const entriesIn = (document) => DocumentReplica.stateOf(document).contents.lattices.entries().length;

for (const [name, type, holding, key] of [
  ["record", record(counter()), (k) => ({ k }), "k"],
  ["removeWinsRecord", removeWinsRecord(counter()), (k) => ({ k }), "k"],
  ["listOf", listOf(counter()), (count) => [count], 0],
]) {
  const start = () => {
    const made = pair(type);
    made.bob.assign(holding(5));
    made.sync();
    return made;
  };
  const remove = ({ root }) => (root.delete ?? root.remove)(key);

  test(`in a ${name}, an addition counts once whenever it arrives during a removal, undo and redo`, (t) => {
    for (const arrival of [0, 1, 2, 3]) {
      const { ann, bob, sync, undos } = start();
      bob.root.at(key).add(1);
      remove(ann);
      for (const [at, turn] of ["undo", "redo", "undo"].entries()) {
        if (at === arrival) sync();
        undos[0][turn]();
      }
      t.deepEqual(sync(), holding(6));
    }
  });

  test(`in a ${name}, two undos of one removal restore a count once, and its writer can still undo`, (t) => {
    for (const isConcurrent of [true, false]) {
      const { ann, bob, sync, undos } = start();
      bob.root.at(key).add(2);
      sync();
      for (const one of [ann, bob]) remove(one);
      undos[0].undo();
      if (!isConcurrent) sync();
      undos[1].undo();
      t.deepEqual(sync(), holding(7));
      undos[1].undo();
      t.deepEqual(sync(), holding(5));
      undos[1].redo();
      t.deepEqual(sync(), holding(7));
    }
  });

  test(`in a ${name}, an addition that is both removed and undone is subtracted once`, (t) => {
    const { ann, bob, sync, undos } = start();
    bob.root.at(key).add(2);
    sync();
    remove(ann);
    undos[1].undo();
    t.deepEqual(Object.values(sync()), []);
    undos[0].undo();
    t.deepEqual(sync(), holding(5));
    undos[1].redo();
    t.deepEqual(sync(), holding(7));
  });

  if (name !== "listOf")
    test(`in a ${name}, a removed count does not return under a key that is added again`, (t) => {
      const { ann, bob, sync } = start();
      remove(ann);
      ann.assign(holding(10));
      bob.root.at(key).add(1);
      t.deepEqual(sync(), holding(11));
    });
}

test("a second undo does not double a bounded counter", (t) => {
  const { ann, bob, sync, undos } = pair(record(schema.boundedCounter()));
  bob.root.at("k").increment(5);
  sync();
  for (const { root } of [ann, bob]) root.delete("k");
  for (const undo of undos) {
    undo.undo();
    t.deepEqual(sync(), { k: 5 });
  }
});

test("discarding history discards the notes of removals, except those that a count needs", (t) => {
  for (const members of [undefined, ["ann", "bob"]]) {
    const { ann, bob, sync } = pair(record(counter()), members && { members });
    bob.assign({ gone: 3, back: 5 });
    sync();
    ann.assign({});
    bob.root.at("back").add(1);
    sync();
    t.is(entriesIn(ann), 2);
    ann.observe("bob", bob.version());
    t.truthy(members ? ann.forget() : ann.forgetForAll());
    bob.apply(ann.updateSince(bob.version()));
    t.deepEqual([sync(), entriesIn(ann), entriesIn(bob)], [{ back: 1 }, 1, 1]);
    t.deepEqual(ann.encode(), bob.encode());
  }
});

test("a store of a causalCounter, as in documents of 1.x, keeps its value and bytes", (t) => {
  const bytesOf = (dots, store) => {
    const writer = new Writer();
    dots.write(writer, store);
    return writer.bytes();
  };
  for (const writers of [0, 1, 127, 128, 129, 256]) {
    const old = causalCounter.bottom();
    for (let at = 0; at < 2 * writers; at++) causalCounter.add(old, `w${at >> 1}`, at - 9);
    const bytes = bytesOf(causalCounter.dots, old.store);
    const store = counterDots.read(new Reader(bytes));
    t.is(counter().leaf.value({ store }), causalCounter.value(old));
    t.deepEqual(bytesOf(counterDots, store), bytes);
  }
});

test("a program without the field merges new changes to a counter of 0.3.0, and writes no note into a register", (t) => {
  const stored = JSON.parse(readFileSync(new URL("../stored/boards.json", import.meta.url), "utf8"));
  const open = (fields, bytes, replica) => {
    const card = { ...fields, shared: schema.text() };
    return decodeDocument(schema.map({ ...card, cards: record(schema.map(card)) }), bytes, { replica });
  };
  const bytes = Buffer.from(stored[6][0], "base64");
  const [page, server] = [open({ a: counter() }, bytes, "page"), open({}, bytes, "server")];
  for (const by of [1, 2]) page.root.cards.at("k").a.add(by);
  server.apply(page.takeUpdate());
  t.deepEqual(open({ a: counter() }, server.encode(), "next").value(), page.value());
  // The same bytes may be those of a register.
  const [form, other] = [open({ a: schema.mvRegister(integer) }, bytes, "form"), open({}, bytes, "other")];
  other.root.cards.delete("k");
  form.apply(other.takeUpdate());
  t.deepEqual(form.value().cards, {});
});
