import { createDocument, decodeRichText, schema as shapes } from "@coterie/crdt";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { type Node, Schema } from "prosemirror-model";
import type { Command } from "prosemirror-state";
import { addRowAfter, deleteColumn, deleteRow, deleteTable, tableNodes } from "prosemirror-tables";
import { append, documentOf, marksFor, redo, textIn, undo } from "../src/index.ts";
import { commands, Editor, schema as lists } from "./support/editor.ts";
import { after, linesIn, team, teamOn } from "./support/team.ts";

const cells = tableNodes({ tableGroup: "block", cellContent: "paragraph+", cellAttributes: {} });
const schema = new Schema({ nodes: lists.spec.nodes.append(cells), marks: lists.spec.marks });

const paragraph = (text: string): Node =>
  schema.node("paragraph", null, text === "" ? [] : schema.text(text));
const each = (type: string, texts: readonly string[]): Node[] =>
  texts.map((text) => schema.node(type, null, paragraph(text)));
const table = (...rows: string[][]): Node =>
  schema.node(
    "table",
    null,
    rows.map((row) => schema.node("table_row", null, each("table_cell", row))),
  );
const top = (...blocks: Node[]): Node => schema.node("doc", null, blocks);
const prices = (): Node => top(table(["a", "30"], ["b", "40"], ["c", "50"]));

function at(editor: Editor, letters: string, command: Command): void {
  editor.select(after(editor, letters));
  editor.run(command);
}
const typeAt = (editor: Editor, pos: number, text: string): void =>
  editor.dispatch(editor.state.tr.insertText(text, pos));
const remove = (editor: Editor, from: number, to: number): void =>
  editor.dispatch(editor.state.tr.delete(from, to));

const removals: Readonly<Record<string, readonly [from: number, to: number, lines: string]>> = {
  "as a node": [5, 10, "one/!/three"],
  "up to the start of the next": [6, 11, "one/!/three"],
  "from the end of the previous": [4, 9, "one/!/three"],
  "with parts of its neighbors": [2, 14, "o/!/ee"],
};

for (const [how, [from, to, lines]] of Object.entries(removals))
  test(`text typed into a paragraph that is deleted ${how} keeps its own paragraph`, async (t) => {
    for (const pos of [6, 7, 9]) {
      const { ann, bob, editors, meet } = await team(["one", "two", "three"]);
      remove(ann, from, to);
      typeAt(bob, pos, "!");
      meet();
      for (const editor of editors) t.is(linesIn(editor), lines);
      typeAt(bob, after(bob, "!"), "?");
      meet();
      t.is(linesIn(ann), lines.replace("!", "!?"));
    }
  });

test("a join or a split keeps concurrent text in its place", async (t) => {
  const { ann, bob, meet } = await team(["one", "two", "three"]);
  ann.dispatch(ann.state.tr.split(13).join(10).join(5));
  for (const pos of [11, 9, 6, 4]) typeAt(bob, pos, "!");
  meet();
  t.is(linesIn(ann), "one!!two!!th/ree");
});

test("a paragraph that came back can be joined, and undoing its removal restores it once", async (t) => {
  for (const isUndone of [false, true]) {
    const { ann, bob, meet } = await team(["one", "two", "three"]);
    remove(ann, 5, 10);
    typeAt(bob, 9, "!");
    meet();
    if (isUndone) ann.run(undo);
    else ann.dispatch(ann.state.tr.join(8));
    meet();
    t.is(linesIn(bob), isUndone ? "one/two!/three" : "one/!three");
  }
});

test("Enter right behind a paragraph that came back adds a paragraph", async (t) => {
  const { ann, bob, meet } = await team(["one", "two", "three"]);
  remove(ann, 5, 10);
  typeAt(bob, 9, "!");
  meet();
  ann.dispatch(ann.state.tr.split(9));
  meet();
  t.is(linesIn(bob), "one/!//three");
});

test("text typed after a removal belongs to the next block", async (t) => {
  const { ann, bob, meet, texts } = await team(["one", "two", "three"]);
  remove(ann, 5, 10);
  typeAt(ann, 6, "A");
  texts[0]!.insert(4, "B");
  typeAt(bob, 9, "!");
  meet();
  t.is(linesIn(bob), "one/!/BAthree");
});

test("a list item comes back as a list item", async (t) => {
  const list = (...items: string[]): Node => top(schema.node("bullet_list", null, each("list_item", items)));
  const { ann, bob, meet } = await teamOn(list("a", "b", "c"));
  remove(ann, 6, 11);
  typeAt(bob, after(bob, "b"), "!");
  meet();
  t.is(String(ann.state.doc), String(list("a", "!", "c")));
});

test("text goes with its row, also in stored bytes, and is erased by the editor that deleted the row", async (t) => {
  const { ann, bob, texts, send, meet } = await teamOn(prices());
  at(ann, "a", deleteRow);
  typeAt(bob, after(bob, "a") - 1, "!");
  at(bob, "30", commands.enter!);
  bob.type("?");
  send(0, 1);
  const stored = decodeRichText(texts[1]!.encode(), { replica: "server", marks: marksFor(schema) });
  t.regex(stored.toString(), /!.*\?/s);
  t.is(String(documentOf(schema, stored)), String(top(table(["b", "40"], ["c", "50"]))));
  meet();
  meet();
  t.is(texts[1]!.toString(), "b\n40\nc\n50\n");
});

