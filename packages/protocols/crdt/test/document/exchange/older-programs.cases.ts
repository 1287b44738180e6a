// A program with an older schema works together with newer ones, and forwards the parts it does not know.
import test from "ava";
import * as fc from "fast-check";
import {
  createDocument,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  integer,
  schema,
} from "../../support/crdt-exact-ids.ts";

const { map, record, text, enableWinsFlag, lwwRegister, orSet, richText, list, counter } = schema;
const older = map({ cards: record(map({ done: enableWinsFlag(), title: text(), votes: counter() })) });
const newer = map({
  board: richText(),
  cards: record(
    map({
      body: text(),
      done: enableWinsFlag(),
      // The older program lacks the custom codec, and keeps the bytes of the values.
      due: lwwRegister<string>({ write: (writer, day) => writer.text(day), read: (reader) => reader.text() }),
      scores: list(integer),
      tags: orSet<string>(),
      title: text(),
      votes: counter(),
    }),
  ),
});
type Newer = ReturnType<typeof createDocument<typeof newer>>;
type Older = ReturnType<typeof createDocument<typeof older>>;

/** The parts that both schemas have. */
const shared = ({ cards }: { cards: object }): unknown =>
  Object.fromEntries(
    Object.entries(cards as Record<string, { done: boolean; title: string; votes: number }>)
      .filter(([, { done, title, votes }]) => done || title !== "" || votes !== 0)
      .map(([key, { done, title, votes }]) => [key, { done, title, votes }]),
  );

/** Sends what `from` has to `to`, as bytes. */
function bring(from: Newer | Older, to: Newer | Older): void {
  const version = decodeDocumentVersion(encodeDocumentVersion(to.version()));
  const update = Buffer.from(from.updateSince(version));
  to.apply(update);
  // The caller may reuse its buffer.
  update.fill(0);
}

const step = fc.record({
  who: fc.nat(2),
  key: fc.constantFrom("a", "b"),
  n: fc.nat(9),
  what: fc.constantFrom("add", "add", "title", "vote", "delete", "new", "new", "tell", "meet", "store"),
});

test("an older program shows the parts it knows, and newer ones can read everything from it [slow]", async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const news = ["ann", "bob"].map((replica) => createDocument(newer, { replica, historyBytesMax: 200 }));
      const [ann, bob] = news as [Newer, Newer];
      let phone: Older = createDocument(older, { replica: "phone" });
      let opened = 0;
      for (const { who, key, n, what } of steps) {
        const document = [ann, bob, phone][who]!;
        const card = (document as Older).root.cards.at(key);
        const own = news[who]?.root.cards.at(key);
        if (what === "title") card.title.insert(0, `${n}`);
        else if (what === "vote") card.votes.add(n);
        else if (what === "delete") document.root.cards.delete(key);
        else if (what === "tell") {
          const update = document.takeUpdate();
          for (const other of [ann, bob, phone]) if (update && other !== document) other.apply(update);
        } else if (what === "store") {
          phone = decodeDocument(older, phone.encode(), { replica: `phone ${++opened}` });
        } else if (what === "meet") {
          bring(document, phone);
          bring(phone, document);
        } else if (own !== undefined && what === "new") {
          own.scores.insert(0, n);
          news[who]!.root.board.insert(0, `${n}`, n % 2 ? { bold: true } : {});
        } else if (own !== undefined)
          document.transact(() => {
            own.title.insert(0, "new");
            own.done.enable();
            own.due.set(`day ${n}`);
            own.tags.add(`${n}`);
          });
      }
      for (const [from, to] of [
        [ann, bob],
        [bob, ann],
        [ann, phone],
        [phone, ann],
        [ann, bob],
      ] as const)
        bring(from, to);
      t.deepEqual(bob.value(), ann.value());
      t.deepEqual(shared(phone.value()), shared(ann.value()));
      t.deepEqual(
        [ann, bob, phone].map(({ pendingBytes }) => pendingBytes > 0),
        [false, false, false],
      );
      const whole = ann.encode();
      t.deepEqual(
        shared(decodeDocument(older, whole, { replica: "new phone" }).value()),
        shared(ann.value()),
      );
      t.deepEqual(decodeDocument(newer, whole, { replica: "new" }).value(), ann.value());
      const fresh = createDocument(newer, { replica: "fresh" });
      bring(phone, fresh);
      t.deepEqual(fresh.value(), ann.value());
      t.deepEqual(decodeDocument(newer, phone.encode(), { replica: "upgraded" }).value(), ann.value());
    }),
    { numRuns: 30 },
  );
});

const visits = map({ visits: counter() });
const visitsAndPlace = map({
  visits: counter(),
  place: lwwRegister<string>({ write: (writer, city) => writer.text(city), read: (reader) => reader.text() }),
});

test("an older program that gets its own earlier changes back keeps them, and the fields that it lacks", (t) => {
  // With the small limit, the history discards deltas while the update is applied.
  for (const historyBytesMax of [100, 1 << 20])
    for (const how of ["file", "update"]) {
      const options = { replica: "ann", historyBytesMax };
      const before = createDocument(visits, { replica: "ann" });
      const bob = createDocument(visitsAndPlace, { replica: "bob" });
      for (let count = 0; count < 20; count++) before.root.visits.add(1);
      bob.apply(before.takeUpdate()!);
      bob.root.place.set("Rome");
      const ann = createDocument(visits, options);
      ann.apply(how === "file" ? bob.encode() : bob.updateSince(ann.version()));
      t.deepEqual(ann.encode(), bob.encode());
      t.truthy(ann.forgetForAll());
      ann.root.visits.add(1);
      const saved = ann.encode();
      t.deepEqual(decodeDocument(visits, saved, options).encode(), saved);
      t.deepEqual(decodeDocument(visitsAndPlace, saved, options).value(), { visits: 21, place: "Rome" });
    }
});

test("after a rollback, takeUpdate sends the replica's earlier changes with the fields that it now lacks", (t) => {
  const before = createDocument(visitsAndPlace, { replica: "ann" });
  before.assign({ visits: 1, place: "Rome" });
  const ann = createDocument(visits, { replica: "ann" });
  ann.apply(before.updateSince(ann.version()));
  t.deepEqual(ann.value(), { visits: 1 });
  const bob = createDocument(visitsAndPlace, { replica: "bob" });
  bob.apply(ann.takeUpdate()!);
  t.deepEqual(bob.value(), { visits: 1, place: "Rome" });
  ann.root.visits.add(1);
  t.false(Buffer.from(ann.takeUpdate()!).includes("Rome"), "later updates are small again");
});
