// Updates that cross the start of an epoch, and documents that older programs forward.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import test from "ava";
import { createDocument, decodeDocument, schema } from "../../support/crdt-exact-ids.ts";

const older = schema.map({ title: schema.text(), votes: schema.counter() });
const newer = schema.map({
  body: schema.text(),
  // The older program lacks the custom codec, and keeps the bytes of the values.
  tags: schema.orSet({ write: (writer, tag) => writer.text(tag), read: (reader) => reader.text() }),
  title: schema.text(),
  votes: schema.counter(),
});
const open = (replica, type = newer, options = {}) => createDocument(type, { replica, ...options });

function bring(from, to) {
  to.apply(from.updateSince(to.version()));
}

/** A document of a newer program that has content in all parts. */
function written() {
  const desk = open("desk");
  desk.assign({ body: "body", tags: ["tag"], title: "title", votes: 1 });
  return desk;
}

test("the first update of an epoch waits for all changes from before the epoch", (t) => {
  const [ann, bob, cy] = ["ann", "bob", "cy"].map((replica) => open(replica));
  cy.root.body.insert(0, "early");
  const early = cy.takeUpdate();
  ann.apply(early);
  ann.forgetForAll();
  ann.root.title.insert(0, "late");
  t.like(bob.apply(ann.updateSince(cy.version())), {
    applied: 0,
    held: 1,
    missing: [{ replica: "cy", from: 0, to: 5 }],
  });
  bob.apply(early);
  t.deepEqual([bob.value(), bob.version(), bob.pendingBytes], [ann.value(), ann.version(), 0]);
});

test("replicas that have discarded history at different versions reject each other's updates", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => open(replica));
  for (const one of [ann, bob]) {
    one.root.votes.add(1);
    one.takeUpdate();
    one.forgetForAll();
    one.root.title.insert(0, one.replica);
  }
  const before = bob.encode();
  t.throws(() => bob.apply(ann.takeUpdate()), { name: "HistoryForgottenError", message: /another version/ });
  t.deepEqual([bob.encode(), bob.pendingBytes], [before, 0]);
});

test("a new replica with history reads the earlier versions of a stored document whose history begins later", (t) => {
  const ann = decodeDocument(newer, written().encode(), { replica: "ann", history: true });
  ann.root.votes.add(1);
  const version = ann.version();
  ann.root.votes.add(1);
  const bob = open("bob", newer, { history: true });
  bob.apply(ann.encode({ history: true }));
  t.deepEqual([bob.at(version).votes, bob.value().votes], [2, 3]);
});

test("an older program's update has its changes from before and after a remote one, and removes no unknown part", (t) => {
  const [desk, phone] = [written(), open("phone", older)];
  bring(desk, phone);
  const [tablet, laptop] = ["tablet", "laptop"].map((replica) =>
    decodeDocument(newer, desk.encode(), { replica }),
  );
  phone.root.votes.add(2);
  bring(phone, tablet);
  tablet.root.title.insert(0, "new ");
  tablet.root.tags.add("more");
  bring(tablet, phone);
  phone.root.title.insert(3, "er");
  t.is(laptop.apply(phone.takeUpdate()).held, 0);
  t.deepEqual(laptop.value(), { body: "body", tags: ["more", "tag"], title: "newer title", votes: 3 });
});

test("an older program does not hold an update that it already has", (t) => {
  const [desk, phone] = [written(), open("phone", older)];
  const update = desk.updateSince(open("empty").version());
  bring(desk, phone);
  t.deepEqual([phone.apply(update).held, phone.pendingBytes], [0, 0]);
});

test("a chain of older programs forwards everything, also compressed and after history was discarded", (t) => {
  const compression = {
    compress: (bytes) => deflateRawSync(bytes),
    decompress: (bytes) => inflateRawSync(bytes),
  };
  for (const forgets of [false, true]) {
    const desk = written();
    if (forgets) desk.forgetForAll();
    const stored = desk.encode({ compression });
    const first = decodeDocument(older, stored, { replica: "first", compression });
    first.root.votes.add(1);
    const second = open("second", older, { compression });
    second.apply(first.encode({ compression }));
    second.root.title.insert(0, "a ");
    first.root.votes.add(1);
    bring(first, second);
    bring(second, first);
    // These readers have no compression.
    const [late, last] = [open("late"), decodeDocument(newer, first.encode(), { replica: "last" })];
    late.apply(forgets ? second.encode() : second.updateSince(late.version()));
    bring(second, desk);
    for (const one of [late, last, desk])
      t.deepEqual(one.value(), { body: "body", tags: ["tag"], title: "a title", votes: 3 });
  }
});

