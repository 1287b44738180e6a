// What other extensions and the program do to a bound editor.
import { Compartment, EditorState, StateEffect, Transaction } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { createText } from "@coterie/crdt";
import test from "ava";
import { redo, replicated, undo } from "../src/index.ts";
import { HeadlessView } from "./headless.ts";
import { pair, type } from "./pair.ts";

/** Ann's editor has the extension, and Bob writes to his text directly. */
async function annWith(extension, content) {
  const { texts, views, meet } = pair(content, ({ replica }) => (replica === "ann" ? extension : []));
  await Promise.resolve();
  return { text: texts[0], bob: texts[1], view: views[0], meet };
}

const listener = (react) =>
  EditorView.updateListener.of(({ view, docChanged }) => {
    const changes = docChanged && react(view.state.doc.toString());
    if (changes) view.dispatch({ changes });
  });

const filter = (react) =>
  EditorState.transactionFilter.of((transaction) => {
    const changes = react(transaction.newDoc.toString());
    return changes ? [transaction, { changes, sequential: true }] : transaction;
  });

const cutEnd = (doc) => doc.length > 12 && { from: 12, to: doc.length };
const limits = {
  "a filter that cuts the end": filter(cutEnd),
  "a listener that cuts the end": listener(cutEnd),
  "a filter that replaces the content": EditorState.transactionFilter.of((transaction) => {
    const { newDoc, startState } = transaction;
    const changes = { from: 0, to: startState.doc.length, insert: newDoc.sliceString(0, 12) };
    return newDoc.length > 12 ? { changes } : transaction;
  }),
  "a listener that replaces the content": listener(
    (doc) => doc.length > 12 && { from: 0, to: doc.length, insert: doc.slice(0, 12) },
  ),
};

for (const [name, limit] of Object.entries(limits))
  test(`${name} limits the user's typing, and deletes no words of others`, async (t) => {
    const { text, bob, view, meet } = await annWith(limit, "Dear all,");
    type(view, "1234567");
    t.is(text.toString(), "Dear all,123");
    meet();
    bob.insert(12, " and a long sentence");
    meet();
    view.dispatch({ selection: { anchor: 2 } });
    type(view, "> ", 0);
    type(view, "", 2, 7, "delete.selection");
    type(view, "x");
    t.is(text.toString(), "> all,123 and a long sentence");
  });

test("a limit on the number of lines deletes no lines of others", async (t) => {
  const lastTwo = (doc) => doc.split("\n").length > 2 && { from: 0, to: doc.indexOf("\n") + 1 };
  for (const limit of [filter(lastTwo), listener(lastTwo)]) {
    const { text, bob, view, meet } = await annWith(limit, "one\ntwo");
    bob.insert(7, "\nthree");
    meet();
    type(view, "!");
    t.is(text.toString(), "one\ntwo\nthree!");
  }
});

test("extensions that complete the user's edit are written, and undone with it", async (t) => {
  const correct = (doc) =>
    doc.includes("(c)") && { from: doc.indexOf("(c)"), to: doc.indexOf("(c)") + 3, insert: "©" };
  const outdent = (doc) => doc.includes("  }") && { from: doc.indexOf("  }"), to: doc.indexOf("}") };
  for (const extension of [filter, listener]) {
    const { text, view } = await annWith([extension(correct), extension(outdent)], "a (c\n  \nz");
    type(view, "}", 7);
    t.is(text.toString(), "a (c\n}\nz");
    type(view, ")", 4);
    t.is(text.toString(), "a ©\n}\nz");
    undo(view);
    t.is(text.toString(), "a (c\n}\nz");
  }
});

test("a listener's corrections of remote text stay in its editor", async (t) => {
  const censor = listener((doc) => doc.includes("darn") && { from: 4, to: 8, insert: "*" });
  const { text, bob, view, meet } = await annWith(censor, "oh, !");
  bob.insert(4, "darn");
  meet();
  type(view, "?");
  t.deepEqual([view.state.doc.toString(), text.toString()], ["oh, *!?", "oh, darn!?"]);
  undo(view);
  t.is(text.toString(), "oh, darn!");
});

