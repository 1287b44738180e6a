// Programs with different schemas share a document. Each hides the fields that it lacks, and keeps them for the others.
import { readFileSync } from "node:fs";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { createDocument, decodeDocument, documentSource, integer, json, schema } from "../../../src/index.ts";

const { map, record, text, lwwRegister } = schema;
/** Each kind of field, and a change to it. */
const kinds = [
  [text(), (view, n) => (n % 3 === 0 && view.length > 0 ? view.remove(0, 1) : view.insert(0, `${n}`))],
  [schema.richText(), (view, n) => view.insert(0, `${n}`, { bold: true })],
  [schema.list(integer), (view, n) => view.push(n)],
  [schema.movableList(), (view, n) => view.push(n)],
  [lwwRegister(), (view, n) => view.set({ n })],
  [lwwRegister(integer), (view, n) => view.set(n)],
  [schema.counter(), (view, n) => view.add(n + 1)],
  [schema.boundedCounter(), (view, n) => view.increment(n + 1)],
  [schema.enableWinsFlag(), (view, n) => (n % 2 ? view.enable() : view.disable())],
  [schema.orSet(), (view, n) => (view.has(n) ? view.delete(n) : view.add(n))],
  [schema.movableTree(), (view, n) => view.move(`${n}`)],
  [record(text()), (view, n) => view.at(`${n}`).insert(0, "x")],
  [schema.listOf(map({ n: schema.maxRegister() })), (view, n) => view.push().n.set(n)],
];
const names = ["a", "b", "c"];
const fields = fc.dictionary(fc.constantFrom(...names), fc.nat(kinds.length - 1));
const step = fc.record({
  what: fc.constantFrom("write", "write", "write", "delete", "tell", "tell", "meet", "store", "forget"),
  who: fc.nat(2),
  key: fc.constantFrom("top", "k", "123e4567-e89b-42d3-a456-426614174000"),
  n: fc.nat(5),
});

function boardOf(drawn) {
  const card = Object.fromEntries(Object.entries(drawn).map(([name, kind]) => [name, kinds[kind][0]]));
  return map({ ...card, cards: record(map(card)) });
}

function bring(from, to) {
  const reader = documentSource(to);
  const update = documentSource(from).since(reader.version(), reader.summary());
  if (update) to.apply(update);
}

test("two programs converge through a third with any other schema", async (t) => {
  await fc.assert(
    fc.property(fields, fields, fc.array(step, { maxLength: 40, size: "max" }), (first, second, steps) => {
      const drawn = [first, second, first].map((own) => ({ ...own, shared: 0, votes: 6 }));
      const schemas = drawn.map(boardOf);
      const options = (who) => ({ replica: `replica ${who}`, historyBytesMax: 400 });
      const all = schemas.map((one, who) => createDocument(one, options(who)));
      const settle = () => {
        for (const who of [0, 2]) bring(all[who], all[1]);
        for (const who of [0, 2]) bring(all[1], all[who]);
      };
      const actions = {
        write: ({ who, key, n }) =>
          all[who].transact((root) => {
            const card = key === "top" ? root : root.cards.at(key);
            const own = Object.entries(drawn[who]);
            for (const [name, kind] of n < 3 ? own.slice(n, n + 1) : own) kinds[kind][1](card[name], n);
          }),
        delete: ({ who, key }) => all[who].root.cards.delete(key),
        tell({ who }) {
          const update = all[who].takeUpdate();
          if (update === undefined) return;
          all[(who + 1) % 3].apply(update);
          all[(who + 2) % 3].apply(update);
        },
        meet: ({ who, n }) =>
          n < 2 ? all[(who + 1) % 3].apply(all[who].encode()) : bring(all[who], all[(who + 1) % 3]),
        store({ who }) {
          all[who] = decodeDocument(schemas[who], all[who].encode(), options(who));
        },
        forget({ n }) {
          if (n > 1) return;
          settle();
          all[1].forgetForAll();
          settle();
        },
      };
      for (const one of steps) actions[one.what](one);
      settle();
      t.deepEqual(all[0].encode(), all[2].encode());
      t.is(all[0].value().shared, all[1].value().shared);
      for (const who of [0, 1]) {
        const opened = decodeDocument(schemas[who], all[1 - who].encode(), options(3));
        t.deepEqual(opened.value(), all[who].value());
        t.deepEqual(opened.encode(), all[who].encode());
      }
    }),
    { numRuns: depth(50) },
  );
});

