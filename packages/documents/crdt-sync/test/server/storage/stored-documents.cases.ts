// What a server keeps on its disk for its pages.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { is, join, kinds, rawPage, served, shows, write } from "../../support/page-steps.ts";
import { Pages } from "../../support/pages.ts";

test.serial(
  "changes on their way to a slow disk belong to a document that is opened in the meantime",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { idleMs: 100 });
    server.syncMs = 5_000;
    await server.do(() => server.documents.use("notes", ({ content }) => content.insert(0, "slow")));
    await world.runFor(1_000);
    const page = world.open("page");
    t.true(await is(world, page, "isStored"));
    write(page, ", but safe");
    t.true(await is(world, page, "isStored"));
    t.is(await server.read(), "slow, but safe");
    await server.stop();
    await server.start();
    t.is(await server.read(), "slow, but safe");
  },
);

test.serial("an unused document makes room for another one, and errors free its place", async (t) => {
  using world = new Pages();
  const server = await served(world, { openMax: 2, idleMs: 100 });
  const use = (name, act = () => name) => server.do(() => server.documents.use(name, act));
  for (let round = 0; round < 3; round++) {
    await use("a");
    await t.throwsAsync(
      use("b", () => {
        throw new Error("from the program");
      }),
      { message: "from the program" },
    );
    t.is(await use("c"), "c");
    t.is(server.documents.count, 2);
    await world.runFor(50);
    await use("b");
    await world.runFor(60);
    t.is(server.documents.count, 1, "only c has been idle for long enough");
    await world.runFor(200);
    t.is(server.documents.count, 0);
  }
});

test.serial(
  "documents are saved, the journal is trimmed, and everything is there after a restart [slow]",
  async (t) => {
    using world = new Pages();
    const server = await served(world);
    const pages = ["a", "b"].map((name) => world.open(name, { name }));
    for (const page of pages) t.true(await is(world, page, "isConnected"));
    for (let round = 0; round < 12; round++)
      for (const [at, page] of pages.entries()) {
        write(page, `${round} ${"x".repeat(at === 0 ? 10_000 : 10)}`);
        t.true(await is(world, page, "isStored"));
      }
    // Document a was saved once it had 64 KiB of updates, and b never.
    t.true(server.store.unsaved.bytes("a") < 70_000);
    t.true(server.store.unsaved.bytes("b") > 120);
    t.deepEqual([...server.store.unsaved.names].sort(), ["a", "b"]);
    server.kill();
    await server.start();
    for (const [at, name] of ["a", "b"].entries()) t.is(await server.read(name), `${pages[at].content}`);
    write(pages[0], "y".repeat(2_200_000));
    t.true(await is(world, pages[0], "isStored"));
    t.is(server.store.unsaved.bytes("a"), 0, "a long update is saved with the whole document");
    server.kill();
    await server.start();
    t.is((await server.read("a")).length, pages[0].content.length);
    t.true(await is(world, pages[1], "isConnected"));
    for (const page of pages) page.close();
    await world.runFor(20_000);
    t.deepEqual(server.store.unsaved.names, []);
  },
);

const notes = schema.map({ note: schema.text(), tags: schema.orSet() });

test.serial(
  "changes made offline are merged after the server has discarded history repeatedly",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { content: notes, forgetAfter: 10, idleMs: 100 });
    const open = (replica, schema = notes) =>
      world.open(replica, { content: createDocument(schema, { unsafeReplicaId: replica }) });
    const insert = (page, words) => page.do(({ root }) => root.note.insert(root.note.length, words));
    const [ann, bob] = [open("ann"), open("bob")];
    insert(ann, "a secret");
    t.true(await world.until(() => bob.content.root.note.length === 8));
    const offline = createDocument(notes, { replica: "offline" });
    offline.apply(bob.content.encode());
    bob.close();
    ann.close();
    await world.runFor(1_000);
    const epochs = [];
    // Each round makes one change more than the previous one.
    for (const [round, changes] of [1, 2, 9, 10, 30].entries()) {
      const page = open(`round ${round}`);
      t.true(await is(world, page, "isConnected"));
      page.do(({ root }) => root.note.remove(0, Math.min(root.note.length, changes - 1)));
      while (page.content.version().seen.get(`round ${round}`) !== changes) insert(page, "x");
      t.true(await is(world, page, "isStored"));
      page.close();
      await world.runFor(1_000);
      t.is(server.documents.count, 0);
      epochs.push(
        await server.do(() => server.documents.use("notes", ({ content }) => content.version().epoch)),
      );
      await world.runFor(1_000);
    }
    t.deepEqual(epochs, [0, 1, 1, 2, 3]);
    offline.root.note.insert(0, "Offline: ");
    offline.root.tags.add("late");
    const back = world.open("offline", { content: offline });
    const eve = open("eve");
    const older = open("older", schema.map({ note: schema.text() }));
    insert(older, "older");
    const isTogether = () =>
      [back, eve, older].every(
        ({ room, content }) => room.status.isStored && `${content.root.note}` === `${eve.content.root.note}`,
      );
    t.true(await world.until(isTogether), `${back.room.status.error}`);
    t.true(`${eve.content.root.note}`.includes("Offline: ") && `${eve.content.root.note}`.includes("older"));
    t.deepEqual(eve.content.value().tags, ["late"]);
    t.false(Buffer.from(eve.content.encode()).includes("secret"));
  },
);