test("read-only ranges stop the user, and not others; a read-only editor does not undo", async (t) => {
  const mode = new Compartment();
  const { text, bob, view, meet } = await annWith(
    [EditorState.changeFilter.of(() => [0, 4]), mode.of([])],
    "head body",
  );
  bob.insert(1, "E");
  meet();
  view.dispatch({ changes: { from: 0, to: 7 }, userEvent: "delete" });
  t.is(text.toString(), "hEeaody");
  view.dispatch({ effects: mode.reconfigure(EditorState.readOnly.of(true)) });
  t.false(undo(view));
  t.is(text.toString(), "hEeaody");
});

test("the caret stays at its word after many remote edits, whatever the line ends are [slow]", async (t) => {
  for (const [ends, extension] of [
    [["\n"]],
    [["\r\n"]],
    [["\n", "\r\n"]],
    [["\r\n"], EditorState.lineSeparator.of("\r\n")],
  ]) {
    const lines = Array.from({ length: 600 }, (_, line) => `line ${line}${ends[line % ends.length]}`);
    const { bob, view, meet } = await annWith(extension ?? [], lines.join(""));
    view.dispatch({ selection: { anchor: view.state.doc.line(301).to } });
    for (const { index } of [...bob.toString().matchAll(/line/g)].reverse()) bob.insert(index, "> ");
    meet();
    const { head } = view.state.selection.main;
    t.is(view.state.sliceDoc(head - 10, head), "> line 300", JSON.stringify(ends));
  }
});

test("a program that replaces the whole content writes only the difference", async (t) => {
  const { text, bob, view, meet } = await annWith([], "one\ntwo\nthree");
  view.dispatch({ changes: { from: 0, to: 13, insert: "> one\ntwo\nthree;" } });
  bob.insert(7, " more");
  meet();
  t.is(text.toString(), "> one\ntwo more\nthree;");
});

test("undo survives a new configuration and a new state", async (t) => {
  const { text, view } = await annWith([], "");
  type(view, "one");
  view.dispatch({
    changes: { from: 0, insert: "two " },
    effects: StateEffect.reconfigure.of(replicated(text)),
  });
  view.setState(
    EditorState.create({ doc: text.toString(), extensions: [replicated(text), replicated(text)] }),
  );
  await Promise.resolve();
  type(view, "!");
  const seen = [text.toString()];
  while (undo(view)) seen.push(text.toString());
  t.deepEqual(seen, ["two one!", "two one", "one", ""]);
});

test("an editor that switches to another text changes neither text, and does not undo in the first", async (t) => {
  const [first, second] = ["first", "second"].map((replica) => createText({ replica }));
  second.insert(0, "second");
  const bound = new Compartment();
  const view = new HeadlessView({ state: EditorState.create({ extensions: bound.of(replicated(first)) }) });
  type(view, "first");
  view.dispatch({ effects: bound.reconfigure(replicated(second)) });
  t.false(undo(view));
  type(view, "!");
  t.deepEqual(
    [first.toString(), second.toString(), view.state.doc.toString()],
    ["first", "second!", "second!"],
  );
});

test("two editors of one text share one undo history", async (t) => {
  const { text, view } = await annWith([], "");
  const other = new HeadlessView({ state: EditorState.create({ extensions: replicated(text) }) });
  for (const letter of "milk") type(view, letter);
  undo(other);
  t.is(text.toString(), "");
  t.false(undo(view));
  redo(view);
  t.is(text.toString(), "milk");
});

test("undo skips edits outside the history, and a listener's additions to remote changes", async (t) => {
  const closing = listener((doc) => doc.endsWith("(") && { from: doc.length, insert: ")" });
  const { text, bob, view, meet } = await annWith(closing, "");
  const stamp = () =>
    view.dispatch({ changes: { from: 0, insert: "#" }, annotations: Transaction.addToHistory.of(false) });
  type(view, "a");
  stamp();
  type(view, "b");
  meet();
  bob.insert(3, "(");
  meet();
  t.is(text.toString(), "#ab()");
  undo(view);
  t.is(text.toString(), "#()");
  stamp();
  t.true(redo(view));
  t.is(text.toString(), "##ab()");
});
