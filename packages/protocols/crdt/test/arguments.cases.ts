import { runInNewContext } from "node:vm";
import test from "ava";
import {
  boundedCounter,
  type Codec,
  causalCounter,
  createAntiEntropy,
  createAwareness,
  createDeltaSync,
  createDocument,
  createList,
  createLongMessages,
  createMovableList,
  createRichText,
  createText,
  type Document,
  decode,
  decodeCausalContext,
  decodeDocument,
  decodeText,
  enableWinsFlag,
  encode,
  encodeCausalContext,
  encodeDocumentVersion,
  encodeVersion,
  gCounter,
  gSet,
  integer,
  json,
  lwwMap,
  lwwRegister,
  maxRegister,
  movableTree,
  mvRegister,
  orMap,
  orSet,
  text as plain,
  type Reader,
  removeWinsSet,
  type SyncHost,
  schema,
  sequenceSource,
  treeRoot,
  twoPhaseSet,
  type Writer,
} from "../src/index.ts";

// Invalid arguments must be rejected immediately with a helpful error, without changing anything.

// Arguments that only callers without type checks can pass.
// biome-ignore lint/suspicious/noExplicitAny: that is the point
const anything = (value: unknown): any => value;
const refused = (message: RegExp) => ({ code: "CRDT_INVALID_ARGUMENT", message });

test("errors for invalid indexes and counts contain the length", (t) => {
  const text = createText({ replica: "a" });
  text.insert(0, "hello");
  const list = createList(json, { replica: "a" });
  list.push(1, 2, 3);
  const moving = createMovableList(json, { replica: "a" });
  moving.push(1, 2, 3);
  t.throws(() => text.insert(6, "x"), refused(/Index 6 is out of range: the length is 5/));
  t.throws(() => text.remove(3, 4), refused(/only 2 elements from index 3 on, not 4: the length is 5/));
  t.throws(() => text.insert(-1, "x"), refused(/must be integers of at least 0/));
  t.throws(() => text.remove(0, anything(undefined)), refused(/must be integers of at least 0/));
  t.throws(() => text.slice(anything("1")), refused(/must be integers of at least 0/));
  t.throws(() => list.remove(1, 3), refused(/only 2 elements from index 1 on, not 3/));
  t.throws(() => moving.move(0, 3), refused(/only 0 elements from index 3 on, not 1: the length is 3/));
  for (const bad of [1n, Symbol("index"), [[1]]].map(anything)) {
    for (const one of [text, list, moving]) {
      t.throws(() => one.remove(bad, 1), refused(/must be integers of at least 0/));
      t.throws(() => one.remove(0, bad), refused(/must be integers of at least 0/));
    }
    t.throws(() => moving.move(bad, 0), refused(/must be integers of at least 0/));
    t.throws(() => moving.set(bad, 0), refused(/must be integers of at least 0/));
  }
  t.deepEqual([text.toString(), list.toArray(), moving.toArray()], ["hello", [1, 2, 3], [1, 2, 3]]);
});

test("a limit that is undefined has its default", (t) => {
  const options = {
    replica: "a",
    elementsMax: undefined,
    replicasMax: undefined,
    pendingBytesMax: undefined,
  };
  const text = createText(options);
  text.insert(0, "a");
  t.is(decodeText(text.encode(), options).toString(), "a");
  t.notThrows(() => createDocument(schema.map({ title: schema.text() }), options).root.title.insert(0, "a"));
});

test("errors for invalid options contain their names", (t) => {
  for (const bad of [Number.NaN, 0, -1, 1.5, Number.POSITIVE_INFINITY, "x", null]) {
    for (const name of ["elementsMax", "replicasMax", "pendingBytesMax", "historyBytesMax", "partsMax"]) {
      const options = anything({ replica: "a", [name]: bad });
      t.throws(
        () => createDocument(schema.map({}), options),
        refused(new RegExp(`^${name} must be an integer`)),
      );
      if (name.startsWith("history") || name === "partsMax") continue;
      for (const make of [createText, createRichText])
        t.throws(() => make(options), refused(new RegExp(`^${name} must be an integer of at least 1`)));
    }
    const stepsMax = anything(bad);
    t.throws(
      () => createText({ replica: "a" }).trackUndo({ stepsMax }),
      refused(/^stepsMax must be an integer/),
    );
    t.throws(
      () => createAwareness(json, { replica: "a", replicasMax: anything(bad) }),
      refused(/^replicasMax must be an integer/),
    );
  }
  t.throws(
    () => createRichText({ replica: "a", marks: anything({ bold: "afterwards" }) }),
    refused(/"bold".*"afterwards"/),
  );
  t.throws(
    () => createDocument(schema.map({}), { replica: "a", members: anything("ab") }),
    refused(/array of replica ids/),
  );
  t.throws(
    () => createDocument(schema.map({}), { replica: "a", nowMs: anything(5) }),
    refused(/nowMs must be a function/),
  );
});

