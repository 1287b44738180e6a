// How a text becomes a document, also if the schema or the editor cannot show all of it.
import { createRichText } from "@coterie/crdt";
import test from "ava";
import { Schema } from "prosemirror-model";
import { EditorState, Plugin } from "prosemirror-state";
import { Blocks } from "../../src/blocks/blocks.ts";
import { documentOf, marksFor } from "../../src/index.ts";
import { Editor, schema } from "../support/editor.ts";
import { after, documentWith, team, teamOn } from "../support/team.ts";

test("blocks that are read after any changes equal those that are read for the first time", (t) => {
  let state = 1;
  const below = (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
  for (let round = 0; round < 20; round++) {
    const text = createRichText({ replica: "a" });
    const blocks = new Blocks(text, "paragraph");
    text.onChange((event) => blocks.applyChange(round % 4 === 0 ? { steps: event.steps } : event));
    for (let step = 0; step < 25; step++) {
      text.transact(() => {
        for (let count = 1 + below(2); count > 0; count--) {
          const at = below(text.length + 1);
          const length = Math.min(below(3), text.length - at);
          if (below(4) === 0) text.format(at, length, { strong: below(2) === 0 || null });
          else text.remove(at, length) ?? text.insert(at, ["a", "\n", "b\nc", "\n\n", ""][below(5)]);
        }
      });
      if (below(3) > 0)
        t.is(JSON.stringify(blocks.read()), JSON.stringify(new Blocks(text, "paragraph").read()));
    }
  }
});

test("content that the schema rejects is left out of a document, and the text around it stays", (t) => {
  const text = createRichText({ replica: "a", marks: marksFor(schema) });
  for (const [insert, attributes] of [
    ["a", { link: { title: "without an address" } }],
    ["\ufffc", { _node: { type: "image" } }],
    ["\ufffc", { _node: { type: "paragraph" } }],
    ["b", { _node: { type: "hard_break" } }],
    ["\n", { _block: { type: "image" } }],
    ["c", { strong: true }],
    ["\ufffc", { _node: { type: "hard_break" } }],
    ["\n", { _block: { type: "code_block", in: [{ type: "heading", id: "1" }] } }],
    ["d", {}],
    [
      "\n",
      { _block: { type: "heading", marks: [{ type: "unknown" }], in: [{ type: "constructor", id: "2" }] } },
    ],
  ])
    text.insert(text.length, insert, attributes);
  const document = documentOf(schema, text);
  document.check();
  t.is(String(document), 'doc(paragraph("ab"), paragraph, code_block("c"), paragraph("d"))');
});

test("blocks that a stricter schema does not allow at their place keep their text, and can be edited", async (t) => {
  const strict = new Schema({
    nodes: schema.spec.nodes
      .update("doc", { content: "(paragraph | heading | bullet_list | figure)+" })
      .update("list_item", { content: "paragraph+" })
      .append({ figure: { content: "heading paragraph" } }),
    marks: schema.spec.marks,
  });
  const text = createRichText({ replica: "a", marks: marksFor(strict) });
  const inside = (...types) => types.map((type) => ({ type, id: type }));
  for (const [words, type, around] of [
    ["a", "paragraph", inside("blockquote")],
    ["b", "heading", inside("bullet_list", "list_item")],
    ["c", "paragraph", inside("figure")],
    ["d", "paragraph", inside("bullet_list")],
  ]) {
    text.insert(text.length, words, {});
    text.insert(text.length, "\n", { _block: { type, in: around } });
  }
  const editor = new Editor(text, strict);
  await Promise.resolve();
  editor.state.doc.check();
  for (const letter of "abcd") editor.dispatch(editor.state.tr.insertText("!", after(editor, letter)));
  t.deepEqual(
    [String(text).replace(/\n+/g, "\n"), editor.state.doc.textContent],
    ["a!\nb!\nc!\nd!\n", "a!b!c!d!"],
  );
  t.regex(JSON.stringify(text.runs()), /blockquote.*heading/);
});

test("an editor that keeps a state of the program writes its edits at the matching places of the text", async (t) => {
  const refusing = new Plugin({ filterTransaction: (one) => isOpen || !one.getMeta("coterie:text") });
  let isOpen = true;
  const { ann, texts } = await team(["first", "hidden", "more", "last"], [refusing]);
  isOpen = false;
  ann.updateState(
    EditorState.create({ doc: documentWith("first", "own", "last"), plugins: ann.state.plugins }),
  );
  await Promise.resolve();
  for (const letters of ["fir", "la"]) ann.dispatch(ann.state.tr.insertText("-", after(ann, letters)));
  t.is(String(texts[0]), "fir-st\nhidden\nmore\nla-st\n");
});

test("the block of a large inline node keeps its caret when another user types before the node", async (t) => {
  const note = { group: "inline", inline: true, atom: true, content: "text*" };
  const own = new Schema({ nodes: schema.spec.nodes.addToEnd("note", note), marks: schema.spec.marks });
  const content = [own.text("a"), own.node("note", null, own.text("long")), own.text("bc")];
  const { ann, bob, meet } = await teamOn(own.node("doc", null, own.node("paragraph", null, content)));
  ann.select(after(ann, "b"));
  bob.dispatch(bob.state.tr.insertText("!", after(bob, "bc")).insertText(">", 1));
  meet();
  t.is(ann.state.selection.head, after(ann, "b"));
});
