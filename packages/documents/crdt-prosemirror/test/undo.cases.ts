import { createDocument, createRichText, schema as shapes } from "@coterie/crdt";
import test from "ava";
import { wrapIn } from "prosemirror-commands";
import { Schema } from "prosemirror-model";
import { AllSelection, EditorState, NodeSelection, Plugin } from "prosemirror-state";
import { marksFor, redo, redoDepth, replicated, textIn, undo, undoDepth } from "../src/index.ts";
import { commands, Editor, schema } from "./support/editor.ts";
import { after, caretIn, linesIn, team } from "./support/team.ts";

const rebuilds: Record<string, (editor: Editor, plugin: Plugin) => void> = {
  "a plugin is added together with an edit"(editor) {
    const { state } = editor;
    const plugins = [...state.plugins, new Plugin({})];
    editor.updateState(state.apply(state.tr.insertText("!")).reconfigure({ plugins }));
  },
  "the state is created again"(editor, plugin) {
    editor.updateState(EditorState.create({ schema, plugins: [plugin] }));
  },
};

for (const [name, rebuild] of Object.entries(rebuilds))
  test(`the undo history survives when ${name}`, async (t) => {
    const { ann, texts } = await team(["one"]);
    ann.type(" two");
    rebuild(ann, replicated(texts[0]!));
    await Promise.resolve();
    t.is(`${linesIn(ann)}\n`, texts[0]!.toString());
    t.regex(linesIn(ann), name.includes("edit") ? /^one two!$/ : /^one two$/);
    t.true(ann.run(undo));
    t.is(linesIn(ann), "one");
  });

test("a new view of the same text continues the history, unless the program edited in between", async (t) => {
  const { ann, texts } = await team(["one"]);
  const reopen = async (editor: Editor, between: () => void): Promise<Editor> => {
    editor.close();
    await Promise.resolve();
    between();
    const next = new Editor(texts[0]!);
    await Promise.resolve();
    return next;
  };
  ann.type(" two");
  const second = await reopen(ann, () => {});
  t.is(undoDepth(second.state), 1);
  const third = await reopen(second, () => texts[0]!.insert(0, "by a program "));
  t.false(third.run(undo));
});

test("changes outside the history are shared, are not undone, and keep the redo", async (t) => {
  const { ann, bob, meet } = await team(["one"]);
  const stamp = (): void => ann.dispatch(ann.state.tr.insertText("#", 1).setMeta("addToHistory", false));
  ann.type("a");
  stamp();
  ann.type("b");
  ann.run(undo);
  stamp();
  meet();
  t.is(linesIn(bob), "##one");
  t.deepEqual([undoDepth(ann.state), redoDepth(ann.state)], [0, 1]);
  ann.run(redo);
  t.is(caretIn(ann), "##oneab|");
});

test("a plugin's appended transaction is undone with the edit that caused it", async (t) => {
  const closing = new Plugin({
    appendTransaction: ([root], _, { tr, doc }) =>
      !root!.getMeta("coterie:text") && doc.childCount === 1 ? tr.insert(0, schema.node("paragraph")) : null,
  });
  const { ann } = await team(["one"], [closing]);
  for (const letter of "abc") ann.type(letter);
  t.is(linesIn(ann), "/oneabc");
  ann.run(undo);
  t.is(linesIn(ann), "one");
  t.false(undo(ann.state));
});

test("undo restores the selection, also after changes by others", async (t) => {
  const { ann, bob, meet } = await team(["alpha", "beta"]);
  for (const edit of [() => ann.type("x"), () => ann.run(commands.bold!), () => ann.run(commands.quote!)]) {
    ann.select(after(ann, "al"), after(ann, "alph"));
    edit();
    ann.select(after(ann, "beta"));
    bob.dispatch(bob.state.tr.insert(0, schema.node("horizontal_rule")));
    meet();
    ann.run(undo);
    t.is(caretIn(ann), "al[ph]a");
  }
});

test("a toolbar sees the depth at once, and needs no view", async (t) => {
  const depths: number[] = [];
  const toolbar = new Plugin({ view: () => ({ update: ({ state }) => void depths.push(undoDepth(state)) }) });
  const { ann } = await team(["one"]);
  ann.updateState(ann.state.reconfigure({ plugins: [toolbar, ...ann.state.plugins] }));
  ann.type("!");
  t.true(undo(ann.state, ann.dispatch));
  t.deepEqual(depths, [1, 0]);
});

test("the browser's own undo and redo events use the history", async (t) => {
  const { ann } = await team(["one"]);
  const [plugin] = ann.state.plugins;
  const send = (inputType: string): boolean => {
    const event = Object.assign(new Event("beforeinput", { cancelable: true }), { inputType });
    plugin!.props.handleDOMEvents!.beforeinput!.call(plugin!, ann.view, event as InputEvent);
    return event.defaultPrevented;
  };
  ann.type("!");
  t.deepEqual([send("historyUndo"), linesIn(ann)], [true, "one"]);
  t.deepEqual([send("historyRedo"), linesIn(ann)], [true, "one!"]);
  t.false(send("insertText"));
});

test("a document's button and its editor share one history", async (t) => {
  const shape = { title: shapes.text(), body: shapes.richText(marksFor(schema)) };
  const document = createDocument(shapes.map(shape), { replica: "ann" });
  const editor = new Editor(textIn(document, document.root.body));
  await Promise.resolve();
  const button = document.trackUndo();
  editor.dispatch(editor.state.tr.insertText("# ").setMeta("addToHistory", false));
  for (const letter of "word") editor.type(letter);
  document.root.title.insert(0, "title");
  editor.type("!");
  t.is(undoDepth(editor.state), 2);
  const states = [() => button.undo(), () => editor.run(undo), () => button.undo()].map((press) => {
    press();
    return `${document.root.title}/${linesIn(editor)}`;
  });
  t.deepEqual(states, ["title/# word", "title/# ", "/# "]);
  t.false(editor.run(undo));
});