test("invalid versions are rejected", (t) => {
  const text = createText({ replica: "a", history: true });
  const document = createDocument(schema.map({ text: schema.text() }), {
    unsafeReplicaId: "a",
    history: true,
    members: ["a"],
  });
  for (const bad of [undefined, null, {}, new Uint8Array(3), "1"]) {
    t.throws(
      () => text.updateSince(anything(bad)),
      refused(/A version must be a Map as returned by version\(\)/),
    );
    t.throws(() => text.at(anything(bad)), refused(/A version must be a Map/));
    t.throws(() => text.diff(text.version(), anything(bad)), refused(/A version must be a Map/));
    for (const call of [() => document.updateSince(anything(bad)), () => document.at(anything(bad))])
      t.throws(call, refused(/A document's version must come from version\(\)/));
    t.throws(() => document.observe("a", anything(bad)), refused(/A document's version must/));
  }
  t.throws(
    () => document.updateSince(anything({ epoch: 0, mark: 0, seen: {} })),
    refused(/A version must be a Map/),
  );
});

test("values other than bytes are distinguished from invalid bytes", (t) => {
  const document = schema.map({ text: schema.text() });
  for (const bad of [undefined, null, "bytes", [1, 2]]) {
    const none = { code: "CRDT_CORRUPT_BYTES" };
    t.throws(() => decodeText(anything(bad), { replica: "a" }), none);
    t.throws(
      () => decodeDocument(document, anything(bad), { replica: "a" }),
      none,
      "and not an empty document",
    );
    if (!Array.isArray(bad))
      t.throws(() => createDocument(document, { replica: "a" }).apply(anything(bad)), none);
    t.throws(() => decode(gCounter, anything(bad)), none);
  }
  const several = anything([new Uint8Array(3)]);
  t.throws(() => createDocument(document, { replica: "a" }).apply(several), refused(/one update at a time/));
});

test("missing schemas and codecs are reported", (t) => {
  t.throws(
    () => schema.map({ title: anything(undefined) }),
    refused(/schema for field "title" is missing.*schema\.text\(\)/),
  );
  t.throws(
    () => schema.record(anything(schema.text)),
    refused(/schema for the values of a record is missing/),
  );
  t.throws(() => schema.orSet(anything({})), refused(/A codec must have write/));
});

test("types outside documents reject invalid writers and amounts", (t) => {
  const counter = gCounter.bottom();
  for (const bad of ["", "\ud800", undefined, 7])
    t.throws(() => gCounter.increment(counter, anything(bad)), refused(/replica id/));
  for (const bad of [0, -1, 1.5, Number.NaN, "1"])
    t.throws(
      () => gCounter.increment(counter, "a", anything(bad)),
      refused(/must be an integer of at least 1/),
    );
  const stock = boundedCounter.bottom();
  boundedCounter.increment(stock, "a", 3);
  t.throws(() => boundedCounter.transfer(stock, "a", anything(undefined), 1), refused(/replica id/));
  for (const bad of [0, -1, Number.NaN])
    t.throws(() => boundedCounter.decrement(stock, "a", bad), refused(/must be an integer of at least 1/));
  t.is(boundedCounter.value(stock), 3);
  const register = lwwRegister(json);
  t.throws(() => register.set(register.bottom(), anything(undefined), 1, 5), refused(/replica id/));
  t.throws(() => register.set(register.bottom(), "a", 1, Number.NaN), refused(/A time must be an integer/));
});

test("errors for invalid synchronisation options contain their names", (t) => {
  const host: SyncHost = { clock: { now: () => 0, wake: () => () => {} }, random: { float: () => 0.5 } };
  const channel = { send: () => true, receive: () => {} };
  const source = sequenceSource(createText({ replica: "a" }));
  for (const bad of [Number.NaN, -1, "x"]) {
    for (const name of ["intervalMs", "pushDelayMs", "answerTimeoutMs"]) {
      const options = anything({ channel, source, peers: ["b"], [name]: bad });
      t.throws(
        () => createAntiEntropy(host, options),
        refused(new RegExp(`^${name} must be a (positive )?number of milliseconds`)),
      );
    }
    for (const name of ["heldBytesMax", "sendingMax", "retryMs", "silenceMs"])
      t.throws(
        () => createLongMessages(host, channel, anything({ [name]: bad })),
        refused(new RegExp(`^${name} must be a number of at least 1`)),
      );
    t.throws(
      () => createDeltaSync(gCounter, { incarnation: anything(bad) }),
      refused(/^incarnation must be an integer/),
    );
  }
});

test("a time too late to be overwritten is rejected, and the existing value can be overwritten", (t) => {
  const late = 2 ** 52;
  const refusal = refused(/A time must be an integer from 0 to 2\^52 - 2\^32, not/);
  const register = lwwRegister(json);
  const table = lwwMap(plain, json);
  const [one, entries, tree] = [register.bottom(), table.bottom(), movableTree.bottom()];
  t.throws(() => register.set(one, "a", 1, late), refusal);
  t.throws(() => table.set(entries, "a", "key", 1, late), refusal);
  t.throws(() => table.remove(entries, "a", "key", late), refusal);
  t.throws(() => movableTree.move(tree, "a", "node", treeRoot, late), refusal);
  t.deepEqual([register.value(one), table.keys(entries), movableTree.moves(tree)], [undefined, [], []]);

  const last = late - 2 ** 32;
  register.set(one, "a", 1, last);
  const delta = register.set(one, "b", 2, 5);
  t.is(register.value(decode(register, encode(register, delta))), 2);

  let now = late;
  const document = createDocument(schema.map({ due: schema.lwwRegister<number>() }), {
    replica: "a",
    nowMs: () => now,
  });
  t.throws(() => document.root.due.set(1), refusal);
  t.is(document.takeUpdate(), undefined);
  now = last;
  document.root.due.set(2);
  document.root.due.set(3);
  t.is(
    decodeDocument(schema.map({ due: schema.lwwRegister<number>() }), document.encode(), { replica: "b" })
      .root.due.value,
    3,
  );
});

test("all rejections are errors of this package, wherever they are detected", (t) => {
  for (const bad of [new Uint8Array(), new Uint8Array(40), anything(undefined)])
    t.throws(() => decodeCausalContext(bad), { code: "CRDT_CORRUPT_BYTES" });
  const [tags, flag, siblings] = [orSet(plain), enableWinsFlag, mvRegister(json)];
  const [set, off, none] = [tags.bottom(), flag.bottom(), siblings.bottom()];
  for (const bad of ["", "\ud800", "x".repeat(256), anything(undefined), anything(7)]) {
    t.throws(() => tags.add(set, bad, "x"), refused(/replica id/));
    t.throws(() => flag.enable(off, bad), refused(/replica id/));
    t.throws(() => siblings.set(none, bad, 1), refused(/replica id/));
    t.throws(() => causalCounter.add(causalCounter.bottom(), bad, 1), refused(/replica id/));
    t.throws(
      () => removeWinsSet(plain).remove(removeWinsSet(plain).bottom(), bad, "x"),
      refused(/replica id/),
    );
    t.throws(() => movableTree.move(movableTree.bottom(), bad, "node", treeRoot), refused(/replica id/));
  }
  for (const bad of [undefined, null, {}, new Map()]) {
    t.throws(() => tags.since(set, anything(bad)), refused(/A causal context must/));
    t.throws(() => encodeCausalContext(anything(bad)), refused(/A causal context must/));
    t.throws(
      () => tags.merge(set, anything({ store: new Map(), context: bad })),
      refused(/A causal context must/),
    );
    t.throws(() => encode(tags, anything(bad)), refused(/not a state of or-set|A causal context must/));
  }
  t.throws(() => encode(tags, anything(new Set(["x"]))), refused(/A causal context must/));
  t.throws(() => encode(gSet(plain), anything(set)), refused(/not a state of g-set/));
  t.deepEqual([tags.values(set), flag.value(off), siblings.values(none)], [[], false, []]);
});

test("a call accepts as many values as JavaScript allows [slow]", (t) => {
  const many = Array.from({ length: 60_000 }, (_, at) => at);
  const lists = schema.map({ list: schema.list(integer), moving: schema.movableList(integer) });
  const document = createDocument(lists, { replica: "a" });
  document.root.list.push(...many);
  document.root.moving.insert(0, ...many);
  t.deepEqual(document.value(), { list: many, moving: many });
});

test("errors for missing, misspelt or mistyped options contain their names", (t) => {
  const shape = schema.map({ title: schema.text() });
  const makers: ((options?: unknown) => unknown)[] = [
    (options) => createText(anything(options)),
    (options) => createRichText(anything(options)),
    (options) => createList(json, anything(options)),
    (options) => createMovableList(json, anything(options)),
    (options) => createDocument(shape, anything(options)),
  ];
  for (const make of makers) {
    for (const none of [null, "ann"]) t.throws(() => make(none), refused(/^The options must be an object/));
    t.throws(() => make({ replica: "a", histroy: true }), refused(/^Unknown option "histroy"\. .*history/));
    t.throws(() => make({ replica: "a", history: "5" }), refused(/^history must be true or false, not "5"/));
    t.throws(() => make({ replica: 1n }), refused(/replica id.* got 1n/));
  }
  const decoders: ((options?: unknown) => unknown)[] = [
    (options) => decodeText(createText({ replica: "a" }).encode(), anything(options)),
    (options) => decodeDocument(shape, createDocument(shape, { replica: "a" }).encode(), anything(options)),
  ];
  for (const decodeWith of decoders) {
    t.throws(() => decodeWith(null), refused(/^The options must be an object/));
    t.throws(() => decodeWith({ replica: "a", inflate: 1 }), refused(/Unknown option "inflate"/));
    const compression = { compress: (bytes: Uint8Array) => bytes, decompress: (bytes: Uint8Array) => bytes };
    t.notThrows(() => decodeWith({ replica: "a", history: true, elementsMax: 5, compression }));
  }
});

test("the error for an invalid schema says how to fix it", (t) => {
  const options = { replica: "a" };
  for (const fields of [{}, { title: schema.text() }])
    t.throws(() => createDocument(anything(fields), options), refused(/wrap them in schema\.map/));
  t.throws(
    () => decodeDocument(anything(undefined), new Uint8Array(), options),
    refused(/schema for the document is missing/),
  );
  t.throws(() => anything(schema).map(), refused(/schema\.map requires an object of fields/));
  t.throws(() => anything(schema).listOf(), refused(/schema for the values of a list is missing/));
  t.throws(() => orMap(plain, anything(gSet(plain))), refused(/have a causal type/));
});

test("invalid cursors, versions and attributes are rejected", (t) => {
  const rich = createRichText({ replica: "a" });
  rich.insert(0, "hello");
  const document = createDocument(schema.map({ rich: schema.richText() }), { replica: "a" });
  for (const text of [createText({ replica: "a" }), rich, document.root.rich]) {
    for (const bad of [null, undefined, 3])
      t.throws(() => text.indexOf(anything(bad)), refused(/A cursor must/));
    t.throws(() => text.cursorAt(0, anything("middle")), refused(/"left" or "right", not "middle"/));
  }
  for (const bad of [undefined, null, {}, "x"]) {
    t.throws(() => encodeVersion(anything(bad)), refused(/A version must be/));
    t.throws(() => encodeDocumentVersion(anything(bad)), refused(/A document's version must/));
  }
  for (const bad of [undefined, null, "bold"])
    t.throws(() => rich.format(0, 2, anything(bad)), refused(/Attributes must be an object/));
  t.deepEqual(rich.runs().length, 1);
  const stock = createDocument(schema.map({ stock: schema.boundedCounter() }), { replica: "a" });
  stock.root.stock.increment(3);
  t.throws(() => stock.root.stock.transfer(anything(10n), 1), refused(/replica id.* got 10n/));
});

test("a missing element, value or delta is reported, not replaced by the next argument", (t) => {
  const [tags, strict, map, siblings] = [
    orSet(plain),
    removeWinsSet(json as Codec<string>),
    lwwMap(plain, json),
    mvRegister(json),
  ];
  const missing = refused(/is missing.*the replica's id comes first/);
  t.throws(() => anything(tags).add(tags.bottom(), "draft"), missing);
  t.throws(() => anything(strict).remove(strict.bottom(), "draft"), missing);
  t.throws(() => anything(map).remove(map.bottom(), "a"), missing);
  t.throws(() => anything(siblings).set(siblings.bottom(), 1), refused(/^undefined is not JSON; use null/));
  t.throws(
    () => createList(json, { replica: "a" }).push(undefined),
    refused(/^undefined is not JSON; use null/),
  );
  t.throws(() => createList(json, { replica: "a" }).push(() => 1), refused(/^a function is not JSON/));
  t.throws(() => tags.add(tags.bottom(), "a", anything(7)), refused(/^The value must be text, not 7/));
  t.throws(
    () => createText({ replica: "a" }).insert(0, anything(7)),
    refused(/^The inserted value must be text, not 7/),
  );
  const sync = createDeltaSync(tags, { incarnation: 1 });
  t.throws(
    () =>
      sync.change(anything((state: ReturnType<typeof tags.bottom>) => void tags.add(state, "a", "draft"))),
    refused(/must return a delta.*not undefined/),
  );
  t.is(sync.buffered, 1, "the peers still get the change");
});

test("invalid arguments of sets, maps and synchronisation are reported", (t) => {
  const makers = [orSet, removeWinsSet, gSet, twoPhaseSet, mvRegister, lwwRegister].map(anything);
  for (const make of makers)
    for (const bad of [undefined, "text"]) t.throws(() => make(bad), refused(/^A codec must have write/));
  t.throws(() => lwwMap(plain, anything(undefined)), refused(/^A codec must have write/));
  t.throws(
    () => createList(anything({ replica: "a" }), anything(undefined)),
    refused(/The options must|A codec must/),
  );

  const tags = orSet(plain);
  const map = orMap(plain, tags);
  const [set, state] = [tags.bottom(), map.bottom()];
  for (const bad of [undefined, null]) {
    t.throws(() => tags.merge(set, anything(bad)), refused(/A causal context must/));
    t.throws(() => encode(anything(bad), set), refused(/^The first argument must be the type/));
    t.throws(() => decode(anything(bad), encode(tags, set)), refused(/^The first argument must be the type/));
  }
  t.throws(
    () =>
      map.update(
        state,
        "key",
        anything((value: typeof set) => void tags.add(value, "a", "x")),
      ),
    refused(/must return the delta/),
  );
  const moving = createMovableList(json, { replica: "a" });
  for (const bad of [undefined, null, 3])
    t.throws(() => moving.indexOfItem(anything(bad)), refused(/must come from itemAt/));
  const deep = Array.from({ length: 20_000 }).reduce<unknown[]>((inner) => [inner], []);
  t.throws(() => causalCounter.add(causalCounter.bottom(), "a", anything(deep)), refused(/an integer/));

  const host: SyncHost = { clock: { now: () => 0, wake: () => () => {} }, random: { float: () => 0.5 } };
  const channel = { send: () => true, receive: () => {} };
  const takers: ((options?: unknown) => unknown)[] = [
    (options) => createAwareness(json, anything(options)),
    (options) => createDeltaSync(gCounter, anything(options ?? null)),
    (options) => createAntiEntropy(host, anything(options)),
    (options) => createLongMessages(host, channel, anything(options ?? null)),
  ];
  for (const take of takers) {
    t.throws(() => take(), refused(/^The options must be an object/));
    t.throws(() => take({ intervallMs: 5 }), refused(/^Unknown option "intervallMs"/));
  }
});

interface Card {
  a: unknown;
}

const cards = schema.map({
  list: schema.list<Card>(),
  movable: schema.movableList<Card>(),
  latest: schema.lwwRegister<Card>(),
  siblings: schema.mvRegister<Card>(),
});

const invalid = { code: "CRDT_INVALID_ARGUMENT" };

test("later changes to an object do not affect the documents it was written to", (t) => {
  const here = createDocument(cards, { replica: "a" });
  const there = createDocument(cards, { replica: "b" });
  const inner = { b: [1] };
  const card: Card = { a: inner };
  here.root.list.insert(0, card);
  here.root.movable.push({ a: 0 }, card);
  here.root.movable.set(0, card);
  here.root.latest.set(card);
  here.root.siblings.set(card);
  there.apply(here.takeUpdate()!);
  inner.b[0] = 2;
  card.a = 3;
  const written = { a: { b: [1] } };
  for (const document of [here, there])
    t.deepEqual(document.value(), {
      list: [written],
      movable: [written, written],
      latest: written,
      siblings: [written],
    });
  t.deepEqual(here.encode(), there.encode());
});

test("values returned by a document are frozen, whether written locally or decoded", (t) => {
  const here = createDocument(cards, { replica: "a" });
  const there = createDocument(cards, { replica: "b" });
  here.root.list.push({ a: { b: [1] } });
  here.root.latest.set({ a: { b: [1] } });
  there.apply(here.takeUpdate()!);
  for (const document of [here, there]) {
    const { list, latest } = document.value();
    for (const card of [list[0]!, latest!, document.root.list.get(0)!, document.root.latest.value!]) {
      t.throws(() => Object.assign(card, { a: 9 }), { instanceOf: TypeError });
      t.throws(() => (card.a as { b: number[] }).b.push(2), { instanceOf: TypeError });
    }
  }
});

test("the writer reads the same JSON value as all other replicas", (t) => {
  const list = createList<unknown>(json, { replica: "a" });
  list.push(
    { gone: undefined, at: new Date(0) },
    new (class Place {
      x = 1;
    })(),
  );
  t.deepEqual(list.toArray(), [{ at: "1970-01-01T00:00:00.000Z" }, { x: 1 }]);
});

test("values that JSON would change or drop are rejected everywhere", (t) => {
  const list = createList<unknown>(json, { replica: "a" });
  const lost = [
    new Map([["a", 1]]),
    new Set([1]),
    new Uint8Array([1, 2]),
    new Uint8Array([1, 2]).buffer,
    /a/,
    new Error("gone"),
    Promise.resolve(1),
    Object(5),
    Number.NaN,
    Number.NEGATIVE_INFINITY,
    new Date(Number.NaN),
    () => 1,
    Symbol("a"),
  ];
  for (const value of lost)
    for (const put of [value, [value], { deep: [{ value }] }])
      t.throws(() => list.push(put), { ...invalid, message: /JSON/ });
  t.throws(() => list.push([undefined]), invalid);
  t.throws(() => createAwareness(json, { replica: "a" }).set({ at: Number.NaN }, 0), invalid);
  t.is(list.length, 0);
});

test("numbers that replicas could not decode are rejected, also by counters, without changing anything", (t) => {
  const shape = schema.map({ count: schema.counter(), latest: schema.lwwRegister(integer) });
  const [here, there] = ["a", "b"].map((replica) => createDocument(shape, { replica })) as [
    Document<typeof shape>,
    Document<typeof shape>,
  ];
  const most = 2 ** 52;
  for (const sign of [1, -1]) {
    here.root.count.add(sign * most);
    t.throws(() => here.root.count.add(sign), invalid);
    t.throws(() => here.root.latest.set(sign * (most + 1)), invalid);
    here.root.latest.set(sign * most);
    there.apply(here.takeUpdate()!);
    for (const document of [there, decodeDocument(shape, here.encode(), { replica: "c" })])
      t.deepEqual(document.value(), { count: sign * most, latest: sign * most });
    here.root.count.add(-sign * most);
  }
});

test("a value written with a custom codec is stored as it will be decoded", (t) => {
  const lower: Codec<string> = {
    write: (writer, value) => writer.text(value.toLowerCase()),
    read: (reader) => reader.text(),
  };
  const list = createList(lower, { replica: "a" });
  list.push("Ann");
  t.deepEqual(list.toArray(), ["ann"]);
  const broken = {
    unread: { write: (writer: Writer, value: number) => writer.uint(value), read: () => 0 },
    negative: {
      write: (writer: Writer, value: number) => writer.uint(-value),
      read: (r: Reader) => r.uint(),
    },
  };
  for (const codec of Object.values(broken))
    t.throws(() => createList(codec, { replica: "a" }).push(5), invalid);
});

test("types outside documents also copy values", (t) => {
  const card: Card = { a: 1 };
  const latest = lwwRegister(json);
  const siblings = mvRegister(json);
  const map = lwwMap(json as never, json);
  const states = [latest.bottom(), siblings.bottom(), map.bottom()] as const;
  const deltas = [
    latest.set(states[0], "a", card, 1),
    siblings.set(states[1], "a", card),
    map.set(states[2], "a", "key" as never, card, 1),
  ] as const;
  const presence = createAwareness(json, { replica: "a" });
  presence.set(card, 0);
  const movable = createMovableList(json, { replica: "a" });
  movable.push(card);
  card.a = 2;
  t.deepEqual(latest.value(states[0]), { a: 1 });
  t.deepEqual(latest.value(deltas[0]), { a: 1 });
  t.deepEqual(siblings.values(states[1]), [{ a: 1 }]);
  t.deepEqual(map.get(deltas[2], "key" as never), { a: 1 });
  t.deepEqual(presence.states.get("a"), { a: 1 });
  t.deepEqual(movable.get(0), { a: 1 });
  t.deepEqual(decode(latest, encode(latest, states[0])), states[0]);
});

test("types outside documents reject values they cannot encode, without changing", (t) => {
  const codec = json as never;
  const bad = [undefined, () => 1, 1n] as never[];
  const types = { g: gSet(codec), or: orSet(codec), strict: removeWinsSet(codec), two: twoPhaseSet(codec) };
  const [latest, siblings, map, maps] = [
    lwwRegister(codec),
    mvRegister(codec),
    lwwMap(codec, codec),
    orMap(codec, types.or),
  ];
  const g = types.g.bottom();
  const or = types.or.bottom();
  const strict = types.strict.bottom();
  const two = types.two.bottom();
  const register = latest.bottom();
  const many = siblings.bottom();
  const values = map.bottom();
  const sets = maps.bottom();
  const key = "key" as never;
  for (const value of bad)
    for (const attempt of [
      () => types.g.add(g, value),
      () => types.or.add(or, "a", value),
      () => types.or.remove(or, value),
      () => types.strict.add(strict, "a", value),
      () => types.strict.remove(strict, "a", value),
      () => types.two.add(two, value),
      () => types.two.remove(two, value),
      () => latest.set(register, "a", value, 1),
      () => siblings.set(many, "a", value),
      () => map.set(values, "a", value, key, 1),
      () => map.set(values, "a", key, value, 1),
      () => map.remove(values, "a", value, 1),
      () => maps.update(sets, value, (set) => types.or.add(set, "a", key)),
      () => maps.update(sets, key, (set) => types.or.add(set, "a", value)),
    ])
      t.throws(attempt, invalid);
  t.throws(() => types.or.add(or, "a", { no: "key" } as never), invalid);
  t.throws(() => maxRegister.set(maxRegister.bottom(), Number.NaN), invalid);
  t.deepEqual(encode(types.g, g), encode(types.g, types.g.bottom()));
  t.deepEqual(encode(types.or, or), encode(types.or, types.or.bottom()));
  t.deepEqual(encode(types.strict, strict), encode(types.strict, types.strict.bottom()));
  t.deepEqual(encode(types.two, two), encode(types.two, types.two.bottom()));
  t.deepEqual(encode(latest, register), encode(latest, latest.bottom()));
  t.deepEqual(encode(siblings, many), encode(siblings, siblings.bottom()));
  t.deepEqual(encode(map, values), encode(map, map.bottom()));
  t.deepEqual(encode(maps, sets), encode(maps, maps.bottom()));
});

test("attributes that are not JSON are rejected, and no text is inserted", (t) => {
  const rich = createRichText({ replica: "a" });
  rich.insert(0, "abc");
  const circle: { self?: unknown } = {};
  circle.self = circle;
  for (const value of [circle, 1n, undefined]) {
    t.throws(() => rich.format(0, 3, { bold: value }), invalid);
    t.throws(() => rich.insert(3, "d", { bold: value }), invalid);
  }
  t.deepEqual(rich.runs(), [{ insert: "abc", attributes: {} }]);
});

test("updates and versions may come from another realm", (t) => {
  const [ann, bob] = [createText({ replica: "ann" }), createText({ replica: "bob" })];
  ann.insert(0, "Hello");
  const update = ann.updateSince(runInNewContext("new Map()"));
  bob.apply(runInNewContext("Uint8Array.from(update)", { update }));
  t.is(bob.toString(), "Hello");
});
