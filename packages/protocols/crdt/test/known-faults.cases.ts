import test from "ava";
import {
  causalCounter,
  copy,
  createDeltaSync,
  createDocument,
  createList,
  createMovableList,
  createText,
  decode,
  decodeDocument,
  decodeText,
  enableWinsFlag,
  encode,
  json,
  type Lattice,
  movableTree,
  orMap,
  orSet,
  schema,
  text,
} from "./support/crdt-exact-ids.ts";
import { resealed } from "./support/mutations.ts";
import { backAndForth } from "./support/undo-rounds.ts";

// Faults of other libraries, each with the shortest history that shows it.

const set = orSet(text);

const refused = /^The (bytes are|update is) invalid/;

function merged<State>(type: Lattice<State>, ...states: State[]): State {
  const all = type.bottom();
  for (const state of states) type.merge(all, state);
  return all;
}

test("Riak 82: an element removed everywhere does not come back by a third replica", (t) => {
  const [a, b] = [set.bottom(), set.bottom()];
  set.add(a, "a", "x");
  set.add(b, "b", "x");
  const c = copy(set, a);
  set.remove(a, "x");
  set.merge(a, b);
  set.remove(b, "x");
  const result = merged(set, b, merged(set, a, c));
  t.deepEqual(set.values(result), []);
});

test("Riak 78: an element removed after its state was sent stays removed", (t) => {
  const [a, b] = [set.bottom(), set.bottom()];
  set.add(a, "a", "foo");
  set.add(a, "a", "bar");
  set.add(b, "b", "baz");
  const c = merged(set, a, b);
  set.remove(a, "bar");
  t.deepEqual(set.values(merged(set, a, c)).sort(), ["baz", "foo"]);
});

test("Riak 92 and 93: removing a key resets only what was seen under it", (t) => {
  const map = orMap(text, set);
  const a = map.bottom();
  map.update(a, "key", (value) => set.add(value, "a", "X"));
  const b = copy(map, a);
  map.remove(a, "key");
  map.update(a, "key", (value) => set.add(value, "a", "Y"));
  map.update(b, "key", (value) => set.add(value, "b", "Z"));
  t.deepEqual(set.values(map.get(merged(map, a, b), "key")).sort(), ["Y", "Z"]);
});

test("Riak 98: a counter in a map starts at zero when its key is removed and added again", (t) => {
  const map = orMap(text, causalCounter);
  const a = map.bottom();
  map.update(a, "votes", (votes) => causalCounter.add(votes, "a", 5));
  const b = copy(map, a);
  map.remove(a, "votes");
  map.update(a, "votes", (votes) => causalCounter.add(votes, "a", 1));
  map.merge(b, a);
  t.is(causalCounter.value(map.get(b, "votes")), 1);
});

test("Riak 113: a removal that arrives before the addition it removes is not lost", (t) => {
  const map = orMap(text, set);
  const a = map.bottom();
  const addition = map.update(a, "key", (value) => set.add(value, "a", "x"));
  const other = map.update(a, "other", (value) => set.add(value, "a", "y"));
  const removal = map.remove(a, "key");
  const b = map.bottom();
  for (const delta of [removal, other, map.remove(copy(map, a), "other"), addition]) map.merge(b, delta);
  t.deepEqual(map.keys(b), []);
});

test("Riak 82, for flags: a flag disabled everywhere is not enabled by a third replica", (t) => {
  const [a, b] = [enableWinsFlag.bottom(), enableWinsFlag.bottom()];
  enableWinsFlag.enable(a, "a");
  enableWinsFlag.enable(b, "b");
  const c = copy(enableWinsFlag, a);
  enableWinsFlag.disable(a, "a");
  enableWinsFlag.merge(a, b);
  enableWinsFlag.disable(b, "b");
  t.false(enableWinsFlag.value(merged(enableWinsFlag, b, merged(enableWinsFlag, a, c))));
});

test("Riak 82, for maps: a key removed everywhere does not come back by a third replica", (t) => {
  const map = orMap(text, causalCounter);
  const [a, b] = [map.bottom(), map.bottom()];
  map.update(a, "x", (votes) => causalCounter.add(votes, "a", 1));
  map.update(b, "x", (votes) => causalCounter.add(votes, "b", 1));
  const c = copy(map, a);
  map.remove(a, "x");
  map.merge(a, b);
  map.remove(b, "x");
  t.deepEqual(map.keys(merged(map, b, merged(map, a, c))), []);
});

