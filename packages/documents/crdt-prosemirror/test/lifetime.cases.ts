// An editor that is closed or moved to another text, and code that runs in the middle of its work.
import { createRichText } from "@coterie/crdt";
import test from "ava";
import { Plugin } from "prosemirror-state";
import { append, marksFor, replicated, undo, undoDepth } from "../src/index.ts";
import { commands, schema } from "./support/editor.ts";
import { after, documentWith, linesIn, team } from "./support/team.ts";

test("an editor that moves to another text changes neither, and a closed one is left alone", async (t) => {
  const { ann, bob, texts } = await team(["one"]);
  const other = createRichText({ replica: "other", marks: marksFor(schema) });
  append(other, documentWith("two"));
  ann.type("!");
  ann.updateState(ann.state.reconfigure({ plugins: [replicated(other)] }));
  await Promise.resolve();
  t.false(ann.run(undo));
  texts[0].insert(0, "> ");
  ann.dispatch(ann.state.tr.insertText("?", 4));
  t.deepEqual([String(texts[0]), String(other), linesIn(ann)], ["> one!\n", "two?\n", "two?"]);
  bob.type("!");
  bob.updateState(bob.state.reconfigure({ plugins: [] }));
  texts[1].insert(0, "a");
  await Promise.resolve();
  texts[1].insert(0, "b");
  t.deepEqual([linesIn(bob), undo(bob.state, bob.dispatch, bob.view)], ["one!", false]);
});

test("a listener's change to the text is shown, also one of the same length, and is undone with its cause", async (t) => {
  const {
    ann,
    texts: [text],
  } = await team(["one"]);
  text.onChange(() => {
    const at = String(text).indexOf("x");
    if (at >= 0) text.transact(() => text.remove(at, 1) ?? text.insert(at, "X"));
    else if (String(text).endsWith("(\n")) text.insert(text.length - 1, ")");
  });
  ann.type("x");
  t.is(linesIn(ann), "oneX");
  ann.select(1);
  ann.type(">");
  ann.dispatch(ann.state.tr.insertText("(", 6));
  t.deepEqual([linesIn(ann), undoDepth(ann.state)], [">oneX()", 3]);
});

test("a transaction that a listener of the text dispatches is written after the one that caused it", async (t) => {
  const {
    ann,
    texts: [text],
  } = await team(["one"]);
  const stop = text.onChange(() => {
    stop();
    ann.dispatch(ann.state.tr.insertText(">", 1));
  });
  ann.type("!");
  t.deepEqual([String(text), linesIn(ann)], [">one!\n", ">one!"]);
});

test("a remote change that the editor applies late does not hide the next one", async (t) => {
  const { ann, bob, meet, texts } = await team(["one"]);
  const [{ dispatch }, delayed] = [ann, []];
  ann.dispatch = (transaction) => delayed.push(transaction);
  for (const letter of "ab") {
    bob.type(letter);
    meet();
  }
  ann.dispatch = dispatch;
  dispatch(delayed[0]);
  t.deepEqual([linesIn(ann), String(texts[0])], ["oneab", "oneab\n"]);
});

test("a plugin that removes each remote change again does not make the editor loop", async (t) => {
  let count = 0;
  const censor = new Plugin({
    appendTransaction: (_, __, { doc, tr }) =>
      doc.textContent.endsWith("!") && ++count ? tr.delete(4, 5) : null,
  });
  const { ann, bob, meet, texts } = await team(["one"], [censor]);
  bob.type("!");
  meet();
  t.deepEqual([linesIn(ann), String(texts[0]), count < 20], ["one", "one!\n", true]);
});

const duringComposition = {
  "types in another block": [(bob) => bob.dispatch(bob.state.tr.insertText("!", after(bob, "one"))), true],
  "types in its block": [(bob) => bob.dispatch(bob.state.tr.insertText("!", after(bob, "three"))), false],
  "formats its block": [
    (bob) => bob.select(after(bob, "thr"), after(bob, "three")) ?? bob.run(commands.bold),
    false,
  ],
  "changes the list around it": [
    (bob) => bob.dispatch(bob.state.tr.setNodeMarkup(5, schema.nodes.ordered_list)),
    false,
  ],
};

for (const [name, [act, isShown]] of Object.entries(duringComposition))
  test(`a composition ${isShown ? "goes on" : "delays the change"} if another user ${name}`, async (t) => {
    const { ann, bob, meet } = await team(["one", "two", "three", "four"]);
    ann.select(after(ann, "tw"), after(ann, "fo"));
    ann.run(commands.bullets);
    ann.select(after(ann, "th"));
    meet();
    ann.composing = true;
    act(bob);
    meet();
    t.is(ann.state.doc.eq(bob.state.doc), isShown);
    ann.composing = false;
    const [plugin] = ann.state.plugins;
    plugin.props.handleDOMEvents.compositionend(ann.view);
    await new Promise((resolve) => setTimeout(resolve, 60));
    t.true(ann.state.doc.eq(bob.state.doc));
  });
