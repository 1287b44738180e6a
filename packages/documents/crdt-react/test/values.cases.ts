import { createDocument, schema } from "@coterie/crdt";
import test from "ava";
import { Handle } from "../src/handle.ts";

const { map, record, listOf, list, text, lwwRegister, orSet } = schema;
const card = map({ title: text(), x: lwwRegister(), tags: orSet(), notes: record(text()) });
const board = map({
  cards: record(card),
  rows: listOf(card),
  points: list(),
  shapes: schema.removeWinsRecord(card),
});

test("values: a change reads no other card", (t) => {
  const document = createDocument(board, { replica: "a" });
  const { value } = new Handle("a", document, () => {});
  for (let n = 0; n < 50; n++) document.root.cards.at(`${n}`).title.insert(0, "a");
  const before = value.get();
  let reads = 0;
  Object.defineProperty(before.cards[1], "title", { get: () => ++reads && "a" });
  document.root.cards.at("2").x.set(1);
  t.deepEqual([value.get().cards[2].x, value.get().cards[1] === before.cards[1], reads], [1, true, 0]);
});

test("values: items keep their identity when their index changes", (t) => {
  const document = createDocument(board, { replica: "a" });
  const { value } = new Handle("a", document, () => {});
  const [before, after] = [1, 2].map((x) => {
    document.root.rows.insert(0).x.set(x);
    document.root.points.insert(0, { x });
    return value.get();
  });
  t.is(after.rows[1], before.rows[0]);
  t.is(after.points[1], before.points[0]);
  document.root.rows.at(0).x.set(2);
  t.is(value.get(), after);
});

test("values: the store equals the document under random changes [slow]", (t) => {
  let seed = 1;
  const pick = (from) => {
    seed = (seed * 48_271) % 2_147_483_647;
    return from[seed % from.length];
  };
  const key = () => pick(["b", "a", "10", "9", "__proto__"]);
  for (let round = 0; round < 20; round++) {
    const options = { historyBytesMax: pick([1, 100_000]) };
    const handles = ["a", "b"].map(
      (replica) => new Handle("a", createDocument(board, { replica, ...options }), () => {}),
    );
    for (let step = 0; step < 150; step++) {
      const { content, root, value, undo, redo } = pick(handles);
      const one = pick([root.rows.at(pick([0, 1])), undefined]) ?? root.cards.at(key());
      const other = pick(handles).content;
      pick([
        () => one.title.insert(0, "a"),
        () => one.x.set(step),
        () => one.tags.add(key()),
        () => one.notes.at(key()).insert(0, "a"),
        () => one.notes.delete(key()),
        () => root.cards.add(key()),
        () => root.cards.delete(key()),
        () => root.rows.insert(0),
        () => root.rows.length > 0 && root.rows.remove(0),
        () => content.apply(other.updateSince(content.version())),
        () => content.apply(other.encode()),
        () => root.shapes.add(key()).title.insert(0, "a"),
        () => root.shapes.delete(key()),
        undo,
        redo,
      ])();
      if (pick([true, false])) t.is(JSON.stringify(value.get()), JSON.stringify(content.value()));
    }
  }
});
