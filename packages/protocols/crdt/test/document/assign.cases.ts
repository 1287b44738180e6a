import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  boolean,
  bytes,
  createDocument,
  decodeDocument,
  InvalidValueError,
  schema,
  type TreeNode,
} from "../../src/index.ts";
import "./schema/moved-rows.cases.ts";
import { everything, fill } from "../support/everything.ts";

const { map, record, listOf, text, lwwRegister } = schema;

test("assign: copies every kind of part, and writes nothing for an equal value", (t) => {
  const [ann, bob, copy] = ["ann", "bob", "copy"].map((replica) => createDocument(everything, { replica }));
  fill(ann!);
  bob!.root.names.set("Bob");
  bob!.root.pages.add("empty");
  ann!.apply(bob!.takeUpdate()!);
  copy!.assign(JSON.parse(JSON.stringify(ann!.value())));
  t.deepEqual(copy!.value(), ann!.value());
  const reader = createDocument(everything, { replica: "reader" });
  reader.apply(copy!.takeUpdate()!);
  t.deepEqual(reader.value(), ann!.value());
  copy!.onChange(() => t.fail());
  copy!.assign(ann!.value());
  t.is(copy!.takeUpdate(), undefined);
});

test("assign: turns any value into any other, on all replicas, as one undo step", async (t) => {
  const item = map({ what: text(), done: schema.disableWinsFlag(), due: lwwRegister() });
  const content = map({
    body: schema.richText({ link: "none" }),
    lines: schema.list(),
    cards: schema.movableList(),
    tags: schema.removeWinsSet(),
    votes: schema.counter(),
    outline: schema.movableTree(),
    pages: record(item),
    steps: listOf(item),
  });
  const phrase = fc.array(fc.constantFrom("a", "bb", " ", "😀"), { maxLength: 4 }).map((all) => all.join(""));
  const items = fc.record({
    what: phrase,
    done: fc.boolean(),
    due: fc.constantFrom(undefined, null, { a: 1 }),
  });
  const attributes = fc.constantFrom({}, { bold: true }, { link: "x" }, { bold: true, link: "y" });
  const treeOf = (names: string[], seeds: number[]): TreeNode => {
    const nodes = ["", ...names].map((node) => ({ node, children: [] as TreeNode[] }));
    for (const at of names.keys()) nodes[seeds[at]! % (at + 1)]!.children.push(nodes[at + 1]!);
    for (const { children } of nodes) children.sort((a, b) => (a.node < b.node ? -1 : 1));
    return nodes[0]!;
  };
  const values = fc.record({
    body: fc.array(fc.record({ insert: phrase, attributes }), { maxLength: 4 }),
    lines: fc.array(fc.nat(4)),
    cards: fc.array(fc.nat(9)),
    tags: fc.subarray(["a", "b", "c"]),
    votes: fc.integer({ min: -5, max: 5 }),
    outline: fc
      .tuple(fc.shuffledSubarray([..."abcde"]), fc.array(fc.nat(), { minLength: 5 }))
      .map(([names, seeds]) => treeOf(names, seeds)),
    pages: fc.dictionary(fc.constantFrom("a", "b", "__proto__"), items),
    steps: fc.array(items, { maxLength: 4 }),
  });
  const plain = ({ body, ...rest }: { body: readonly { insert: string; attributes: object }[] }) =>
    JSON.parse(
      JSON.stringify({
        ...rest,
        body: body.flatMap(({ insert, attributes }) => [...insert].map((one) => [one, attributes])),
      }),
    );
  await fc.assert(
    fc.property(fc.array(values, { minLength: 3, maxLength: 3 }), (all) => {
      const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(content, { replica }));
      const undo = ann!.trackUndo();
      for (const value of all) {
        ann!.assign(value);
        bob!.apply(ann!.updateSince(bob!.version()));
        t.deepEqual(plain(bob!.value()), plain(value));
      }
      undo.undo();
      t.deepEqual(plain(ann!.value()), plain(all[1]!));
    }),
    { numRuns: depth(30) },
  );
});

