// A call that fails must leave nothing behind. Each session runs on two replicas with the same id. One of them also gets calls
// that fail, and must stay equal to the other in everything that a user can see.

import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  boundedCounter,
  createDocument,
  createList,
  createMovableList,
  createRichText,
  createText,
  encode,
  json,
  schema,
} from "./support/crdt-exact-ids.ts";
import { resealed } from "./support/mutations.ts";

const { map, record, listOf } = schema;
const part = map({
  title: schema.text(),
  body: schema.richText({ link: "none" }),
  lines: schema.list(),
  cards: schema.movableList(),
  tags: schema.orSet(),
  banned: schema.removeWinsSet(),
  on: schema.enableWinsFlag(),
  votes: schema.counter(),
  stock: schema.boundedCounter(),
  due: schema.lwwRegister(),
  names: schema.mvRegister(),
  high: schema.maxRegister(),
  outline: schema.movableTree(),
});
const parts = map({ ...part.fields, pages: record(part), steps: listOf(map({ what: schema.text() })) });

const marks = { link: "none" };
const limits = { elementsMax: 400, pendingBytesMax: 2_000 };

/** Edits of a text or list that succeed, by number. */
const write = (sequence, n, values) => {
  const at = n % (sequence.length + 1);
  if (n % 3 > 0 || sequence.length < 4) sequence.insert(at, ...values(n));
  else sequence.remove(Math.min(at, sequence.length - 2), 2);
};
const letters = (n) => [["a", "bc", "😀"][n % 3]];
const numbers = (n) => [n, n + 1];

const badPositions = (sequence, ...values) => [
  () => sequence.insert(-1, ...values),
  () => sequence.insert(sequence.length + 1, ...values),
  () => sequence.insert(0.5, ...values),
  () => sequence.remove(sequence.length, 1),
  () => sequence.remove(0, sequence.length + 1),
  () => sequence.remove(0, -1),
  () => sequence.remove("0", 1),
  () => sequence.cursorAt(sequence.length + 1),
  () => sequence.cursorAt(0, "middle"),
];

const badText = (text) => [
  ...badPositions(text, "x"),
  () => text.insert(0, "\ud83d"),
  () => text.insert(0, 5),
  () => text.insert(0, "x".repeat(401)),
];

const badList = (list) => [
  ...badPositions(list, 1),
  () => list.insert(0, 1, undefined),
  () => list.push(1, 1n),
  () => list.push(...new Array(401).fill(1)),
];

const badCards = (cards) => [
  ...badList(cards),
  () => cards.move(0, cards.length),
  () => cards.move(-1, 0),
  () => cards.set(cards.length, 1),
  () => cards.length === 0 || cards.set(0, undefined),
];

const badRichText = (text) => [
  ...badText(text),
  () => text.format(0, text.length + 1, { link: "x" }),
  () => text.format(text.length, 1, { link: "x" }),
  () => text.insert(0, "x", { link: 1n }),
  () => text.format(0, Math.min(1, text.length), { link: () => {} }),
];

const badPart = ({ title, body, lines, cards, tags, banned, votes, stock, due, names, high, outline }) => [
  ...badText(title),
  ...badRichText(body),
  ...badList(lines),
  ...badCards(cards),
  () => tags.add({}),
  () => banned.add(Number.NaN),
  () => votes.add(0.5),
  () => votes.add("1"),
  () => stock.decrement(stock.rights + 1),
  () => stock.transfer("bob", stock.rights + 1),
  () => stock.increment(-1),
  () => due.set(undefined),
  () => names.set(1n),
  () => high.set(Number.NaN),
  () => outline.remove(""),
  () => outline.move("", "a"),
  () => outline.move("a", "a"),
];