test.serial("a document that could not be read is opened by the next try", async (t) => {
  using world = new Pages();
  const server = await served(world, { idleMs: 100 });
  await server.do(() => server.documents.use("notes", ({ content }) => content.insert(0, "still there")));
  await world.runFor(1_000);
  server.isUnreadable = true;
  await t.throwsAsync(server.read(), { message: "The disk cannot be read." });
  t.is(server.documents.count, 0);
  const page = world.open("page");
  await world.runFor(10_000);
  t.like(page.room.status, { isConnected: false, error: undefined });
  server.isUnreadable = false;
  t.true(await shows(world, page, "still there"));
  t.true(await is(world, page, "isStored"));
});

test.serial("changes made while a document is being saved are saved, too [slow]", async (t) => {
  using world = new Pages();
  const server = await served(world, { idleMs: 100 });
  const page = world.open("page");
  t.true(await is(world, page, "isConnected"));
  server.saveMs = 200;
  for (const afterMs of [1, 10, 50, 150]) {
    const name = `after ${afterMs} ms`;
    const one = world.open(name, { name });
    t.true(await is(world, one, "isConnected"));
    write(one, "x".repeat(70_000));
    await world.runFor(1_000);
    write(one, "y".repeat(90_000));
    await world.runFor(afterMs);
    write(one, "and more");
    t.true(await is(world, one, "isStored"));
    await world.runFor(1_000);
    one.close();
    await world.runFor(5_000);
    t.is(server.documents.count, 1);
    t.is(await server.read(name), `${one.content}`);
  }
});

test.serial(
  "updates that wait for others are kept when the document is saved, closed and opened again",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { idleMs: 100 });
    const text = createText({ replica: "page" });
    const updates = ["one", "two", "three"].map((word, at) => {
      text.insert(text.length, word);
      return { kind: "update", room: 0, number: at, update: text.takeUpdate() };
    });
    const early = rawPage(world, server);
    await early.say(join(0, "notes"));
    t.deepEqual(kinds(await early.say(updates[0], updates[2])), ["not-stored", "stored"]);
    // Earlier releases have stored and confirmed such an update.
    await server.do(() => server.store.append("notes", updates[2].update));
    const page = world.open("other");
    write(page, "x".repeat(70_000));
    t.true(await is(world, page, "isStored"));
    page.close();
    early.connection.close();
    await world.runFor(1_000);
    t.is(server.documents.count, 0);
    t.false((await server.read()).includes("three"));
    server.kill();
    await server.start();
    const late = rawPage(world, server);
    await late.say(join(0, "notes"));
    await late.say(updates[1]);
    const words = await server.read();
    t.is(words.length, 70_011);
    for (const word of ["one", "two", "three"]) t.true(words.includes(word));
  },
);

test.serial(
  "a long paste is stored although another page's update waits for missing changes [slow]",
  async (t) => {
    using world = new Pages();
    const server = await served(world);
    const gone = createText({ replica: "gone" });
    const [first, second] = ["a", "b"].map((letter) => gone.insert(0, letter) ?? gone.takeUpdate());
    // Earlier releases have stored such an update.
    await server.do(() => server.store.append("notes", second));
    const page = world.open("page");
    await world.until(() => page.room.status.isStored);
    page.do((text) => text.insert(0, "x".repeat(2 ** 21)));
    t.true(await world.until(() => page.room.status.isStored, 1_000));
    t.deepEqual(server.warnings, []);
    page.close();
    server.kill();
    await server.start();
    await server.do(() => server.documents.merge("notes", first));
    t.is((await server.read()).length, 2 ** 21 + 2);
  },
);
