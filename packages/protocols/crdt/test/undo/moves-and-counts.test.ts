// Random moves, removals, additions, undos and restarts on replicas with two schemas, compared with a model.
import assert from "node:assert/strict";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { createDocument, decodeDocument, schema, trackValue } from "../../src/index.ts";
import { type Edit, EditsModel, nothing, type Revert } from "../support/models/edits.ts";

const { map, listOf, record, lwwRegister, text, counter } = schema;
const boardWith = (more) =>
  map({
    rows: listOf(map({ id: lwwRegister(), title: text(), votes: counter(), ...more })),
    cart: record(counter()),
  });
const schemas = [boardWith({ notes: text(), likes: counter() }), boardWith({})];
const [ROWS, KEYS] = [
  ["a", "b", "c"],
  ["apples", "pears"],
];
/** Edit number n adds 4^n or types the nth letter, so that a value tells how often it has each edit. */
const EDITS_MAX = 25;
const letterOf = (number: number): string => String.fromCharCode(65 + number);
const timesIn = (value: string | number, number: number): number =>
  typeof value === "string" ? value.split(letterOf(number)).length - 1 : Math.floor(value / 4 ** number) % 4;

class Page {
  readonly model = new EditsModel();
  readonly type;
  document;
  history;
  steps: Record<"undo" | "redo", Revert[]> = { undo: [], redo: [] };
  /** The ids of the rows, by the steps of events. */
  order: string[] = [];
  tracked;
  starts = 0;
  readonly name: string;

  constructor(name: string, type, bytes: Uint8Array, order: string[] | undefined) {
    this.name = name;
    this.type = type;
    this.open(bytes, order);
  }

  /** Without an order, the page has no listeners. */
  open(bytes: Uint8Array, order: string[] | undefined): void {
    this.document = decodeDocument(this.type, bytes, { replica: `${this.name}${this.starts++}` });
    this.history = this.document.trackUndo();
    this.steps = { undo: [], redo: [] };
    this.tracked = order && trackValue(this.document, (_, next) => next);
    if (order === undefined) return;
    this.order = [...order];
    this.document.onChange(({ changes }) => follow(this.order, changes));
  }

  did(revert: Revert): void {
    this.steps = { undo: [...this.steps.undo, revert], redo: [] };
  }

  receive(other: Page): void {
    this.document.apply(other.document.updateSince(this.document.version()));
    this.model.merge(other.model);
  }
}

function follow(order: string[], changes): void {
  for (const { path, steps } of changes)
    if (path.at(-1) === "order")
      for (const { index, removed, inserted } of steps) order.splice(index, removed, ...inserted);
}

function check(
  { document, model, order, tracked }: Page,
  edits: readonly Edit[],
  ids: readonly string[],
): void {
  const value = document.value();
  const shown = value.rows.map(({ id }) => id);
  assert.deepEqual(
    shown.toSorted(),
    ROWS.filter((row) => model.live(row, "mark").length > 0),
  );
  const { rows } = document.root;
  assert.deepEqual(
    Array.from({ length: rows.length }, (_, at) => rows.at(at).id.value),
    shown,
  );
  assert.deepEqual(
    [...rows].map((row) => row.id.value),
    shown,
  );
  if (tracked) assert.deepEqual([tracked(), order.map((id) => ROWS[ids.indexOf(id)])], [value, shown]);
  for (const edit of edits) {
    const { item, field, number } = edit;
    const content =
      field === "cart" ? (value.cart[item] ?? 0) : value.rows.find(({ id }) => id === item)?.[field];
    if (content === undefined) continue;
    const [times, what] = [timesIn(content, number), `${JSON.stringify(edit)} in ${content}`];
    const isCount = typeof content === "number";
    if (isCount) assert(content >= 0 && times <= 1, `doubled: ${what}`);
    if (!model.wasRemoved(edit)) assert.equal(times, Number(model.isShown(edit)), what);
    // An undo of an edit and an undo of its removal contradict each other, so either may win.
    else if (model.wasUndone(edit)) continue;
    else if (field === "cart") assert.equal(times, Number(model.isShown(edit)), what);
    // Two concurrent undos of one removal restore a text twice.
    else if (model.isShown(edit)) assert(times >= 1, `lost: ${what}`);
  }
}

