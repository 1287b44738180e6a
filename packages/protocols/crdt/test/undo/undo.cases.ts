import test from "ava";
import * as fc from "fast-check";
import { createDocument, createRichText, createText, schema } from "../../src/index.ts";
import { steps } from "../support/text-world.ts";
import { backAndForth } from "../support/undo-rounds.ts";

test("undo and redo can repeatedly go through all transactions", async (t) => {
  await fc.assert(
    fc.property(steps(1, 25), fc.integer({ min: 1, max: 3 }), (script, rounds) => {
      const text = createText({ replica: "a" });
      const undo = text.trackUndo();
      const states = [""];
      for (const step of script) {
        if (step.do === "sync") continue;
        const at = step.at % (text.length + 1);
        const before = text.version();
        text.transact(() => {
          if (step.do === "insert") text.insert(at, `${step.text}😀`);
          // A surrogate pair is removed as a whole.
          else text.remove(at, Math.min(step.count, text.length - at));
        });
        if (text.version().get(text.replica) !== before.get(text.replica)) states.push(text.toString());
      }
      backAndForth(t, undo, states, () => text.toString(), rounds);
      const peer = createText({ replica: "b" });
      peer.apply(text.updateSince(new Map()));
      t.is(peer.toString(), text.toString());
    }),
    { numRuns: 120 },
  );
});

test("undo reverts local changes but not those of others", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  const undo = a.trackUndo();
  a.insert(0, "hello world");
  b.apply(a.takeUpdate()!);
  b.insert(5, ", dear");
  b.remove(0, 1);
  b.insert(0, "J");
  a.apply(b.takeUpdate()!);
  t.is(a.toString(), "Jello, dear world");
  t.true(undo.undo());
  t.is(a.toString(), "J, dear");
  t.true(undo.redo());
  t.is(a.toString(), "Jello, dear world", "the h was b's to remove");
  b.apply(a.takeUpdate()!);
  t.is(b.toString(), a.toString());
});

test("text that others typed inside removed text keeps its position when the removal is undone", (t) => {
  const [a, b] = [createText({ replica: "a" }), createText({ replica: "b" })];
  b.insert(0, "First line.\nSecond 😀 line.\n");
  a.apply(b.takeUpdate()!);
  const undo = a.trackUndo();
  a.remove(0, a.length);
  b.insert(18, " new");
  b.insert(5, ",");
  const now = b.toString();
  a.apply(b.takeUpdate()!);
  for (let round = 0; round < 2; round++) {
    undo.undo();
    t.is(a.toString(), now);
    undo.redo();
    t.is(a.toString(), ", new");
  }
  undo.undo();
  b.apply(a.takeUpdate()!);
  t.is(b.toString(), now);
});

test("an edit after an undo clears the redo steps, and the number of steps is limited", (t) => {
  const text = createText({ replica: "a" });
  const undo = text.trackUndo({ stepsMax: 2 });
  for (const word of ["one ", "two ", "three "]) text.insert(text.length, word);
  t.true(undo.undo());
  t.true(undo.canRedo);
  text.insert(0, "> ");
  t.false(undo.canRedo);
  t.true(undo.undo());
  t.true(undo.undo());
  t.false(undo.canUndo);
  t.is(text.toString(), "one ");
  undo.stop();
  text.insert(0, "x");
  t.false(undo.canUndo);
});

test("joined transactions are a single undo step", (t) => {
  let goesOn = true;
  const text = createText({ replica: "a" });
  const undo = text.trackUndo({ joins: () => goesOn });
  const type = (letters: string): void => {
    for (const letter of letters) text.insert(text.length, letter);
  };
  type("one ");
  text.remove(3, 1);
  goesOn = false;
  text.insert(3, " ");
  goesOn = true;
  type("two");
  undo.undo();
  t.is(text.toString(), "one");
  type(" more");
  undo.undo();
  t.is(text.toString(), "one", "what follows an undoing is a step of its own");
  undo.undo();
  t.is(text.toString(), "");
  t.false(undo.canUndo);
  undo.redo();
  undo.redo();
  t.is(text.toString(), "one more");
});

test("a document joins changes of its texts and of other parts", (t) => {
  let goesOn = false;
  const shape = schema.map({ title: schema.text(), body: schema.text(), edits: schema.counter() });
  const document = createDocument(shape, { replica: "a" });
  const undo = document.trackUndo({ joins: () => goesOn });
  const { title, body, edits } = document.root;
  title.insert(0, "T");
  goesOn = true;
  body.insert(0, "b");
  edits.add(1);
  title.insert(1, "!");
  goesOn = false;
  body.insert(1, "c");
  const states = [document.value()];
  while (undo.undo()) states.push(document.value());
  t.deepEqual(states, [
    { title: "T!", body: "bc", edits: 1 },
    { title: "T!", body: "b", edits: 1 },
    { title: "", body: "", edits: 0 },
  ]);
  for (const state of states.toReversed().slice(1)) {
    undo.redo();
    t.deepEqual(document.value(), state);
  }
});

