// A document and its texts keep separate stacks of steps, which must stay aligned.
import test from "ava";
import { createDocument, createList, createText, json, schema, textIn } from "../../src/index.ts";

const poll = schema.map({ title: schema.text(), votes: schema.counter() });
const refused = { code: "CRDT_INVALID_ARGUMENT" };

function openPoll() {
  const document = createDocument(poll, { replica: "ann" });
  const vote = (count: number): void => {
    for (let i = 0; i < count; i++)
      document.transact(({ title, votes }) => {
        title.insert(0, "x");
        votes.add(1);
      });
  };
  return { document, vote };
}

test("undo and redo within a transaction throw, and keep their steps", (t) => {
  const { document, vote } = openPoll();
  const [text, list] = [createText({ replica: "ann" }), createList(json, { replica: "ann" })];
  const editor = textIn(document, document.root.title).trackUndo({ isShown: () => true });
  for (const [content, undo, edit] of [
    [document, document.trackUndo(), () => vote(1)],
    [document, editor, () => vote(1)],
    [text, text.trackUndo(), () => text.insert(0, "x")],
    [list, list.trackUndo(), () => list.push(1)],
  ] as const) {
    edit();
    edit();
    undo.undo();
    const before = [undo.undoDepth, undo.redoDepth, content.encode()];
    for (const turn of ["undo", "redo"] as const)
      t.throws(() => content.transact(() => undo[turn]()), refused);
    t.deepEqual([undo.undoDepth, undo.redoDepth, content.encode()], before);
  }
});

for (const [first, second, left] of [
  [{ stepsMax: 2 }, {}, 8],
  [{ stepsMax: 2 }, { stepsMax: 100 }, 3],
  [{ stepsMax: 100 }, { stepsMax: 2 }, 8],
] as const)
  test(`steps stay whole if trackUndo gets ${JSON.stringify(first)} and then ${JSON.stringify(second)}`, (t) => {
    for (const isEditor of [false, true]) {
      const { document, vote } = openPoll();
      const undo = document.trackUndo(first);
      vote(5);
      (isEditor ? textIn(document, document.root.title) : document).trackUndo(second);
      vote(5);
      while (undo.undo());
      t.deepEqual(document.value(), { title: "x".repeat(left), votes: left });
    }
  });
