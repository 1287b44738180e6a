// The bytes and the work of an exchange follow the change, not the document.
import { createHash } from "node:crypto";
import test from "ava";
import { DocumentReplica } from "../../../src/document/document-replica.ts";
import { isBefore, visit } from "../../../src/document/entries/entry.ts";
import { createDocument, decodeDocument, documentSource, schema } from "../../../src/index.ts";
import { limitsOf } from "../../../src/sequence/options.ts";
import { loadUnopened } from "../../../src/text/unopened-text.ts";

const { map, record, text, lwwRegister, enableWinsFlag } = schema;
const board = map({
  cards: record(map({ title: text(), x: lwwRegister(), y: lwwRegister(), done: enableWinsFlag() })),
});
const uuid = (seed) =>
  createHash("md5")
    .update(`${seed}`)
    .digest("hex")
    .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
const CARDS = 200;

function listened(name) {
  const document = createDocument(board, { replica: uuid(name) });
  document.onChange(() => {});
  return document;
}

function filled() {
  const ann = listened("ann");
  for (let at = 0; at < CARDS; at++)
    ann.assignAt(["cards", uuid(at)], { title: `Card ${at}`, x: at, y: at, done: true });
  return ann;
}

test("documents, drags and keystrokes are small", (t) => {
  const ann = filled();
  const size = () => ann.takeUpdate().length;
  t.true(ann.encode().length < 65 * CARDS);
  size();
  const card = ann.root.cards.at(uuid(7));
  ann.transact(() => [card.x.set(500), card.y.set(600)]);
  t.true(size() < 80);
  card.title.insert(0, "a");
  size();
  card.title.insert(1, "b");
  t.true(size() < 26);
});

test("new texts reach a replica without an engine on either side", (t) => {
  const [ann, bob, cy, dan] = [filled(), listened("bob"), listened("cy"), listened("dan")];
  bob.apply(ann.encode());
  cy.apply(ann.takeUpdate());
  dan.apply(ann.updateSince(dan.version()));
  for (const one of [ann, bob, cy, dan]) {
    t.deepEqual(one.value(), ann.value());
    t.false([...DocumentReplica.stateOf(one).contents.sequences.values()].some(({ isOpen }) => isOpen));
  }
});

test("a reloaded replica sends only the writes and removals that a summary lacks", (t) => {
  const ann = filled();
  for (let at = 0; at < 1_000; at++) ann.root.cards.at(uuid((at * at) % 199)).x.set(at);
  const bob = decodeDocument(board, ann.encode(), { replica: uuid("bob") });
  const reader = documentSource(bob);
  const { cards } = ann.root;
  for (const change of [
    () => cards.at(uuid(1)).x.set(0),
    () => cards.at(uuid(2)).done.disable(),
    () => cards.delete(uuid(3)),
  ]) {
    change();
    const server = documentSource(decodeDocument(board, ann.encode(), { replica: "server" }));
    const update = server.since(reader.version(), reader.summary());
    bob.apply(update);
    t.true(update.length < 500, `${update.length} bytes`);
    t.is(Buffer.compare(bob.encode(), ann.encode()), 0);
  }
});

test("after history is discarded, a stored text is read without a replay, and can still be edited", (t) => {
  const ann = filled();
  ann.forgetForAll();
  const { title } = ann.root.cards.at(uuid(7));
  for (const next of ["Card 7", "A Card 7", "A Card 7 ends", "A ends", "A", "", "Again"]) {
    title.update(next);
    const part = DocumentReplica.stateOf(ann).contents.sequences.get(`["cards","${uuid(7)}","title"]`);
    t.is(loadUnopened(part.encode({}), limitsOf({ replica: "bob", elementsMax: 100 }))?.text, next);
    const bob = decodeDocument(board, ann.encode(), { replica: `bob ${next}` });
    t.deepEqual(bob.encode(), ann.encode());
    bob.root.cards.at(uuid(7)).title.insert(0, "!");
    ann.apply(bob.takeUpdate());
    t.deepEqual(bob.encode(), ann.encode());
  }
});

test("entries are ordered like their keys, also after a key was added again", (t) => {
  const ann = createDocument(record(record(lwwRegister())), { replica: "ann" });
  const names = ["", "0", "a", "a ", 'a"', "a\n", "a,", "a]", "é"];
  const entries = [];
  for (let round = 0; round < 2; round++) {
    for (const outer of names) for (const inner of names) ann.root.at(outer).at(inner).set(1);
    visit(DocumentReplica.stateOf(ann).contents.top, (entry) => entries.push(entry));
    ann.assign({});
    ann.value();
  }
  t.true(entries.every((a) => entries.every((b) => isBefore(a, b) === a.key < b.key)));
});
