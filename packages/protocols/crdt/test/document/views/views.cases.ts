// Small members of the public types, and sizes at which they take another path.
import test from "ava";
import {
  emptyLike,
  encodeWithoutHistory,
  operationCount,
  operationCounts,
  restore,
} from "../../../src/history/index.ts";
import * as crdt from "../../support/crdt-exact-ids.ts";

const { createDocument, createRichText, createText, schema } = crdt;
const options = { replica: "a" };
const upTo = (count) => Array.from({ length: count }, (_, i) => i);

test("a register with 40 concurrent values loses exactly those that a writer has seen", (t) => {
  const type = crdt.mvRegister(crdt.integer);
  const all = upTo(40).map((i) => type.set(type.bottom(), `r${i}`, i));
  const merged = (states) => {
    const state = type.bottom();
    for (const one of states) type.merge(state, one);
    return state;
  };
  const [few, many] = [merged(all.slice(10, 13)), merged(all.slice(2))];
  const [delta, whole] = [type.set(few, "r2x", 99), type.set(crdt.copy(type, many), "z", 98)];
  for (const [others, gone, added] of [
    [[delta, delta], [10, 11, 12], [99]],
    [[few], [10, 11, 12], [99]],
    [[many, all[5]], [], []],
    [[merged([many, delta])], [10, 11, 12], [99]],
    [[whole], upTo(40).slice(2), [98]],
  ]) {
    const state = merged([...all, ...others]);
    t.deepEqual(
      type.values(state).toSorted((a, b) => a - b),
      [...upTo(40).filter((i) => !gone.includes(i)), ...added],
    );
    t.true(type.equals(crdt.copy(type, state), state));
  }
});

test("a set of a document has a size and an iterator, and orders elements of several types alike everywhere", (t) => {
  const elements = [true, 2, 10, "1", "a"];
  const [first, second] = [elements, elements.toReversed()].map((order) => {
    const document = createDocument(schema.orSet(crdt.json), options);
    const { root } = document;
    for (const element of [...order, "gone"]) root.add(element);
    root.delete("gone");
    return document;
  });
  t.deepEqual([first.root.size, new Set(first.root), first.value()], [5, new Set(elements), second.value()]);
});

test("a removed element or key is no longer found", (t) => {
  const type = crdt.twoPhaseSet(crdt.text);
  const state = type.bottom();
  for (const element of "ab") type.add(state, element);
  type.remove(state, "a");
  t.deepEqual(
    [[..."abc"].map((element) => type.has(state, element)), type.values(state)],
    [[false, true, false], ["b"]],
  );
});

test("trees with different moves are not equal, and totals and rights stay within their bounds", (t) => {
  const { movableTree, gCounter, boundedCounter } = crdt;
  const [one, other] = ["x", "y"].map((node) => {
    const state = movableTree.bottom();
    movableTree.move(state, node, node, "");
    return state;
  });
  t.false(movableTree.equals(one, other));
  const counter = gCounter.bottom();
  gCounter.increment(counter, "a", Number.MAX_SAFE_INTEGER);
  t.throws(() => gCounter.increment(counter, "a", 1), { code: "CRDT_INVALID_ARGUMENT" });
  const stock = boundedCounter.bottom();
  boundedCounter.increment(stock, "a", 2);
  t.throws(() => boundedCounter.transfer(stock, "a", "a", 1), { code: "CRDT_INVALID_ARGUMENT" });
  t.deepEqual([gCounter.value(counter), boundedCounter.rights(stock, "a")], [Number.MAX_SAFE_INTEGER, 2]);
});

test("a color that could add to a style is replaced", (t) => {
  t.is(crdt.colorOf({ color: "rgb(1 2 3 / 50%)" }), "rgb(1 2 3 / 50%)");
  for (const color of ["red; position: fixed", "red\n", "", "x".repeat(65)])
    t.not(crdt.colorOf({ color }), color);
});

