// The options and counters of an undo history, which are the same for all types.
import test from "ava";
import {
  createDocument,
  createList,
  createMovableList,
  createRichText,
  createText,
  schema,
  text,
  textIn,
} from "../../src/index.ts";

const options = { replica: "a" };
const ofText = (owner, view = owner) => ({
  owner,
  add: (letter) => view.insert(view.length, letter),
  read: () => String(view),
});
const ofList = (owner) => ({ ...ofText(owner), read: () => owner.toArray().join("") });
const inDocument = (type, wrap) => wrap(createDocument(type, options));

const types = {
  text: () => ofText(createText(options)),
  "rich text": () => ofText(createRichText(options)),
  list: () => ofList(createList(text, options)),
  "movable list": () => ofList(createMovableList(text, options)),
  "text in a document": () => inDocument(schema.text(), (owner) => ofText(owner, owner.root)),
  "text in an editor": () => inDocument(schema.text(), (owner) => ofText(textIn(owner, owner.root))),
  "set in a document": () =>
    inDocument(schema.orSet(), (owner) => ({
      owner,
      add: (letter) => owner.root.add(letter),
      read: () => owner.value().toSorted().join(""),
    })),
};

for (const [name, open] of Object.entries(types)) {
  test(`${name}: an ignored transaction is not undone, and keeps the redo steps`, (t) => {
    const { owner, add, read } = open();
    let [isIgnored, joins] = [false, false];
    const undo = owner.trackUndo({ ignores: () => isIgnored, joins: () => joins, stepsMax: 3 });
    const state = () => [[...read()].sort().join(""), undo.undoDepth, undo.redoDepth];
    for (const letter of "abcd") add(letter);
    isIgnored = true;
    add("e");
    t.deepEqual(state(), ["abcde", 3, 0]);
    undo.undo();
    add("f");
    t.deepEqual(state(), ["abcef", 2, 1], "an undo is never ignored");
    [isIgnored, joins] = [false, true];
    undo.redo();
    for (const letter of "gh") add(letter);
    undo.undo();
    t.deepEqual(state(), ["abcdef", 2, 1], "a redo is not joined with its neighbours");
    while (undo.undo());
    t.deepEqual(state(), ["abef", 0, 3]);
  });

  test(`${name}: a listener's change after an undo is a new edit`, (t) => {
    const { owner, add, read } = open();
    const undo = owner.trackUndo();
    add("a");
    const stop = owner.onChange(() => {
      stop();
      add("b");
    });
    undo.undo();
    t.deepEqual([read(), undo.undoDepth, undo.undo(), read()], ["b", 1, true, ""]);
    undo.stop();
    add("c");
    if (!name.includes("editor")) t.deepEqual([undo.canUndo, undo.canRedo], [false, false]);
  });
}
