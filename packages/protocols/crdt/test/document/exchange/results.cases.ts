// Catching up sends results, and an edit or a deletion takes a few bytes.
import test from "ava";
import { createDocument as createWithDrawnId } from "../../../src/index.ts";
import type { Loose } from "../../support/boards.ts";
import {
  createDocument,
  decodeDocument,
  documentSource,
  schema,
  text,
} from "../../support/crdt-exact-ids.ts";
import { resealed } from "../../support/mutations.ts";

const { map, record, lwwRegister, counter, orSet } = schema;

const card = map({
  body: schema.richText(),
  cards: schema.movableList(text),
  due: lwwRegister(text),
  lines: schema.list(text),
  names: schema.mvRegister(text),
  own: lwwRegister({ ...text }),
  tags: orSet(text),
  title: schema.text(),
});
const board = record(card);

function write(document: Loose, key: string, word: string): void {
  const values = { cards: [word], due: word, lines: [word], names: [word], own: word, tags: [word] };
  const { title, body } = document.root.at(key);
  for (const part of [title, body]) part.remove(0, part.length);
  document.assignAt([key], { ...values, title: word, body: [{ insert: word, attributes: { link: word } }] });
}

/** The ways in which a sender may have got the changes that it passes on. */
const senders: Readonly<Record<string, (ann: Loose, before: Uint8Array) => Loose>> = {
  "their writer": (ann) => ann,
  "a replica that has loaded them": (ann) => decodeDocument(board, ann.encode()),
  "a relay that got single changes": (ann, before) => relay(board, before, () => ann.takeUpdate()),
  "a relay that got their result": (ann, before) =>
    relay(board, before, (at) => ann.updateSince(at.version())),
  "a relay that has merged a file": (ann, before) => relay(board, before, () => ann.encode()),
  "a relay without the fields": (ann, before) => relay(record(map({})), before, () => ann.takeUpdate()),
};

function relay(type: Loose, before: Uint8Array, update: (relay: Loose) => Uint8Array): Loose {
  const document = decodeDocument(type, before);
  document.apply(update(document));
  return document;
}

for (const [name, senderOf] of Object.entries(senders))
  test(`updateSince of ${name} has no overwritten or deleted value`, (t) => {
    for (const rounds of [1, 70]) {
      const ann = createDocument(board, { replica: "ann" });
      write(ann, "kept", "first");
      ann.takeUpdate();
      const before = ann.encode();
      for (let round = 0; round < rounds; round++)
        for (const key of ["kept", "gone", "again"]) write(ann, key, `secret ${round}`);
      for (const key of ["gone", "again"]) ann.root.delete(key);
      for (const key of ["kept", "again"]) write(ann, key, "last");
      const sender = senderOf(ann, before);
      for (const bob of [decodeDocument(board, before), createDocument(board)]) {
        const reader = documentSource(bob);
        const summarized = documentSource(sender).since(reader.version(), reader.summary!())!;
        const update = sender.updateSince(bob.version());
        for (const bytes of [summarized, update]) t.false(Buffer.from(bytes).includes("secret"));
        bob.apply(rounds > 1 ? summarized : update);
        t.deepEqual(bob.encode(), ann.encode());
      }
    }
  });

test("the size of updateSince follows the result, not the number of changes", (t) => {
  const type = record(map({ x: lwwRegister<number>(), votes: counter(), tags: orSet<string>() }));
  const ann = createDocument(type, { replica: "ann" });
  for (let key = 0; key < 300; key++) ann.assignAt([`${key}`], { x: key, votes: 1, tags: ["a"] });
  for (const changes of [10, 1_000]) {
    const bob = decodeDocument(type, ann.encode());
    for (let at = 0; at < changes; at++) ann.assignAt(["7"], { x: at, votes: at, tags: ["a"] });
    const update = ann.updateSince(bob.version());
    bob.apply(update);
    t.deepEqual(bob.encode(), ann.encode());
    // After many changes, a part of the state is sent. Without a summary, it repeats up to 64 transactions that Bob has.
    t.true(update.length < (changes > 10 ? 1_600 : 100), `${update.length} bytes for ${changes} changes`);
  }
});

test("with default options, a keystroke and the deletion of an item take a few bytes", (t) => {
  const fields = {
    title: schema.text(),
    done: schema.enableWinsFlag(),
    votes: counter(),
    tags: orSet<string>(),
  };
  for (const tags of [1, 500]) {
    const [ann, bob] = [0, 1].map((): Loose => createWithDrawnId(schema.removeWinsRecord(map(fields))));
    const send = (from: Loose, to: Loose): number => {
      const update = from.takeUpdate();
      to.apply(update);
      return update.length;
    };
    const keys = ["f47ac10b-58cc-4372-a567-0e02b2c3d479", "123e4567-e89b-42d3-a456-426614174000"];
    const item = { title: "Milk", done: true, tags: Array.from({ length: tags }, (_, at) => `${at}`) };
    // The removal of another writer's count would also write a note, and so the key.
    ann.assign({ [keys[0]!]: { ...item, votes: 1 }, [keys[1]!]: { ...item, votes: 0 } });
    send(ann, bob);
    const sizes = [..."ab"].map((letter) => {
      ann.root.at(keys[0]).title.insert(2, letter);
      return send(ann, bob);
    });
    t.true(sizes[1]! <= 20, `a keystroke takes ${sizes[1]} bytes`);
    for (const [at, from, to] of [
      [0, ann, bob],
      [1, bob, ann],
    ]) {
      from.root.delete(keys[at]);
      const size = send(from, to);
      t.true(size <= (from === ann ? 30 : 40), `a deletion takes ${size} bytes`);
    }
    t.deepEqual([ann.value(), ann.encode()], [{}, bob.encode()]);
  }
});

test("a transaction that adds elements out of order may arrive twice, and its history has equal bytes", (t) => {
  const [ann, bob] = ["ann", "bob"].map(
    (replica): Loose => createDocument(orSet(), { replica, history: true }),
  );
  ann.transact((root: Loose) => ["b", "a"].map((tag) => root.add(tag)));
  const update = ann.takeUpdate();
  bob.apply(update);
  t.deepEqual([ann.apply(update).applied, bob.apply(update).applied], [0, 0]);
  t.deepEqual(bob.encode({ history: true }), ann.encode({ history: true }));
});

test("a file opens although its history lacks the changes right after its start", (t) => {
  const ann = createDocument(counter(), { replica: "ann" });
  ann.root.add(1);
  const bob = decodeDocument(counter(), ann.encode(), { history: true });
  ann.root.add(2);
  bob.apply(ann.encode());
  t.is(decodeDocument(counter(), bob.encode({ history: true }), { history: true }).value(), 3);
});

test("a file that lists the edits of one text in place of another's is refused", (t) => {
  const type = map({ a: schema.text(), b: schema.text(), c: schema.text() });
  const ann = createDocument(type, { replica: "ann" });
  for (const part of [ann.root.a, ann.root.b, ann.root.c]) part.insert(0, "x");
  const file = ann.encode();
  // The last run is the number of its part, its size and its first sequence number. The checksum follows.
  const altered = resealed(file, [[file.length - 7, 1, "set"]]);
  t.throws(() => decodeDocument(type, altered), { code: "CRDT_INVALID_UPDATE" });
});

test("a file whose first epoch has a mark is refused", (t) => {
  // The mark follows the kind, the format, the flags and the epoch's number.
  const altered = resealed(createDocument(board).encode(), [[4, 1, "set"]]);
  t.throws(() => decodeDocument(board, altered), { message: /first epoch/ });
});
