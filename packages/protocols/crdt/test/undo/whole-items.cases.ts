// One user's undo leaves no half item and doubles nothing, under both rules.
import assert from "node:assert/strict";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { createDocument, schema, textIn } from "../support/crdt-exact-ids.ts";

const { map, listOf, list, movableList, record, removeWinsRecord, lwwRegister, counter, text, richText } =
  schema;
const card = map({
  id: lwwRegister(),
  body: richText(),
  count: counter(),
  steps: listOf(text()),
  note: lwwRegister(),
});
const cardOf = (id) => ({
  id,
  body: [{ insert: id, attributes: { bold: true } }],
  count: 5,
  steps: [id, "call"],
  note: undefined,
});

function pair(type, value, options = {}, documentOptions = {}) {
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(type, { replica, ...documentOptions }));
  const sync = () => {
    ann.apply(bob.updateSince(ann.version()));
    bob.apply(ann.updateSince(bob.version()));
  };
  const byBob = (edit) => {
    sync();
    bob.transact(edit);
    sync();
  };
  byBob(() => bob.assign(value));
  return { ann, bob, sync, byBob, undo: ann.trackUndo(options) };
}

const board = map({ a: listOf(card), b: listOf(card), keyed: removeWinsRecord(card), ids: movableList() });
const cardsOf = ({ a, b, keyed }) => [...a, ...b, ...Object.values(keyed)];
const places = ({ a, b, keyed, ids }) => [
  ...[a, b].flatMap((all) => [...all].map((view, at) => ({ view, remove: () => all.remove(at) }))),
  ...keyed.keys().map((key) => ({
    view: keyed.at(key),
    remove() {
      keyed.delete(key);
      ids.remove(ids.toArray().indexOf(key));
    },
  })),
];

for (const removesInserted of [false, true])
  test(`random undos leave each item whole and single, with removesInserted: ${removesInserted}`, async (t) => {
    const verbs = fc.constantFrom(
      ..."add move drag remove note note bobMoves undo undo undo redo".split(" "),
    );
    const scripts = fc.array(fc.tuple(verbs, fc.nat(5), fc.nat(2)), { minLength: 8, maxLength: 20 });
    let hiddenNotes = 0;
    const run = (script) => {
      const { ann, bob, byBob, sync, undo } = pair(
        board,
        { a: [cardOf("first")], b: [], keyed: {}, ids: [] },
        { removesInserted },
      );
      let next = 100;
      const put = (who, value, to) => {
        const [name, key] = [["a", "b"][to], `k${next++}`];
        if (name) who.root[name].insert(0);
        else who.root.ids.push(key);
        who.assignAt(name ? [name, 0] : ["keyed", key], value);
      };
      for (const [verb, pick, to] of script) {
        const before = cardsOf(ann.value());
        const at = pick % before.length;
        const move = (who) => {
          places(who.root)
            .find(({ view }) => view.id.value === before[at].id)
            .remove();
          put(who, before[at], to);
        };
        undo.beginStep();
        if (verb === "undo" || verb === "redo") undo[verb]();
        else if (verb === "add" || before.length === 0) put(ann, cardOf(`c${next++}`), to);
        else if (verb === "remove") places(ann.root)[at].remove();
        else if (verb === "note") byBob((root) => places(root)[at].view.note.set(next++));
        else if (verb === "bobMoves") byBob(() => move(bob));
        else for (const _ of verb === "drag" ? [1, 2] : [1]) move(ann);
        sync();
        const value = bob.value();
        const after = cardsOf(value);
        assert.deepEqual(ann.value(), value);
        assert.deepEqual(value.ids.toSorted(), Object.keys(value.keyed));
        assert.equal(new Set(after.map(({ id }) => id)).size, after.length);
        for (const one of after) assert.deepEqual({ ...one, note: undefined }, cardOf(one.id));
        if (verb !== "undo" || before.every(({ note }) => !note || after.some((one) => one.note === note)))
          continue;
        assert(removesInserted, "the undo has hidden a note");
        hiddenNotes++;
      }
    };
    const examples = ["add", "move"].map((verb) => [
      [verb, "note", "undo", "redo"].map((one) => [one, 0, 0]),
    ]);
    await fc.assert(fc.property(scripts, run), { numRuns: depth(40), examples });
    t.is(hiddenNotes > 0, removesInserted);
  });