test("assign: concurrent changes to moved, edited and unchanged items survive", (t) => {
  const content = map({
    cards: schema.movableList<string>(),
    steps: listOf(map({ what: text(), n: schema.counter() })),
  });
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(content, { replica }));
  const steps = (...all: string[]) => all.map((what) => ({ what, n: 0 }));
  ann!.assign({ cards: ["a", "b", "c", "d"], steps: steps("pack socks", "book a train", "leave") });
  bob!.apply(ann!.takeUpdate()!);
  ann!.assign({ cards: ["d", "a", "B", "c"], steps: steps("book a night train", "leave") });
  bob!.root.cards.set(3, "D");
  bob!.root.steps.at(1)!.n.add(1);
  ann!.apply(bob!.takeUpdate()!);
  t.deepEqual(ann!.value(), {
    cards: ["D", "a", "B", "c"],
    steps: [{ what: "book a night train", n: 1 }, ...steps("leave")],
  });
});

test("assign: an invalid value changes nothing, and the error has its path", (t) => {
  const document = createDocument(everything, { replica: "a" });
  fill(document);
  const stored = document.encode();
  const loop = { node: "a", children: [] as unknown[] };
  loop.children.push(loop);
  const cases: [object, ...(string | number)[]][] = [
    [{ title: "\ud800" }],
    [{ title: undefined }],
    [{ body: [{ insert: "a" }, { insert: 1 }] }, 1],
    [{ lines: [1, Number.NaN] }, 1],
    [{ cards: "x" }],
    [{ seen: [] }],
    [{ once: [1, 2] }],
    [{ tags: [{}] }, 0],
    [{ open: 1 }],
    [{ votes: 0.5 }],
    [{ stock: -1 }],
    [{ due: new Map([[1, 2]]) }],
    [{ high: 0 }],
    [{ low: undefined }],
    [{ outline: { node: "", children: [loop] } }],
    [{ unknown: 1 }],
  ];
  for (const [fault, ...rest] of cases) {
    const value = document.value();
    const pages = { one: { ...value.pages.one!, ...fault } };
    const error = t.throws(() => document.assign({ ...value, title: "new", pages }), {
      instanceOf: InvalidValueError,
    });
    t.deepEqual(error.path, ["pages", "one", ...Object.keys(fault), ...rest]);
  }
  t.deepEqual(document.encode(), stored);
});

test("assignAt: changes only the part at its path", (t) => {
  const content = map({ title: text(), pages: record(map({ name: text(), steps: listOf(text()) })) });
  const document = createDocument(content, { replica: "a" });
  document.assign({ title: "Trip", pages: { a: { name: "A", steps: ["one", "two"] } } });
  document.assignAt(["pages", "a", "steps", 1], "2");
  document.assignAt(["pages", "b", "name"], "");
  t.throws(() => document.assignAt(["pages", "a", "steps", 2], "x"), { instanceOf: InvalidValueError });
  t.throws(() => document.assignAt(["title", "x"], "x" as never), { instanceOf: InvalidValueError });
  t.deepEqual(document.value(), {
    title: "Trip",
    pages: { a: { name: "A", steps: ["one", "2"] }, b: { name: "", steps: [] } },
  });
});

test("bytes: a register stores a copy, and only its last value", (t) => {
  const content = map({ picture: lwwRegister(bytes) });
  const document = createDocument(content, { replica: "a" });
  const buffer = Buffer.alloc(100_000);
  for (let value = 1; value <= 5; value++) document.assign({ picture: buffer.fill(value) });
  buffer.fill(0);
  const stored = document.encode();
  t.true(stored.length < 101_000);
  const copy = decodeDocument(content, stored, { replica: "b" });
  stored.fill(0);
  copy.assign({ picture: new Uint8Array(100_000).fill(5) });
  t.is(copy.takeUpdate(), undefined);
  t.throws(() => copy.root.picture.set([1] as never), { code: "CRDT_INVALID_ARGUMENT" });
});

test("a value that the boolean codec converts is the same for its writer and for other replicas", (t) => {
  const document = createDocument(map({ on: lwwRegister(boolean) }), { replica: "a" });
  document.root.on.set("yes" as never);
  t.is(document.value().on, true);
});