const kinds = {
  text: {
    create: (options) => createText({ ...limits, ...options }),
    edit: (text, n) => write(text, n, letters),
    bad: badText,
    read: (text) => text.toString(),
  },
  "rich text": {
    create: (options) => createRichText({ marks, ...limits, ...options }),
    edit(text, n) {
      if (n % 4 > 0 || text.length < 3) write(text, n, letters);
      else text.format(n % (text.length - 2), 2, { [n % 8 ? "bold" : "link"]: n % 5 ? n : null });
    },
    bad: badRichText,
    read: (text) => text.runs(),
  },
  list: {
    create: (options) => createList(json, { ...limits, ...options }),
    edit: (list, n) => write(list, n, numbers),
    bad: badList,
    read: (list) => list.toArray(),
  },
  "movable list": {
    create: (options) => createMovableList(json, { ...limits, ...options }),
    edit(list, n) {
      if (n % 4 > 1 || list.length < 3) write(list, n, numbers);
      else if (n % 4 === 1) list.move(n % list.length, (n >> 2) % list.length);
      else list.set(n % list.length, n);
    },
    bad: badCards,
    read: (list) => list.toArray(),
  },
  document: {
    create: (options) => createDocument(parts, { partsMax: 14, ...limits, ...options }),
    edit({ root }, n) {
      const at = n % 2 ? root : root.pages.at("one");
      const what = n % 17;
      if (what < 2) write(at.title, n >> 2, letters);
      else if (what === 2) write(at.body, n >> 2, letters);
      else if (what === 3) write(at.lines, n >> 2, numbers);
      else if (what === 4) write(at.cards, n >> 2, numbers);
      else if (what === 5) at.tags[n % 4 ? "add" : "delete"](`${n % 3}`);
      else if (what === 6) at.banned[n % 4 ? "add" : "delete"](`${n % 3}`);
      else if (what === 7) at.on[n % 4 ? "enable" : "disable"]();
      else if (what === 8) at.votes.add(n);
      else if (what === 9) at.stock.increment(3);
      else if (what === 10 && at.stock.rights > 0) at.stock.decrement(1);
      else if (what === 11) at.due.set(n);
      else if (what === 12) at.names.set(n);
      else if (what === 13) at.high.set(n);
      else if (what === 14) at.outline.move("abc"[n % 3], "");
      else if (what === 15) root.pages.delete("one");
      else if (root.steps.length > 1) root.steps.remove(0);
      else root.steps.push().what.insert(0, "x");
    },
    bad: (document) => [
      ...badPart(document.root),
      ...badPart(document.root.pages.at("one")),
      ...badPart(document.root.pages.at("never there")),
      () => document.root.pages.add("\ud83d"),
      () => document.root.steps.insert(document.root.steps.length + 1),
      () => document.root.steps.remove(document.root.steps.length, 1),
      () => document.transact(() => document.takeUpdate()),
      () => document.transact(() => document.forgetForAll()),
      () => document.at(document.version()),
    ],
    read: (document) => document.value(),
  },
};

const step = fc.record({
  what: fc.constantFrom(
    "edit",
    "edit",
    "edit",
    "theirs",
    "theirs",
    "receive",
    "late",
    "take",
    "undo",
    "redo",
  ),
  n: fc.nat(999),
  bad: fc.nat(9_999),
});