test("undo reverts the rest of a step whose move stays, even if the move has edited the item", (t) => {
  const [a, b, c, d, e] = [..."abcde"].map(cardOf);
  const { ann, byBob, undo } = pair(map({ from: listOf(card), to: listOf(card) }), {
    from: [a, b, c],
    to: [],
  });
  ann.assign({ from: [], to: [{ ...a, count: 6 }, b, d, e] });
  byBob(({ to }) => [0, 2].map((at) => to.at(at).note.set(1)));
  const last = ann.value();
  for (const _ of [1, 2]) {
    undo.undo();
    t.deepEqual(ann.value(), { from: [b, c], to: [last.to[0], last.to[2]] });
    undo.redo();
    t.deepEqual(ann.value(), last);
  }
});

test("a move stays if another user has edited the item or moved it on, and is reverted otherwise", (t) => {
  const one = cardOf("x");
  const lists = [
    { a: [1], b: [] },
    { a: [], b: [1] },
  ];
  for (const [type, first, moved, edit] of [
    [record(card), { a: one }, { b: one }, (root) => root.at("b").steps.at(0).insert(0, "!")],
    [
      record(listOf(card)),
      { a: [one] },
      { a: [], b: [one] },
      (root) => root.at("b").at(0).body.insert(0, "!"),
    ],
    [record(movableList()), ...lists, (root) => root.at("b").set(0, 2)],
    [record(list()), ...lists, (root) => [root.at("b").remove(0), root.at("c").push(1)]],
  ])
    for (const isEdited of [true, false]) {
      const { ann, byBob, undo } = pair(type, first);
      ann.assign(moved);
      if (isEdited) byBob(edit);
      const expected = isEdited ? ann.value() : first;
      undo.undo();
      t.deepEqual(ann.value(), expected);
    }
});

test("undoing a deletion counts each addition once", (t) => {
  for (const detour of ["none", "added again", "restored by Bob"]) {
    const { ann, bob, sync, undo } = pair(removeWinsRecord(card), { k: cardOf("x") });
    bob.root.at("k").count.add(1);
    ann.root.delete("k");
    if (detour === "restored by Bob") {
      const bobUndo = bob.trackUndo();
      bob.root.delete("k");
      bobUndo.undo();
    }
    sync();
    if (detour === "added again") ann.root.add("k");
    for (const _ of [1, 2]) {
      while (undo.undo());
      t.deepEqual(ann.value(), { k: { ...cardOf("x"), count: 6 } }, detour);
      undo.redo();
    }
  }
});

test("an editor can choose removesInserted, and a later trackUndo keeps it", (t) => {
  const { ann, byBob } = pair(map({ title: text(), rows: movableList() }), { title: "", rows: [] });
  textIn(ann, ann.root.title).trackUndo({ removesInserted: true });
  ann.root.rows.push(1);
  byBob(({ rows }) => rows.set(0, 2));
  ann.trackUndo().undo();
  t.deepEqual(ann.value().rows, []);
  t.throws(() => ann.trackUndo({ removesInserted: "yes" }), { code: "CRDT_INVALID_ARGUMENT" });
});

test("undoing a step that adds a nested key and deletes the outer one leaves no key", (t) => {
  const { ann, undo } = pair(record(record(counter())), {});
  ann.transact((root) => {
    root.at("outer").add("inner").add(1);
    root.delete("outer");
  });
  undo.undo();
  t.deepEqual(ann.value(), {});
});

test("undo restores what only resembles an item that stays", (t) => {
  const task = map({ title: lwwRegister(), day: lwwRegister() });
  const [rent, milk] = ["rent", "milk"].map((title) => ({ title, day: 1 }));
  const tasks = removeWinsRecord(task);
  for (const [from, to, old, fresh, path] of [
    [listOf(task), listOf(task), [rent], [milk], [0, "day"]],
    [tasks, tasks, { k: rent }, { k: milk }, ["k", "day"]],
    [record(counter()), record(counter()), { apples: 1 }, { pears: 1 }, ["pears"]],
    [list(), tasks, [3], { 3: milk }, ["3", "day"]],
  ]) {
    const { ann, bob, byBob, undo } = pair(map({ from, to }), { from: old, to: fresh.constructor() });
    ann.assign({ from: old.constructor(), to: fresh });
    byBob(() => bob.assignAt(["to", ...path], 2));
    undo.undo();
    t.deepEqual(ann.value().from, old);
  }
});

test("undo reverts independent values under a new key of a plain record", (t) => {
  const { ann, byBob, undo } = pair(record(map({ up: counter(), down: counter() })), {});
  ann.transact((root) => root.add("post").up.add(1));
  byBob((root) => root.at("post").down.add(1));
  undo.undo();
  t.deepEqual(ann.value(), { post: { up: 0, down: 1 } });
});

