import { readFileSync } from "node:fs";
import test from "ava";
import * as fc from "fast-check";
import { Reader } from "../../src/bytes/reader.ts";
import { restore } from "../../src/history/index.ts";
import { Places } from "../../src/tree/places.ts";
import { readPosition } from "../../src/tree/position.ts";
import * as crdt from "../support/crdt-exact-ids.ts";
import {
  copy,
  createDocument,
  decode,
  decodeDocument,
  encode,
  type MovableTree,
  mergeEncoded,
  schema,
  type TreePlace,
  movableTree as tree,
} from "../support/crdt-exact-ids.ts";
import { writeUnorderedTrees } from "../support/unordered-trees.ts";

const shape = schema.map({ trees: schema.record(schema.movableTree()) });
const create = (replica: string) => createDocument(shape, { replica, history: true });
const order = (state: MovableTree): string => tree.children(state, "").join("");
const step = fc.record({
  who: fc.nat(2),
  what: fc.constantFrom("index", "before", "after", "index", "plain", "remove", "sync", "discard"),
  node: fc.constantFrom(..."abcdefgh"),
  parent: fc.constantFrom("", "", "", "", "a", "b"),
  n: fc.nat(999),
});
const script = fc.array(step, { maxLength: 60, size: "max" });

function placeOf(what: string, others: readonly string[], index: number): TreePlace {
  if (what === "before") return index < others.length ? { before: others[index]! } : "last";
  if (what === "after") return index > 0 ? { after: others[index - 1]! } : "first";
  return { index };
}

test("a tree orders siblings like an array, and replicas converge whatever the order of the deltas", async (t) => {
  const families = (state: MovableTree): string[][] => ["", "a", "b"].map((one) => tree.children(state, one));
  await fc.assert(
    fc.property(script, (steps) => {
      const states = [0, 1, 2].map(() => tree.bottom());
      const deltas: MovableTree[] = [];
      for (const { who, what, node, parent, n } of steps) {
        const [state, id] = [states[who]!, `r${who}`];
        if (what === "sync") tree.merge(state, states[n % 3]!);
        else if (what === "remove") deltas.push(tree.remove(state, id, node));
        else if (what === "discard") {
          const before = order(state);
          deltas.push(tree.forget(state, tree.time(state)));
          t.is(order(state), before);
        } else if (state.store.places.isBelow(parent, node)) continue;
        else if (what === "plain") deltas.push(tree.move(state, id, node, parent));
        else if (tree.has(state, parent)) {
          const others = tree.children(state, parent).filter((one) => one !== node);
          const index = n % (others.length + 1);
          deltas.push(tree.move(state, id, node, parent, placeOf(what, others, index)));
          t.is(tree.children(state, parent).join(), others.toSpliced(index, 0, node).join());
        }
      }
      const late = tree.bottom();
      for (const delta of deltas.toReversed()) mergeEncoded(tree, late, encode(tree, delta));
      for (const state of states) {
        for (const other of states) tree.merge(state, other);
        t.is(families(state).join("|"), families(late).join("|"));
        t.is(encode(tree, state).join(), encode(tree, late).join());
      }
      t.is(new Set(families(late).flat()).size, families(late).flat().length);
    }),
    { numRuns: 50 },
  );
});

test("concurrent runs of siblings do not interleave, forwards or backwards", async (t) => {
  const base = fc.array(fc.tuple(fc.constantFrom(..."abc"), fc.nat(20)), { maxLength: 6 });
  await fc.assert(
    fc.property(base, fc.nat(20), fc.nat(7), (inserts, spot, directions) => {
      const all = tree.bottom();
      for (const [at, [id, n]] of inserts.entries())
        tree.move(all, id, `${at}`, "", n < 5 ? undefined : { index: n % (at + 1) });
      const writers = [..."abc"].map((id, who) => {
        const state = copy(tree, all);
        for (let n = 0; n < 4; n++)
          tree.move(state, id, id + n, "", {
            index: (spot % (inserts.length + 1)) + n * ((directions >> who) & 1),
          });
        return state;
      });
      for (const state of writers) tree.merge(all, state);
      for (const id of "abc") t.regex(order(all), new RegExp(`(${id}\\d){4}`));
    }),
    { numRuns: 100 },
  );
});

test("a move that is skipped for a cycle leaves the order alone", (t) => {
  const a = tree.bottom();
  for (const node of "zyxw") tree.move(a, "a", node, "", node === "z" ? "first" : undefined);
  const b = copy(tree, a);
  tree.move(a, "a", "x", "y", "first");
  tree.move(b, "b", "y", "x", "first");
  tree.merge(b, a);
  tree.merge(a, b);
  t.deepEqual([order(a), order(b)], ["zyw", "zyw"]);
});

