// Rooms that cannot load, may not write, or have another writer's replica id.
import { createDocument, createText, schema, textIn, writeAccessOf } from "@coterie/crdt";
import test from "ava";
import { is, kept, served, write } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

test.serial("loaded rejects after an error or a closing, and is renewed by retry", async (t) => {
  using world = new Pages();
  let grant: object | undefined;
  await served(world, { authorize: async () => grant });
  const { room, client, content } = world.open("page", kept);
  await t.throwsAsync(world.settle(room.loaded), { code: "forbidden" });
  grant = { mayWrite: true, user: "" };
  room.retry();
  await world.settle(room.loaded);
  const other = client.open("other", createText({ replica: "other" }));
  client[Symbol.dispose]();
  await t.throwsAsync(other.loaded, { code: "closed" });
  await t.notThrowsAsync(room.loaded);
  t.throws(() => client.open("late", content), { message: /client was closed/ });
});

test.serial("a local copy loads although the server runs another release", async (t) => {
  using world = new Pages();
  await served(world);
  world.greeting = Uint8Array.of(20, 100);
  const first = world.open("first", kept);
  write(first, "kept");
  await t.throwsAsync(world.settle(first.room.loaded), { code: "upgrade" });
  world.browser.openMs = 500;
  await t.notThrowsAsync(world.settle(world.open("second", kept).room.loaded));
});

test.serial("a room tells the editors of its document whether the user may write", async (t) => {
  using world = new Pages();
  let mayWrite = false;
  const content = createDocument(schema.text(), { replica: "page" });
  await served(world, { content: schema.text(), authorize: async () => ({ mayWrite, user: "" }) });
  const access = writeAccessOf(textIn(content, content.root));
  const seen = [access.mayWrite];
  access.onChange(() => seen.push(access.mayWrite));
  const page = world.open("page", { content });
  for (const next of [true, false, false]) {
    await world.runFor(5_000);
    mayWrite = next;
    world.cut();
  }
  page.close();
  await world.runFor(1);
  t.deepEqual(seen, [true, false, true, false, true]);
});

/** The options of a writer with exactly this id. */
const exact = (id) => ({ unsafeReplicaId: id });
const board = schema.map({ text: schema.text(), votes: schema.counter(), color: schema.lwwRegister() });
const kinds = {
  text: (content, words) => content.insert(0, words),
  "text in a document": ({ root }, words) => root.text.insert(0, words),
  counter: ({ root }, words) => [...words].map((letter) => root.votes.add(letter.charCodeAt(0))),
  register: ({ root }, words) => [...words].map((letter) => root.color.set(letter)),
};

test.serial("a text with a local copy is compared with the server's, at each try", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const first = world.open("", { content: createText(exact("ann")) });
  write(first, "Hi!");
  await is(world, first, "isStored");
  first.close();
  const page = world.open("", { ...kept, content: createText(exact("ann")) });
  write(page, "Bye now");
  for (const _ of ["join", "retry"]) {
    await world.runFor(5_000);
    t.like(page.room.status, { isStored: false, error: { code: "replaced" } });
    page.room.retry();
  }
  t.is(await server.read(), "Hi!");
});

for (const [kind, edit] of Object.entries(kinds)) {
  const create = (options) => (kind === "text" ? createText(options) : createDocument(board, options));
  const serve = (world) => served(world, kind === "text" ? {} : { content: board });

  test.serial(`a page that has written under a used id is never stored: ${kind}`, async (t) => {
    for (const words of ["By", "Bye", "Bye now"]) {
      using world = new Pages();
      await serve(world);
      const first = world.open("", { content: create(exact("ann")) });
      edit(first.content, "Hi!");
      await is(world, first, "isStored");
      first.close();
      const { room, content } = world.open("", { content: create(exact("ann")) });
      const stored = [];
      room.onStatus(({ isStored }) => stored.push(isStored));
      edit(content, words);
      for (const _ of ["join", "retry"]) {
        await world.runFor(5_000);
        t.like(room.status, { isStored: false, error: { code: "replaced" } }, words);
        room.retry();
      }
      t.false(stored.includes(true));
    }
  });

  test.serial(`an exact id may go on after its page has loaded: ${kind}`, async (t) => {
    using world = new Pages();
    await serve(world);
    for (const options of [kept, {}, kept]) {
      const page = world.open("", { ...options, content: create(exact("ann")) });
      await is(world, page, "isStored");
      edit(page.content, "Hi!");
      world.cut();
      await world.runFor(10_000);
      t.like(page.room.status, { isStored: true, error: undefined });
      page.close();
    }
  });

  test.serial(`a page's changes may reach the server through another page: ${kind}`, async (t) => {
    using world = new Pages();
    await serve(world);
    const [ann, bob] = ["ann", "bob"].map((replica) => world.open("", { content: create({ replica }) }));
    ann.setOffline(true);
    edit(ann.content, "Hi!");
    bob.content.apply(ann.content.updateSince(bob.content.version()));
    edit(ann.content, "More");
    await is(world, bob, "isStored");
    ann.setOffline(false);
    await world.runFor(60_000);
    t.like(ann.room.status, { isStored: true, error: undefined });
    t.deepEqual(bob.content.version(), ann.content.version());
  });
}
