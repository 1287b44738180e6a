import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  CrdtError,
  createDocument,
  type Document,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  schema,
} from "../../support/crdt-exact-ids.ts";
import { DocumentWorld, documentSteps, nested } from "../../support/document-world.ts";
import { everything, fill } from "../../support/everything.ts";

const { map, record, text, richText, list, movableList } = schema;
const { orSet, removeWinsSet, counter, lwwRegister, mvRegister } = schema;

test("documents converge although updates are lost, duplicated and reordered", async (t) => {
  const delivery = fc.record({
    to: fc.nat(2),
    n: fc.nat(),
    fate: fc.constantFrom("deliver", "deliver", "double", "lose"),
  });
  await fc.assert(
    fc.property(
      documentSteps(3, 40),
      fc.array(delivery, { maxLength: 60 }),
      fc.boolean(),
      (script, deliveries, longIds) => {
        const world = new DocumentWorld(3, false, false, longIds);
        const flying: { readonly to: number; readonly bytes: Uint8Array }[] = [];
        for (const [at, step] of script.entries()) {
          if (step.what !== "sync") world.run(step);
          const bytes = world.documents[step.who]!.takeUpdate();
          for (let to = 0; to < 3; to++) if (bytes && to !== step.who) flying.push({ to, bytes });
          const { n, fate } = deliveries[at] ?? { n: 0, fate: "deliver" };
          const message = flying[n % Math.max(1, flying.length)];
          if (message === undefined) continue;
          if (fate !== "double") flying.splice(flying.indexOf(message), 1);
          if (fate === "lose") continue;
          const document = world.documents[message.to]!;
          const before = JSON.stringify(document.value());
          const report = document.apply(message.bytes);
          if (report.held === 1) {
            t.is(JSON.stringify(document.value()), before);
            t.true(report.missing.length > 0);
          }
        }
        for (const { to, bytes } of flying) world.documents[to]!.apply(bytes);
        world.settle();
        for (const document of world.documents) {
          t.deepEqual(document.encode(), world.documents[0]!.encode());
          t.is(document.pendingBytes, 0);
        }
      },
    ),
    { numRuns: depth(40) },
  );
});

test("every flipped bit and every truncation of an update or document is detected and changes nothing [slow]", (t) => {
  const ann = createDocument(everything, { replica: "ann" });
  fill(ann);
  const update = ann.takeUpdate()!;
  const bob = createDocument(everything, { replica: "bob" });
  bob.root.title.insert(0, "mine");
  const before = bob.encode();
  const isRefused = (take: () => unknown): boolean => {
    try {
      take();
    } catch (error) {
      return error instanceof CrdtError && error.code === "CRDT_CORRUPT_BYTES";
    }
    return false;
  };
  for (const [bytes, take] of [
    [update, (bad: Uint8Array) => bob.apply(bad)],
    [ann.encode(), (bad: Uint8Array) => decodeDocument(everything, bad, { replica: "c" })],
  ] as const) {
    let refused = 0;
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      const flipped = bytes.slice();
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      if (isRefused(() => take(flipped))) refused++;
    }
    t.is(refused, 8 * bytes.length);
    for (let size = 0; size < bytes.length; size++) t.true(isRefused(() => take(bytes.subarray(0, size))));
  }
  t.deepEqual(bob.encode(), before);
  bob.apply(update);
  t.is(bob.root.pages.at("one").title.toString(), "Trip 😀");
});

test("the size of waiting updates is limited", (t) => {
  const ann = createDocument(everything, { replica: "ann" });
  const bob = createDocument(everything, { replica: "bob", pendingBytesMax: 200 });
  ann.root.votes.add(1);
  ann.takeUpdate();
  const late = Array.from({ length: 10 }, () => {
    ann.root.votes.add(1);
    return ann.takeUpdate()!;
  });
  t.deepEqual(bob.apply(late[0]!), { applied: 0, held: 1, missing: [{ replica: "ann", from: 0, to: 1 }] });
  const applyAll = (): void => {
    for (const update of late) bob.apply(update);
  };
  t.throws(applyAll, { code: "CRDT_PENDING_FULL" });
  bob.apply(ann.updateSince(bob.version()));
  t.is(bob.root.votes.value, 11);
  t.is(bob.pendingBytes, 0);
});

