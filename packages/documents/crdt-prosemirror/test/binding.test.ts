import { createRichText, type RichText } from "@coterie/crdt";
import { type Random, seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import test from "ava";
import type { Node } from "prosemirror-model";
import { documentOf, marksFor, redo, undo } from "../src/index.ts";
import { commands, Editor, schema } from "./support/editor.ts";
import "./selections/carets.cases.ts";
import "./forgetting.cases.ts";
import "./lifetime.cases.ts";
import "./reading/partial.cases.ts";
import "./selections/presence.cases.ts";
import "./writing/random.cases.ts";
import "./removed-blocks.cases.ts";
import "./reading/tables.cases.ts";
import "./undo.cases.ts";

const marks = marksFor(schema);

function meet(...texts: RichText[]): void {
  for (const one of texts)
    for (const other of texts) if (one !== other) one.apply(other.updateSince(one.version()));
}

async function pair() {
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks })) as [RichText, RichText];
  const editors = texts.map((text) => new Editor(text)) as [Editor, Editor];
  await Promise.resolve();
  return { texts, editors, ann: editors[0], bob: editors[1], meet: () => meet(...texts) };
}

const shape = (doc: Node): string => doc.toString().replace(/^doc/, "");

test("a paragraph can be split while another user types in its second half", async (t) => {
  const { ann, bob, meet } = await pair();
  ann.type("hello world");
  meet();
  ann.select(7);
  ann.run(commands.splitBlock!);
  bob.select(10);
  bob.type("TYPED");
  meet();
  t.is(shape(ann.state.doc), '(paragraph("hello "), paragraph("worTYPEDld"))');
  t.true(ann.state.doc.eq(bob.state.doc));
});

test("typing before the first sync is written only if the editor already shows the text's content", async (t) => {
  const text = createRichText({ replica: "ann", marks });
  const first = new Editor(text);
  first.type("hi");
  t.is(text.toString(), "hi\n");
  await Promise.resolve();
  first.type("!");
  t.is(text.toString(), "hi!\n");
  const second = new Editor(text);
  second.type("lost");
  await Promise.resolve();
  t.is(shape(second.state.doc), '(paragraph("hi!"))', "the text is right where the two differ");
  t.is(text.toString(), "hi!\n");
});

test("a letter typed among equal letters is inserted at the caret", async (t) => {
  const { ann, bob, texts, meet } = await pair();
  ann.type("aaaa");
  meet();
  ann.select(3);
  ann.type("a");
  bob.select(3);
  bob.type("|");
  bob.select(2);
  bob.type("<");
  meet();
  t.regex(texts[0].toString(), /^a<a(a\||\|a)aa\n$/);
});

test("adjacent lists stay separate, and a split list becomes two", async (t) => {
  const { ann, bob, meet } = await pair();
  ann.type("one");
  ann.run(commands.bullets!);
  for (const item of ["two", "three"]) {
    ann.run(commands.splitItem!);
    ann.type(item);
  }
  meet();
  t.true(ann.state.doc.eq(bob.state.doc));
  ann.select(ann.state.doc.child(0).child(0).nodeSize + 4);
  ann.run(commands.liftItem!);
  bob.select(bob.state.doc.content.size);
  bob.type("!");
  meet();
  const item = (text: string): string => `bullet_list(list_item(paragraph("${text}")))`;
  t.is(shape(ann.state.doc), `(${item("one")}, paragraph("two"), ${item("three!")})`);
  t.true(ann.state.doc.eq(bob.state.doc));
});

test("undo reverts the user's own typing in one step, and keeps others' changes", async (t) => {
  const { ann, bob, meet } = await pair();
  for (const letter of "typed") ann.type(letter);
  meet();
  bob.select(1);
  bob.type("their ");
  meet();
  t.true(ann.run(undo));
  t.is(ann.state.doc.textContent, "their ");
  t.true(ann.run(redo));
  t.is(ann.state.doc.textContent, "their typed");
  t.true(undo(ann.state, undefined, ann.view));
});

test("remote changes next to composed characters wait, and none are lost", async (t) => {
  const { ann, bob, meet } = await pair();
  ann.type("word");
  meet();
  ann.composing = true;
  ann.select(5);
  ann.type("ka");
  bob.select(1);
  bob.type("a ");
  meet();
  t.is(ann.state.doc.textContent, "wordka");
  ann.dispatch(ann.state.tr.insertText("か", 5, 7));
  t.is(ann.state.doc.textContent, "wordか");
  ann.composing = false;
  ann.type("!");
  meet();
  t.is(ann.state.doc.textContent, "a wordか!");
  t.true(ann.state.doc.eq(bob.state.doc));
});

test("the editor drops changes that the text rejects", async (t) => {
  const text = createRichText({ replica: "ann", marks, elementsMax: 10 });
  const editor = new Editor(text);
  await Promise.resolve();
  editor.type("12345");
  const reported: unknown[] = [];
  const { reportError } = globalThis;
  globalThis.reportError = (error) => void reported.push(error);
  editor.type("far too long");
  globalThis.reportError = reportError;
  t.is(reported.length, 1);
  t.is(editor.state.doc.textContent, "12345");
});

const words = ["a", "bc", "😀", "\ud83d", "aa", "long ", "\n", "\ufffc", "é"];

function act(editor: Editor, random: Random): string {
  const size = editor.state.doc.content.size;
  const from = random.between(0, size);
  const to = random.float() < 0.6 ? from : Math.min(size, from + random.between(0, 12));
  editor.select(from, to);
  const where = `${editor.state.selection.from}-${editor.state.selection.to}`;
  const what = random.float();
  if (what < 0.4) {
    const word = words[random.between(0, words.length - 1)]!;
    editor.type(word);
    return `${where} ${JSON.stringify(word)}`;
  }
  if (what < 0.5) {
    const slice = editor.state.doc.slice(random.between(0, size), size);
    editor.dispatch(editor.state.tr.replaceSelection(slice));
    return `${where} paste ${slice}`;
  }
  if (what < 0.57) {
    const turn = random.float() < 0.5 ? undo : redo;
    editor.run(turn);
    return turn === undo ? "undo" : "redo";
  }
  const names = Object.keys(commands);
  const name = names[random.between(0, names.length - 1)]!;
  return `${where} ${name} ${editor.run(commands[name]!)}`;
}

test("after random concurrent changes, each editor shows its text, and both converge", async (t) => {
  const seeds = Number(process.env.SEEDS ?? depth(15));
  for (let seed = 1; seed <= seeds; seed++) {
    const random = seededRandom(`${seed}`);
    const { texts, editors, meet } = await pair();
    const done: string[] = [];
    for (let step = 0; step < 40; step++) {
      const who = random.between(0, 1);
      done.push(`${who}: ${act(editors[who]!, random)}`);
      if (random.float() < 0.2) {
        meet();
        done.push("meet");
      }
      for (const [index, text] of texts.entries()) {
        const [shown, held] = [editors[index]!.state.doc, documentOf(schema, text)];
        shown.check();
        if (!shown.eq(held))
          return t.fail(`seed ${seed}, editor ${index}:\n${shown}\n${held}\n${done.slice(-4).join("\n")}`);
      }
    }
    meet();
    if (!editors[0].state.doc.eq(editors[1].state.doc))
      return t.fail(`seed ${seed} ends in two documents:\n${editors[0].state.doc}\n${editors[1].state.doc}`);
  }
  t.pass();
});
