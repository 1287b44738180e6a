// Transactions that are empty, fail in part or contain an undo leave the document intact.
import test from "ava";
import { createDocument, decodeDocument, schema } from "../../src/index.ts";

const notes = schema.map({
  title: schema.text(),
  body: schema.richText(),
  votes: schema.counter(),
  steps: schema.listOf(schema.text()),
});
const open = (replica) => createDocument(notes, { replica });

for (const rule of ["joins", "ignores"])
  test(`a transaction is stored, sent and undone although ${rule} throws`, (t) => {
    const [ann, bob] = [open("ann"), open("bob")];
    const undo = ann.trackUndo({ [rule]: () => JSON.parse("") });
    t.throws(() => ann.assign({ ...ann.value(), title: "a", votes: 1 }), { name: "SyntaxError" });
    t.deepEqual(decodeDocument(notes, ann.encode(), { replica: "cy" }).value(), ann.value());
    bob.apply(ann.takeUpdate());
    t.like(bob.value(), { title: "a", votes: 1 });
    undo.undo();
    t.like(ann.value(), { title: "", votes: 0 });
  });

for (const forgets of [false, true])
  test(`an empty edit before loading leaves no trace, in epoch ${Number(forgets)}`, (t) => {
    const [ann, bob] = [open("ann"), open("bob")];
    ann.root.votes.add(1);
    if (forgets) ann.forgetForAll();
    const { title } = bob.root;
    title.update("");
    bob.apply(ann.encode());
    ann.root.title.insert(0, "a");
    bob.apply(ann.updateSince(bob.version()));
    t.is(title.toString(), "a");
  });

for (const name of ["title", "body"])
  test(`events of the ${name} are complete after a transaction has refused an undo`, (t) => {
    const ann = open("ann");
    const [text, undo, shown] = [ann.root[name], ann.trackUndo(), []];
    ann.onChange(({ changes }) => {
      for (const { index, removed, inserted } of changes[0].steps) shown.splice(index, removed, ...inserted);
    });
    for (const letter of "abc") text.insert(0, letter);
    t.throws(() => ann.transact(() => undo.undo()), { code: "CRDT_INVALID_ARGUMENT" });
    t.true(undo.undo() && undo.undo());
    t.deepEqual(shown, ["a"]);
    ann.transact(() => {
      for (const letter of "de") text.insert(0, letter);
    });
    t.deepEqual(shown, ["e", "d", "a"]);
    undo.undo();
    t.deepEqual(shown, ["a"]);
  });

test("items of a listOf have their own ids after refused insertions", (t) => {
  const ann = open("ann");
  ann.transact(({ steps }) => {
    for (const index of [5, 6]) t.throws(() => steps.insert(index));
    steps.push();
  });
  ann.root.steps.push().insert(0, "a");
  t.deepEqual(ann.value().steps, ["", "a"]);
});
