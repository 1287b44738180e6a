// What a browser's input methods and other users do to an editor, without a browser.
import { EditorState } from "@codemirror/state";
import { EditorView, ViewPlugin } from "@codemirror/view";
import { createText } from "@coterie/crdt";
import test from "ava";
import { carets, redo, replicated, undo } from "../src/index.ts";
import { HeadlessView } from "./headless.ts";
import { pair, type } from "./pair.ts";

test("remote changes next to composed characters wait until the composition ends, and none are lost", async (t) => {
  const {
    texts: [ann, bob],
    views: [view],
    meet,
  } = pair("first\nword");
  await Promise.resolve();
  view.composing = true;
  type(view, "ka");
  bob.insert(0, "the ");
  meet();
  t.is(view.state.doc.toString(), "the first\nwordka", "other lines are updated");
  bob.insert(10, "a ");
  meet();
  type(view, "か", 14, 16);
  t.is(view.state.doc.toString(), "the first\nwordか");
  t.is(ann.toString(), "the first\na wordか");
  view.endComposition();
  await new Promise((resolve) => setTimeout(resolve));
  t.is(view.state.doc.toString(), "the first\na wordか");
});

test.serial("pauses, moved carets and other kinds of edits begin a new undo step", (t) => {
  const {
    texts: [ann],
    views: [view],
  } = pair();
  const { now } = Date;
  let atMs = 1_000;
  Date.now = () => atMs;
  t.teardown(() => {
    Date.now = now;
  });
  const states = [""];
  const step = (act) => {
    act();
    states.push(ann.toString());
  };
  step(() => {
    for (const letter of "one") {
      atMs += 499;
      type(view, letter);
    }
  });
  atMs += 500;
  step(() => type(view, " two"));
  view.dispatch({ selection: { anchor: 0 } });
  view.dispatch({ selection: { anchor: 7 } });
  step(() => type(view, "!"));
  step(() => type(view, "", 7, 8, "delete.backward"));
  step(() => type(view, "> ", 0));
  step(() => view.dispatch({ changes: { from: 0, insert: "pasted" } }));
  const seen = [ann.toString()];
  while (undo(view)) seen.push(ann.toString());
  t.deepEqual(seen, states.toReversed());
  for (const state of states.slice(1)) {
    t.true(redo(view));
    t.is(view.state.doc.toString(), state);
  }
  t.false(redo(view));
});

test("the carets of others stay at their characters, and a user's own selection is sent once", async (t) => {
  const states = new Map();
  const listeners = new Set();
  let sent = 0;
  const others = (replica) => ({
    states,
    set(presence) {
      sent++;
      states.set(replica, presence);
      for (const listener of listeners) listener();
    },
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });
  const shown = new Map();
  const { views, texts, meet } = pair("one\r\ntwo", (text) => {
    const extension = carets(text, others(text.replica), { name: text.replica, color: "teal" });
    shown.set(text.replica, extension[0]);
    return extension;
  });
  const [ann, bob] = views;
  const marksOf = (view, replica) => {
    const found = [];
    const cursor = view.plugin(shown.get(replica)).marks.iter();
    for (; cursor.value !== null; cursor.next()) found.push([cursor.from, cursor.to]);
    return found;
  };
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  await settle();
  t.is(sent, 0, "no editor has the focus");
  bob.hasFocus = true;
  bob.dispatch({ selection: { anchor: 4, head: 7 } });
  bob.dispatch({ selection: { anchor: 4, head: 6 } });
  await settle();
  t.is(sent, 1);
  t.deepEqual(marksOf(ann, "ann"), [
    [4, 6],
    [6, 6],
  ]);
  t.deepEqual(marksOf(bob, "bob"), []);
  type(ann, "> ", 0);
  t.deepEqual(marksOf(ann, "ann"), [
    [6, 8],
    [8, 8],
  ]);
  await settle();
  meet();
  await settle();
  t.deepEqual(marksOf(ann, "ann"), [
    [6, 8],
    [8, 8],
  ]);
  bob.dispatch({ selection: { anchor: 0 } });
  await settle();
  t.deepEqual(marksOf(ann, "ann"), [[0, 0]]);
  states.delete("bob");
  for (const listener of listeners) listener();
  await settle();
  t.deepEqual(marksOf(ann, "ann"), []);
  t.is(listeners.size, 2);
  for (const view of views) view.destroy();
  t.is(listeners.size, 0);
  texts[0].insert(0, "after");
  await settle();
  t.not(ann.state.doc.toString().slice(0, 5), "after");
});

test("editors with open compositions converge once these have ended", async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    let state = seed;
    const pick = (below) => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return Math.floor((state / 2 ** 32) * below);
    };
    const { texts, views, meet } = pair(["one\ntwo\n", "one\r\ntwo\r\n", ""][seed % 3]);
    for (let step = 0; step < 30; step++) {
      const view = views[pick(2)];
      const from = pick(view.state.doc.length + 1);
      const to = Math.min(view.state.doc.length, from + pick(3));
      const what = pick(8);
      if (what < 4) type(view, ["a", "bc", "\n", "😀"][pick(4)], from, to);
      else if (what === 4) view.composing = !view.composing;
      else if (what === 5) (pick(2) ? undo : redo)(view);
      else if (what === 6) meet();
      else texts[pick(2)].transact(() => texts[0].insert(pick(texts[0].length + 1), "x"));
      if (pick(2) === 0) await Promise.resolve();
    }
    for (const view of views) view.endComposition();
    meet();
    await new Promise((resolve) => setTimeout(resolve));
    const shown = texts[0].toString().replace(/\r\n?/g, "\n");
    t.deepEqual(
      [texts[1].toString(), ...views.map((view) => view.state.doc.toString())],
      [texts[0].toString(), shown, shown],
      `seed ${seed}`,
    );
  }
});

