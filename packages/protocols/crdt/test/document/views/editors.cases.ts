// What editors rely on: a text inside a document, and the undoing of formats that overlap.
import test from "ava";
import { createDocument, createRichText, Reader, schema, textIn } from "../../support/crdt-exact-ids.ts";
import "../../undo/editor-undo.cases.ts";
import "../forgetting/stored-cursors.cases.ts";

const { text, richText } = schema;

function opened() {
  const document = createDocument(schema.map({ title: text(), notes: text(), body: richText() }), {
    replica: "a",
  });
  const [title, notes, body] = ["title", "notes", "body"].map((name) =>
    textIn(document, document.root[name]),
  );
  return { title, notes, body };
}

test("a text in a document is edited like a text of its own, and reports only its own changes", (t) => {
  const { title, notes } = opened();
  const changes = [];
  const stop = title.onChange(({ steps }) => changes.push(steps.length));
  title.insert(0, "hello");
  const cursor = title.cursorAt(4);
  notes.insert(0, "other");
  title.transact(() => {
    title.remove(0, 1);
    title.insert(0, "Oh, h");
  });
  stop();
  title.insert(9, "!");
  t.deepEqual(
    [`${title}`, title.length, title.slice(4, 6), title.indexOf(cursor)],
    ["Oh, hello!", 10, "he", 8],
  );
  t.deepEqual([changes.length, title.replica, title.runs], [2, "a", undefined]);
});

test("a rich text in a document keeps the attributes of insertions and formats", (t) => {
  const { body } = opened();
  body.insert(0, "abcd", { bold: true });
  body.format(1, 2, { bold: null });
  t.deepEqual(
    body.runs(1, 4).map(({ insert: text, attributes }) => [text, attributes]),
    [
      ["bc", {}],
      ["d", { bold: true }],
    ],
  );
});

test("the editors of a document share its undo history, and one that has stopped no longer joins steps", (t) => {
  const { title, notes } = opened();
  const [first, second] = [title.trackUndo({ joins: () => true }), notes.trackUndo()];
  t.false(second.canUndo);
  title.insert(0, "a");
  notes.insert(0, "b");
  first.stop();
  notes.insert(1, "c");
  const after = (act) => [second[act](), `${title}|${notes}`, second.canUndo, second.canRedo].slice(1);
  t.deepEqual(
    [after("undo"), after("undo"), after("redo")],
    [
      ["a|b", true, true],
      ["|", false, true],
      ["a|b", true, true],
    ],
  );
});

test("undoing a format restores what each part of its range had before", (t) => {
  const body = createRichText({ replica: "a" });
  const colours = () =>
    body
      .runs()
      .map(({ insert: text, attributes }) => (attributes.colour ?? "-").repeat(text.length))
      .join("");
  body.insert(0, "abcdefgh");
  body.format(0, 3, { colour: "r" });
  body.format(5, 2, { colour: "g" });
  const undo = body.trackUndo();
  body.format(1, 7, { colour: "b" });
  t.is(colours(), "rbbbbbbb");
  undo.undo();
  t.is(colours(), "rrr--gg-");
  undo.redo();
  t.is(colours(), "rbbbbbbb");
});

test("a count is refused if the bytes that are left cannot hold its items", (t) => {
  const count = (bytesEach) => new Reader(Uint8Array.of(2, 0, 0, 0, 0)).count(bytesEach);
  t.is(count(2), 2);
  t.throws(() => count(3), { name: "CorruptBytesError" });
});

test("a text deep in a document hears only of itself, and passes on sides and formats", (t) => {
  const document = createDocument(schema.record(schema.record(richText())), { replica: "a" });
  const [body, other] = [
    ["ab", "c"],
    ["a", "bc"],
  ].map(([one, two]) => textIn(document, document.root.at(one).at(two)));
  const events = [];
  body.onChange(({ origin, formatted }) => events.push([origin, formatted?.length]));
  other.insert(0, "other");
  body.insert(0, "ab");
  const [from, to] = [body.cursorAt(1, "left"), body.cursorAt(1, "right")];
  body.insert(1, "--");
  body.formatBetween(from, to, { bold: true });
  t.deepEqual([body.indexOf(from), body.indexOf(to), events.length, events.at(-1)], [1, 3, 3, ["local", 1]]);
  t.deepEqual(body.runs(1, 3), [{ insert: "--", attributes: { bold: true } }]);
  t.throws(() => textIn(document, undefined), { code: "CRDT_INVALID_ARGUMENT" });
});
