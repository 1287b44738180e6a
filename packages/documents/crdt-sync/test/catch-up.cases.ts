// What a board costs on the wire and on disk, and how it fares with several schemas.
import { createDocument, createText, documentSource, json, schema } from "@coterie/crdt";
import test from "ava";
import { Histories } from "../src/history/server.ts";
import { PackedContent } from "../src/server/documents/packing.ts";
import { Pages, Server } from "./support/pages.ts";

const { record, map, text, lwwRegister, enableWinsFlag } = schema;
const boardWith = (more) => record(map({ title: text(), x: lwwRegister(), y: lwwRegister(), ...more }));
const board = boardWith({ done: enableWinsFlag() });
const uuid = (number) => `${String(number).padStart(8, "0")}-58cc-4372-a567-0e02b2c3d479`;
const cards = (count, more) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, at) => [uuid(at), { title: `Card ${at}`, x: at, y: 0, ...more }]),
  );
let replicas = 0;
const fresh = (shape = board, options = {}) =>
  createDocument(shape, { replica: uuid(replicas++), ...options });

async function visit(world, content = fresh(), options = {}) {
  const page = world.open(content.replica, { content, ...options });
  await world.runFor(200);
  return page;
}

async function serve(world, content, history) {
  const server = await new Server(world, "s", { content }).start();
  server.host.clock.wall = () => world.now;
  await server.do(async () => new Histories(server.host, server.documents, {}, history));
}

/** The bytes that travel because of `act`. */
async function cost(world, act) {
  world.bytes = { up: 0, down: 0 };
  await act();
  await world.runFor(50);
  return world.bytes;
}

test.serial(
  "a first visit costs a snapshot, and catching up costs the change in both directions [slow]",
  async (t) => {
    using world = new Pages();
    const server = await new Server(world, "s", { content: board, idleMs: 10 }).start();
    const mine = fresh();
    mine.assign(cards(500, { done: false }));
    const snapshot = mine.encode().length;
    const come = (content) => cost(world, async () => (await visit(world, content)).close());
    t.true((await come(mine)).up < snapshot + 1_000);
    // This page keeps no deltas, like one that has loaded its changes from a file.
    const other = fresh(board, { historyBytesMax: 1 });
    t.true((await come(other)).down < snapshot + 1_000);
    for (const step of ["enable", "disable", "enable"]) other.root.at(uuid(7)).done[step]();
    const upload = await come(other);
    t.true(upload.up < 2_000 && upload.down < 1_000, JSON.stringify(upload));
    t.is(server.documents.count, 0);
    const download = await come(mine);
    t.true(download.up < 1_000 && download.down < 1_000, JSON.stringify(download));
    t.deepEqual(mine.value(), other.value());
  },
);

for (const [name, shape, create, fill] of [
  [
    "board",
    board,
    (options) => fresh(board, options),
    (content, x) => content.assign(cards(150, { x, done: true })),
  ],
  [
    "text",
    "text",
    (options) => createText({ replica: uuid(replicas++), ...options }),
    (content, x) => [content.remove(0, content.length), content.insert(0, `${x}`.repeat(2_000))],
  ],
  [
    "rich text",
    schema.richText(),
    (options) => fresh(schema.richText(), options),
    ({ root }, x) => [root.remove(0, root.length), root.insert(0, `${x}`.repeat(2_000))],
  ],
])
  test.serial(`only a page that keeps history downloads the history of a ${name}`, async (t) => {
    const sizes = [];
    for (const history of [false, true]) {
      using world = new Pages();
      await serve(world, shape, history);
      const { content } = await visit(world, create({ history: true }));
      await cost(world, () => fill(content, 1));
      const first = content.version();
      for (const x of [2, 3]) await cost(world, () => fill(content, x));
      sizes.push((await cost(world, () => visit(world, create()))).down);
      if (history)
        t.deepEqual((await visit(world, create({ history }))).content.at(first), content.at(first));
    }
    t.is(sizes[1], sizes[0]);
  });

