import { createRichText, type RichText } from "@coterie/crdt";
import { type Random, seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import {
  joinBackward,
  joinForward,
  selectAll,
  setBlockType,
  splitBlock,
  toggleMark,
  wrapIn,
} from "prosemirror-commands";
import { type Node, Schema } from "prosemirror-model";
import { schema as older } from "prosemirror-schema-basic";
import { type Command, Plugin, type Transaction } from "prosemirror-state";
import { fromText } from "../../src/editor-binding.ts";
import { documentOf, marksFor, redo, undo } from "../../src/index.ts";
import { Editor } from "../support/editor.ts";

const basic = older.spec.nodes;
/** The schema of a newer release. */
const newer = new Schema({
  nodes: basic
    .update("paragraph", { ...basic.get("paragraph"), attrs: { align: { default: null } } })
    .append({
      callout: { content: "block+", group: "block", attrs: { kind: { default: "tip" } } },
      chart: { group: "block", attrs: { data: {} }, atom: true },
      mention: { inline: true, group: "inline", attrs: { user: {} }, atom: true },
    }),
  marks: older.spec.marks.append({ highlight: { attrs: { color: {} } } }),
});
const { callout, chart, mention, paragraph } = newer.nodes;
const highlight = newer.marks.highlight!.create({ color: "red" });

const content = [
  paragraph!.create({ align: "center" }, [
    newer.text("ask "),
    mention!.create({ user: "bob" }),
    newer.text(" about it", [highlight]),
  ]),
  callout!.create({ kind: "warning" }, [paragraph!.create(null, newer.text("be careful"))]),
  chart!.create({ data: "1,2,3" }),
  paragraph!.create(null, newer.text("the end")),
];

function meet(texts: readonly RichText[]): void {
  for (const one of texts)
    for (const other of texts) if (one !== other) one.apply(other.updateSince(one.version()));
}

async function releases() {
  const texts = [newer, older].map((schema, i) =>
    createRichText({ replica: `${i}`, marks: marksFor(schema) }),
  );
  const desk = new Editor(texts[0]!, newer);
  const phone = new Editor(texts[1]!, older);
  await Promise.resolve();
  desk.dispatch(desk.state.tr.replaceWith(0, desk.state.doc.content.size, content));
  meet(texts);
  return { texts, desk, phone, meet: () => meet(texts) };
}

/** Returns the editor position after some letters. */
function behind({ state }: Editor, letters: string): number {
  let place = -1;
  state.doc.descendants((node, pos) => {
    const at = node.text?.indexOf(letters) ?? -1;
    if (place < 0 && at >= 0) place = pos + at + letters.length;
  });
  return place;
}

const at =
  (letters: string, command: Command, back = 0) =>
  (editor: Editor): void => {
    editor.select(behind(editor, letters) - back);
    editor.run(command);
  };

const type =
  (text: string): Command =>
  ({ tr }, dispatch) => {
    dispatch?.(tr.insertText(text));
    return true;
  };

const ask = 'paragraph("ask ", mention, highlight(" about it"))';
const careful = 'callout(paragraph("be careful"))';
const end = 'paragraph("the end")';

const acts: readonly (readonly [name: string, act: (editor: Editor) => void, shown: string])[] = [
  [
    "types in a highlight and behind a mention",
    (editor) => {
      at(" ab", type("!"))(editor);
      at("ask ", type("you "))(editor);
    },
    `paragraph("ask you ", mention, highlight(" ab!out it")), ${careful}, chart, ${end}`,
  ],
  [
    "splits at a mention",
    at("ask ", splitBlock),
    `paragraph("ask "), paragraph(mention, highlight(" about it")), ${careful}, chart, ${end}`,
  ],
  [
    "splits in a callout",
    at("be", splitBlock),
    `${ask}, callout(paragraph("be"), paragraph(" careful")), chart, ${end}`,
  ],
  [
    "adds a paragraph at the end of a callout",
    at("careful", splitBlock),
    `${ask}, callout(paragraph("be careful"), paragraph), chart, ${end}`,
  ],
  [
    "joins a callout with what is before it",
    at("be", joinBackward, 2),
    `callout(paragraph("ask ", mention, highlight(" about it"), "be careful")), chart, ${end}`,
  ],
  ["joins at a chart", at("the end", joinBackward, 7), `${ask}, ${careful}, chart, ${end}`],
  ["joins a callout with a chart", at("careful", joinForward), `${ask}, ${careful}, chart, ${end}`],
  [
    "types where a chart is",
    (editor) => {
      editor.select(behind(editor, "careful") + 2);
      editor.type("x");
      editor.type("y");
    },
    `${ask}, ${careful}, paragraph("xy"), chart, ${end}`,
  ],
  [
    "makes a heading",
    at("careful", setBlockType(older.nodes.heading!, { level: 2 })),
    `${ask}, callout(heading("be careful")), chart, ${end}`,
  ],
  [
    "quotes",
    at("careful", wrapIn(older.nodes.blockquote!)),
    `${ask}, callout(blockquote(paragraph("be careful"))), chart, ${end}`,
  ],
  [
    "makes all bold",
    (editor) => {
      editor.run(selectAll);
      editor.run(toggleMark(older.marks.strong!));
    },
    'paragraph(strong("ask "), mention, strong(highlight(" about it"))), callout(paragraph(strong("be careful"))), chart, paragraph(strong("the end"))',
  ],
  [
    "replaces all",
    (editor) => {
      editor.run(selectAll);
      editor.type("x");
    },
    'paragraph("x", mention), callout(paragraph), chart, paragraph',
  ],
  [
    "deletes a word and takes that back",
    (editor) => {
      const to = behind(editor, " about");
      editor.dispatch(editor.state.tr.delete(to - 6, to));
      editor.run(undo);
    },
    `${ask}, ${careful}, chart, ${end}`,
  ],
];

for (const [name, act, shown] of acts)
  test(`unknown content is preserved when an older release ${name}`, async (t) => {
    const { desk, phone, meet, texts } = await releases();
    act(phone);
    meet();
    t.is(desk.state.doc.toString(), `doc(${shown})`);
    t.true(phone.state.doc.eq(documentOf(older, texts[1]!)));
    t.deepEqual(
      desk.state.doc.firstChild!.attrs,
      desk.state.doc.firstChild!.type === paragraph ? { align: "center" } : { kind: "warning" },
    );
  });

test("unknown attributes are preserved when an older release changes others", async (t) => {
  const nodes = basic.update("image", {
    ...basic.get("image"),
    attrs: { ...basic.get("image")!.attrs, width: { default: null } },
  });
  const link = {
    ...older.spec.marks.get("link"),
    attrs: { href: {}, title: { default: null }, rel: { default: null } },
  };
  const later = new Schema({ nodes, marks: older.spec.marks.update("link", link) });
  const texts = [later, older].map((schema, i) =>
    createRichText({ replica: `${i}`, marks: marksFor(schema) }),
  );
  const [desk, phone] = [new Editor(texts[0]!, later), new Editor(texts[1]!, older)];
  await Promise.resolve();
  const site = later.marks.link!.create({ href: "https://example.org/", rel: "author" });
  const picture = later.nodes.image!.create({ src: "a.png", width: 300 });
  desk.dispatch(desk.state.tr.insert(1, [later.text("site", [site]), picture]));
  meet(texts);
  phone.select(3);
  phone.type("!");
  phone.dispatch(phone.state.tr.setNodeMarkup(6, null, { src: "a.png", alt: "A cat" }));
  meet(texts);
  const [shown, image] = [0, 1].map((index) => desk.state.doc.firstChild!.child(index));
  t.is(shown!.text, "si!te");
  t.is(shown!.marks[0]!.attrs.rel, "author");
  t.like(image!.attrs, { width: 300, alt: "A cat" });
});

function kinds(document: Node): string[] {
  const found: string[] = [];
  document.descendants((node) => {
    if (["mention", "callout", "chart"].includes(node.type.name))
      found.push(`${node.type.name} ${JSON.stringify(node.attrs)}`);
  });
  return [...new Set(found)].sort();
}

function act(editor: Editor, random: Random): string {
  const { size } = editor.state.doc.content;
  const from = random.between(0, size);
  const to = random.float() < 0.5 ? from : Math.min(size, from + random.between(0, 12));
  editor.select(from, to);
  const where = `${editor.state.selection.from}-${editor.state.selection.to}`;
  const acts: Record<string, () => void> = {
    type: () => editor.type("xy"),
    delete: () => editor.dispatch(editor.state.tr.deleteSelection()),
    split: () => editor.run(splitBlock),
    back: () => editor.run(joinBackward),
    forward: () => editor.run(joinForward),
    bold: () => editor.run(toggleMark(older.marks.strong!)),
    heading: () => editor.run(setBlockType(older.nodes.heading!, { level: 2 })),
    quote: () => editor.run(wrapIn(older.nodes.blockquote!)),
    paste: () =>
      editor.dispatch(
        editor.state.tr.replaceSelection(editor.state.doc.slice(random.between(0, size), size)),
      ),
    undo: () => editor.run(undo),
    redo: () => editor.run(redo),
  };
  const names = Object.keys(acts);
  const name = names[random.between(0, names.length - 1)]!;
  acts[name]!();
  return `${where} ${name}`;
}

test("mentions, callouts and charts survive random changes in an older release", async (t) => {
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? depth(40)); seed++) {
    const random = seededRandom(`${seed}`);
    const { texts, desk, phone, meet } = await releases();
    const before = kinds(desk.state.doc);
    const done: string[] = [];
    for (let step = 0; step < 25; step++) {
      const was = desk.state.doc;
      done.push(act(phone, random));
      meet();
      const shown = documentOf(older, texts[1]!);
      if (!phone.state.doc.eq(shown))
        return t.fail(`seed ${seed}: ${phone.state.doc}\n${shown}\n${done.slice(-3).join("\n")}`);
      if (kinds(desk.state.doc).join() !== before.join())
        return t.fail(`seed ${seed}: ${was}\n${desk.state.doc}\n${done.slice(-3).join("\n")}`);
    }
  }
  t.pass();
});