test("a replica that lacks discarded deltas receives the state of the lattices", (t) => {
  const ann = createDocument(everything, { replica: "ann", historyBytesMax: 100 });
  const bob = createDocument(everything, { replica: "bob" });
  for (let i = 0; i < 50; i++) ann.root.tags.add(`tag ${i}`);
  for (let i = 0; i < 50; i++) ann.root.tags.delete(`tag ${i}`);
  ann.root.title.insert(0, "x");
  bob.root.tags.add("tag 7");
  bob.apply(ann.updateSince(bob.version()));
  ann.apply(bob.updateSince(ann.version()));
  t.deepEqual(bob.root.tags.values(), ["tag 7"]);
  t.deepEqual(ann.encode(), bob.encode());
});

test("the unknown part of an update is applied", (t) => {
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(everything, { replica }));
  const nothing = ann!.version();
  ann!.root.title.insert(0, "abc");
  ann!.root.votes.add(1);
  bob!.apply(ann!.takeUpdate()!);
  ann!.root.votes.add(1);
  ann!.root.title.insert(3, "def");
  t.is(bob!.apply(ann!.updateSince(nothing)).applied, 4);
  ann!.root.title.insert(6, "ghi");
  t.is(bob!.apply(ann!.updateSince(nothing)).applied, 3);
  t.is(bob!.apply(ann!.updateSince(nothing)).applied, 0);
  t.is(bob!.root.title.toString(), "abcdefghi");
  t.is(bob!.root.votes.value, 2);
  t.deepEqual(bob!.encode(), ann!.encode());
});

test("document: two writers with the same id are detected", (t) => {
  const [one, other, third] = ["same", "same", "third"].map((replica) =>
    createDocument(everything, { replica }),
  );
  one!.root.votes.add(1);
  other!.root.votes.add(2);
  third!.apply(one!.takeUpdate()!);
  t.throws(() => third!.apply(other!.takeUpdate()!), { code: "CRDT_REPLICA_REUSED" });
  t.is(third!.root.votes.value, 1);
});

test("invalid ids and versions are rejected", (t) => {
  for (const replica of ["", "~", "語".repeat(100), "\ud800"])
    t.throws(() => createDocument(everything, { replica }), { code: "CRDT_INVALID_ARGUMENT" });
  const long = createDocument(everything, { replica: "x".repeat(128), members: ["a"] });
  long.root.votes.add(1);
  t.false(long.forget());
  for (const seen of [new Map([["~", 1]]), new Map([["語".repeat(100), 1]])])
    t.throws(() => decodeDocumentVersion(encodeDocumentVersion({ epoch: 0, mark: 0, seen })), {
      code: "CRDT_INVALID_UPDATE",
    });
  const version = {
    epoch: 3,
    mark: 7,
    seen: new Map([
      ["a", 2],
      ["b", 1],
    ]),
  };
  t.deepEqual(decodeDocumentVersion(encodeDocumentVersion(version)), version);
  t.throws(() => long.updateSince({ epoch: 0, mark: 7, seen: new Map() }), {
    code: "CRDT_HISTORY_FORGOTTEN",
  });
});

test("a value that cannot be encoded is rejected before it is stored", (t) => {
  const shape = map({
    due: lwwRegister<unknown>(),
    names: mvRegister<unknown>(),
    tags: orSet<string>(),
    banned: removeWinsSet<string>(),
    best: schema.maxRegister(),
    least: schema.minRegister(),
    lines: list<unknown>(),
    cards: movableList<unknown>(),
  });
  const document = createDocument(shape, { replica: "a" });
  const { due, names, tags, banned, best, least, lines, cards } = document.root;
  const before = document.encode();
  for (const write of [
    () => due.set(undefined),
    () => due.set(1n),
    () => names.set(() => 1),
    () => tags.add({} as never),
    () => banned.add(Number.NaN as never),
    () => best.set(Number.NaN),
    () => least.set(Number.NEGATIVE_INFINITY),
    () => lines.push(1n),
    () => cards.push(undefined),
  ])
    t.throws(write, { code: "CRDT_INVALID_ARGUMENT" });
  t.deepEqual(document.encode(), before);
  for (const value of [3, 5, 4]) {
    best.set(value);
    least.set(value);
  }
  t.is(best.value, 5);
  t.is(least.value, 3);
});

