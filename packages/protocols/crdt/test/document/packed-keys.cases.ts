// The keys of a loaded record stay packed until they are used.
import test from "ava";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { createDocument, type Document, decodeDocument, schema, trackValue } from "../../src/index.ts";

const { map, record, removeWinsRecord, text, lwwRegister } = schema;
const board = map({
  cards: removeWinsRecord(map({ title: text(), place: lwwRegister<{ x: number }>() })),
  cells: record(lwwRegister<number>()),
});
type Board = Document<typeof board>;

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `k${at}`);
const packed = (document: Board): number =>
  DocumentReplica.stateOf(document as unknown as DocumentReplica).contents.packing?.count ?? 0;

/** 32 cards and 32 cells, the fewest that stay packed. Only three of the cards are not deleted. */
function written(): Board {
  const ann = createDocument(board, { replica: "ann" });
  const gone = names(29);
  for (const key of ["a", "b", 'c"', ...gone]) ann.assignAt(["cards", key], { title: key, place: { x: 1 } });
  for (const key of gone) ann.root.cards.delete(key);
  for (const key of names(32)) ann.root.cells.at(key).set(1);
  ann.takeUpdate();
  return ann;
}

test("reading, listening, tracking undo and encoding unpack no key", (t) => {
  const ann = written();
  const bytes = Buffer.from(ann.encode());
  const bob = decodeDocument(board, bytes, { replica: "bob" });
  bytes.fill(0);
  bob.onChange(() => {});
  bob.trackUndo();
  t.deepEqual(bob.value(), ann.value());
  t.deepEqual([bob.root.cards.keys(), bob.root.cells.size], [["a", "b", 'c"'], 32]);
  t.deepEqual(bob.encode(), ann.encode());
  t.is(packed(bob), 64);
});

test("a local or remote change unpacks only its keys", (t) => {
  const ann = written();
  const bob = decodeDocument(board, ann.encode(), { replica: "bob" });
  bob.root.cards.at("a").title.insert(0, "!");
  ann.apply(bob.takeUpdate()!);
  t.is(packed(bob), 63);
  ann.transact(({ cards }) => {
    cards.at('c"').title.insert(0, "?");
    cards.delete("b");
  });
  bob.apply(ann.takeUpdate()!);
  t.deepEqual(bob.encode(), ann.encode());
  t.is(packed(bob), 61);
});

test("a tracked value unpacks nothing, and keeps the objects that an edit does not change", (t) => {
  const bob = createDocument(board, { replica: "bob" });
  const read = trackValue(bob, (_, next) => next) as () => ReturnType<Board["value"]>;
  read();
  bob.apply(written().encode());
  const before = read();
  t.deepEqual(before, written().value());
  t.is(packed(bob), 64);
  bob.root.cards.at("a").title.insert(0, "!");
  t.is(read().cards.a!.title, "!a");
  t.is(read().cards.b, before.cards.b);
  t.is(bob.root.cards.at("a").place.value, before.cards.a!.place);
});

test("the event of a load keeps its texts after later edits", (t) => {
  const bob = createDocument(board, { replica: "bob" });
  const events: Parameters<Parameters<Board["onChange"]>[0]>[0][] = [];
  bob.onChange((event) => void events.push(event));
  bob.apply(written().encode());
  t.is(packed(bob), 64);
  bob.root.cards.at("a").title.insert(0, "!");
  bob.root.cards.delete("b");
  const texts = events[0]!.changes.flatMap((change) => ("steps" in change ? change.steps[0]!.inserted : []));
  t.deepEqual(texts, ["a", "b", 'c"']);
});

test("the texts of packed keys count towards partsMax", (t) => {
  const bytes = written().encode();
  const refusal = { name: "LimitExceededError" };
  t.throws(() => decodeDocument(board, bytes, { replica: "bob", partsMax: 2 }), refusal);
  const bob = decodeDocument(board, bytes, { replica: "bob", partsMax: 3 });
  t.is(packed(bob), 64);
  t.throws(() => bob.root.cards.add("d").title.insert(0, "d"), refusal);
});

test("the texts keep the order of the file, whichever key is unpacked first", (t) => {
  const bytes = written().encode();
  const orderAfter = (key: string): string[] => {
    const bob = decodeDocument(board, bytes, { replica: "bob" });
    bob.root.cards.at(key).title.toString();
    t.is(packed(bob), 63);
    return [...DocumentReplica.stateOf(bob as unknown as DocumentReplica).contents.sequences.keys()];
  };
  t.deepEqual(orderAfter("b"), orderAfter("a"));
});

test("small records and keys with large values are not packed", (t) => {
  const packedOf = (count: number, title: string): number => {
    const ann = createDocument(board, { replica: "ann" });
    for (const key of names(count)) ann.root.cards.add(key).title.insert(0, title);
    const bob = decodeDocument(board, ann.encode(), { replica: "bob" });
    t.deepEqual(bob.value(), ann.value());
    return packed(bob);
  };
  t.deepEqual([packedOf(32, "short"), packedOf(31, "short"), packedOf(32, "long".repeat(250))], [32, 0, 0]);
});
