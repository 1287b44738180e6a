import "./dom.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { createDocument, type Presence, writeAccessOf } from "@coterie/crdt";
import { Editor, type EditorOptions, type Extensions, type JSONContent } from "@tiptap/core";
import { UniqueID } from "@tiptap/extension-unique-id";
import { CharacterCount } from "@tiptap/extensions";
import { Plugin } from "@tiptap/pm/state";
import { StarterKit } from "@tiptap/starter-kit";
import test, { type ExecutionContext } from "ava";
import { article, extensions } from "../examples/schema.ts";
import {
  assignContent,
  Collaboration,
  CollaborationCaret,
  contentOf,
  isChangeOrigin,
  textIn,
} from "../src/index.ts";

const block = (type: string, text: string): JSONContent => ({ type, content: [{ type: "text", text }] });

/** Two editors on copies of one document, which exchange changes only in `meet`. */
async function pair(
  t: ExecutionContext,
  first: JSONContent[],
  more: Extensions = [],
  options: Partial<EditorOptions> = {},
) {
  const server = createDocument(article, { replica: "server" });
  if (first.length > 0)
    assignContent(extensions, textIn(server, server.root.body), { type: "doc", content: first });
  const states = new Map<string, Presence>();
  const listeners = new Set<() => void>();
  const open = (name: string) => {
    const shared = createDocument(article, { unsafeReplicaId: name });
    shared.apply(server.encode());
    const others = {
      states,
      set(state: Presence) {
        states.set(name, state);
        for (const listener of listeners) listener();
      },
      onChange(listener: () => void) {
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
    };
    const text = textIn(shared, shared.root.body);
    const editor = new Editor({
      element: document.body.appendChild(document.createElement("div")),
      extensions: [
        ...extensions,
        ...more,
        Collaboration.configure({ text }),
        CollaborationCaret.configure({ others, user: { name, color: "red" } }),
      ],
      ...options,
    });
    t.teardown(() => editor.destroy());
    return { editor, shared, text, atStart: editor.getText() };
  };
  const [a, b] = [open("ann"), open("bob")];
  const meet = async () => {
    for (let round = 0; round < 3; round++) {
      await sleep(0);
      a.shared.apply(b.shared.updateSince(a.shared.version()));
      b.shared.apply(a.shared.updateSince(b.shared.version()));
    }
    t.is(a.editor.getHTML(), b.editor.getHTML());
  };
  await sleep(0);
  return { ann: a.editor, bob: b.editor, a, b, meet, states, listeners };
}

const type = (editor: Editor, at: number, text: string) =>
  editor.view.dispatch(editor.state.tr.insertText(text, at));

function endOf(editor: Editor, word: string): number {
  let end = -1;
  editor.state.doc.descendants(({ text }, pos) => {
    if (text?.includes(word)) end = pos + text.indexOf(word) + word.length;
  });
  return end;
}

test("`content` and UndoRedo are refused, and nothing is written", (t) => {
  const shared = createDocument(article, { replica: "ann" });
  const bound = Collaboration.configure({ text: textIn(shared, shared.root.body) });
  t.throws(() => new Editor({ extensions: [...extensions, bound], content: "<p>own</p>" }), {
    message: /cannot use the editor's `content`/,
  });
  t.throws(() => new Editor({ extensions: [StarterKit, bound] }), { message: /undoRedo: false/ });
  t.is(shared.takeUpdate(), undefined);
});

test("missing options get an error that says what to do", (t) => {
  const shared = createDocument(article, { replica: "ann" });
  const bound = Collaboration.configure({ text: textIn(shared, shared.root.body) });
  const fails = (more: Extensions, message: RegExp) =>
    t.throws(() => new Editor({ extensions: [...extensions, ...more] }), { message });
  fails([Collaboration], /needs a rich text/);
  fails([Collaboration.configure({ text: shared.root.body as never })], /needs a rich text/);
  fails([bound, CollaborationCaret], /needs a presence channel/);
});

test("opening, clicking and receiving write nothing, even if the document ends with a heading", async (t) => {
  const { ann, bob, b, meet } = await pair(t, [block("heading", "Title")]);
  bob.commands.setTextSelection(3);
  await meet();
  t.is(bob.getHTML(), "<h1>Title</h1>");
  type(ann, 6, "!");
  await meet();
  t.is(bob.getHTML(), "<h1>Title!</h1><p></p>");
  t.is(b.shared.takeUpdate(), undefined);
});

test("setContent with the same content on two pages adds nothing, and other content replaces it", async (t) => {
  const { ann, bob, a, meet } = await pair(t, [block("paragraph", "one"), block("paragraph", "two")]);
  for (const editor of [ann, bob]) editor.commands.setContent("<p>one</p><p>two</p>");
  await meet();
  t.is(ann.getHTML(), "<p>one</p><p>two</p>");
  bob.commands.setContent("<h2>new</h2><p><em>text</em></p>");
  await meet();
  t.is(ann.getHTML(), "<h2>new</h2><p><em>text</em></p>");
  t.deepEqual(JSON.stringify(contentOf(extensions, a.text)), JSON.stringify(ann.getJSON()));
});

test("undo and redo revert only this user's changes, and can() is right in every update", async (t) => {
  const { ann, bob, meet } = await pair(t, [block("paragraph", "-")]);
  const updates: string[] = [];
  ann.on("update", ({ editor, transaction }) =>
    updates.push(`${isChangeOrigin(transaction)} ${editor.can().undo()} ${editor.can().redo()}`),
  );
  type(bob, 2, "bob");
  await meet();
  t.false(ann.commands.undo());
  type(ann, 1, "ann");
  // Menus register their plugins late.
  ann.registerPlugin(new Plugin({}));
  t.true(ann.can().chain().focus().undo().run());
  t.is(ann.getText(), "ann-bob");
  t.true(ann.chain().focus().undo().run());
  t.is(ann.getText(), "-bob");
  ann.view.dom.dispatchEvent(new KeyboardEvent("keydown", { key: "y", ctrlKey: true }));
  await meet();
  t.is(bob.getText(), "ann-bob");
  t.deepEqual(updates, ["true false false", "false true false", "true false true", "true true false"]);
});

test("CharacterCount limits this user's input, and shows all text of other users", async (t) => {
  const limit = [CharacterCount.configure({ limit: 6 })];
  const { ann, bob, meet } = await pair(t, [block("paragraph", "1234")], limit);
  type(ann, 1, "aa");
  type(bob, 5, "bb");
  await meet();
  type(ann, 1, "x");
  t.is(ann.getText(), "aa1234bb");
  const long = await pair(t, [block("paragraph", "far too long")], limit);
  long.ann.commands.deleteRange({ from: 12, to: 13 });
  await long.meet();
  t.is(long.bob.getText(), "far too lon");
});

test("only the editor in which an address is typed makes a link", async (t) => {
  const { ann, bob, b, meet } = await pair(t, [block("paragraph", "see ")]);
  type(ann, 5, "example.com ");
  await meet();
  t.regex(bob.getHTML(), /href="http:\/\/example.com">example.com<\/a> /);
  ann
    .chain()
    .setMeta("preventAutolink", true)
    .insertContentAt(17, { type: "text", text: "example.org " })
    .run();
  await meet();
  t.notRegex(bob.getHTML(), /example.org<\/a>/);
  t.is(b.shared.takeUpdate(), undefined);
});

test("UniqueID gives each new paragraph one id", async (t) => {
  const { ann, bob, a, b, meet } = await pair(t, [], [UniqueID.configure({ types: ["paragraph"] })]);
  type(ann, 1, "onetwo");
  ann.chain().setTextSelection(4).splitBlock().run();
  const ids = (editor: Editor) => editor.getJSON().content.map(({ attrs }) => attrs?.id);
  const before = ids(ann);
  await meet();
  t.is(new Set(before.filter(Boolean)).size, 2);
  t.deepEqual(ids(bob), before);
  // A paragraph without an id does not get a different id in each editor.
  const program = createDocument(article, { replica: "program" });
  program.apply(a.shared.encode());
  program.root.body.insert(a.text.length, "three\n", {});
  b.shared.apply(program.takeUpdate()!);
  t.deepEqual(ids(bob), [...before, null]);
  t.is(b.shared.takeUpdate(), undefined);
});

test("with UniqueID, one undo removes the typed text, and redo adds no paragraph", async (t) => {
  const { ann } = await pair(t, [], [UniqueID.configure({ types: ["paragraph"] })]);
  type(ann, 1, "hello");
  const typed = ann.getJSON();
  t.truthy(typed.content[0]!.attrs!.id);
  ann.commands.undo();
  t.deepEqual([ann.getText(), ann.can().undo()], ["", false]);
  ann.commands.redo();
  t.like(ann.getJSON().content, [{ content: typed.content[0]!.content }]);
  t.is(ann.state.doc.childCount, 1);
});

test("concurrent edits to a task list are merged", async (t) => {
  const { ann, bob, meet } = await pair(t, [block("paragraph", "milk")]);
  ann.chain().setTextSelection(2).toggleTaskList().run();
  await meet();
  ann.chain().setTextSelection(endOf(ann, "milk")).splitListItem("taskItem").insertContent("eggs").run();
  bob.chain().setTextSelection(3).updateAttributes("taskItem", { checked: true }).run();
  type(bob, 3, "oat ");
  await meet();
  const items = ann.state.doc.firstChild!.children.map((item) => [item.textContent, item.attrs.checked]);
  t.deepEqual(items, [
    ["oat milk", true],
    ["eggs", false],
  ]);
});

test("a row and a column that are added at the same time give a whole table", async (t) => {
  const { ann, bob, meet } = await pair(t, []);
  ann.commands.setContent("<table><tr><td>a1</td><td>a2</td></tr><tr><td>b1</td><td>b2</td></tr></table>");
  await meet();
  ann.chain().setTextSelection(endOf(ann, "b1")).addRowAfter().insertContent("!").run();
  bob.chain().setTextSelection(endOf(bob, "a2")).addColumnAfter().insertContent("?").run();
  await meet();
  const rows = ann.state.doc.firstChild!.children.map((row) => row.children.map((cell) => cell.textContent));
  t.deepEqual(rows, [
    ["a1", "a2?", ""],
    ["b1!", "b2", ""],
    ["", "", ""],
  ]);
});

test("users are listed and renamed, and a destroyed editor leaves no caret or listener", async (t) => {
  const { ann, bob, meet, states, listeners } = await pair(t, [block("paragraph", "text")]);
  const names = () => bob.storage.collaborationCaret.users.map(({ name, color }) => `${name} ${color}`);
  const caret = () => bob.view.dom.querySelector(".others-name")?.textContent;
  t.deepEqual(names(), ["bob red", "ann red"]);
  ann.view.hasFocus = () => true;
  ann.commands.setTextSelection(3);
  await meet();
  t.is(caret(), "ann");
  t.true(ann.can().updateUser({ name: "never" }));
  t.is(states.get("ann")!.name, "ann");
  ann.commands.updateUser({ name: "Anne" });
  await meet();
  t.deepEqual([names(), caret()], [["bob red", "Anne red"], "Anne"]);
  ann.destroy();
  await sleep(0);
  t.is(caret(), undefined);
  bob.destroy();
  t.is(listeners.size, 0);
});

test("an editor is not editable while its user may not write, and still shows changes", async (t) => {
  const { ann, bob, a, meet } = await pair(t, [block("paragraph", "one")]);
  const report = async (mayWrite: boolean) => writeAccessOf(a.shared).report(t, mayWrite);
  type(ann, 1, "a ");
  await report(false);
  type(bob, 4, " two");
  await meet();
  t.deepEqual(
    [ann.isEditable, ann.view.dom.getAttribute("contenteditable"), ann.commands.undo(), ann.getText()],
    [false, "false", false, "a one two"],
  );
  ann.chain().selectAll().toggleBold().run();
  ann.commands.setContent("<p>graffiti</p>");
  await meet();
  t.deepEqual([ann.getHTML(), bob.getHTML()], Array(2).fill("<p>a one two</p>"));
  await report(true);
  t.true(ann.isEditable);
  ann.chain().selectAll().toggleBold().run();
  await meet();
  t.is(bob.getHTML(), "<p><strong>a one two</strong></p>");
  ann.setEditable(false);
  t.false(ann.isEditable);
});