test("an update for another schema is rejected", (t) => {
  const other = createDocument(map({ heading: text() }), { replica: "x" });
  other.root.heading.insert(0, "a");
  const document = createDocument(nested, { replica: "y" });
  t.throws(() => document.apply(other.takeUpdate()!), { code: "CRDT_INVALID_UPDATE" });
});

test("two writers with the same id are detected in any part, and nothing is applied", (t) => {
  const parts = map({ text: text(), rich: richText(), list: list<string>(), cards: movableList<string>() });
  const writers: Record<string, (document: Document<typeof parts>, value: string) => void> = {
    text: ({ root }, value) => root.text.insert(0, value),
    rich: ({ root }, value) => root.rich.insert(0, value),
    list: ({ root }, value) => root.list.push(...value),
    cards: ({ root }, value) => root.cards.push(...value),
  };
  const nothing = createDocument(parts, { replica: "empty" }).version();
  for (const [first, writeFirst] of Object.entries(writers))
    for (const [second, writeSecond] of Object.entries(writers)) {
      const [one, other] = [0, 1].map(() => createDocument(parts, { replica: "same" }));
      writeFirst(one!, "hello");
      writeSecond(other!, "world");
      const reader = createDocument(parts, { replica: "reader" });
      reader.apply(one!.takeUpdate()!);
      const [bytes, update] = [reader.encode(), other!.takeUpdate()!];
      for (const document of [reader, one!])
        t.throws(() => document.apply(update), { code: "CRDT_REPLICA_REUSED" }, `${first}, ${second}`);
      writeSecond(other!, "and more");
      const all = other!.updateSince(nothing);
      t.throws(() => reader.apply(all), { code: "CRDT_REPLICA_REUSED" }, `${first}, ${second}`);
      t.deepEqual(reader.encode(), bytes);
    }
});

test("applying a known update again has no effect, even in a full document", (t) => {
  const notes = map({ title: text() });
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(notes, { replica, elementsMax: 5 }));
  ann!.root.title.insert(0, "hello");
  const update = ann!.takeUpdate()!;
  bob!.apply(update);
  const events: unknown[] = [];
  bob!.onChange((event) => events.push(event));
  for (const again of [update, bob!.updateSince(createDocument(notes, { replica: "c" }).version())])
    t.deepEqual(bob!.apply(again), { applied: 0, held: 0, missing: [] });
  t.deepEqual(events, []);
});

test("partsMax limits the texts and lists of all writers; reading missing ones does not create any", (t) => {
  const pages = map({ pages: record(text()), lists: record(list<number>()), votes: counter() });
  const document = createDocument(pages, { replica: "ann", partsMax: 2 });
  for (const key of "abc") {
    t.is(document.root.pages.at(key).length, 0);
    t.deepEqual(document.root.lists.at(key).toArray(), []);
  }
  document.root.pages.at("a").insert(0, "first");
  document.root.lists.at("a").push(1);
  const [value, version] = [document.value(), document.version()];
  for (const write of [
    () => document.root.pages.at("b").insert(0, "third"),
    () => document.root.lists.at("b").push(3),
    () => document.transact(({ pages }) => pages.at("c").insert(0, "third")),
  ])
    t.throws(write, { code: "CRDT_LIMIT_EXCEEDED" });
  t.deepEqual(document.value(), value);
  t.deepEqual(document.version(), version);
  document.root.pages.at("a").insert(5, " page");
  document.root.votes.add(1);

  const roomy = createDocument(pages, { replica: "bob" });
  const update = document.takeUpdate()!;
  roomy.apply(update);
  document.root.pages.at("a").insert(0, "The ");
  document.root.lists.at("a").push(2);
  const reader = createDocument(pages, { replica: "reader", partsMax: 2 });
  reader.apply(update);
  reader.apply(document.takeUpdate()!);
  t.deepEqual(reader.value(), document.value());
  t.deepEqual(
    decodeDocument(pages, document.encode(), { replica: "eve", partsMax: 2 }).value(),
    document.value(),
  );
  roomy.root.pages.at("b").insert(0, "third");
  t.throws(() => document.apply(roomy.takeUpdate()!), { code: "CRDT_LIMIT_EXCEEDED" });
  t.throws(() => decodeDocument(pages, roomy.encode(), { replica: "eve", partsMax: 2 }), {
    code: "CRDT_LIMIT_EXCEEDED",
  });
});