test("listeners that delete an absent element come to rest, and add no undo step or key", (t) => {
  const first = { title: "", rights: { k: [] } };
  const { ann, bob, sync, undo } = pair(
    map({ title: text(), rights: record(schema.removeWinsSet()) }),
    first,
  );
  for (const one of [ann, bob])
    for (const key of ["k", "missing"]) one.onChange(() => one.root.rights.at(key).delete("guest"));
  ann.root.title.insert(0, "a");
  sync();
  t.deepEqual(ann.version(), bob.version());
  undo.undo();
  t.deepEqual(ann.value(), first);
  ann.root.rights.at("k").add("guest");
  t.deepEqual(ann.value().rights, { k: [] });
});

/** An item in each kind of collection, with the function that deletes it. */
const shelves = [
  [record(card), { k: cardOf("x") }, (root) => root.delete("k")],
  [removeWinsRecord(card), { k: cardOf("x") }, (root) => root.delete("k")],
  [listOf(card), [cardOf("x")], (root) => root.remove(0)],
  [record(record(text())), { k: { note: "x" } }, (root) => root.delete("k")],
  [
    map({ cards: record(card), ids: movableList() }),
    { cards: { k: cardOf("x") }, ids: ["k"] },
    ({ cards, ids }) => [cards.delete("k"), ids.remove(0)],
  ],
];

test("an item that its writer and another user have deleted returns whole and once", (t) => {
  // With room for one byte, the history does not know who has deleted a key.
  for (const [type, value, remove] of shelves)
    for (const first of [0, 1])
      for (const historyBytesMax of [1, 1_000_000]) {
        const { ann, bob, sync, undo } = pair(type, value, {}, { historyBytesMax });
        const undos = [undo, bob.trackUndo()];
        for (const one of [ann, bob]) one.transact(remove);
        for (const at of [first, 1 - first]) {
          sync();
          undos[at].undo();
          sync();
          t.deepEqual(bob.value(), value, `${remove} ${first} ${historyBytesMax}`);
        }
      }
});

test("an item returns whole although the other deleter has not seen all of it", (t) => {
  const { ann, bob, sync, undo } = pair(record(text()), { k: "a" });
  ann.root.at("k").insert(1, "b");
  for (const { root } of [ann, bob]) root.delete("k");
  sync();
  undo.undo();
  t.deepEqual(ann.value(), { k: "ab" });
});

test("if only one user has deleted a key, undo keeps the other's edits and restores the rest", (t) => {
  const [texts, counts] = [record(text()), record(map({ n: counter(), note: text() }))];
  const columns = (ids) => map({ cards: texts, todo: ids, done: ids });
  const at = (todo, done) => ({ cards: { j: "y", k: "x" }, todo, done });
  const drop = (root) => root.delete("k");
  const dropCard = ({ cards, todo }) => [cards.delete("k"), todo.remove(0)];
  const dropFirst = (root) => root.remove(0);
  const items = map({ todo: listOf(text()), done: listOf(text()) });
  // Ann deletes, while Bob assigns the value that must result.
  for (const [type, value, remove, edited] of [
    [columns(list()), at(["k"], []), dropCard, at([], ["k"])],
    [columns(movableList()), at(["k"], []), dropCard, at([], ["k"])],
    [columns(list()), at(["k", "j"], []), dropCard, at(["j", "k"], [])],
    [items, { todo: ["x"], done: [] }, ({ todo }) => todo.remove(0), { todo: [], done: ["x"] }],
    [texts, { k: "Long minutes" }, drop, { k: "Short" }],
    [texts, { k: "Long minutes" }, drop, { k: "" }],
    [texts, { k: "Meet at 3" }, drop, { k: "Meet at 4" }],
    [removeWinsRecord(text()), { k: "Meet at 3" }, drop, { k: "Meet at 4" }],
    [listOf(text()), ["Meet at 3"], dropFirst, ["Meet at 4"]],
    [record(list()), { k: ["ann", "eve"] }, drop, { k: ["ann"] }],
    [record(listOf(text())), { k: ["eve"] }, drop, { k: [] }],
  ]) {
    const { ann, bob, sync, undo } = pair(type, value);
    ann.transact(remove);
    bob.assign(edited);
    sync();
    undo.undo();
    t.deepEqual(ann.value(), edited);
  }
  // Ann deletes, and Bob writes under the key after he has received that.
  for (const [type, value, write, expected] of [
    [texts, "old", (root) => root.at("k").insert(0, "!"), "!old"],
    [record(list()), [1, 2], (root) => root.at("k").insert(0, 3), [3, 1, 2]],
    [record(counter()), 1, (root) => root.add("k").add(1), 2],
    [record(counter()), 2, (root) => [root.at("k").add(1), root.at("k").add(1)], 4],
    [counts, { n: 1, note: "a" }, (root) => root.add("k").n.add(1), { n: 2, note: "a" }],
  ]) {
    const { ann, byBob, undo } = pair(type, { k: value });
    ann.transact(drop);
    byBob(write);
    undo.undo();
    t.deepEqual(ann.value(), { k: expected });
  }
});

