// A record discards its removed keys, even if no program lists it.
import test from "ava";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { visit } from "../../src/document/entries/entry.ts";
import { createDocument, decodeDocument, schema } from "../../src/index.ts";

const { map, record, removeWinsRecord, lwwRegister, counter, orSet, text } = schema;
const KEYS = 600;

function partsIn(document) {
  let count = 0;
  visit(DocumentReplica.stateOf(document).contents.top, () => count++);
  return count;
}

function churn(document, write, after = () => {}) {
  for (let at = 0; at < KEYS; at++) {
    document.transact((root) => write(root, `key ${at}`, `key ${at - 3}`));
    after(at);
  }
}

const login = (root, key, old) => [root.at(key).set(1), root.delete(old)];

for (const [name, content, write] of [
  ["registers", record(lwwRegister()), login],
  [
    "maps with unused texts",
    removeWinsRecord(map({ tags: orSet(), note: text() })),
    (root, key, old) => [root.add(key).tags.add("a"), root.delete(old)],
  ],
  [
    "nested counters",
    record(record(counter())),
    (root, key, old) => [root.at("outer").at(key).add(1), root.at("outer").delete(old)],
  ],
])
  test(`removed keys with ${name} are discarded, after local and received changes`, (t) => {
    const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(content, { replica }));
    churn(ann, write, () => bob.apply(ann.takeUpdate()));
    for (const one of [ann, bob]) t.true(partsIn(one) < 300, `${partsIn(one)} parts`);
    t.deepEqual(bob.value(), ann.value());
    t.regex(JSON.stringify(bob.value()), /"key 597".*"key 599"/);
  });

test("keys that a whole state removes, and keys of refused writes, are discarded", (t) => {
  const content = record(counter());
  const ann = createDocument(content, { replica: "ann" });
  churn(ann, (root, key) => root.at(key).add(1));
  const bob = decodeDocument(content, ann.encode(), { replica: "bob" });
  ann.assign({ "key 7": 1 });
  bob.apply(decodeDocument(content, ann.encode(), { replica: "cy" }).updateSince(bob.version()));
  t.is(partsIn(bob), 2);
  churn(bob, (root, key) => t.throws(() => root.at(key).add(0.5)));
  t.true(partsIn(bob) < 300, `${partsIn(bob)} parts`);
});

test("views and cursors of a removed key work after other keys were discarded", (t) => {
  const content = record(map({ hits: record(counter()), note: text() }));
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(content, { replica }));
  const [hits, { note }] = [ann.root.at("a").hits.at("b"), ann.root.at("c")];
  hits.add(5);
  note.insert(0, "words");
  const cursor = note.cursorAt(2);
  for (const key of ["a", "c"]) ann.root.delete(key);
  churn(ann, (root, key) => [root.add(key), root.delete(key)]);
  t.deepEqual([hits.value, note.indexOf(cursor)], [0, 0]);
  ann.root.at("a").hits.at("b").add(1);
  hits.add(2);
  bob.apply(ann.takeUpdate());
  t.deepEqual([hits.value, bob.value()], [3, { a: { hits: { b: 3 }, note: "" } }]);
});

test("discarding keys changes no result of an undo, and spares only the keys of its steps", (t) => {
  const run = (isBusy) => {
    const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(record(lwwRegister()), { replica }));
    const undo = ann.trackUndo({ stepsMax: 8 });
    const send = (from, to) => to.apply(from.takeUpdate());
    for (const value of [1, 2]) ann.root.at("a").set(value);
    ann.root.delete("a");
    send(ann, bob);
    if (isBusy) churn(bob, login, () => send(bob, ann));
    t.true(DocumentReplica.stateOf(ann).contents.top.keys.has("a"));
    ann.root.at("a").set(3);
    undo.undo();
    ann.root.at("a").set(4);
    const values = [];
    while (undo.undo()) values.push(ann.root.at("a").value);
    while (undo.redo()) values.push(ann.root.at("a").value);
    return { values, ann };
  };
  const { values, ann } = run(true);
  t.deepEqual(values, run(false).values);
  churn(ann, login);
  t.true(partsIn(ann) < 350, `${partsIn(ann)} parts`);
});