test("removed texts and lists do not count towards partsMax, neither locally nor on peers", (t) => {
  const chat = map({ messages: record(map({ text: text(), stars: list<number>() })) });
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(chat, { replica, partsMax: 4 }));
  for (let at = 0; at < 50; at++) {
    ann!.root.messages.at(`m${at}`).text.insert(0, "hello");
    ann!.root.messages.at(`m${at}`).stars.push(1);
    if (at % 2 === 0) bob!.apply(ann!.takeUpdate()!);
    ann!.root.messages.delete(`m${at}`);
  }
  ann!.root.messages.at("last").text.insert(0, "here");
  bob!.apply(ann!.takeUpdate()!);
  const late = createDocument(chat, { replica: "late", partsMax: 4 });
  late.apply(ann!.updateSince(late.version()));
  const opened = decodeDocument(chat, ann!.encode(), { replica: "eve", partsMax: 4 });
  for (const document of [bob!, late, opened]) t.deepEqual(document.value(), ann!.value());
});

test("a taken update has the same effect as a requested one in all parts, and does not grow with long ids", (t) => {
  const [short, one, other] = ["f47ac10b-58cc-4372-a567-0e02b2c3d479", "one", "other"].map((replica) =>
    createDocument(everything, { replica }),
  ) as [Document<typeof everything>, Document<typeof everything>, Document<typeof everything>];
  for (let round = 0; round < 3; round++) {
    fill(short);
    one.apply(short.updateSince(one.version()));
    other.apply(short.takeUpdate()!);
    t.deepEqual(other.encode(), one.encode());
  }
  short.root.title.insert(0, "x");
  const update = short.takeUpdate()!;
  t.true(update.length < 36);
  const late = createDocument(everything, { replica: "late" });
  t.is(late.apply(update).held, 1, "no replica with this digest is known");
  late.apply(short.updateSince(late.version()));
  t.is(late.pendingBytes, 0);
  t.deepEqual(late.encode(), short.encode());
});

test("the new part of a whole document is applied, whatever history either replica has discarded", (t) => {
  const members = ["ann", "bob"];
  for (const history of [false, true]) {
    const make = (replica: string) => createDocument(everything, { replica, members, history });
    const [ann, bob] = [make("ann"), make("bob")];
    fill(ann);
    t.is(bob.apply(ann.encode({ history })).applied, ann.version().seen.get("ann")!);
    fill(bob);
    ann.root.pages.delete("one");
    const old = ann.encode({ history });
    for (const [to, from] of [
      [ann, bob],
      [bob, ann],
    ] as const) {
      to.apply(from.encode({ history }));
      t.is(to.apply(from.encode({ history })).applied, 0);
    }
    t.deepEqual(ann.encode({ history }), bob.encode({ history }));
    ann.observe("bob", bob.version());
    t.true(ann.forget());
    t.is(ann.apply(old).applied, 0, "all of it was known before it was forgotten");
    ann.root.title.insert(0, "later");
    bob.apply(ann.encode({ history }));
    t.deepEqual(ann.encode({ history }), bob.encode({ history }));
    const eve = make("eve");
    fill(eve);
    t.throws(() => ann.apply(eve.encode({ history })), { code: "CRDT_HISTORY_FORGOTTEN" });
  }
  const small = createDocument(text(), { replica: "eve" });
  small.root.insert(0, "x");
  const ann = createDocument(everything, { replica: "ann" });
  fill(ann);
  const before = small.encode();
  t.throws(() => small.apply(ann.encode()), { code: "CRDT_INVALID_UPDATE" });
  t.deepEqual(small.encode(), before);
});

test("an update from the middle of known changes can arrive again", (t) => {
  const shape = map({ title: text(), lines: list<number>(), votes: counter() });
  const [ann, bob] = ["ann", "bob"].map((replica) => createDocument(shape, { replica }));
  const updates: Uint8Array[] = [];
  const send = (): void => {
    updates.push(ann!.takeUpdate()!);
    bob!.apply(updates.at(-1)!);
  };
  for (let at = 0; at < 4; at++) {
    ann!.root.title.insert(at, "x");
    send();
  }
  ann!.root.lines.push(1, 2);
  ann!.root.votes.add(1);
  send();
  const before = bob!.encode();
  for (const update of updates) t.deepEqual(bob!.apply(update), { applied: 0, held: 0, missing: [] });
  t.deepEqual(bob!.encode(), before);
  t.deepEqual(bob!.value(), ann!.value());
});