for (const history of [false, true])
  test.serial(`a return downloads only the result, and uploads its history: ${history}`, async (t) => {
    using world = new Pages();
    await serve(world, board, history);
    const come = (content) => cost(world, async () => (await visit(world, content)).close());
    const [mine, other] = [fresh(), fresh()];
    other.root.at("first").x.set(1);
    await come(other);
    const keeper = await visit(world, fresh(board, { history: true }));
    mine.assign(cards(150, { done: false }));
    const [version, value] = [mine.version(), mine.value()];
    for (let x = 1; x <= 500; x++) mine.root.at(uuid(1)).x.set(-x);
    await come(mine);
    t.deepEqual(keeper.content.at(version), value);
    if (history) t.deepEqual((await visit(world, fresh(board, { history }))).content.at(version), value);
    const { down } = await come(other);
    t.true(down < 1.5 * mine.encode().length, `${down} bytes`);
    t.deepEqual(other.value(), mine.value());
  });

test("a server with history decodes a copy for a return only if that leaves out much", (t) => {
  const shape = map({
    body: schema.richText(),
    x: lwwRegister({ ...json, read: (reader) => ++reads && json.read(reader) }),
  });
  let reads = 0;
  const [content, page] = [fresh(shape, { history: true }), fresh(shape)];
  content.root.x.set(1);
  page.apply(content.encode());
  const other = { version: documentSource(page).version(), keepsHistory: false };
  const packed = new PackedContent({ used() {} }, content, {});
  content.root.body.insert(0, "a".repeat(20_000));
  reads = 0;
  t.true(packed.missingIn(other).length > 20_000);
  t.is(reads, 0);
  content.root.body.remove(0, 20_000);
  t.true(packed.missingIn(other).length < 1_000);
  t.true(reads > 0);
});

test.serial("the browser's copy of a large document is combined when its updates outgrow it", async (t) => {
  using world = new Pages();
  const { x, y } = (await visit(world, fresh(), { keep: "k", account: null })).content.root.at("card");
  await cost(world, () => y.set("y".repeat(400_000)));
  for (let count = 0; count < 250; count++) await cost(world, () => x.set(count));
  t.true(world.browser.kept.length > 250);
  await cost(world, () => y.set("z".repeat(400_000)));
  t.is(world.browser.kept.length, 1);
});

test.serial("an import of many cards into an open room takes at most 80 bytes for each [slow]", async (t) => {
  using world = new Pages();
  await new Server(world, "s", { content: board }).start();
  const [page, other] = [await visit(world, fresh(board, { historyBytesMax: 1 })), await visit(world)];
  await cost(world, () => other.content.root.at("first").x.set(1));
  const { up, down } = await cost(world, () => {
    for (const [key, card] of Object.entries(cards(5_000, { done: true })))
      page.content.assignAt([key], card);
  });
  t.true(Math.max(up, down) <= 80 * 5_000, `${up} bytes`);
  t.true(page.room.status.isStored);
  t.deepEqual(other.content.value(), page.content.value());
});

test.serial(
  "a page keeps the history of a long update, although the sender and the server keep none",
  async (t) => {
    using world = new Pages();
    await serve(world, board, false);
    const [{ content }, keeper] = [await visit(world), await visit(world, fresh(board, { history: true }))];
    const { x } = content.root.at("card");
    await cost(world, () => x.set(1));
    await cost(world, () => {
      for (const letter of "abcdefgh") x.set(letter.repeat(10_000));
    });
    const [version, value] = [content.version(), content.value()];
    await cost(world, () => x.set(2));
    t.deepEqual(keeper.content.at(version), value);
  },
);