test("undoing a new row hides what others typed there, and redo shows it again", async (t) => {
  const { ann, bob, meet } = await teamOn(prices());
  at(ann, "a", addRowAfter);
  meet();
  typeAt(bob, after(bob, "30") + 6, "new");
  meet();
  t.is(linesIn(ann), "a/30/new//b/40/c/50");
  ann.run(undo);
  meet();
  t.is(String(bob.state.doc), String(prices()));
  ann.run(redo);
  meet();
  t.is(linesIn(bob), "a/30/new//b/40/c/50");
});

test("undoing a new paragraph leaves it to others' text, but undoing a split joins", async (t) => {
  for (const [pos, lines] of [
    [4, "one/!/two"],
    [2, "o!ne/two"],
  ] as const) {
    const { ann, bob, meet } = await team(["one", "two"]);
    ann.dispatch(ann.state.tr.split(pos));
    meet();
    typeAt(bob, pos + 2, "!");
    meet();
    ann.run(undo);
    t.is(linesIn(ann), lines);
  }
});

test("the text of a document marks removed blocks too, and keeps its undo steps", async (t) => {
  const shape = shapes.map({ body: shapes.richText(marksFor(schema)) });
  const [one, other] = ["ann", "bob"].map((replica) => createDocument(shape, { replica }));
  append(textIn(one!, one!.root.body), top(...["one", "two", "three"].map(paragraph)));
  other!.apply(one!.updateSince(other!.version()));
  const [ann, bob] = [one!, other!].map((own) => new Editor(textIn(own, own.root.body), schema)) as [
    Editor,
    Editor,
  ];
  await Promise.resolve();
  remove(ann, 5, 10);
  typeAt(bob, 9, "!");
  one!.apply(other!.updateSince(one!.version()));
  t.is(linesIn(ann), "one/!/three");
  const pressed = [undo, redo, undo, undo].map((command) => `${ann.run(command)} ${linesIn(ann)}`);
  t.deepEqual(pressed, [
    "true one/two!/three",
    "true one/!/three",
    "true one/two!/three",
    "false one/two!/three",
  ]);
});

test("a removal of hundreds of blocks writes one mark", async (t) => {
  const { ann, bob, texts, meet } = await team(["first", ...Array.from({ length: 300 }, () => "x"), "last"]);
  const before = texts[0]!.version().get("ann")!;
  remove(ann, 7, 907);
  t.is(texts[0]!.version().get("ann")! - before, 601);
  typeAt(bob, 308, "!");
  meet();
  t.is(linesIn(ann), "first/!/last");
});

/** Returns the text blocks with their content positions. */
function blocksIn({ state }: Editor): { readonly node: Node; readonly pos: number }[] {
  const blocks: { node: Node; pos: number }[] = [];
  state.doc.descendants((node, pos) => void (node.isTextblock && blocks.push({ node, pos: pos + 1 })));
  return blocks;
}

test("three users type and delete at random: no letter moves to another block, row or column [slow]", async (t) => {
  const reached = { hidden: 0, back: 0 };
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? 12); seed++) {
    const random = seededRandom(`${seed}`);
    // Each block has its own letter, which users repeat in lower case.
    const grid = [..."ABCDEFGHI"];
    const rows = [0, 3, 6].map((from) => grid.slice(from, from + 3));
    const parts = [
      [table(...rows)],
      [..."JKL"].map(paragraph),
      [schema.node("bullet_list", null, each("list_item", [..."MNO"]))],
    ];
    const first = random.between(0, 2);
    const { editors, send, meet } = await teamOn(top(...[0, 1, 2].flatMap((at) => parts[(first + at) % 3]!)));
    const typedInCells = new Set<string>();
    const check = (editor: Editor): void => {
      const { doc } = editor.state;
      const say = `seed ${seed}: ${doc}`;
      for (const { node, pos } of blocksIn(editor)) {
        const [letter, ...others] = new Set(node.textContent.toUpperCase());
        if (others.length > 0) t.fail(say);
        if (letter === undefined) continue;
        const { depth } = doc.resolve(pos);
        if (depth !== (letter < "J" ? 4 : letter < "M" ? 1 : 3)) t.fail(say);
        if (node.textContent.includes(letter)) continue;
        if (letter < "J") t.fail(say);
        reached.back++;
      }
    };
    for (let round = 0; round < 14; round++) {
      const editor = editors[random.between(0, 2)]!;
      const blocks = blocksIn(editor).filter(({ node }) => node.textContent !== "");
      if (blocks.length < 4) break;
      const { node, pos } = blocks[random.between(0, blocks.length - 1)]!;
      const letter = node.textContent[0]!.toLowerCase();
      const $pos = editor.state.doc.resolve(pos);
      editor.select(pos + random.between(0, node.content.size));
      if (random.float() < 0.65) {
        editor.type(letter);
        if (letter < "j") typedInCells.add(letter);
      } else if (letter < "j")
        editor.run([deleteRow, deleteRow, deleteColumn, deleteTable][random.between(0, 3)]!);
      else editor.dispatch(editor.state.tr.deleteRange($pos.before(), $pos.after()));
      const [from, to] = [random.between(0, 2), random.between(0, 2)];
      if (from !== to && random.float() < 0.5) send(from, to);
      editors.forEach(check);
    }
    meet();
    meet();
    editors.forEach(check);
    for (const editor of editors) t.true(editor.state.doc.eq(editors[0]!.state.doc), `seed ${seed}`);
    reached.hidden += [...typedInCells].filter((letter) => !linesIn(editors[0]!).includes(letter)).length;
  }
  t.true(reached.hidden > 0 && reached.back > 0);
});
