// What a room leaves in the browser when it closes, and which copies count as unsent.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { is, kept, served, shows, write } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

const account = { ...kept, account: "1" };
const close = (room) => room[Symbol.dispose]();
const marks = async (world, { client }) =>
  (await world.settle(client.listKept())).map(({ hasUnsent }) => hasUnsent);
const reopen = (page, content = createText({ replica: "again" })) => ({
  ...page,
  content,
  room: page.client.open("notes", content),
});

/** Makes edits whose writes have to wait for each other. */
async function type(page, letters) {
  for (const letter of letters) await write(page, letter);
}

test.serial("a copy is marked until the server has confirmed all its changes", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const page = world.open("page", account);
  write(page, "online");
  await is(world, page, "isStored");
  t.deepEqual(await marks(world, page), [false]);
  page.setOffline(true);
  write(page, ", offline");
  t.deepEqual(await marks(world, page), [true]);
  close(page.room);
  await world.runFor(60_000);
  t.deepEqual([await marks(world, page), await server.read()], [[true], "online"]);
  page.setOffline(false);
  await world.runFor(60_000);
  t.deepEqual([await marks(world, page), await server.read()], [[false], "online, offline"]);
});

test.serial("a copy is marked while its room has changes that could not be written", async (t) => {
  using world = new Pages();
  await served(world);
  const page = world.open("page", account);
  write(page, "online");
  await world.runFor(10_000);
  page.setOffline(true);
  world.browser.isFull = true;
  write(page, ", offline");
  t.deepEqual(await marks(world, page), [true]);
});

test.serial("typing causes one further write, after a pause", async (t) => {
  using world = new Pages();
  await served(world);
  const page = world.open("page", account);
  for (const letter of "keystrokes") await world.runFor(500).then(() => write(page, letter));
  const countConfirmations = () => world.browser.kept.filter(({ confirmed }) => confirmed).length;
  t.is(countConfirmations(), 0);
  await world.runFor(10_000);
  t.is(countConfirmations(), 1);
  page.kill();
  t.deepEqual(await marks(world, world.open("other", { ...account, name: "other" })), [false]);
});

test.serial("a room does not clear the mark for an entry that it has not read or applied", async (t) => {
  using world = new Pages();
  await served(world);
  const page = world.open("page", account);
  write(page, "one");
  await world.runFor(10_000);
  // Another tab stores a change whose predecessor is missing.
  const text = createText({ replica: "old" });
  const [, update] = [..."ab"].map((letter) => text.insert(0, letter) ?? text.takeUpdate());
  const [database] = world.browser.stores.values();
  database.entries.set(database.next++, { document: "notes", update, server: "ws://s/" });
  write(page, " two");
  await is(world, page, "isStored");
  t.deepEqual(await marks(world, page), [true]);
  await is(world, reopen(page), "isStored");
  t.deepEqual(await marks(world, page), [true]);
});

test.serial("a disconnected room that reads another tab's change is no longer stored", async (t) => {
  using world = new Pages();
  await served(world);
  const page = world.open("page", account);
  write(page, "one");
  await world.runFor(10_000);
  page.setOffline(true);
  const text = createText({ replica: "tab" });
  text.insert(0, "x");
  const [database] = world.browser.stores.values();
  database.entries.set(database.next++, { document: "notes", update: text.takeUpdate(), server: "ws://s/" });
  await world.runFor(100);
  world.browser.closeAll();
  await marks(world, page);
  await world.until(() => page.content.length === 4);
  t.deepEqual([page.room.status.isStored, await marks(world, page)], [false, [true]]);
});

test.serial("a new room sees the waiting writes of the page's other rooms", async (t) => {
  for (const way of ["same client", "new client", "still open"]) {
    using world = new Pages();
    const page = world.open("page", account);
    await is(world, page, "isKept");
    await type(page, "abcdef");
    if (way === "same client") close(page.room);
    if (way === "new client") page.close();
    const again = way === "new client" ? world.open("again", account) : reopen(page);
    await is(world, again, "isKept");
    t.is(`${again.content}`, "abcdef", way);
  }
});

test.serial("a closed room's waiting writes do not revive a deleted copy", async (t) => {
  for (const by of ["same client", "another client"]) {
    using world = new Pages();
    const page = world.open("page", account);
    const other = by === "same client" ? page : world.open("other", { ...account, name: "other" });
    await is(world, page, "isKept");
    await type(page, "abcdefghijklmnopqrstuvwxyz");
    if (other === page) close(page.room);
    else page.close();
    await world.settle(other.client.deleteKept("notes"));
    await world.runFor(100);
    // This browser does not order transactions, so the deletion misses the write that had begun.
    t.true(world.browser.kept.length <= 1, by);
    const again = reopen(other);
    again.content.insert(0, "new");
    t.true(await is(world, again, "isKept"));
  }
});

test.serial("a room that closes while it loads keeps its content's changes, and adds none", async (t) => {
  using world = new Pages();
  const page = world.open("page", account);
  write(page, "kept");
  close(page.room);
  const early = createText({ replica: "early" });
  early.insert(0, "before");
  close(reopen(page, early).room);
  const last = reopen(page);
  await is(world, last, "isKept");
  t.deepEqual([`${early}`, last.content.length], ["before", "keptbefore".length]);
});

test.serial("a listener's change during a remote event is not stored, and closing sends it", async (t) => {
  for (const kind of ["text", "document"])
    for (const way of ["edit", "apply", "nothing"]) {
      using world = new Pages();
      await served(world, kind === "text" ? {} : { content: schema.text() });
      const create = (replica) =>
        kind === "text" ? createText({ replica }) : createDocument(schema.text(), { replica });
      const textOf = (content) => content.root ?? content;
      const page = world.open("page", { ...account, content: create("page") });
      const other = world.open("other", { content: create("other") });
      const third = create("third");
      textOf(third).insert(0, "!");
      await world.runFor(100);
      let status = {};
      const stop = page.content.onChange(() => {
        stop();
        if (way === "edit") textOf(page.content).insert(0, "!");
        if (way === "apply") page.content.apply(third.takeUpdate());
        status = page.room.status;
        close(page.room);
      });
      textOf(other.content).insert(0, "?");
      await world.runFor(100);
      t.like(status, { isStored: way === "nothing", isKept: false }, `${kind}, ${way}`);
      t.is(textOf(other.content).length, way === "nothing" ? 1 : 2, `${kind}, ${way}`);
    }
});

test.serial("another tab's change is not stored while a listener hears of it", async (t) => {
  using world = new Pages();
  await served(world);
  const [page, tab] = ["page", "tab"].map((replica) => world.open(replica, account));
  await world.runFor(100);
  tab.setOffline(true);
  const seen = [];
  page.content.onChange(() => seen.push(page.room.status.isStored));
  write(tab, "x");
  await shows(world, page, "x");
  t.deepEqual(seen, [false]);
  t.true(await is(world, page, "isStored"));
});

test.serial("a presence state can be withdrawn", async (t) => {
  using world = new Pages();
  await served(world);
  const [ann, bob] = ["ann", "bob"].map((replica) => world.open(replica).room.others);
  for (const nothing of [null, undefined, false]) {
    ann.set({ caret: 1 });
    t.true(await world.until(() => bob.states.size === 1));
    ann.set(nothing);
    t.true(await world.until(() => bob.states.size === 0, 100));
  }
});