// Several writers undo changes in any order: what was undone must not return when another writer undoes a
// change.

const people = ["ann", "bob", "eve"];
const card = schema.map({ color: schema.lwwRegister<string>() });

function together() {
  let now = 0;
  const all = people.map((replica) => createDocument(card, { replica, nowMs: () => ++now }));
  const meet = (): void => {
    for (const one of all) for (const other of all) one.apply(other.updateSince(one.version()));
  };
  return { all, histories: all.map((document) => document.trackUndo()), meet };
}

test("a register contains the last write that was not undone", async (t) => {
  const step = fc.record({
    who: fc.nat(people.length - 1),
    what: fc.constantFrom("set", "undo", "undo", "redo"),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 14 }), (steps) => {
      const { all, histories, meet } = together();
      let count = 0;
      let written: { readonly who: number; readonly value: string; isUndone: boolean }[] = [];
      for (const { who, what } of steps) {
        if (what === "set") {
          const value = `${people[who]} ${count++}`;
          all[who]!.root.color.set(value);
          // The redo steps are cleared.
          written = written.filter((one) => one.who !== who || !one.isUndone);
          written.push({ who, value, isUndone: false });
        } else if (what === "undo") {
          histories[who]!.undo();
          const last = written.findLast((one) => one.who === who && !one.isUndone);
          if (last !== undefined) last.isUndone = true;
        } else {
          histories[who]!.redo();
          const first = written.find((one) => one.who === who && one.isUndone);
          if (first !== undefined) first.isUndone = false;
        }
        meet();
        for (const document of all)
          t.is(document.root.color.value, written.findLast(({ isUndone }) => !isUndone)?.value);
      }
    }),
    { numRuns: 40 },
  );
});

test("a range has the latest formatting that was not undone", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => createRichText({ replica })) as [
    ReturnType<typeof createRichText>,
    ReturnType<typeof createRichText>,
  ];
  const [anns, bobs] = [ann.trackUndo(), bob.trackUndo()];
  const colors = (): unknown[] => {
    bob.apply(ann.updateSince(bob.version()));
    ann.apply(bob.updateSince(ann.version()));
    t.deepEqual(ann.runs(), bob.runs());
    return ann.runs().map(({ insert, attributes }) => [insert, attributes.color]);
  };
  ann.insert(0, "one two three", { color: "white" });
  colors();
  ann.format(0, 13, { color: "red" });
  colors();
  bob.format(4, 3, { color: "blue" });
  colors();
  anns.undo();
  t.deepEqual(colors(), [
    ["one ", "white"],
    ["two", "blue"],
    [" three", "white"],
  ]);
  anns.redo();
  t.deepEqual(colors(), [
    ["one ", "red"],
    ["two", "blue"],
    [" three", "red"],
  ]);
  bobs.undo();
  t.deepEqual(colors(), [["one two three", "red"]]);
  anns.undo();
  colors();
  t.is(ann.runs()[0]!.attributes.color, "white");
});

test("a value that was undone does not return when the value over it is undone", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => createRichText({ replica })) as [
    ReturnType<typeof createRichText>,
    ReturnType<typeof createRichText>,
  ];
  const [anns, bobs] = [ann.trackUndo(), bob.trackUndo()];
  const meet = (): void => {
    bob.apply(ann.updateSince(bob.version()));
    ann.apply(bob.updateSince(ann.version()));
  };
  ann.insert(0, "one two three");
  meet();
  ann.format(0, 13, { bold: true });
  meet();
  bob.format(4, 3, { bold: null });
  meet();
  anns.undo();
  meet();
  bobs.undo();
  meet();
  t.deepEqual(ann.runs(), [{ insert: "one two three", attributes: {} }]);
  t.deepEqual(bob.runs(), ann.runs());
});

test("a restored word stays whole when another replica types behind it at the same time", (t) => {
  for (const ids of [
    ["a", "b"],
    ["b", "a"],
  ])
    for (const isBackspace of [false, true]) {
      const [own, other] = ids.map((replica) => createText({ replica }));
      // The corrected letter splits the word into two pieces.
      own!.insert(0, "<wox");
      own!.remove(3, 1);
      own!.insert(3, "rd");
      other!.apply(own!.updateSince(other!.version()));
      const undo = own!.trackUndo();
      own!.transact(() => {
        if (!isBackspace) own!.remove(1, 4);
        else for (const index of [4, 3, 2, 1]) own!.remove(index, 1);
      });
      undo.undo();
      other!.insert(5, "!");
      own!.apply(other!.updateSince(own!.version()));
      t.is(own!.toString(), "<word!");
    }
});
