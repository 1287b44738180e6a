// A program with an earlier schema moves values of a `listOf` with `assign`.
import test from "ava";
import { createDocument, schema as s } from "../../../src/index.ts";

function pair(earlier, later, value) {
  const [tab, page] = [
    createDocument(earlier, { replica: "tab" }),
    createDocument(later, { replica: "page" }),
  ];
  const sync = () => {
    for (const [to, from] of [
      [tab, page],
      [tab, page],
      [page, tab],
    ])
      to.apply(from.updateSince(to.version()));
    return page.value();
  };
  page.assign(value);
  sync();
  return { tab, page, sync };
}

const byte = { write: (writer, value) => writer.byte(value), read: (reader) => reader.byte() };
const fields = {
  text: [s.text(), (n) => `${n}`],
  richText: [s.richText(), (n) => [{ insert: `${n}`, attributes: { bold: true } }]],
  movableList: [s.movableList(), (n) => [n]],
  counter: [s.counter(), (n) => n],
  boundedCounter: [s.boundedCounter(), (n) => n],
  maxRegister: [s.maxRegister(), (n) => n],
  gSet: [s.gSet(), (n) => [n]],
  tree: [s.movableTree(), (n) => ({ node: "", children: [{ node: `${n}`, children: [] }] })],
  listOf: [s.listOf(s.map({ a: s.text() })), (n) => [{ a: `${n}` }, { a: "" }]],
  record: [s.removeWinsRecord(s.record(s.lwwRegister())), (n) => ({ a: { b: n }, empty: {} })],
  "custom codec": [s.lwwRegister(byte), (n) => 200 + n],
};
for (const [name, [field, make]] of Object.entries(fields))
  test(`a moved row keeps its hidden ${name} at any depth, also through undo and redo`, (t) => {
    const rows = (more) => {
      const inner = s.map({ title: s.text(), ...more });
      return s.listOf(s.map({ title: s.text(), list: s.listOf(inner), keys: s.record(inner), ...more }));
    };
    const inner = (n) => ({ title: `Row ${n}`, more: make(n) });
    const value = [1, 2, 3].map((n) => ({ ...inner(n), list: [inner(n + 3)], keys: { a: inner(n + 6) } }));
    const { tab, sync } = pair(rows({}), rows({ more: field }), value);
    const undo = tab.trackUndo();
    tab.assign(tab.value().toReversed());
    t.deepEqual(sync(), value.toReversed());
    undo.undo();
    t.deepEqual(sync(), value);
    undo.redo();
    t.deepEqual(sync(), value.toReversed());
  });

const columns = (more) => {
  const cards = s.listOf(s.map({ title: s.text(), rank: s.lwwRegister(), ...more }));
  return s.map({ open: cards, done: cards });
};
const cards = ["a", "b", "c"].map((title, rank) => ({ title, rank, note: title }));
const board = () => pair(columns({}), columns({ note: s.text() }), { open: cards, done: [] });

for (const [name, change] of Object.entries({
  "is edited too": ({ open }) => ({
    open: open.toReversed().map((card, rank) => ({ ...card, rank })),
    done: [],
  }),
  "goes to another list": ({ open }) => ({ open: open.slice(1), done: [open[0]] }),
}))
  test(`a moved row that ${name} keeps its hidden field`, (t) => {
    const { tab, sync } = board();
    tab.assign(change(tab.value()));
    t.deepEqual(sync(), change({ open: cards }));
  });

test("a new row that may be a removed one with hidden content is refused, and accepted in a call of its own", (t) => {
  const { tab, sync } = board();
  const open = [...tab.value().open.slice(1), { title: "d", rank: 0 }];
  t.like(
    t.throws(() => tab.assignAt(["open"], open)),
    { name: "InvalidValueError", path: ["open", 2] },
  );
  t.deepEqual(sync().open, cards);
  tab.assignAt(["open"], open.slice(0, 2));
  tab.assignAt(["open"], open);
  t.deepEqual(
    sync().open.map(({ note }) => note),
    ["b", "c", ""],
  );
});

