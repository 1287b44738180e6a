// An update keeps its promises whether its changes were discarded, or were read from a file.
import test from "ava";
import { createDocument, decodeDocument, documentSource, schema, text } from "../../../src/index.ts";

const { map, record, counter, lwwRegister } = schema;
const board = map({ notes: record(lwwRegister(text)), visits: counter() });

test("an update of discarded changes does not wait for one that depends on it", (t) => {
  const ann = createDocument(board, { historyBytesMax: 1 });
  const [bob, eve] = [createDocument(board), createDocument(board)];
  for (let at = 0; at < 4; at++) ann.root.visits.add(1);
  bob.apply(ann.updateSince(bob.version()));
  bob.root.visits.add(10);
  const answer = bob.takeUpdate()!;
  ann.apply(answer);
  eve.apply(answer);
  eve.apply(ann.takeUpdate()!);
  t.deepEqual([eve.value().visits, eve.pendingBytes], [14, 0]);
});

test("a loaded history sends no value under a removed key to a replica without history", (t) => {
  const [ann, bob] = [createDocument(board, { history: true }), createDocument(board)];
  ann.root.notes.at("key").set("old");
  for (let at = 0; at < 9; at++) ann.root.visits.add(1);
  bob.apply(ann.takeUpdate()!);
  ann.root.notes.at("key").set("secret");
  ann.transact(({ notes, visits }) => {
    notes.delete("key");
    visits.add(1);
  });
  const loaded = decodeDocument(board, ann.encode({ history: true }), { history: true });
  const update = documentSource(loaded).since(documentSource(bob).version(), documentSource(bob).summary!())!;
  t.false(Buffer.from(update).includes("secret"));
  bob.apply(update);
  t.deepEqual(bob.value(), ann.value());
});