test("remote changes that a plugin rejects survive random changes in the editor", async (t) => {
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? depth(40)); seed++) {
    const random = seededRandom(`${seed}`);
    let isOpen = true;
    const refusing = new Plugin({ filterTransaction: (one) => isOpen || !one.getMeta(fromText) });
    const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
    const [ann, bob] = [new Editor(texts[0]!, older, [refusing]), new Editor(texts[1]!, older)];
    await Promise.resolve();
    for (const line of ["one line", "another", "the last"]) {
      bob.type(line);
      bob.run(splitBlock);
    }
    meet(texts);
    isOpen = false;
    const done: string[] = [];
    for (let step = 0; step < 25; step++) {
      if (random.float() < 0.3) {
        const [from, to] = [0, 1].map(() => random.between(0, texts[1]!.length)).sort((a, b) => a - b) as [
          number,
          number,
        ];
        // Bob's digits must not be removed.
        const isOld = !/[0-9]/.test(texts[1]!.slice(from, to));
        if (isOld && random.float() < 0.4) texts[1]!.remove(from, to - from);
        texts[1]!.insert(from, random.float() < 0.2 ? `${step % 10}\n` : `${step % 10}`);
      }
      const before = texts[0]!.toString().replace(/\D/g, "");
      done.push(act(ann, random));
      if (texts[0]!.toString().replace(/\D/g, "") !== before)
        return t.fail(
          `seed ${seed}: ${before} ${JSON.stringify(texts[0]!.toString())}\n${done.slice(-3).join("\n")}`,
        );
      meet(texts);
    }
    isOpen = true;
    texts[1]!.insert(0, "!");
    meet(texts);
    if (!ann.state.doc.eq(bob.state.doc)) return t.fail(`seed ${seed}: ${ann.state.doc}\n${bob.state.doc}`);
  }
  t.pass();
});