test("positions stay short if writers keep inserting at one spot [slow]", (t) => {
  const spots = [(n: number) => n, () => 0, (n: number) => Math.min(n, 1), (n: number) => Math.max(0, n - 1)];
  const runs = spots.flatMap((spot) => [1, 3].map((writers) => ({ spot, writers })));
  for (const { spot, writers } of [...runs, { spot: (n: number) => n >> 1, writers: 1 }]) {
    const state = tree.bottom();
    const model: string[] = [];
    for (let n = 0; n < 1100; n++) {
      tree.move(state, `r${n % writers}`, `${n},`, "", { index: spot(n) });
      model.splice(spot(n), 0, `${n},`);
    }
    t.true(encode(tree, state).length < 60 * model.length);
    for (const node of model.splice(0, 600)) tree.remove(state, "r0", node);
    t.is(order(decode(tree, encode(tree, state))), model.join(""));
  }
});

test("a tree refuses bad places and malformed positions", (t) => {
  const document = create("a");
  const view = document.root.trees.at("t");
  for (const node of "ab") view.move(node);
  view.move("c", "b");
  const before = document.encode();
  const indexes = [-1, 2, 0.5, Number.NaN, "0"].map((index) => ({ index }));
  const siblings = ["a", "c", "", "absent", undefined].flatMap((one) => [{ before: one }, { after: one }]);
  for (const place of [...indexes, ...siblings, 0, null, "b", {}, { at: 0 }, { index: 0, after: "b" }])
    t.throws(() => view.move("a", "", place as never), { code: "CRDT_INVALID_ARGUMENT" });
  t.deepEqual(document.encode(), before);
  const read = (hex: string) => () => readPosition(new Reader(Buffer.from(hex, "hex")), "a");
  t.notThrows(read("0001030001"));
  for (const hex of ["0000", "0001080001", "0001030000", "0002030001", "00010700016101"])
    t.throws(read(hex), { code: "CRDT_CORRUPT_BYTES" });
});

test("undo, redo, history, JSON and updates keep the order of siblings", async (t) => {
  await fc.assert(
    fc.property(script, (steps) => {
      const [document, reader] = [create("a"), create("b")];
      const undo = document.trackUndo();
      const view = document.root.trees.at("t");
      const now = () => ({ version: document.version(), json: JSON.stringify(document.value()) });
      const past = [now()];
      for (const { what, node, n } of steps) {
        const others = view.children().filter((one) => one !== node);
        if (what === "remove" && view.has(node)) view.remove(node);
        else if (what === "discard" && others.length > 2) document.root.trees.delete("t");
        else
          view.move(node, "", what === "plain" ? undefined : placeOf(what, others, n % (others.length + 1)));
        past.push(now());
      }
      for (const { json } of past.toReversed().slice(1)) {
        undo.undo();
        t.is(now().json, json);
      }
      for (const { json } of past.slice(1)) {
        undo.redo();
        t.is(now().json, json);
      }
      const { version, json } = past[past.length >> 1]!;
      restore(document, { content: document, version });
      reader.apply(document.updateSince(reader.version()));
      const imported = create("c");
      imported.assign(JSON.parse(json));
      for (const one of [
        document,
        reader,
        imported,
        decodeDocument(shape, document.encode(), { replica: "d" }),
      ])
        t.is(JSON.stringify(one.value()), json);
    }),
    { numRuns: 12 },
  );
});

test("another replica's reordering raises an event, and undo leaves it alone", (t) => {
  const [a, b] = [create("a"), create("b")];
  const view = a.root.trees.at("t");
  const undo = a.trackUndo();
  for (const node of "xyz") view.move(node);
  view.move("z", "", "first");
  b.apply(a.takeUpdate()!);
  b.root.trees.at("t").move("z", "", { after: "x" });
  const seen: string[] = [];
  a.onChange(() => seen.push(view.children().join("")));
  a.apply(b.takeUpdate()!);
  t.deepEqual(seen, ["xzy"]);
  undo.undo();
  t.is(view.children().join(""), "xzy");
});

test("assign sorts siblings by name until the tree or the value asks for an order", (t) => {
  const document = create("a");
  const assign = (nodes: string, more = {}): string => {
    const children = [...nodes].map((node) => ({ node, children: [] }));
    document.assign({ trees: { t: { node: "", children, ...more } } });
    return document.root.trees.at("t").children().join("");
  };
  t.deepEqual([assign("cab"), assign("cab", { ordered: true }), assign("bdca")], ["abc", "cab", "bdca"]);
});