function run(script: readonly (readonly [verb: string, who: number, one: number, other: number])[]): void {
  const first = createDocument(schemas[0], { replica: "first" });
  const ids: string[] = [];
  first.onChange(({ changes }) => follow(ids, changes));
  first.assign({ rows: ROWS.map((id) => ({ id, title: "", votes: 0, notes: "", likes: 0 })), cart: {} });
  const pages = ["ann", "bob", "cid"].map(
    (name, at) => new Page(name, schemas[at >> 1], first.encode(), at === 1 ? undefined : ids),
  );
  for (const item of ROWS) pages[0].model.write({ item, field: "mark", number: 0 });
  for (const { model } of pages) model.merge(pages[0].model);
  const edits: Edit[] = [];
  for (const [verb, who, one, other] of script) {
    const page = pages[who];
    const { document, model } = page;
    const { rows, cart } = document.root;
    const [before, key] = [document.value().rows, KEYS[one % 2]];
    const [from, to] = [one % rows.length, other % rows.length];
    const write = (item: string, field: string, view): void => {
      if (edits.length === EDITS_MAX) return;
      const edit = { item, field, number: edits.length };
      if (view.add) view.add(4 ** edit.number);
      else view.insert(other % (view.length + 1), letterOf(edit.number));
      edits.push(edit);
      page.did(model.write(edit));
    };
    if (verb === "sync") page.receive(pages[(who + 1 + (one % 2)) % 3]);
    else if (verb === "restart") page.open(document.encode(), page.tracked && page.order);
    else if (verb === "undo" || verb === "redo") {
      const revert = page.steps[verb].pop();
      assert.equal(page.history[verb](), revert !== undefined);
      if (revert) page.steps[verb === "undo" ? "redo" : "undo"].push(revert());
    } else if (verb === "add") write(key, "cart", cart.at(key));
    else if (verb === "delete") {
      if (!cart.has(key)) continue;
      cart.delete(key);
      page.did(model.remove(key));
    } else if (rows.length === 0) continue;
    else if (verb === "edit") {
      const fields = Object.keys(before[from]).slice(1);
      const field = fields[other % fields.length];
      write(before[from].id, field, rows.at(from)[field]);
    } else if (verb === "remove") {
      rows.remove(from);
      page.did(model.remove(before[from].id));
    } else if (from !== to) {
      const after =
        verb === "reverse" ? before.toReversed() : before.toSpliced(from, 1).toSpliced(to, 0, before[from]);
      if (verb === "move") rows.move(from, to);
      else document.assignAt(["rows"], after);
      assert.deepEqual(document.value().rows, after);
      page.did(nothing);
    }
    check(page, edits, ids);
  }
  for (const to of [...pages, ...pages]) for (const from of pages) if (from !== to) to.receive(from);
  for (const page of pages) {
    check(page, edits, ids);
    assert.deepEqual(
      decodeDocument(schemas[0], page.document.encode(), { replica: "last" }).value(),
      pages[0].document.value(),
    );
  }
}

for (const [name, verbs] of Object.entries({
  rows: "move assign reverse remove remove edit edit undo undo undo redo redo sync sync sync sync",
  counts: "add add add delete delete undo undo undo redo redo sync sync sync sync",
  everything: "move reverse remove edit edit add add delete undo undo undo redo sync sync sync sync restart",
}))
  test(`random changes of ${name} lose no edit and double no count`, async (t) => {
    const step = fc.tuple(fc.constantFrom(...verbs.split(" ")), fc.nat(2), fc.nat(5), fc.nat(11));
    const scripts = fc.array(step, { minLength: 4, maxLength: 80, size: "max" });
    await fc.assert(fc.property(scripts, run), { numRuns: depth(100) });
    t.pass();
  });