async function limited(limit: Plugin) {
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
  const ann = new Editor(texts[0]!, older, [limit]);
  const bob = new Editor(texts[1]!, older);
  await Promise.resolve();
  ann.type("Dear all,");
  meet(texts);
  bob.select(bob.state.doc.content.size);
  bob.type(" a long sentence that bob wrote");
  meet(texts);
  return { ann, bob, meet: () => meet(texts) };
}

const refusing = new Plugin({
  filterTransaction: ({ doc }: Transaction) => doc.textContent.length <= 30,
});
const shortening = new Plugin({
  appendTransaction: (_, __, { doc, tr }) =>
    doc.content.size > 32 ? tr.delete(31, doc.content.size - 1) : null,
});

async function typesOn(t: ExecutionContext, limit: Plugin): Promise<void> {
  const { ann, bob, meet } = await limited(limit);
  t.true(ann.state.doc.textContent.length <= 30);
  ann.select(6);
  for (const letter of "est") ann.type(letter);
  meet();
  t.is(bob.state.doc.textContent, "Dear estall, a long sentence that bob wrote");
  ann.dispatch(ann.state.tr.delete(1, 9));
  meet();
  t.is(bob.state.doc.textContent, "all, a long sentence that bob wrote");
  bob.dispatch(bob.state.tr.delete(12, bob.state.doc.content.size - 1));
  meet();
  t.is(ann.state.doc.textContent, "all, a long");
  t.true(ann.state.doc.eq(bob.state.doc));
}