test("trees of earlier releases keep their bytes and their order, and accept places", (t) => {
  const written = writeUnorderedTrees(crdt);
  const releases = JSON.parse(readFileSync(new URL("../stored/trees.json", import.meta.url), "utf8"));
  const open = (stored: string) =>
    decodeDocument(schema.map({ tree: schema.movableTree() }), Buffer.from(stored, "base64"), {
      replica: "new",
    });
  for (const stored of Object.values<typeof written>(releases)) {
    const document = Buffer.from(open(stored.document).encode()).toString("base64");
    t.deepEqual({ ...stored, document }, written);
  }
  const state = decode(tree, Buffer.from(written.tree, "base64"));
  const { root } = open(written.document);
  tree.move(state, "new", "x", "", { index: 2 }, 99);
  root.tree.move("x", "", { index: 2 });
  t.deepEqual([order(state), root.tree.children().join(""), tree.time(state)], ["Zaxbcé", "Zaxbcé", 99]);
});

test("an update with many late moves replays the log once", (t) => {
  const [a, b] = [create("a"), create("b")];
  a.trackUndo();
  a.onChange(() => {});
  for (let n = 0; n < 200; n++) {
    a.root.trees.at("t").move(`a${n}`, "", "last");
    b.root.trees.at("t").move(`b${n}`, "", "last");
  }
  const update = b.updateSince(a.version());
  const { put } = Places.prototype;
  let puts = 0;
  Places.prototype.put = function (...move) {
    puts++;
    put.apply(this, move);
  };
  try {
    a.apply(update);
    t.is(a.root.trees.at("t").children().length, 400);
  } finally {
    Places.prototype.put = put;
  }
  t.true(puts > 400 && puts < 2000, `${puts} moves were applied`);
  b.apply(a.encode());
  t.deepEqual(a.value(), b.value());
});

test("JSON keeps a tree ordered even if its names are sorted", (t) => {
  const [source, empty, unordered] = [create("a"), create("b"), create("c")];
  for (const node of "123") {
    source.root.trees.at("t").move(node, "", "last");
    unordered.root.trees.at("t").move(node);
  }
  for (const document of [empty, unordered]) {
    document.assign(JSON.parse(JSON.stringify(source.value())));
    const value = JSON.parse(JSON.stringify(document.value()));
    value.trees.t.children.reverse();
    document.assign(value);
    t.is(document.root.trees.at("t").children().join(""), "321");
  }
});

test("a place needs a parent that is in the tree", (t) => {
  const view = create("a").root.trees.at("t");
  view.move("early", "last");
  for (const node of ["z", "gone"]) view.move(node, "", "last");
  view.remove("gone");
  for (const parent of ["typo", "gone", "early"])
    t.throws(() => view.move("z", parent, "last"), { message: /is not in the tree/ });
  t.throws(() => view.move("z", "first"), { message: /pass the parent/ });
  t.throws(() => view.move("z", { index: 0 } as never), { message: /not an object. Pass the parent/ });
  t.true(view.has("z"));
  view.move("last");
  view.move("z", "last");
  t.deepEqual(view.children("last"), ["early", "z"]);
});

test("undo keeps new nodes under which another replica has put a child", (t) => {
  const [a, b] = [create("a"), create("b")];
  const view = a.root.trees.at("t");
  view.move("old");
  const undo = a.trackUndo();
  a.transact(() => {
    view.move("part");
    for (const node of ["heading", "unused"]) view.move(node, "part");
  });
  b.apply(a.takeUpdate()!);
  b.root.trees.at("t").move("old", "heading");
  a.apply(b.takeUpdate()!);
  undo.undo();
  t.deepEqual([view.has("old"), view.has("unused")], [true, false]);
  view.remove("part");
  undo.undo();
  t.true(view.has("old"));
  undo.redo();
  t.false(view.has("part"));
});

test("restore returns a tree to the order by name, and undo brings its places back", (t) => {
  const document = create("a");
  const view = document.root.trees.at("t");
  for (const node of "xyz") view.move(node);
  const [version, unordered] = [document.version(), document.value()];
  const undo = document.trackUndo();
  for (const place of ["last", "first"] as const) {
    view.move("z", "", place);
    const ordered = document.value();
    restore(document, { content: document, version });
    t.deepEqual(document.value(), unordered);
    undo.undo();
    t.deepEqual(document.value(), ordered);
  }
});

test("assign fills the trees of new list items", (t) => {
  const document = createDocument(schema.map({ trees: schema.listOf(schema.movableTree()) }), {
    replica: "a",
  });
  const plain = { node: "", children: [{ node: "x", children: [] }] };
  const value = { trees: [plain, { ...plain, ordered: true }] };
  document.assign(value);
  t.deepEqual(document.value(), value);
});