test("a removal adds no event, or a concurrent addition would seem to have been seen", (t) => {
  const a = set.bottom();
  set.add(a, "a", "x");
  const before = copy(set, a).context;
  set.remove(a, "x");
  t.is(a.context.compare(before), "equal");
});

test("Yjs 240 and 241: an undo between edits at cached positions leaves no stale position", (t) => {
  const document = createText({ replica: "a" });
  const undo = document.trackUndo();
  document.insert(0, "0123456789".repeat(40));
  let plain = document.toString();
  for (let i = 0; i < 200; i++) {
    const at = (i * 37) % (plain.length - 10);
    document.insert(at, "x");
    document.remove(at + 3, 2);
    t.true(undo.undo() && undo.undo());
    t.is(document.toString(), plain);
    document.insert(at + 1, "y");
    plain = `${plain.slice(0, at + 1)}y${plain.slice(at + 1)}`;
    t.is(document.toString(), plain);
  }
});

test("Yjs 736: undo and redo neither lose nor duplicate another writer's changes inside the text", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  const undo = a.trackUndo();
  a.insert(0, "one two three");
  b.apply(a.takeUpdate()!);
  a.remove(4, 4);
  b.apply(a.takeUpdate()!);
  b.insert(4, "2 ");
  a.apply(b.takeUpdate()!);
  for (let round = 0; round < 3; round++) {
    undo.undo();
    t.true(["one two 2 three", "one 2 two three"].includes(a.toString()));
    undo.redo();
    t.is(a.toString(), "one 2 three");
  }
  b.apply(a.takeUpdate()!);
  t.is(b.toString(), a.toString());
});

test("Yjs 741: removed map entries leave nothing behind", (t) => {
  const map = orMap(text, causalCounter);
  const state = map.bottom();
  const sync = createDeltaSync(map, { incarnation: 1, deltasMax: 16 }, state);
  for (let n = 0; n < 5_000; n++) {
    sync.change(() => map.update(state, `key ${n}`, (votes) => causalCounter.add(votes, "a", 1)));
    sync.change(() => map.remove(state, `key ${n}`));
  }
  t.is(state.store.size, 0);
  t.true(encode(map, state).length < 50);
  t.true(sync.buffered <= 16);
});

test("Yjs 479: arbitrary bytes are rejected immediately", (t) => {
  const document = createText({ replica: "a" });
  for (const garbage of ["garbagedoc", "", "x", "x".repeat(10_000)]) {
    const bytes = new TextEncoder().encode(garbage);
    t.throws(() => document.apply(bytes), { code: "CRDT_CORRUPT_BYTES" });
    t.throws(() => document.apply(resealed(Uint8Array.of(...bytes, 0, 0, 0, 0), [])), { message: refused });
    t.throws(() => decodeText(bytes, { replica: "b" }), { code: "CRDT_CORRUPT_BYTES" });
  }
  t.is(document.toString(), "");
});

test("Yjs 405: a waiting update reports what is missing, and its size is limited", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b", pendingBytesMax: 64 })];
  a.insert(0, "one ");
  a.takeUpdate();
  a.insert(4, "two");
  const second = a.takeUpdate()!;
  t.deepEqual(b.apply(second), { applied: 0, held: 1, missing: [{ replica: "a", from: 0, to: 4 }] });
  t.is(b.pendingBytes, second.length);
  a.insert(7, "three".repeat(20));
  t.throws(() => b.apply(a.takeUpdate()!), { code: "CRDT_PENDING_FULL" });
  b.apply(a.updateSince(b.version()));
  t.is(b.toString(), a.toString());
  t.is(b.pendingBytes, 0);
});

test("Automerge 906: the cost of a run of edits does not grow with the document", (t) => {
  const sizes = [1_000, 2_000, 4_000].map((count) => {
    const document = createText({ replica: "a" });
    for (let n = 0; n < count; n++) document.insert(n % 2 ? 0 : document.length, "x");
    return document.encode().length / count;
  });
  t.true(Math.max(...sizes) < 1.2 * Math.min(...sizes), `${sizes}`);
});

