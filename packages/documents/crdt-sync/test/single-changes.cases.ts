// Which pages get each change, and which only the result.
import { createDocument, createText, schema } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import { depth } from "@coterie/test-support";
import test from "ava";
import { Histories } from "../src/history/server.ts";
import { is, kept, served } from "./support/page-steps.ts";
import { Pages } from "./support/pages.ts";

const { map, record, text, lwwRegister } = schema;
const content = map({ x: lwwRegister(), y: lwwRegister(), note: text(), cards: record(lwwRegister()) });
const authorize = async (_, token) => ({ mayWrite: token !== "reader", user: token });

/** `received` has everything that the page has applied, as text. */
async function visit(world, token, history = false, more = {}) {
  const document = more.content ?? createDocument(content, { replica: token, history });
  const [received, apply] = [[], document.apply.bind(document)];
  document.apply = (update) => received.push(Buffer.from(update).toString("latin1")) && apply(update);
  const page = world.open(document.replica, { token, ...more, content: document });
  await world.runFor(200);
  return { ...page, received };
}

/** Returns the version at which the value was "SECRET". */
function overwrite(document) {
  document.root.x.set("SECRET");
  const version = document.version();
  document.root.x.set("public");
  return version;
}

/** Ways in which a writer without history brings an overwritten value to the server. */
const ways = {
  "in one task": async (world) => (await visit(world, "writer")).do(overwrite),
  "at its join": async (world) => {
    const document = createDocument(content);
    const version = overwrite(document);
    await visit(world, "writer", false, { content: document });
    return version;
  },
  "from a closed room": async (world) => {
    const page = await visit(world, "writer");
    page.setOffline(true);
    await world.runFor(20);
    const version = page.do(overwrite);
    page.do(() => page.room[Symbol.dispose]());
    page.setOffline(false);
    return version;
  },
  "from a combined copy": async (world) => {
    const page = await visit(world, "writer", false, kept);
    page.setOffline(true);
    await world.runFor(20);
    const version = page.do(overwrite);
    await world.runFor(20);
    page.do(() => page.room.local.writer.writeAll());
    await world.runFor(20);
    page.kill();
    await visit(world, "writer", false, kept);
    return version;
  },
};

for (const history of [false, true])
  for (const [way, write] of Object.entries(ways))
    test.serial(
      `an overwritten value ${way} reaches only pages that may keep it (history: ${history})`,
      async (t) => {
        using world = new Pages();
        const server = await served(world, { content, authorize, idleMs: 600_000 });
        server.host.clock.wall = () => world.now;
        await server.do(async () => new Histories(server.host, server.documents, {}, history));
        const both = async () => [await visit(world, "keeper", true), await visit(world, "reader", true)];
        const early = await both();
        const version = await write(world);
        await world.until(() => early[0].content.root.x.value === "public");
        for (const [keeper, reader] of [early, await both()]) {
          t.is(keeper.content.at(version).x, "SECRET");
          t.is(reader.content.root.x.value, "public");
          t.notRegex(reader.received.join(), /SECRET/);
        }
        t.notRegex((await visit(world, "other")).received.join(), /SECRET/);
      },
    );

test.serial("a page keeps the changes that another server has received", async (t) => {
  using world = new Pages();
  for (const id of ["s", "t"]) await served(world, { content, peers: ["s", "t"] }, id);
  const keeper = await visit(world, "keeper", true, { server: "t" });
  const writer = await visit(world, "writer");
  await world.runFor(6_000);
  world.servers.get("t").isCut = true;
  const version = writer.do(overwrite);
  await world.runFor(6_000);
  t.is(keeper.content.root.x.value, undefined);
  world.servers.get("t").isCut = false;
  await world.until(() => keeper.content.root.x.value === "public");
  t.is(keeper.content.at(version).x, "SECRET");
});