const editorOf = (text, more = []) =>
  new HeadlessView({
    state: EditorState.create({ doc: String(text), extensions: [replicated(text), more] }),
  });

test.serial(
  "a step goes on during a slow composition and with a listener's change, but not after another writer",
  (t) => {
    const { now } = Date;
    let atMs = 1_000;
    Date.now = () => atMs;
    t.teardown(() => Object.assign(Date, { now }));
    const text = createText({ replica: "ann" });
    const [view, other] = [editorOf(text), editorOf(text)];
    text.onChange(() => String(text).endsWith("(") && text.insert(text.length, ")"));
    type(view, "a");
    atMs += 5_000;
    type(view, "b", 1, 1, "input.type.compose");
    text.insert(0, "1");
    type(view, "c");
    type(other, "2", 0);
    type(view, "(");
    const seen = [String(text)];
    while (undo(view)) seen.push(String(text));
    t.deepEqual(seen, ["21abc()", "21abc", "1abc", "1ab", "ab", ""]);
    for (let i = 0; i < 3; i++) redo(view);
    t.is(view.state.selection.main.head, 4, "the caret is behind what was redone");
  },
);

test("the undo history ends with the last editor, and a closed editor is left alone", async (t) => {
  const text = createText({ replica: "ann" });
  const [first, second] = [editorOf(text), editorOf(text)];
  type(first, "a");
  first.destroy();
  await Promise.resolve();
  type(second, "b", 0);
  t.deepEqual([undo(first), undo(second), String(text)], [false, true, "a"]);
  second.destroy();
  await Promise.resolve();
  const third = editorOf(text);
  t.false(undo(third));
  type(third, "c");
  t.deepEqual([String(first.state.doc), String(second.state.doc), undo(third)], ["a", "a", true]);
});

test.serial("undo follows the keys and the browser's menu, and other keys pass", (t) => {
  const isMac = /^(Mac|iP)/.test(navigator.platform);
  const key = (init) => ({ type: "keydown", key: "z", [isMac ? "metaKey" : "ctrlKey"]: true, ...init });
  globalThis.document ??= { activeElement: null };
  t.teardown(() => delete globalThis.document);
  for (const [event, wanted] of [
    [key({ key: "я", keyCode: 90 }), ""],
    [key({ key: "y" }), isMac ? "a" : "ba"],
    [key({ key: "y", shiftKey: true }), "a"],
    [key({ altKey: true }), "a"],
    [key({ ctrlKey: false, metaKey: false }), "a"],
    [{ type: "beforeinput", inputType: "historyUndo" }, ""],
    [{ type: "beforeinput", inputType: "historyRedo" }, "ba"],
    [{ type: "beforeinput", inputType: "insertText" }, "a"],
  ]) {
    const text = createText({ replica: "ann" });
    const view = editorOf(text);
    for (const letter of "ab") type(view, letter, 0, 0, "input.paste");
    undo(view);
    let isPrevented = false;
    view.contentDOM.dispatchEvent({ ...event, preventDefault: () => (isPrevented = true) });
    t.deepEqual([String(text), isPrevented], [wanted, wanted !== "a"], JSON.stringify(event));
  }
});

test("a change to the text in the middle of an editor's update is shown afterwards", async (t) => {
  const text = createText({ replica: "ann" });
  const meddler = ViewPlugin.define(() => ({
    update: ({ selectionSet }) => selectionSet && text.length === 0 && text.insert(0, "late"),
  }));
  const errors = [];
  const view = editorOf(text, [meddler, EditorView.exceptionSink.of((error) => errors.push(error))]);
  view.dispatch({ selection: { anchor: 0 } });
  await Promise.resolve();
  t.deepEqual([String(view.state.doc), errors], ["late", []]);
});

test("carets at unknown or hidden places are not drawn, and a backward selection is", async (t) => {
  const {
    texts: [ann, bob],
    meet,
  } = pair("words");
  const states = new Map();
  const others = { states, set: (state) => states.set("ann", state), onChange: () => () => {} };
  const extension = carets(ann, others, { name: "Ann" });
  const view = Object.assign(editorOf(ann, extension), { hasFocus: true });
  const marks = async () => {
    view.dispatch({ selection: { anchor: view.state.doc.length } });
    await Promise.resolve();
    const found = [];
    view.plugin(extension[0]).marks.between(0, 99, (from, to) => void found.push([from, to]));
    return found.sort();
  };
  bob.insert(5, " of Bob");
  states.set("new", { name: "New" });
  states.set("back", { anchor: bob.cursorAt(4), head: bob.cursorAt(1) });
  states.set("bob", { anchor: bob.cursorAt(10), head: bob.cursorAt(10) });
  const backward = [
    [1, 1],
    [1, 4],
  ];
  t.deepEqual(await marks(), backward);
  view.composing = true;
  meet();
  t.deepEqual(await marks(), backward);
  ann.remove(0, 11);
  await marks();
  t.is(ann.indexOf(states.get("ann").head), 1, "the editor still shows more than the text has");
});