test("Automerge classic 34: an insertion stays at its position, whatever the writer's id", (t) => {
  for (const [first, second] of [
    ["a", "b"],
    ["b", "a"],
  ] as const) {
    const [one, two] = [createList(json, { replica: first }), createList(json, { replica: second })];
    one.push("four");
    two.apply(one.takeUpdate()!);
    two.insert(0, "three");
    one.apply(two.takeUpdate()!);
    one.insert(0, "two");
    two.apply(one.takeUpdate()!);
    two.insert(0, "one");
    one.apply(two.takeUpdate()!);
    for (const list of [one, two]) t.deepEqual(list.toArray(), ["one", "two", "three", "four"]);
  }
});

test("Automerge 658: text with emoji uses JavaScript's indexes", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  let plain = "🇬🇧👨‍👩‍👧 family 😀";
  a.insert(0, plain);
  a.insert(plain.indexOf("family"), "our ");
  plain = plain.replace("family", "our family");
  t.is(a.toString(), plain);
  a.remove(plain.indexOf("😀"), 2);
  b.apply(a.takeUpdate()!);
  t.is(b.toString(), plain.replace("😀", ""));
  t.is(b.length, plain.length - 2);
});

test("Loro 1068: a document works normally after rejecting an update", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  a.insert(0, "fine");
  const update = a.takeUpdate()!;
  for (let at = 0; at < 8; at++)
    t.throws(() => b.apply(resealed(update, [[at, 0xee, "set"]])), { message: refused }, `byte ${at}`);
  b.insert(0, "still ");
  b.apply(update);
  a.apply(b.takeUpdate()!);
  t.is(a.toString(), b.toString());
});

test("Loro 1088: an imported tree can be read", (t) => {
  const tree = movableTree.bottom();
  movableTree.move(tree, "a", "folder", "");
  movableTree.move(tree, "a", "file", "folder");
  movableTree.remove(tree, "b", "folder");
  movableTree.move(tree, "c", "file", "");
  const copied = decode(movableTree, encode(movableTree, tree));
  for (const node of ["", "folder", "file", "nowhere"]) {
    t.deepEqual(movableTree.children(copied, node), movableTree.children(tree, node));
    t.is(movableTree.has(copied, node), movableTree.has(tree, node));
  }
});

test("Loro 181: a replica that starts from the snapshot of an empty document can write and send updates", (t) => {
  const shape = schema.map({ note: schema.text() });
  const nothing = createDocument(shape, { replica: "a" });
  const starts = [
    () => decodeDocument(shape, nothing.encode(), { replica: "b" }),
    () => {
      const document = createDocument(shape, { replica: "b" });
      document.apply(nothing.updateSince(document.version()));
      return document;
    },
  ];
  for (const start of starts) {
    const document = start();
    document.root.note.insert(0, "hello");
    const [one, two] = ["c", "d"].map((replica) => createDocument(shape, { replica }));
    one!.apply(document.updateSince(one!.version()));
    two!.apply(document.takeUpdate()!);
    for (const other of [one!, two!, decodeDocument(shape, document.encode(), { replica: "e" })])
      t.is(other.root.note.toString(), "hello");
  }
  const plain = decodeText(createText({ replica: "a" }).encode(), { replica: "b" });
  plain.insert(0, "hello");
  const other = createText({ replica: "c" });
  other.apply(plain.updateSince(other.version()));
  t.is(other.toString(), "hello");
});

test("Loro 1046: an item is removed while another replica sets and moves it in separate updates", (t) => {
  const updatesOf = (replica: string, start: Uint8Array) => {
    const list = createMovableList(json, { replica });
    list.apply(start);
    return list;
  };
  const first = createMovableList(json, { replica: "a" });
  first.push("x", "y", "z");
  const start = first.takeUpdate()!;
  const [remover, mover] = [updatesOf("b", start), updatesOf("c", start)];
  remover.remove(0);
  mover.set(0, "new");
  const edit = mover.takeUpdate()!;
  mover.move(0, 2);
  const updates = [remover.takeUpdate()!, edit, mover.takeUpdate()!];
  const ends = new Set<string>();
  for (const order of [
    [0, 1, 2],
    [1, 0, 2],
    [1, 2, 0],
    [2, 1, 0],
    [0, 2, 1],
    [2, 0, 1],
  ]) {
    const list = updatesOf("d", start);
    for (const at of order) list.apply(updates[at]!);
    t.is(list.pendingBytes, 0);
    ends.add(JSON.stringify(list.toArray()));
  }
  t.is(ends.size, 1);
});