test("content that a plugin rejects stays while the user types", (t) => typesOn(t, refusing));
test("content that a plugin cuts off from remote changes stays while the user types", (t) =>
  typesOn(t, shortening));

test("rejected content and the undo history survive when a plugin is added", async (t) => {
  const { ann, bob, meet } = await limited(refusing);
  ann.updateState(ann.state.reconfigure({ plugins: [...ann.state.plugins, new Plugin({})] }));
  await Promise.resolve();
  ann.type("!");
  meet();
  t.is(bob.state.doc.textContent, "Dear all,! a long sentence that bob wrote");
  t.true(ann.run(undo));
  meet();
  t.regex(bob.state.doc.textContent, /^(Dear all,)? a long sentence that bob wrote$/);
});

test("an editor whose plugin rejects the initial text writes only the user's typing", async (t) => {
  const text = createRichText({ replica: "ann", marks: marksFor(older) });
  text.insert(0, "a text that is too long for it\nand more\n");
  const editor = new Editor(text, older, [refusing]);
  await Promise.resolve();
  editor.type("x");
  editor.type("y");
  editor.run(splitBlock);
  editor.type("z");
  t.is(text.toString(), "a text that is too long for it\nxyand more\nz\n");
});

test("a plugin's changes to remote content stay in its own editor", async (t) => {
  const quiet = new Plugin({
    appendTransaction(_, __, { doc, tr, schema }) {
      doc.descendants((node, pos) => {
        const small = node.text?.toLowerCase();
        if (small && small !== node.text)
          tr.replaceWith(pos, pos + node.nodeSize, schema.text(small, node.marks));
        if (node.type.name === "heading") tr.setNodeMarkup(pos, older.nodes.paragraph);
      });
      return tr.docChanged ? tr : null;
    },
  });
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
  const [ann, bob] = [new Editor(texts[0]!, older, [quiet]), new Editor(texts[1]!, older)];
  await Promise.resolve();
  bob.type("LOUD");
  bob.run(setBlockType(older.nodes.heading!, { level: 1 }));
  meet(texts);
  t.is(ann.state.doc.toString(), 'doc(paragraph("loud"))');
  ann.select(5);
  ann.type("!");
  meet(texts);
  t.is(bob.state.doc.toString(), 'doc(heading("LOUD!"))');
});

test("a plugin's additions to remote content are shared", async (t) => {
  const last = new Plugin({
    appendTransaction: (_, __, { doc, tr, schema }) =>
      doc.lastChild!.type.name === "horizontal_rule"
        ? tr.insert(doc.content.size, schema.nodes.paragraph!.create())
        : null,
  });
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
  const [ann, bob] = [new Editor(texts[0]!, older, [last]), new Editor(texts[1]!, older)];
  await Promise.resolve();
  bob.type("a");
  bob.dispatch(bob.state.tr.insert(3, older.nodes.horizontal_rule!.create()));
  meet(texts);
  t.is(bob.state.doc.toString(), 'doc(paragraph("a"), horizontal_rule, paragraph)');
  t.true(ann.state.doc.eq(bob.state.doc));
});

test("restoring an old editor state removes nothing from the text", async (t) => {
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
  const [ann, bob] = texts.map((text) => new Editor(text, older)) as [Editor, Editor];
  await Promise.resolve();
  ann.type("first");
  const away = ann.state;
  meet(texts);
  bob.type(" and more");
  meet(texts);
  ann.updateState(away);
  t.is(ann.state.doc.textContent, texts[1]!.toString().trim());
  t.is(texts[0]!.toString(), texts[1]!.toString());
  t.is(texts[0]!.length, "first and more\n".length);
});

test("text typed behind a word that another user is replacing stays out of the new word", async (t) => {
  let isOpen = true;
  const refusing = new Plugin({ filterTransaction: (one) => isOpen || !one.getMeta(fromText) });
  const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks: marksFor(older) }));
  const ann = new Editor(texts[0]!, older, [refusing]);
  await Promise.resolve();
  ann.type("one two ");
  meet(texts);
  isOpen = false;
  texts[1]!.remove(4, 4);
  texts[1]!.insert(4, "Bo");
  meet(texts);
  ann.type("Ann ");
  meet(texts);
  texts[1]!.insert(texts[1]!.toString().indexOf("Bo") + 2, "b ");
  t.is(texts[1]!.toString(), "one Ann Bob \n");
});
