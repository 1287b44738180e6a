// What a page downloads when it returns after the server has discarded history.
import { createDocument, schema, trackValue } from "@coterie/crdt";
import test from "ava";
import { is, served } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

const notes = schema.map({ text: schema.text() });

for (const earlier of [0, 3])
  test.serial(`a page that left in epoch ${earlier} gets the history from that epoch on`, async (t) => {
    using world = new Pages();
    await served(world, { content: notes, forgetAfter: 1, idleMs: 4_000 });
    const open = (replica) => world.open(replica, { content: createDocument(notes, { replica }) });
    const passEpoch = async (epoch) => {
      const writer = open(`writer-${epoch}`);
      await world.runFor(50);
      writer.do(({ root }) => root.text.insert(0, "a"));
      await world.runFor(50);
      writer.kill();
      await world.runFor(10_000);
    };
    for (let epoch = 0; epoch < earlier; epoch++) await passEpoch(epoch);
    const page = open("page");
    await world.runFor(50);
    page.setOffline(true);
    page.do(({ root }) => root.text.insert(0, "b"));
    for (const epoch of [earlier, earlier + 1]) await passEpoch(epoch);

    const { content } = page;
    const apply = content.apply.bind(content);
    const received = [];
    content.apply = (update) => {
      received.push(content.epochOf(update));
      return apply(update);
    };
    page.setOffline(false);
    world.online();
    await is(world, page, "isStored");
    t.deepEqual(received, [earlier, earlier + 1, earlier + 2]);
    const next = open("next");
    await world.runFor(50);
    t.is([...next.content.value().text].sort().join(""), `${"a".repeat(earlier + 2)}b`);
  });

const board = schema.map({
  rich: schema.richText(),
  count: schema.counter(),
  rows: schema.listOf(schema.text()),
  tags: schema.record(schema.lwwRegister()),
});
const boardOf = (word) => ({
  rich: [{ insert: word, attributes: { bold: true } }],
  count: word.length,
  rows: [word],
  tags: { [word]: 1 },
});
const openBoard = (world, replica, options = {}) =>
  world.open(replica, {
    content: createDocument(board, { replica, ...options }),
    keep: "app",
    account: "user",
  });

/** An offline page, and a server that lacks the history of the page's epoch and of the next one. */
async function outdatedPage(world, options) {
  const server = await served(world, { content: board, forgetAfter: 1, idleMs: 4_000 });
  const page = openBoard(world, "page", options);
  await world.runFor(50);
  page.do((content) => content.assign(boardOf("old")));
  await world.runFor(50);
  page.setOffline(true);
  for (const word of ["a", "b", "newest"]) {
    const writer = world.open(word, { content: createDocument(board, { replica: word }) });
    await world.runFor(50);
    writer.do((content) => content.assign(boardOf(word)));
    await world.runFor(50);
    writer.kill();
    await world.runFor(10_000);
  }
  server.documents.discardedHistory = async (name) => (await server.store.history(name)).slice(2);
  return page;
}

for (const history of [false, true])
  test.serial(`an outdated copy without unsent changes loads afresh (history: ${history})`, async (t) => {
    using world = new Pages();
    const page = await outdatedPage(world, { history });
    const tracked = trackValue(page.content, (_, next) => next);
    t.deepEqual(tracked(), boardOf("old"));
    let shown = "old";
    page.content.onChange(({ changes }) => {
      for (const { index, removed, inserted } of changes.find(({ kind }) => kind === "richText")?.steps ?? [])
        shown = shown.slice(0, index) + inserted + shown.slice(index + removed);
    });
    page.setOffline(false);
    world.online();
    await world.runFor(10_000);
    t.deepEqual([tracked(), shown], [boardOf("newest"), "newest"]);
    page.do((content) => content.assign(boardOf("mine")));
    await world.runFor(50);
    t.like(page.room.status, { isStored: true, isKept: true, error: undefined, problem: undefined });
    page.kill();
    const visitor = world.open("visitor", { content: createDocument(board, { replica: "visitor" }) });
    await world.runFor(50);
    world.isOffline = true;
    const next = openBoard(world, "next", { history });
    await world.runFor(50);
    for (const { content } of [visitor, next]) t.deepEqual(content.value(), boardOf("mine"));
  });

test.serial("an outdated copy with unsent changes is kept, like a new page that writes early", async (t) => {
  using world = new Pages();
  const page = await outdatedPage(world);
  page.do((content) => content.assign(boardOf("unsent")));
  await world.runFor(50);
  page.kill();
  const early = world.open("early", { content: createDocument(board, { replica: "early" }) });
  early.do((content) => content.assign(boardOf("unsent")));
  const next = openBoard(world, "next");
  await world.runFor(10_000);
  for (const { content, room } of [early, next]) {
    t.deepEqual(content.value(), boardOf("unsent"));
    t.like(room.status, { isStored: false, error: { code: "invalid" } });
    t.regex(room.status.error.message, /deleteKept/);
  }
});

test.serial("an outdated copy is kept if only the browser's store has another tab's change", async (t) => {
  using world = new Pages();
  const page = await outdatedPage(world);
  // The page misses the tab's messages.
  BroadcastChannel.prototype.postMessage = () => {};
  world.isOffline = true;
  const tab = openBoard(world, "tab");
  await world.runFor(50);
  tab.do((content) => content.assign(boardOf("unsent")));
  await world.runFor(50);
  tab.kill();
  t.deepEqual(page.content.value(), boardOf("old"));
  world.isOffline = false;
  page.setOffline(false);
  world.online();
  await world.runFor(10_000);
  page.kill();
  const next = openBoard(world, "next");
  await world.runFor(10_000);
  t.deepEqual(next.content.value(), boardOf("unsent"));
  t.like(next.room.status, { isStored: false, error: { code: "invalid" } });
});

/** A page whose room is closed, and whose text has changed since the server has discarded its history. */
async function closedPage(world) {
  await served(world, { content: notes, forgetAfter: 1, idleMs: 4_000 });
  const [page, writer] = ["page", "writer"].map((replica) =>
    world.open(replica, { content: createDocument(notes, { replica }) }),
  );
  await world.runFor(50);
  page.do(() => page.room[Symbol.dispose]());
  writer.do(({ root }) => root.text.insert(0, "a"));
  await world.runFor(50);
  writer.kill();
  await world.runFor(10_000);
  page.do(({ root }) => root.text.insert(0, "b"));
  return { ...page, open: () => page.do((content) => page.client.open("notes", content)) };
}

test.serial("retry during a join does not fail a page that returns", async (t) => {
  using world = new Pages();
  const page = await closedPage(world);
  const room = page.open();
  await world.runFor(0);
  page.do(() => room.retry());
  await world.runFor(10_000);
  t.like(room.status, { isStored: true, error: undefined });
});

test.serial("a page may be left once a later room has stored what an upload could not", async (t) => {
  using world = new Pages();
  const page = await closedPage(world);
  const first = page.open();
  page.do(() => first[Symbol.dispose]());
  await world.runFor(10_000);
  t.true(page.asksToStay());
  const room = page.open();
  await world.runFor(10_000);
  t.deepEqual([room.status.isStored, page.asksToStay()], [true, false]);
});
