import test from "ava";
import { Plugin, type Transaction } from "prosemirror-state";
import { Decoration, DecorationSet } from "prosemirror-view";
import { commands, type Editor, schema } from "../support/editor.ts";
import { after, caretIn, linesIn, team } from "../support/team.ts";

const lines = ["alpha", "beta", "gamma", "delta"];

function rangeOf(editor: Editor, word: string): [from: number, to: number] {
  const $pos = editor.state.doc.resolve(after(editor, word));
  return [$pos.before(), $pos.after()];
}

const remove = (editor: Editor, word: string): Transaction =>
  editor.state.tr.delete(...rangeOf(editor, word));

const run = (letters: string, name: string) => (bob: Editor) => {
  bob.select(after(bob, letters));
  bob.run(commands[name]!);
};

const acts: readonly (readonly [name: string, act: (bob: Editor) => void, caret: string])[] = [
  ["makes its paragraph a heading", run("gam", "heading"), "gam|ma"],
  ["puts its paragraph into a list", run("gam", "bullets"), "gam|ma"],
  ["splits its paragraph before it", run("g", "enter"), "am|ma"],
  ["splits its paragraph at it", run("gam", "enter"), "gam|"],
  ["joins its paragraph with the one before", run("beta", "delete"), "betagam|ma"],
  ["types at it", (bob) => bob.dispatch(bob.state.tr.insertText("x", after(bob, "gam"))), "gam|xma"],
  ["deletes its paragraph", (bob) => bob.dispatch(remove(bob, "gamma")), "|delta"],
  [
    "deletes both neighbours",
    (bob) => bob.dispatch(remove(bob, "delta").delete(...rangeOf(bob, "beta"))),
    "gam|ma",
  ],
  [
    "moves its paragraph",
    (bob) => bob.dispatch(remove(bob, "gamma").insert(0, bob.state.doc.child(2))),
    "gam|ma",
  ],
];

for (const [name, act, caret] of acts)
  test(`the caret is at ${caret} after another user ${name}`, async (t) => {
    const { ann, bob, meet } = await team(lines);
    ann.select(after(ann, "gam"));
    act(bob);
    meet();
    t.is(caretIn(ann), caret);
  });

test("a selection does not grow when another user types at its ends", async (t) => {
  const { ann, bob, meet } = await team(lines);
  ann.select(after(ann, "gam"), after(ann, "g"));
  bob.dispatch(bob.state.tr.insertText(">", after(bob, "gam")).insertText("<", after(bob, "g")));
  meet();
  t.is(caretIn(ann), "g<[am]>ma");
});

test("marks chosen for the next letter survive a remote change", async (t) => {
  const { ann, bob, meet } = await team(lines);
  ann.run(commands.bold!);
  bob.dispatch(bob.state.tr.insertText("x", 1));
  meet();
  ann.type("!");
  t.is(ann.state.doc.lastChild!.toString(), 'paragraph("delta", strong("!"))');
});

test("decorations between two remote changes keep their places", async (t) => {
  const marker = new Plugin<DecorationSet>({
    state: {
      init: () => DecorationSet.empty,
      apply: (one, set) => one.getMeta("mark") ?? set.map(one.mapping, one.doc),
    },
  });
  const { ann, bob, meet } = await team(lines, [marker]);
  const word = Decoration.inline(after(ann, "g"), after(ann, "gam"), {});
  ann.dispatch(ann.state.tr.setMeta("mark", DecorationSet.create(ann.state.doc, [word])));
  run("alp", "enter")(bob);
  run("gam", "quote")(bob);
  bob.dispatch(remove(bob, "delta"));
  meet();
  const found = marker.getState(ann.state)!.find();
  t.deepEqual(
    found.map(({ from, to }) => ann.state.doc.textBetween(from, to)),
    ["am"],
  );
});

test("text typed into a deleted paragraph brings the paragraph back", async (t) => {
  const { ann, bob, meet } = await team(lines);
  ann.select(after(ann, "gam"));
  ann.type("NEW");
  bob.dispatch(remove(bob, "gamma"));
  meet();
  t.is(caretIn(ann), "NEW|");
  t.is(linesIn(bob), "alpha/beta/NEW/delta");
});

