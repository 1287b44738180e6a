import test from "ava";
import { createDocument, createText, schema, textIn } from "../../src/index.ts";

const { map, record, text, lwwRegister } = schema;

function notebook() {
  const document = createDocument(map({ pages: record(text()), x: lwwRegister() }), { replica: "a" });
  const shown = new Set(["a", "b"]);
  const [a, b] = [...shown].map((name) => textIn(document, document.root.pages.at(name)));
  const undo = a.trackUndo({ isShown: () => shown.has("a") });
  b.trackUndo({ isShown: () => shown.has("b") });
  const { x } = document.root;
  return { document, shown, a, b, x, undo, read: () => `${a}|${b}|${x.value ?? ""}` };
}

test("an editor's undo and redo skip closed texts and other parts", (t) => {
  const { document, shown, a, b, x, undo, read } = notebook();
  a.insert(0, "a");
  b.insert(0, "b");
  x.set(1);
  shown.delete("b");
  t.deepEqual(
    [undo.undoDepth, undo.undo(), undo.canUndo, undo.undo(), read()],
    [1, true, false, false, "|b|1"],
  );
  t.true(document.root.pages.has("a"));
  shown.add("b");
  t.deepEqual([undo.undo(), read()], [true, "||1"]);
  shown.delete("b");
  t.deepEqual([undo.redo(), undo.canRedo, undo.redo(), read()], [true, false, false, "a||1"]);
});

test("an editor undoes the visible part of a step, and the document undoes the rest", (t) => {
  const { document, shown, a, b, x, undo, read } = notebook();
  document.transact(() => [a.insert(0, "a"), b.insert(0, "b"), x.set(1)]);
  shown.delete("b");
  const all = document.trackUndo();
  const turns = [() => undo.undo(), () => all.undo(), () => all.redo(), () => all.redo()];
  t.deepEqual(
    turns.map((turn) => turn() && read()),
    ["|b|1", "||", "|b|1", "a|b|1"],
  );
});

test("an editor's undo does not restore a piece of a deleted item", (t) => {
  const { document, a, undo } = notebook();
  a.insert(0, "a");
  document.root.pages.delete("a");
  t.deepEqual([undo.undo(), document.value().pages], [false, {}]);
});

test("each drag is one undo step", (t) => {
  const { document, x } = notebook();
  const plain = createText({ replica: "a" });
  for (const [undo, write, read] of [
    [document.trackUndo(), (n) => x.set(n), () => x.value],
    [plain.trackUndo(), (n) => plain.update(`${n}`), () => Number(`${plain}`)],
  ]) {
    write(0);
    for (const from of [0, 60]) {
      undo.beginStep();
      for (let n = 1; n <= 60; n++) write(from + n);
    }
    undo.endStep();
    write(-1);
    write(-2);
    const turns = ["undo", "undo", "undo", "undo", "redo", "redo"];
    t.deepEqual(
      turns.map((turn) => undo[turn]() && read()),
      [-1, 120, 60, 0, 60, 120],
    );
  }
});

test("the undo rules of a program and of its editors both apply, in either order", (t) => {
  for (const order of [
    [0, 1],
    [1, 0],
  ]) {
    const document = createDocument(text(), { replica: "a" });
    const owners = [document, textIn(document, document.root)];
    let joiner: number;
    const [undo] = order.map((at) => owners[at].trackUndo({ joins: () => joiner === at }));
    for (joiner of [-1, 0, 1]) document.root.insert(0, "a");
    t.is(undo.undoDepth, 1);
  }
});