test.serial("a drag takes at most 94 bytes, and a keystroke 48", async (t) => {
  using world = new Pages();
  await new Server(world, "s", { content: board }).start();
  const [page, other] = [await visit(world), await visit(world)];
  await cost(world, () => page.content.assign(cards(3, { done: false })));
  const { x, y, title } = page.content.root.at(uuid(1));
  const drag = () => page.content.transact(() => [x.set(x.value + 300), y.set(y.value + 200)]);
  for (const [change, max] of [
    [drag, 94],
    [() => title.insert(title.length, "a"), 48],
  ]) {
    await cost(world, change);
    const { up, down } = await cost(world, change);
    t.true(up <= max && down <= max, `${up} and ${down} bytes`);
  }
  t.deepEqual(other.content.value(), page.content.value());
});

test.serial("the journal and the browser's copy get the bytes that a page has sent", async (t) => {
  using world = new Pages();
  const server = await new Server(world, "s", { content: board }).start();
  const [{ content }] = [await visit(world), await visit(world, fresh(), { keep: "k", account: null })];
  for (const letter of "abc") await cost(world, () => content.root.at(uuid(1)).title.insert(0, letter));
  const { updates } = await server.do(() => server.store.read("notes"));
  t.true(updates[2].length < 32);
  for (const all of [updates, world.browser.kept.map(({ update }) => update)]) {
    t.deepEqual([...all.at(-1)], [...updates[2]]);
    const replayed = fresh();
    for (const update of all.toReversed()) replayed.apply(update);
    t.deepEqual(replayed.value(), content.value());
  }
});

test.serial("a refusal because of a limit names the limit", async (t) => {
  using world = new Pages();
  const server = await new Server(world, "s", { content: board }).start();
  const page = await visit(world);
  const small = fresh(board, { partsMax: 2 });
  await server.do(() =>
    server.documents.use("notes", ({ content }) =>
      Object.assign(content, { apply: small.apply.bind(small) }),
    ),
  );
  await cost(world, () => page.content.assign(cards(3, { done: true })));
  t.regex(page.room.status.error.message, /reached a limit.* 2 texts and lists/);
});

const before = {
  shape: boardWith({ colour: lwwRegister(), note: text() }),
  own: { colour: "red", note: "old" },
};
const after = {
  shape: boardWith({ color: lwwRegister(), body: text() }),
  own: { color: "blue", body: "new" },
};
test.serial(
  "pages with two schemas keep their fields while the server changes its schema [slow]",
  async (t) => {
    using world = new Pages();
    const server = new Server(world, "s", { idleMs: 10 });
    const writers = [before, after].map((one) => ({ ...one, content: fresh(one.shape) }));
    writers[0].content.assign(cards(120, before.own));
    for (const [round, content] of [before.shape, after.shape, boardWith({}), before.shape].entries()) {
      await server.start({ content });
      for (const writer of writers) {
        const page = await visit(world, writer.content);
        const card = { title: "T", x: round, y: 1, ...writer.own };
        await cost(world, () => page.content.assignAt([`round ${round}`], card));
        t.like(page.room.status, { isStored: true, problem: undefined, error: undefined });
        await cost(world, page.close);
        const visitor = await visit(world, fresh(writer.shape));
        t.deepEqual(visitor.content.value(), page.content.value());
        t.deepEqual(visitor.content.value()["round 0"], { ...card, x: 0 });
        await cost(world, visitor.close);
      }
      await server.stop();
    }
    t.deepEqual(server.warnings, []);
  },
);

test.serial("a server keeps a field with a custom codec that its schema lacks", async (t) => {
  using world = new Pages();
  const codec = { write: (writer, value) => writer.byte(value), read: (reader) => reader.byte() };
  const earlier = boardWith({ extra: lwwRegister(codec) });
  const server = await new Server(world, "s", { content: earlier }).start();
  const page = await visit(world, fresh(earlier));
  await cost(world, () => page.content.assign(cards(2, { extra: 200 })));
  for (const extra of [201, 202]) {
    await server.stop();
    await server.start({ content: board });
    page.content.root.at(uuid(1)).extra.set(extra);
    await world.until(() => page.room.status.isStored);
    t.deepEqual((await visit(world, fresh(earlier))).content.value(), page.content.value());
  }
  t.deepEqual(server.warnings, []);
});