test("text typed into a deleted paragraph before a rule gets its own paragraph", async (t) => {
  const { ann, bob, meet } = await team(["one", "two"]);
  bob.dispatch(bob.state.tr.insert(5, schema.node("horizontal_rule")));
  meet();
  ann.select(after(ann, "on"));
  ann.type("NEW");
  bob.dispatch(remove(bob, "one"));
  meet();
  t.is(`${bob.state.doc}`, 'doc(paragraph("NEW"), horizontal_rule, paragraph("two"))');
  ann.type("!");
  meet();
  t.is(`${bob.state.doc}`, 'doc(paragraph("NEW!"), horizontal_rule, paragraph("two"))');
});

test("a transaction with many steps leaves the text between them alone", async (t) => {
  const { ann, bob, meet } = await team(["old and old", "between", "old"]);
  const { tr } = ann.state;
  for (const from of [23, 9, 1]) tr.insertText("new", from, from + 3);
  ann.dispatch(tr);
  bob.dispatch(bob.state.tr.insertText("-", after(bob, "bet")).insertText("-", after(bob, "an")));
  meet();
  t.is(linesIn(bob), "new an-d new/bet-ween/new");
});

test("many transactions in one update are written by their steps", async (t) => {
  const { ann, bob, meet } = await team(lines);
  let { state } = ann;
  for (let count = 0; count < 50; count++)
    state = state.apply(state.tr.insertText(".", count % 2 === 0 ? 1 : state.doc.content.size - 1));
  ann.updateState(state);
  bob.dispatch(bob.state.tr.insertText("-", after(bob, "gam")));
  meet();
  t.is(linesIn(bob), `${".".repeat(25)}alpha/beta/gam-ma/delta${".".repeat(25)}`);
});

test("an edit of a state from before a remote change keeps both", async (t) => {
  const { ann, bob, meet } = await team(lines);
  const late = ann.state.apply(ann.state.tr.insertText("!", after(ann, "gam")));
  bob.dispatch(bob.state.tr.insertText("first ", 1));
  meet();
  ann.updateState(late);
  meet();
  t.deepEqual([ann, bob].map(linesIn), Array(2).fill("first alpha/beta/gam!ma/delta"));
});

test("a mark over many blocks is stored as one mark", async (t) => {
  const { ann, texts } = await team(Array.from({ length: 200 }, (_, line) => `line ${line}`));
  const before = texts[0]!.version();
  ann.select(0, ann.state.doc.content.size);
  ann.run(commands.bold!);
  t.true(texts[0]!.updateSince(before).length < 100);
});

test("a mark that a plugin adds after typing is shared", async (t) => {
  const marking = new Plugin({
    appendTransaction: ([root], _, { tr }) =>
      root!.docChanged && !root!.getMeta("coterie:text") ? tr.addMark(1, 4, schema.mark("em")) : null,
  });
  const { ann, bob, meet } = await team(["one"], [marking]);

  ann.type(" two");
  meet();
  t.is(`${bob.state.doc}`, 'doc(paragraph(em("one"), " two"))');
});

test("a caret at the start of a paragraph stays out of another user's word", async (t) => {
  const { ann, bob, meet } = await team(lines);
  const start = after(ann, "g") - 1;
  for (const editor of [ann, bob]) editor.select(start);
  bob.type("above");
  bob.run(commands.enter!);
  bob.type("b");
  meet();
  t.is(caretIn(ann), "|bgamma");
});

test("splitting a list item that a rejected change has split keeps the list flat", async (t) => {
  let isOpen = true;
  const filter = new Plugin({ filterTransaction: (one) => isOpen || !one.getMeta("coterie:text") });
  const { ann, bob, meet } = await team(["one two three"], [filter]);
  bob.run(commands.bullets!);
  meet();
  isOpen = false;
  run("one", "splitItem")(bob);
  meet();
  run("two", "splitItem")(ann);
  meet();
  const items = ["one", " two", " three"].map((text) => `list_item(paragraph("${text}"))`);
  t.is(`${bob.state.doc}`, `doc(bullet_list(${items.join(", ")}))`);
});