const contains = (document, words) => Buffer.from(document.encode()).includes(words);
const titles = record(map({ title: text() }));

test("hidden fields cause no events, and are erased with their card", (t) => {
  const ann = createDocument(record(map({ title: text(), notes: text(), pin: lwwRegister() })), {
    replica: "ann",
  });
  const bob = createDocument(titles, { replica: "bob" });
  const paths = [];
  bob.onChange(({ changes }) => paths.push(...changes.map(({ path }) => path.join())));
  ann.assign({ a: { title: "Milk", notes: "secret notes", pin: "secret pin" } });
  bob.apply(ann.takeUpdate());
  t.deepEqual(paths, ["a,title", ""]);
  t.true(contains(bob, "secret"));
  bob.root.delete("a");
  ann.apply(bob.takeUpdate());
  t.deepEqual([contains(bob, "secret"), ann.value()], [false, {}]);
});

test("a document opens without a field that has a custom codec", (t) => {
  const pair = {
    write: (writer, [a, b]) => writer.raw(Uint8Array.of(a, b)),
    read: (reader) => [reader.byte(), reader.byte()],
  };
  for (const codec of [pair, { ...json }])
    for (const history of [false, true]) {
      const board = record(map({ title: text(), at: lwwRegister(codec) }));
      const ann = createDocument(board, { replica: "ann", history });
      ann.assign({ a: { title: "Milk", at: [7, 9] } });
      const bob = decodeDocument(titles, ann.encode({ history }), { replica: "bob", history });
      t.deepEqual(bob.value(), { a: { title: "Milk" } });
      t.truthy(bob.forgetForAll());
      t.deepEqual(decodeDocument(board, bob.encode(), { replica: "cy" }).value(), ann.value());
    }
});

test("documents and updates of 0.3.0 open without a field, or with another kind of it", (t) => {
  const stored = JSON.parse(readFileSync(new URL("../../stored/boards.json", import.meta.url), "utf8"));
  for (const [kind, [document, update]] of stored.entries()) {
    const open = (drawn, bytes) =>
      decodeDocument(boardOf({ ...drawn, shared: 0 }), bytes, { replica: "bob" });
    const bytes = Buffer.from(document, "base64");
    const replayed = () => {
      const bob = createDocument(boardOf({ shared: 0 }), { replica: "bob" });
      bob.apply(Buffer.from(update, "base64"));
      return bob;
    };
    const upgraded = open({ a: kind }, bytes);
    // The kind of a flat tree, of nested fields, and of a list's values in an update, cannot be inferred.
    const ways = [
      [() => open({}, bytes), kind < 10],
      [replayed, kind < 10 && kind !== 2 && kind !== 3],
      [() => open({ a: kind === 0 ? 4 : 0 }, bytes), kind < 10],
    ];
    for (const [way, isInferred] of ways) {
      if (!isInferred)
        t.throws(
          way,
          { message: kind === 10 && way === ways[2][0] ? /bytes are invalid/ : /Open the data once/ },
          `kind ${kind}`,
        );
      // The way out is to open the data once with the field.
      const bob = isInferred ? way() : open({}, upgraded.encode());
      t.is(bob.value().cards.k.shared, "secret");
      t.deepEqual(open({ a: kind }, bob.encode()).value(), upgraded.value());
      bob.root.cards.at("k").shared.remove(0, 6);
      t.false(contains(bob, "secret"), `kind ${kind}`);
    }
  }
});