test("a move brings back no removed key of a hidden record", (t) => {
  const later = columns({ keys: s.removeWinsRecord(s.text()) });
  const open = cards.map(({ title, rank }) => ({ title, rank, keys: { a: "" } }));
  const { tab, page, sync } = pair(columns({}), later, { open, done: [] });
  const other = createDocument(later, { replica: "other" });
  other.apply(page.encode());
  for (const card of other.root.open) card.keys.at("a").insert(0, "late");
  for (const card of page.root.open) card.keys.delete("a");
  page.apply(other.takeUpdate());
  const before = sync().open;
  tab.assignAt(["open"], tab.value().open.toReversed());
  t.deepEqual(sync().open, before.toReversed());
});

test("a row that two tabs have moved is shown once, and stays whole when it moves back", (t) => {
  const open = cards.slice(0, 2).map((card) => ({ ...card, note: 200 + card.rank }));
  const { tab, page, sync } = pair(columns({}), columns({ note: s.lwwRegister(byte) }), { open, done: [] });
  const other = createDocument(columns({}), { replica: "other" });
  other.apply(page.encode());
  const shown = tab.value().open;
  for (const one of [tab, other]) one.assignAt(["open"], shown.toReversed());
  page.apply(other.takeUpdate());
  t.deepEqual(sync().open, open.toReversed());
  tab.assignAt(["open"], shown);
  t.deepEqual(sync().open, open);
});

for (const [key, [a, b, c]] of Object.entries({ title: ["a", "b", "c"], id: [1, 2, 3] }))
  test(`a row with a new ${key} gets no hidden field of its owner's removed row`, (t) => {
    const rows = (more) => s.listOf(s.map({ [key]: s.lwwRegister(), owner: s.lwwRegister(), ...more }));
    const row = (name, owner, more = {}) => ({ [key]: name, owner, ...more });
    const value = [row(a, "Ann", { note: "paid" }), row(b, "Bob", { note: "due" })];
    const { tab, sync } = pair(rows({}), rows({ note: s.text() }), value);
    if (key !== "id") {
      t.throws(() => tab.assign([row(b, "Bob"), row(c, "Ann")]), { name: "InvalidValueError" });
      tab.root.remove(0);
    }
    tab.assign([row(b, "Bob"), row(c, "Ann")]);
    t.deepEqual(sync(), [value[1], row(c, "Ann", { note: "" })]);
    if (key !== "id") return;
    tab.assign([row(c, "Ann"), row(b, "Cid")]);
    t.is(sync()[1].note, "due");
  });

const file = (more) => s.map({ id: s.lwwRegister(), title: s.text(), ...more });
const files = (more) => s.record(s.map({ name: s.text(), files: s.removeWinsRecord(file(more)) }));
const plan = { id: undefined, title: "Plan", notes: "Ask Bob" };
const folder = (name, files) => ({ name, files });

for (const [name, id, change] of [
  ["a renamed key", undefined, (one) => ({ a: folder("A", { final: one }) })],
  ["a renamed key above", undefined, (one) => ({ b: folder("A", { draft: one }) })],
  ["an item that leaves a removed key", undefined, (one) => ({ b: folder("B", { final: one }) })],
  [
    "a renamed and edited item with an id",
    0,
    (one) => ({ a: folder("A", { final: { ...one, title: "" } }) }),
  ],
])
  test(`${name} keeps its hidden field`, (t) => {
    const { tab, sync } = pair(files({}), files({ notes: s.text() }), {
      a: folder("A", { draft: { ...plan, id } }),
    });
    tab.assign(change(tab.value().a.files.draft));
    t.deepEqual(sync(), change({ ...plan, id }));
  });

test("a renamed and edited item without an id is refused only if it has hidden content", (t) => {
  const value = { a: folder("A", { draft: plan, empty: { ...plan, notes: "" } }) };
  const { tab, sync } = pair(files({}), files({ notes: s.text() }), value);
  const [{ draft, empty }, final] = [tab.value().a.files, { title: "Our plan" }];
  t.throws(() => tab.assignAt(["a", "files"], { final, empty }), { name: "InvalidValueError" });
  t.deepEqual(sync(), value);
  tab.assignAt(["a", "files"], { draft, final });
  t.deepEqual(Object.keys(sync().a.files), ["draft", "final"]);
});