test("a document accepts exactly replicasMax writers, also of counters", (t) => {
  const full = open("full", newer, { replicasMax: 3 });
  const send = (replica) => {
    const one = open(replica);
    one.root.votes.add(1);
    full.apply(one.takeUpdate());
  };
  full.root.votes.add(1);
  for (const replica of "ab") send(replica);
  t.throws(() => send("c"), { code: "CRDT_LIMIT_EXCEEDED" });
  t.is(full.value().votes, 3);
});

/** Lets the server discard its history, and brings both replicas up to date. */
function meetAfterForgetting(server, page) {
  page.apply(server.forgetForAll());
  bring(server, page);
  bring(page, server);
}

test("an epoch that begins without operations releases the updates that wait for it", (t) => {
  const [desk, page] = [written(), open("page")];
  page.apply(desk.takeUpdate());
  desk.forgetForAll();
  const start = desk.updateSince(page.version());
  desk.root.title.insert(0, "!");
  page.apply(desk.takeUpdate());
  t.is(page.apply(start).applied, 1);
});

test("a rebase that swaps two passages leaves the user's own in place, and any other raises no event", (t) => {
  const steps = ["a", "z"].map((replica) => {
    const [desk, page] = [written(), open(replica)];
    bring(desk, page);
    page.root.body.insert(4, " milk");
    desk.root.body.insert(4, " eggs");
    page.apply(desk.forgetForAll());
    const events = [];
    page.onChange(({ changes }) => events.push(changes[0].steps));
    bring(desk, page);
    return events;
  });
  t.deepEqual(steps, [
    [],
    [
      [
        { index: 4, removed: 5, inserted: "" },
        { index: 9, removed: 0, inserted: " eggs" },
      ],
    ],
  ]);
});

test("a text that arrives with the start of an epoch has events and undo", (t) => {
  const [desk, page] = [open("desk"), open("page")];
  const undo = page.trackUndo();
  desk.root.votes.add(1);
  page.apply(desk.forgetForAll());
  const inserted = [];
  page.onChange(({ changes }) => inserted.push(changes[0].steps[0].inserted));
  desk.root.body.insert(0, "a");
  bring(desk, page);
  page.root.body.insert(1, "b");
  undo.undo();
  t.deepEqual([inserted, page.value().body], [["a", "b", ""], "a"]);
});

test("an item keeps its value through two epochs, although an offline replacement has lost", (t) => {
  const type = schema.map({ items: schema.movableList() });
  const [server, page] = [open("server", type), open("page", type)];
  server.root.items.insert(0, "first");
  bring(server, page);
  page.root.items.set(0, "lost");
  server.root.items.set(0, "won");
  meetAfterForgetting(server, page);
  meetAfterForgetting(server, page);
  for (const one of [server, page])
    t.deepEqual(decodeDocument(type, one.encode(), { replica: "next" }).value(), { items: ["won"] });
});

test("a tree that loses nodes at the start of an epoch raises an event", (t) => {
  const members = ["ann", "bob"];
  const [ann, bob] = members.map((replica) => createDocument(schema.movableTree(), { replica, members }));
  ann.root.move("folder");
  ann.root.move("file", "folder");
  ann.root.remove("folder");
  bob.apply(ann.takeUpdate());
  ann.observe("bob", bob.version());
  t.true(ann.forget());
  let shown = bob.value();
  bob.onChange(({ changes }) => {
    shown = changes[0].value;
  });
  bob.root.move("folder");
  bob.apply(ann.updateSince(bob.version()));
  t.false(bob.root.has("file"));
  t.deepEqual(shown, bob.value());
});