test.serial("a server without history forwards no deleted text or key to a reader", async (t) => {
  for (const isText of [false, true]) {
    using world = new Pages();
    await served(world, { content: isText ? "text" : content, authorize });
    const create = () => (isText ? { content: createText({ history: true }) } : {});
    const reader = await visit(world, "reader", true, create());
    const writer = await visit(world, "writer", true, create());
    const noteOf = (page) => (isText ? page.content : page.content.root.note);
    for (const words of ["SECRET", "ok"]) noteOf(writer).update(words);
    await world.runFor(20);
    writer.content.root?.cards.at("key").set("SECRET");
    writer.content.root?.cards.delete("key");
    await world.runFor(20);
    t.true(await is(world, writer, "isStored"));
    t.is(`${noteOf(reader)}`, "ok");
    t.notRegex(reader.received.join(), /SECRET/);
  }
});

test.serial("a reader's updates do not grow with the number of past writers", async (t) => {
  using world = new Pages();
  await served(world, { content, authorize });
  const document = createDocument(content);
  for (let count = 0; count < 50; count++) {
    const past = createDocument(content);
    past.root.note.insert(0, "a");
    document.apply(past.takeUpdate());
  }
  const [reader] = [await visit(world, "reader"), await visit(world, "writer", false, { content: document })];
  const { x, y, note } = document.root;
  for (const change of [() => note.insert(0, "b"), () => [x.set(1), y.set(2)]]) {
    for (let count = 0; count < 3; count++) {
      change();
      await world.runFor(20);
    }
    t.true(reader.received.at(-1).length < 64, `${reader.received.at(-1).length} bytes`);
  }
  t.deepEqual(reader.content.value(), document.value());
});

test.serial("a reader can apply each update at once, whatever the writers do", async (t) => {
  const mixed = map({
    rich: schema.richText(),
    list: schema.movableList(),
    tags: schema.orSet(),
    cards: record(map({ title: text(), votes: schema.counter(), x: lwwRegister() })),
  });
  for (let seed = 1; seed <= depth(6); seed++) {
    using world = new Pages();
    const random = seededRandom(seed);
    const below = (count) => Math.floor(random.float() * count);
    const server = await served(world, { content: mixed, authorize });
    server.host.clock.wall = () => world.now;
    await server.do(async () => new Histories(server.host, server.documents, {}, seed % 2 === 0));
    const pages = [];
    for (const token of ["reader", "a", "b", "c"]) {
      const document = createDocument(mixed, { unsafeReplicaId: token, history: token === "a" });
      pages.push(await visit(world, token, false, { content: document }));
    }
    const [reader, ...writers] = pages;
    const edits = [
      ({ rich }) => rich.insert(below(rich.length + 1), "abc"),
      ({ rich }) => rich.length > 0 && rich.remove(below(rich.length), 1),
      ({ rich }) => rich.length > 0 && rich.format(below(rich.length), 1, { link: `${below(9)}` }),
      ({ list }) => (list.length > 2 ? list.set(below(list.length), below(9)) : list.insert(0, below(9))),
      ({ tags }) => (below(2) ? tags.add(below(3)) : tags.delete(below(3))),
      ({ cards }) => cards.at(`${below(3)}`).title.insert(0, "t"),
      ({ cards }) => cards.at(`${below(3)}`).votes.add(1),
      ({ cards }) => cards.at(`${below(3)}`).x.set(below(9)),
      ({ cards }) => cards.delete(`${below(3)}`),
    ];
    for (let step = 0; step < 80; step++) {
      const writer = writers[below(3)];
      for (let left = 1 + below(3); left > 0; left--)
        writer.do(({ root }) => edits[below(edits.length)](root));
      if (below(8) === 0) writer.setOffline(below(2) === 0);
      await world.runFor([0.5, 20, 1_000][below(3)]);
      t.deepEqual([reader.content.pendingBytes, reader.room.status.error], [0, undefined], `seed ${seed}`);
    }
    for (const writer of writers) writer.setOffline(false);
    await world.runFor(60_000);
    for (const writer of writers) t.deepEqual(reader.content.value(), writer.content.value(), `seed ${seed}`);
  }
});