test("a key that two users have deleted does not affect the step's other keys", (t) => {
  const type = map({ cards: record(map({ n: counter(), note: text() })), ids: list() });
  const cards = { j: { n: 1, note: "y" }, k: { n: 10, note: "x" } };
  const { ann, bob, byBob, undo } = pair(type, { cards, ids: ["j", "k"] });
  ann.assign({ cards: {}, ids: [] });
  bob.assign({ cards: { k: cards.k }, ids: [] });
  byBob((root) => root.cards.add("k").n.add(2));
  undo.undo();
  t.deepEqual(ann.value(), { cards: { ...cards, k: { n: 12, note: "x" } }, ids: ["j"] });
});

test("a redo does not double an item that another user has restored", (t) => {
  for (const [type, value, remove] of shelves) {
    const { ann, bob, sync, undo } = pair(type, createDocument(type, { replica: "eve" }).value());
    const bobUndo = bob.trackUndo();
    bob.assign(value);
    sync();
    ann.transact(remove);
    bobUndo.undo();
    sync();
    undo.undo();
    sync();
    bobUndo.redo();
    t.deepEqual(bob.value(), value, `${remove}`);
  }
});

test("a second undo doubles nothing under a key that a nested add has created", (t) => {
  const { ann, bob, byBob, sync, undo } = pair(record(map({ tags: record(counter()), note: text() })), {});
  byBob((root) => [root.at("k").tags.add("urgent"), root.at("k").note.insert(0, "x")]);
  const undos = [undo, bob.trackUndo()];
  for (const { root } of [ann, bob]) root.delete("k");
  for (const one of undos) {
    sync();
    one.undo();
  }
  t.deepEqual(bob.value(), { k: { tags: { urgent: 0 }, note: "x" } });
});

test("in a plain record, undo and redo restore a text next to what another user has typed", (t) => {
  const { ann, bob, byBob, sync, undo } = pair(record(text()), { old: "a" });
  ann.root.delete("old");
  bob.root.at("old").insert(1, "b");
  sync();
  undo.undo();
  ann.root.at("new").insert(0, "c");
  undo.undo();
  byBob((root) => root.at("new").insert(0, "c"));
  undo.redo();
  t.deepEqual(ann.value(), { old: "ab", new: "cc" });
});

test("undoing or redoing a deletion does not decode the unrelated changes of others", (t) => {
  const tasks = map({ listed: listOf(card), keyed: removeWinsRecord(card), x: lwwRegister() });
  const value = { listed: [cardOf("a"), cardOf("b")], keyed: { k: cardOf("k") }, x: 0 };
  const remove = ({ keyed, listed }) => [keyed.delete("k"), listed.remove(0)];
  const concurrently = {
    nothing() {},
    "an edit of the same list": ({ listed }) => listed.remove(1),
    "typing in the card": ({ keyed }) => keyed.at("k").body.insert(0, "x"),
    "the same deletion": remove,
  };
  for (const [name, edit] of Object.entries(concurrently)) {
    const { ann, bob, sync, byBob, undo } = pair(tasks, value);
    ann.transact(remove);
    bob.transact(edit);
    sync();
    if (name === "nothing") byBob(() => bob.assignAt(["keyed", "k"], cardOf("k")));
    const from = bob.version().seen.get("bob");
    for (let x = 1; x <= 5; x++) byBob((root) => root.x.set(x));
    const drags = DocumentReplica.stateOf(ann).history.since("bob", from);
    t.is(drags.length, 5);
    for (const { delta } of drags) delta.deltasIn = () => assert.fail(`A drag was decoded after ${name}.`);
    t.true(undo.undo());
    t.deepEqual(ann.value().listed[0], cardOf("a"), name);
    t.true(undo.redo() && undo.undo());
  }
});