// No details of yrs 349 could be found. The issues reported and fixed around it, 345 (by 348), 371 and 380,
// are of one kind: undo and redo restore nested values incorrectly.

test("yrs 345: undo and redo restore lists that were replaced under one key", (t) => {
  const document = createDocument(
    schema.record(schema.map({ a: schema.list<string>(), b: schema.list<string>() })),
    { replica: "a" },
  );
  const undo = document.trackUndo();
  const states = [document.value()];
  for (const [list, index, value] of [
    ["a", 0, "a1"],
    ["b", 0, "b1"],
    ["b", 1, "b2"],
    ["a", 1, "a3"],
    ["a", 2, "a4"],
    ["a", 3, "a5"],
  ] as const) {
    document.root.at("s1")[list].insert(index, value);
    states.push(document.value());
  }
  backAndForth(t, undo, states, () => document.value());
});

test("yrs 371: undo and redo restore values of a nested map that were set, removed and set again", (t) => {
  const { map, listOf, lwwRegister } = schema;
  const document = createDocument(
    listOf(map({ size: lwwRegister<number>(), done: lwwRegister<boolean>() })),
    {
      replica: "a",
    },
  );
  const second = document.root.push();
  second.size.set(8);
  second.done.set(true);
  const undo = document.trackUndo();
  const states = [document.value()];
  const steps = [
    () => {
      const first = document.root.insert(0);
      first.size.set(8);
      first.done.set(false);
      second.size.set(13);
      second.done.clear();
    },
    () => second.done.set(false),
    () => second.done.set(true),
    () => document.root.remove(0),
    () => second.size.set(1),
  ];
  for (const step of steps) {
    document.transact(step);
    states.push(document.value());
  }
  backAndForth(t, undo, states, () => document.value());
});

test("yrs 380: undoing changes in nested lists leaves no extra element", (t) => {
  const { map, listOf, list } = schema;
  const document = createDocument(listOf(map({ rows: listOf(map({ cells: list<number>() })) })), {
    replica: "a",
  });
  const { cells } = document.root.push().rows.push();
  cells.push(232_291_652, -30);
  const undo = document.trackUndo();
  const states = [document.value()];
  const steps = [
    () => {
      cells.remove(1);
      cells.insert(1, -5);
    },
    () => {
      const row = document.root.insert(0).rows.push();
      row.cells.push(1, 2);
      cells.remove(0);
    },
    () => document.root.remove(1),
    () => document.root.at(0)!.rows.push().cells.push(9),
    () => document.root.remove(0),
  ];
  for (const step of steps) {
    document.transact(step);
    states.push(document.value());
  }
  backAndForth(t, undo, states, () => document.value());
});

test("yrs 268: joined updates neither lose nor duplicate anything", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  for (const word of ["aaa", "aaa"]) a.insert(0, word);
  b.insert(0, "bb");
  b.insert(2, "b");
  b.insert(2, "bbb");
  const joined = createText({ replica: "c" });
  for (const update of [a, b, a].map((text) => text.updateSince(new Map()))) joined.apply(update);
  const [fresh, step] = [createText({ replica: "d" }), createText({ replica: "e" })];
  fresh.apply(joined.updateSince(new Map()));
  step.apply(b.takeUpdate()!);
  step.apply(joined.updateSince(step.version()));
  for (const text of [fresh, step]) {
    t.is(text.length, 12);
    t.is(text.toString(), joined.toString());
  }
});

