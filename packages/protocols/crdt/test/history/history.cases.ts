import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  authors,
  creditsAfterForgetting,
  decodeLike,
  difference,
  encodeWithoutHistory,
  eraseHistory,
  hasHistoryGap,
  restore,
  valueAt,
} from "../../src/history/index.ts";
import { createDocument, createRichText, createText, schema } from "../../src/index.ts";
import { DocumentWorld, documentSteps } from "../support/document-world.ts";
import { everything, fill } from "../support/everything.ts";

const learn = (to, from) => to.apply(from.updateSince(to.version()));
const pair = (content) =>
  ["ann", "bob"].map((replica) => createDocument(content, { replica, history: true }));
const told = ({ path, pieces }) => [path, pieces.map(({ text, user }) => `${user}:${text}`).join("|")];
const shown = ({ pieces }) =>
  pieces.map(({ change, text }) => (change === "same" ? text : `[${change} ${text}]`)).join("");

test("authors names the writer of each piece of nested texts, now and in an earlier version", (t) => {
  const { map, listOf, richText, text, counter } = schema;
  const [ann, bob] = pair(map({ votes: counter(), body: richText(), tasks: listOf(text()) }));
  ann.root.votes.add(1);
  ann.root.body.insert(0, "one 😀 three", { bold: true });
  ann.root.tasks.push().insert(0, "pack");
  const version = ann.version();
  learn(bob, ann);
  bob.root.body.update("one two three");
  bob.root.tasks.insert(0).insert(0, "book");
  const now = [
    [["body"], "ann:one |bob:two|ann: three"],
    [["tasks", 0], "bob:book"],
    [["tasks", 1], "ann:pack"],
  ];
  t.deepEqual(authors(bob).map(told), now);
  t.deepEqual(authors(bob, { version }).map(told), [
    [["body"], "ann:one 😀 three"],
    [["tasks", 0], "ann:pack"],
  ]);
  const [numbered] = authors(ann, { userOf: (_, operation) => (operation < 4 ? "early" : "late") });
  t.deepEqual(told(numbered), [["body"], "early:one|late: 😀 three"], "the counter's change is operation 0");

  const credits = creditsAfterForgetting(bob);
  bob.forgetForAll();
  t.deepEqual(told(authors(bob)[0]), [["body"], "undefined:one two three"]);
  const userOf = (id, at) =>
    credits.find(({ replica, from, to }) => replica === id && from <= at && at < to)?.user;
  t.deepEqual(authors(bob, { userOf }).map(told), now);
  t.throws(() => authors(createRichText({ replica: "a" })), { name: "InvalidArgumentError" });
});

test("a difference has whole words, formats, list items, keys and registers", (t) => {
  const { map, record, listOf, list, richText, text, lwwRegister } = schema;
  const [content] = pair(
    map({ body: richText(), tasks: listOf(text()), tags: list(), pages: record(lwwRegister()) }),
  );
  const body = (insert, attributes = {}) => ({ insert, attributes });
  content.assign({
    body: [body("The old red cart 👍 is here")],
    tasks: ["a", "buy milk"],
    tags: [1, 2],
    pages: { x: 1, y: 1 },
  });
  const version = content.version();
  content.root.body.update("The new blue cart 👍🏽 is there");
  content.root.body.format(0, 3, { bold: true });
  content.assign({ ...content.value(), tasks: ["new", "a", "buy oats"], tags: [2], pages: { y: "1", z: 3 } });
  const found = difference({ content, version }, { content });
  t.deepEqual(
    found.map((one) => (one.kind === "text" ? [one.path, shown(one)] : one)),
    [
      [
        ["body"],
        "[formatted The] [removed old red][added new blue] cart [removed 👍][added 👍🏽] is [removed here][added there]",
      ],
      { kind: "added", path: ["tasks", 0], after: "new" },
      [["tasks", 2], "buy [removed milk][added oats]"],
      { kind: "removed", path: ["tags", 0], before: 1 },
      { kind: "removed", path: ["pages", "x"], before: 1 },
      { kind: "changed", path: ["pages", "y"], before: 1, after: "1" },
      { kind: "added", path: ["pages", "z"], after: 3 },
    ].sort((a, b) => order(a) - order(b)),
  );
  function order(one) {
    return Object.keys(content.value()).indexOf((one.path ?? one[0])[0]);
  }
  restore(content, { content, version });
  t.deepEqual(difference({ content, version }, { content }), []);
});

test("the pieces of a difference contain both texts", async (t) => {
  const words = fc.string({
    unit: fc.constantFrom("a", "b", " ", "\n", "😀", "\u0301", "語"),
    maxLength: 30,
  });
  await fc.assert(
    fc.property(words, words, (before, after) => {
      const content = createText({ replica: "a", history: true });
      content.update(before);
      const version = content.version();
      content.update(after);
      const [{ pieces } = { pieces: [{ text: before }] }] = difference({ content, version }, { content });
      const without = (left) => pieces.map(({ change, text }) => (change === left ? "" : text)).join("");
      t.deepEqual([without("added"), without("removed")], [before, after]);
    }),
  );
});

