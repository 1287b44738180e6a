// A move in a `listOf` keeps the item, and every view shows it once.
import test from "ava";
import * as fc from "fast-check";
import { createDocument, decodeDocument, schema } from "../../../src/index.ts";

const { map, listOf, lwwRegister, text } = schema;
const titles = listOf(text());

function team(value, type = titles, options = {}) {
  const all = ["ann", "bob", "cid"].map((replica) => createDocument(type, { replica, ...options }));
  const send = (from, to) => to.apply(from.updateSince(to.version()));
  const meet = () => {
    for (const from of all) for (const to of all) if (from !== to) send(from, to);
    return all[0].value();
  };
  all[0].assign(value);
  meet();
  return { all, send, meet };
}

/** The ids that the steps of events or of a difference lead to. */
function follow(ids, changes) {
  for (const { path, steps } of changes)
    if (path[0] === "order")
      for (const { index, removed, inserted } of steps) ids.splice(index, removed, ...inserted);
  return ids;
}

function followed(document) {
  const ids = [];
  document.onChange(({ changes }) => follow(ids, changes));
  return ids;
}

test("a move keeps concurrent edits, and two moves show the item once", (t) => {
  const {
    all: [ann, bob, cid],
    meet,
  } = team([..."abc"]);
  ann.root.move(2, 0);
  bob.root.move(2, 1);
  cid.root.at(2).insert(1, "!");
  t.deepEqual(meet(), ["c!", "a", "b"]);
  t.deepEqual([ann.root.length, String(ann.root.at(2)), ann.root.at(3)], [3, "b", undefined]);
  ann.root.insert(2).insert(0, "d");
  ann.root.move(0, 3);
  t.deepEqual(meet(), ["a", "d", "b", "c!"]);
});

test("a move refuses indexes that are out of range, and changes nothing", (t) => {
  const [ann] = team([..."ab"]).all;
  const before = ann.version();
  for (const [from, to] of [[2, 0], [0, 2], [-1, 0], [0.5, 0], ["0", 1], [0]])
    t.throws(() => ann.root.move(from, to), { code: "CRDT_INVALID_ARGUMENT" });
  ann.root.move(1, 1);
  t.deepEqual(ann.version(), before);
});

test("an item that assign both moves and edits is recognised by its id", (t) => {
  const rows = ["Milk", "Eggs", "Tea"].map((title, id) => ({ id, title, note: "" }));
  const {
    all: [ann, bob],
    meet,
  } = team(rows, listOf(map({ id: lwwRegister(), title: text(), note: text() })));
  ann.assign([{ ...rows[2], title: "Milk" }, { ...rows[0], title: "Rice" }, rows[1]]);
  bob.root.at(2).note.insert(0, "green");
  t.deepEqual(meet()[0], { id: 2, title: "Milk", note: "green" });
});

test("any new order that assign writes keeps all concurrent edits", async (t) => {
  const letters = [..."abcdefgh"];
  await fc.assert(
    fc.property(fc.shuffledSubarray(letters), (order) => {
      const {
        all: [ann, bob],
        meet,
      } = team(letters);
      ann.assign(order);
      for (const title of bob.root) title.insert(1, "!");
      t.deepEqual(
        meet(),
        order.map((letter) => `${letter}!`),
      );
    }),
    { numRuns: 20 },
  );
});

test("a removal wins over a move, in events, differences and files too", (t) => {
  // The keys of a long list stay packed at a load.
  const value = Array.from({ length: 40 }, (_, at) => `${at}`);
  const {
    all: [ann, bob, cid],
    meet,
  } = team([], titles, { history: true });
  const ids = followed(ann);
  ann.assign(value);
  meet();
  const [all, start] = [[...ids], ann.version()];
  ann.root.move(5, 0);
  const moved = ann.version();
  bob.root.remove(5);
  cid.root.at(5).insert(0, "late ");
  t.deepEqual(meet(), value.toSpliced(5, 1));
  t.deepEqual(ids, all.toSpliced(5, 1));
  t.deepEqual(follow([...all], ann.diff(start, ann.version())), ids);
  t.deepEqual(ann.at(moved), ["5", ...value.toSpliced(5, 1)]);
  const fresh = createDocument(titles, { replica: "dan" });
  const loaded = followed(fresh);
  fresh.apply(ann.encode());
  t.deepEqual([loaded, fresh.root.length, fresh.value()], [ids, 39, ann.value()]);
  fresh.root.remove(0);
  t.deepEqual(loaded, ids.slice(1));
});

test("two sortings of a long list show each item once, also after history was discarded", (t) => {
  const value = Array.from({ length: 100 }, (_, at) => `${at}`);
  const {
    all: [ann, bob],
    send,
    meet,
  } = team([]);
  const ids = followed(bob);
  ann.assign(value);
  meet();
  const expected = ids.toReversed();
  for (const one of [ann, bob]) one.assign(value.toReversed());
  t.deepEqual([meet(), ids], [value.toReversed(), expected]);
  const archive = ann.forgetForAll();
  ann.root.remove(0);
  bob.root.move(1, 99);
  bob.apply(archive);
  send(ann, bob);
  send(bob, ann);
  const final = (all) => [...all.slice(2), all[1]];
  t.deepEqual(
    [decodeDocument(titles, ann.encode(), { replica: "dan" }).value(), ids],
    [final(value.toReversed()), final(expected)],
  );
});

test("undoing a move keeps the item, although its creator has undone and redone its creation", (t) => {
  const {
    all: [ann, bob],
    meet,
  } = team(["a"]);
  const undos = [ann, bob].map((one) => one.trackUndo());
  bob.assign(["a", "b"]);
  meet();
  ann.root.move(1, 0);
  meet();
  undos[1].undo();
  t.deepEqual(meet(), ["a"]);
  undos[1].redo();
  t.deepEqual(meet(), ["b", "a"]);
  undos[0].undo();
  t.deepEqual(meet(), ["a", "b"]);
});

test("undoing a removal restores an item that its creator has moved and a third user has removed", (t) => {
  const {
    all: [ann, bob, cid],
    send,
    meet,
  } = team([..."ab"]);
  const undo = bob.trackUndo();
  bob.root.remove(1);
  ann.root.move(1, 0);
  send(ann, cid);
  cid.root.remove(0);
  meet();
  undo.undo();
  t.deepEqual(meet(), [..."ab"]);
});