test("yrs 413, Yjs 461 and 591: reordered updates of a map neither lose a key nor remove one temporarily", (t) => {
  const shape = schema.record(schema.map({ value: schema.lwwRegister<number>() }));
  const writer = createDocument(shape, { replica: "a" });
  const updates: Uint8Array[] = [];
  for (const [key, value] of [
    ["x", 0],
    ["y", 0],
    ["x", 100],
    ["y", 200],
  ] as const) {
    writer.root.at(key).value.set(value);
    updates.push(writer.takeUpdate()!);
  }
  const behind = createDocument(shape, { replica: "b" });
  for (const at of [0, 1]) behind.apply(updates[at]!);
  const before = behind.value();
  behind.apply(updates[3]!);
  t.deepEqual(behind.value(), before, "held, and nothing of what was there is gone");
  behind.apply(updates[2]!);
  t.deepEqual(behind.value(), writer.value());
  const reversed = createDocument(shape, { replica: "c" });
  for (const update of updates.toReversed()) reversed.apply(update);
  t.deepEqual(reversed.value(), { x: { value: 100 }, y: { value: 200 } });
});

test("y-octo 53: text typed next to removed text has the same position everywhere", (t) => {
  const [a, b, c] = ["a", "b", "c"].map((replica) => createText({ replica }));
  a!.insert(0, "a");
  b!.apply(a!.updateSince(b!.version()));
  b!.insert(1, "b");
  a!.insert(1, "c");
  a!.remove(0, 1);
  c!.apply(a!.updateSince(c!.version()));
  c!.insert(0, "d");
  c!.apply(b!.updateSince(c!.version()));
  b!.apply(c!.updateSince(b!.version()));
  t.is(b!.toString(), c!.toString());
  t.is(b!.length, 3);
});

test("yrs 386 and 415: empty parts and huge lengths in an update are rejected cheaply", (t) => {
  const writer = createText({ replica: "a" });
  writer.insert(0, "some text");
  writer.remove(2, 3);
  const update = writer.updateSince(new Map());
  for (let at = 0; at < update.length - 4; at++)
    for (const value of [0, 0x7f, 0xff]) {
      const reader = createText({ replica: "b" });
      try {
        reader.apply(resealed(update, [[at, value, "set"]]));
      } catch (error) {
        t.regex((error as Error).message, refused);
        t.is(reader.toString(), "");
        t.is(reader.pendingBytes, 0);
      }
    }
});

test("Yjs 402: text whose writer undid it is not restored by another replica's undo", (t) => {
  const shape = schema.map({
    list: schema.list<string>(),
    cards: schema.movableList<string>(),
    text: schema.text(),
  });
  const [a, b] = ["a", "b"].map((replica) => createDocument(shape, { replica }));
  const [undoA, undoB] = [a!.trackUndo(), b!.trackUndo()];
  const learn = (to: typeof a, from: typeof a): unknown => to!.apply(from!.updateSince(to!.version()));
  a!.transact(({ list, cards, text: own }) => {
    list.push("x", "y");
    cards.push("x", "y");
    own.insert(0, "xy😀z");
  });
  learn(b, a);
  b!.transact(({ list, cards, text: theirs }) => {
    list.remove(0, 2);
    cards.remove(0, 2);
    theirs.remove(0, 5);
  });
  learn(a, b);
  undoA.undo();
  learn(b, a);
  undoB.undo();
  learn(a, b);
  t.deepEqual(b!.value(), { list: [], cards: [], text: "" });
  t.deepEqual(a!.encode(), b!.encode());
  // Redo restores what still exists: nothing that the other replica has removed, and nothing twice.
  undoB.redo();
  undoA.redo();
  learn(a, b);
  learn(b, a);
  t.deepEqual(a!.value(), b!.value());
});

test("Yjs 402: text removed by two replicas is restored once if both undo and one of them wrote it", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  a.insert(0, "0123456789");
  b.apply(a.takeUpdate()!);
  const [undoA, undoB] = [a.trackUndo(), b.trackUndo()];
  a.remove(4, 2);
  b.remove(2, 6);
  a.apply(b.takeUpdate()!);
  b.apply(a.takeUpdate()!);
  undoA.undo();
  undoB.undo();
  a.apply(b.takeUpdate()!);
  b.apply(a.takeUpdate()!);
  t.is(a.toString(), b.toString());
  t.is(a.toString(), "0123456789");
});
