import test from "ava";
import { copyContent } from "../../src/history/index.ts";
import { createDocument, decodeDocument, schema } from "../../src/index.ts";

const { map, listOf, lwwRegister, text, counter } = schema;
const card = { id: lwwRegister(), title: text(), votes: counter() };
const board = map({ cards: listOf(map(card)) });

/** Ann assigns her cards while Bob votes for the second. Returns the votes by id. */
function votesAfter(second) {
  const first = { id: "a", title: "Buy milk", votes: 0 };
  const ann = createDocument(board);
  ann.assign({ cards: [first, { id: "b", title: "Order paper", votes: 0 }] });
  const bob = decodeDocument(board, ann.encode());
  bob.root.cards.at(1).votes.add(5);
  ann.assign({ cards: [first, { ...second, votes: 0 }] });
  ann.apply(bob.takeUpdate());
  return ann.value().cards.map(({ id, votes }) => `${id} ${votes}`);
}

test("a new item with another id inherits nothing from the one that it replaces", (t) => {
  t.deepEqual(votesAfter({ id: "c", title: "Order pizza" }), ["a 0", "c 0"]);
});

test("an item keeps concurrent changes if only its id, or only the rest, is edited", (t) => {
  t.deepEqual(votesAfter({ id: "c", title: "Order paper" }), ["a 0", "c 5"]);
  t.deepEqual(votesAfter({ id: "b", title: "Order pizza" }), ["a 0", "b 5"]);
});

test("a copy has the fields that the schema lacks", (t) => {
  const newer = map({ owner: lwwRegister(), cards: listOf(map({ ...card, notes: text() })) });
  const value = { owner: "Ann", cards: [{ id: "a", title: "Milk", votes: 2, notes: "Oat" }] };
  const ann = createDocument(newer);
  ann.assign(value);
  const copy = createDocument(board);
  copyContent(decodeDocument(board, ann.encode()), copy);
  t.deepEqual(decodeDocument(newer, copy.encode()).value(), value);
});

test("rights that belong to an exact id name the option for it", (t) => {
  const stock = map({ left: schema.boundedCounter() });
  const shop = createDocument(stock, { unsafeReplicaId: "shop" });
  shop.root.left.increment(3);
  const again = decodeDocument(stock, shop.encode(), { replica: "shop" });
  t.throws(() => again.root.left.decrement(), { message: /unsafeReplicaId/ });
});