test("a word typed over a selection across blocks is one step", async (t) => {
  const { ann } = await team(["one", "two"]);
  ann.run(commands.quote!);
  ann.select(after(ann, "o"), after(ann, "t"));
  for (const letter of "word") ann.type(letter);
  ann.run(undo);
  t.is(linesIn(ann), "one/two");
});

const attrs = { id: { default: null }, align: { default: null } };
const { nodes } = schema.spec;
const withIds = new Schema({
  nodes: nodes
    .update("paragraph", { ...nodes.get("paragraph"), attrs })
    .update("blockquote", { ...nodes.get("blockquote"), attrs }),
  marks: schema.spec.marks,
});

async function emptyEditor(plugins: readonly Plugin[] = []): Promise<Editor> {
  const editor = new Editor(createRichText({ replica: "ann", marks: marksFor(withIds) }), withIds, plugins);
  await Promise.resolve();
  return editor;
}

test("undo and redo keep the id that a plugin gave to the first paragraph", async (t) => {
  let count = 0;
  const ids = new Plugin({
    appendTransaction: (_, __, { tr, doc }) =>
      doc.firstChild!.attrs.id === null
        ? tr.setNodeAttribute(0, "id", ++count).setMeta("addToHistory", false)
        : null,
  });
  const editor = await emptyEditor([ids]);
  editor.type("hello");
  editor.run(undo);
  t.deepEqual([linesIn(editor), undoDepth(editor.state)], ["", 0]);
  editor.run(redo);
  t.deepEqual([linesIn(editor), editor.state.doc.firstChild!.attrs.id], ["hello", 1]);
});

for (const type of ["paragraph", "blockquote"])
  test(`undoing one attribute of a ${type} keeps another that was set outside the history`, async (t) => {
    const editor = await emptyEditor();
    const set = (name: string, value: string, isRecorded: boolean): void =>
      editor.dispatch(editor.state.tr.setNodeAttribute(0, name, value).setMeta("addToHistory", isRecorded));
    const press = (command: typeof undo): unknown => {
      editor.run(command);
      return Object.values(editor.state.doc.firstChild!.attrs);
    };
    editor.type("x");
    if (type === "blockquote") editor.run(wrapIn(withIds.nodes.blockquote!));
    set("align", "right", true);
    set("id", "plugin", false);
    t.deepEqual(press(undo), ["plugin", null]);
    t.deepEqual(press(redo), ["plugin", "right"]);
    set("id", "user", true);
    t.deepEqual(press(undo), ["plugin", "right"]);
  });

test("a pause, a jump, another editor and closeHistory each begin a step, but a slow composition does not", async (t) => {
  const { ann, texts } = await team([""]);
  const other = new Editor(texts[0]!);
  await Promise.resolve();
  let atMs = 0;
  const type = (ms, letter, { editor = ann, meta = "none", at = editor.state.doc.content.size - 1 } = {}) => {
    editor.select(at);
    atMs += ms;
    editor.dispatch(editor.state.tr.insertText(letter).setTime(atMs).setMeta(meta, 1));
  };
  type(0, "a");
  type(499, "b");
  type(500, "c");
  type(5_000, "d", { meta: "composition" });
  type(0, "e", { editor: other });
  type(0, "f", { editor: other });
  other.dispatch(other.state.tr.setMeta("closeHistory$", true));
  type(0, "g", { editor: other });
  type(0, "h", { editor: other, at: 1 });
  const seen = [];
  while (ann.run(undo)) seen.push(linesIn(ann));
  t.deepEqual(seen, ["abcdefg", "abcdef", "abcd", "ab", ""]);
});

test("undo restores a selected node or everything, also in a full history", async (t) => {
  const { ann } = await team(["one"]);
  for (let i = 0; i < 1_000; i++)
    ann.dispatch(ann.state.tr.insertText(`${i % 2}`, 1, 2).setMeta("closeHistory$", true));
  ann.select(2);
  ann.run(commands.image!);
  for (const select of [(doc) => NodeSelection.create(doc, 2), (doc) => new AllSelection(doc)]) {
    ann.dispatch(ann.state.tr.setSelection(select(ann.state.doc)));
    const selection = ann.state.selection.toJSON();
    ann.dispatch(ann.state.tr.deleteSelection().setMeta("closeHistory$", true));
    t.deepEqual(
      [undoDepth(ann.state), ann.run(undo), ann.state.selection.toJSON()],
      [1_000, true, selection],
    );
  }
});

test("undo leaves the text of a closed editor until it is opened again", async (t) => {
  const document = createDocument(shapes.record(shapes.richText(marksFor(schema))), { replica: "ann" });
  const open = (name) => new Editor(textIn(document, document.root.at(name)));
  const [shown, closed] = ["a", "b"].map(open);
  await Promise.resolve();
  shown.type("a");
  closed.type("b");
  closed.updateState(closed.state.reconfigure({ plugins: [] }));
  t.deepEqual([shown.run(undo), shown.run(undo), linesIn(shown)], [true, false, ""]);
  const again = open("b");
  await Promise.resolve();
  t.deepEqual([linesIn(again), again.run(undo), linesIn(again)], ["b", true, ""]);
});