for (const [name, { create, edit, bad, read }] of Object.entries(kinds))
  test(`${name}: a call that fails changes nothing, and the next calls work`, async (t) => {
    let failed = 0;
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 5, maxLength: 40, size: "max" }),
        fc.boolean(),
        (steps, listens) => {
          const twins = [0, 1].map(() => create({ replica: "ann" }));
          const undos = twins.map((twin) => twin.trackUndo());
          const events = twins.map(() => []);
          if (listens)
            for (const [at, twin] of twins.entries())
              twin.onChange((event) => events[at].push(JSON.stringify(event)));
          const bob = create({ replica: "bob" });
          const sent = [];
          const readers = twins.map((_, at) => create({ replica: `reader ${at}` }));
          const both = (act) => t.deepEqual(...twins.map((twin, at) => act(twin, at)));
          const send = () =>
            both((twin, at) => {
              const update = twin.takeUpdate();
              if (update !== undefined) readers[at].apply(update);
              return update !== undefined;
            });
          for (const { what, n, bad: which } of steps) {
            if (what === "edit") for (const twin of twins) edit(twin, n);
            else if (what === "theirs") {
              edit(bob, n);
              const update = bob.takeUpdate();
              if (update !== undefined) sent.push(update);
            } else if (what === "receive")
              both((twin) => twin.apply(bob.updateSince(twin.version())).applied);
            else if (what === "late" && sent.length > 0) both((twin) => twin.apply(sent[n % sent.length]));
            else if (what === "take") {
              for (const reader of readers) reader.apply(bob.updateSince(reader.version()));
              send();
            } else if (what === "undo" || what === "redo") both((_, at) => undos[at][what]());
            const [tried] = twins;
            const update = sent[which % Math.max(1, sent.length)] ?? Uint8Array.of(1);
            const calls = [
              ...bad(tried),
              () => tried.apply(update.with(which % update.length, update[which % update.length] ^ 1)),
              () =>
                tried.apply(
                  resealed(update, [
                    [which, 0xee, "set"],
                    [which >> 1, 0xff, "swell"],
                  ]),
                ),
              () => tried.apply([update, 5]),
              () => tried.apply(tried.encode().fill(7, 1, 3)),
              () =>
                tried.transact(() => {
                  throw new Error("from the program");
                }),
              () => tried.transact(async () => {}),
              () => tried.onChange("no function"),
              () => tried.trackUndo({ stepsMax: -1 }),
              () => tried.updateSince(null),
            ];
            const before = tried.encode();
            try {
              calls[which % calls.length]();
              // The altered update may be valid, and some calls succeed in an empty document.
              if (!Buffer.from(before).equals(tried.encode()) || tried.pendingBytes !== twins[1].pendingBytes)
                return;
            } catch {
              failed++;
            }
            both((twin) => [read(twin), twin.version(), twin.pendingBytes]);
            both((_, at) => [undos[at].canUndo, undos[at].canRedo]);
            t.deepEqual(events[0], events[1]);
          }
          both((twin) => twin.encode({ history: true }));
          both((twin) => twin.apply(bob.updateSince(twin.version())));
          for (const reader of readers) reader.apply(bob.updateSince(reader.version()));
          send();
          for (const [at, twin] of twins.entries()) t.deepEqual(read(readers[at]), read(twin));
          while (undos[1].canUndo) both((_, at) => undos[at].undo());
          both(read);
        },
      ),
      { numRuns: depth(12) },
    );
    t.true(isShort || failed > 80, `${failed}`);
  });

test("if one part of an update is invalid, nothing of its other parts stays behind", (t) => {
  const shape = map({ first: schema.text(), second: schema.text(), votes: schema.counter() });
  const [one, other] = [0, 1].map(() => createDocument(shape, { replica: "same" }));
  const reader = createDocument(shape, { replica: "reader" });
  const begin = (document, word) =>
    document.transact(({ first, second }) => {
      first.insert(0, "equal");
      second.insert(0, word);
    });
  begin(one, "one");
  begin(other, "two");
  reader.apply(one.takeUpdate());
  other.root.first.insert(5, " and more");
  t.throws(() => reader.apply(other.takeUpdate()), { code: "CRDT_REPLICA_REUSED" });
  for (const word of ["a", "b"]) {
    one.root.first.insert(0, word);
    one.root.votes.add(1);
    t.is(reader.apply(one.takeUpdate()).applied, 2);
    t.deepEqual(reader.value(), one.value());
  }
  t.deepEqual(reader.encode(), one.encode());
});

test("a refused increment leaves a bounded counter unchanged, also in a document", (t) => {
  const state = boundedCounter.bottom();
  boundedCounter.increment(state, "ann", 10);
  const before = encode(boundedCounter, state);
  for (const [replica, amount] of [
    ["bob", 0],
    [undefined, 5],
  ]) {
    t.throws(() => boundedCounter.increment(state, replica, amount), { code: "CRDT_INVALID_ARGUMENT" });
    t.deepEqual(encode(boundedCounter, state), before);
  }
  const shop = map({ stock: schema.boundedCounter() });
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(shop, { replica }));
  ann.root.stock.increment(10);
  bob.apply(ann.takeUpdate());
  const stored = bob.encode();
  t.throws(() => bob.root.stock.increment(0), { code: "CRDT_INVALID_ARGUMENT" });
  t.deepEqual(bob.encode(), stored);
});