test("a restore keeps concurrent edits, and leaves parts that cannot go back", (t) => {
  const [ann, bob] = pair(everything);
  fill(ann);
  const [version, value] = [ann.version(), ann.value()];
  fill(ann);
  ann.root.seen.add("later");
  ann.root.body.format(0, 8, { bold: null });
  learn(bob, ann);
  bob.root.title.insert(bob.root.title.length, "!");
  restore(ann, { content: ann, version });
  learn(ann, bob);
  const changed = difference({ content: ann, version }, { content: ann }).map(({ path }) => path.join("."));
  t.deepEqual(changed.sort(), ["high", "low", "pages.one.high", "pages.one.low", "seen", "title"]);
  t.is(ann.value().title, `${value.title}!`);
});

test("erasing the history at any time changes no content, and later versions can be read and restored", async (t) => {
  await fc.assert(
    fc.property(documentSteps(3, 60), fc.nat(), (script, when) => {
      fc.pre(script.length > 0);
      const world = new DocumentWorld(3, false, true);
      const [content] = world.documents;
      let later = [];
      for (const [at, step] of script.entries()) {
        world.run(step);
        if (at === when % script.length) {
          const bare = encodeWithoutHistory(content);
          eraseHistory(content);
          t.deepEqual(content.encode(), bare);
          later = [];
        }
        // The others get the whole state from a replica that has erased its history, and may send it back with their changes.
        if (!hasHistoryGap(content)) later.push([content.version(), content.value()]);
      }
      world.settle();
      t.deepEqual(content.value(), world.documents[1].value());
      const stored = decodeLike(content, content.encode({ history: true }), { replica: "x", history: true });
      for (const [version, value] of later) t.deepEqual(stored.at(version), value);
      const [version, value] = later[0];
      restore(stored, { content, version });
      t.deepEqual(stored.value(), value);
    }),
    { numRuns: depth(20) },
  );
});

test("a version whose content was erased is an error, not a shorter text", (t) => {
  const [ann, bob] = pair(schema.text());
  const text = createText({ replica: "a", history: true });
  for (const [content, view] of [
    [ann, ann.root],
    [text, text],
  ]) {
    view.insert(0, "secret word");
    const version = content.version();
    view.remove(0, 7);
    t.is(valueAt({ content, version }), "secret word");
    eraseHistory(content);
    t.false(Buffer.from(content.encode({ history: true })).includes("secret"));
    t.throws(() => valueAt({ content, version }), { name: "HistoryNotKeptError" });
    if (content !== ann) continue;
    learn(bob, ann);
    t.throws(() => bob.at(version), { name: "HistoryNotKeptError" });
  }
});

test("a whole state from a replica without history leaves a gap until the history is erased", (t) => {
  const [content] = pair(schema.counter());
  const other = createDocument(schema.counter(), { replica: "other" });
  other.root.add(2);
  content.root.add(1);
  t.false(hasHistoryGap(content));
  content.apply(other.encode());
  t.true(hasHistoryGap(content));
  eraseHistory(content);
  t.is(content.at(content.version()), 3);
});

test("a difference credits repeated words to the user who added them", (t) => {
  // A rich text editor adds a paragraph before the last line end.
  for (const [at, added] of [
    [8, "\nBob line"],
    [0, "Ann Bob\n"],
  ]) {
    const [ann, bob] = pair(schema.text());
    ann.root.insert(0, "Ann line\n");
    learn(bob, ann);
    const version = bob.version();
    bob.root.insert(at, added);
    const [{ pieces }] = difference({ content: bob, version }, { content: bob });
    const changed = pieces.filter(({ change }) => change !== "same");
    t.deepEqual(changed, [{ change: "added", text: added, user: "bob" }]);
  }
});

test("a version keeps an item whose offline replacement lost before history was discarded", (t) => {
  const content = schema.map({ items: schema.movableList() });
  const server = createDocument(content, { replica: "server", history: true });
  const page = createDocument(content, { replica: "page" });
  server.root.items.push("first", "second");
  learn(page, server);
  page.root.items.set(0, "lost");
  server.root.items.set(0, "won");
  page.apply(server.forgetForAll());
  learn(page, server);
  learn(server, page);
  const version = server.version();
  server.root.items.set(0, "later");
  t.deepEqual(server.diff(version, server.version())[0].steps, [
    { index: 0, removed: 1, inserted: ["later"] },
  ]);
  restore(server, { content: server, version });
  t.deepEqual(server.value(), { items: ["won", "second"] });
});