test("the helpers of history treat texts and documents alike", (t) => {
  for (const content of [createText(options), createDocument(schema.text(), options)]) {
    const text = content.root ?? content;
    text.insert(0, "kept secret");
    text.remove(4, 7);
    t.deepEqual(
      [operationCounts(content), operationCount(content, "a"), operationCount(content, "b")],
      [new Map([["a", 18]]), 18, 0],
    );
    t.false(Buffer.from(encodeWithoutHistory(content)).includes("secret"));
    const copy = emptyLike(content, { unsafeReplicaId: "b" });
    restore(copy, { content });
    t.deepEqual([String(copy.root ?? copy), copy.replica, "root" in copy], ["kept", "b", "root" in content]);
  }
});

test("assign replaces a list's value that cannot become the new one, and changes long lists", (t) => {
  const document = createDocument(
    schema.listOf(schema.map({ seen: schema.gSet(), title: schema.text() })),
    options,
  );
  for (const value of [
    [
      { seen: ["x"], title: "one two" },
      { seen: [], title: "last" },
    ],
    [
      { seen: [], title: "one two three" },
      { seen: [], title: "last" },
    ],
    upTo(120).map((i) => ({ seen: [], title: `a ${i}` })),
    upTo(130).map((i) => ({ seen: [], title: `b ${i}` })),
  ]) {
    document.assign(value);
    t.deepEqual(document.value(), value);
  }
  for (const value of [[5], [{ seen: [], title: 5 }]])
    t.throws(() => document.assign(value), { instanceOf: crdt.InvalidArgumentError });
});

test("assign reaches each order of a movable list, also with changed items", (t) => {
  const orders = (items) =>
    items.length < 2
      ? [items]
      : items.flatMap((item, at) => orders(items.toSpliced(at, 1)).map((rest) => [item, ...rest]));
  for (const wanted of [[..."abcX"], [..."aXcdY"]].flatMap(orders)) {
    const document = createDocument(schema.movableList(), options);
    for (const value of [[..."abcde"], wanted]) document.assign(value);
    t.is(document.value().join(""), wanted.join(""));
  }
});

test("a mark that grows at its start does not grow at its removed end, unless the new text asks for it", (t) => {
  for (const expand of ["before", "none"])
    for (const attributes of [undefined, {}, { note: true }])
      for (const typist of ["ann", "bob"]) {
        const [ann, bob] = ["ann", "bob"].map((replica) =>
          createRichText({ replica, marks: { note: expand } }),
        );
        ann.insert(0, "abcd");
        ann.format(0, 3, { note: true });
        ann.remove(2, 1);
        bob.apply(ann.takeUpdate());
        const text = typist === "ann" ? ann : bob;
        const cursor = text.cursorAt(2);
        t.is(text.indexOf(cursor), 2);
        for (const [at, letter] of [..."xy"].entries()) text.insert(2 + at, letter, attributes);
        t.deepEqual(
          text.runs().map(({ insert }) => insert),
          attributes?.note ? ["abxy", "d"] : ["ab", "xyd"],
        );
      }
});

test("formatBetween ignores an empty range at either end of a text", (t) => {
  const text = createRichText(options);
  text.insert(0, "ab");
  const version = new Map(text.version());
  for (const cursor of [text.cursorAt(0, "left"), text.cursorAt(2, "right")])
    text.formatBetween(cursor, cursor, { bold: true });
  t.deepEqual(text.version(), version);
});

test("an update that begins with known backward removals removes only the rest", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => createText({ replica }));
  ann.insert(0, "abcdefgh");
  for (const at of [5, 4]) ann.remove(at, 1);
  bob.apply(ann.updateSince(new Map()));
  for (const at of [3, 2]) ann.remove(at, 1);
  bob.apply(ann.updateSince(new Map()));
  t.deepEqual([String(bob), bob.encode()], ["abgh", ann.encode()]);
});
