// Pages with a local copy, and a server that discards history.
import { deepStrictEqual } from "node:assert";
import { createDocument, schema, trackValue } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { LocalCopy } from "../../src/client/local-copy.ts";
import { is, served } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

const notes = schema.map({
  text: schema.text(),
  rich: schema.richText(),
  list: schema.list(),
  movable: schema.movableList(),
  tree: schema.movableTree(),
  record: schema.record(schema.text()),
  cards: schema.listOf(schema.text()),
  written: schema.orSet(),
});
const serve = (world, idleMs = 4_000) => served(world, { content: notes, forgetAfter: 1, idleMs });
const open = (world, replica, keep = "app") =>
  world.open(replica, { content: createDocument(notes, { replica }), keep, account: "user" });
const textOf = (page) => page.content.value().text;

async function write(world, page, words) {
  page.do(({ root }) => root.text.insert(root.text.length, words));
  await world.runFor(20);
}

/** Two tabs with the text "a", of which only the first has begun the next epoch. */
async function splitTabs(world) {
  await serve(world);
  const tabs = ["ahead", "behind"].map((replica) => open(world, replica));
  await world.runFor(50);
  await write(world, tabs[0], "a");
  for (const tab of tabs) tab.setOffline(true);
  await world.runFor(10_000);
  tabs[0].setOffline(false);
  await is(world, tabs[0], "isConnected");
  await world.runFor(20);
  deepStrictEqual(
    tabs.map(({ content }) => content.version().epoch),
    [1, 0],
  );
  return tabs;
}

async function reload(world, tabs) {
  for (const tab of tabs) tab.kill();
  const page = open(world, "next");
  await world.runFor(10_000);
  return page;
}

test.serial("the copy keeps the start of an epoch that has no operations", async (t) => {
  using world = new Pages();
  const tabs = await splitTabs(world);
  world.isOffline = true;
  world.cut();
  await write(world, tabs[0], "b");
  t.is(textOf(await reload(world, tabs)), "ab");
});

test.serial("the copy keeps an epoch that the page itself begins", async (t) => {
  using world = new Pages();
  const page = open(world, "page");
  await world.runFor(20);
  await write(world, page, "a");
  page.content.forgetForAll();
  await write(world, page, "b");
  t.is(textOf(await reload(world, [page])), "ab");
});

test.serial("a tab of an earlier epoch closes no room, and sends its work again", async (t) => {
  using world = new Pages();
  const [ahead, behind] = await splitTabs(world);
  await write(world, behind, "b");
  behind.setOffline(false);
  t.true(await world.until(() => textOf(ahead) === "ab"));
  t.is(ahead.room.status.error, undefined);
});

test.serial("the next page saves the work of a tab of an earlier epoch", async (t) => {
  using world = new Pages();
  const tabs = await splitTabs(world);
  await write(world, tabs[1], "b");
  tabs[0].do(() => tabs[0].room.local.writer.writeAll());
  await world.runFor(20);
  const page = await reload(world, tabs);
  t.is(textOf(page), "ab");
  t.like(page.room.status, { isStored: true, error: undefined, problem: undefined });
});

test.serial("the work of a tab of 1.x reaches no open tab, and the next page saves it", async (t) => {
  for (const isSameEpoch of [false, true]) {
    using world = new Pages();
    const [first, old] = await splitTabs(world);
    first.kill();
    // This tab reads all stored entries, and so may replace them.
    const ahead = open(world, "combining");
    // Such a tab writes the same entries, but sends its updates on a channel with the bare name.
    const { prototype } = BroadcastChannel;
    prototype.postMessage = function (data) {
      delete prototype.postMessage;
      new BroadcastChannel(this.name.replace("updates ", "")).postMessage(data);
    };
    const writer = isSameEpoch ? open(world, "writer") : old;
    await world.runFor(50);
    writer.setOffline(true);
    await write(world, writer, "b");
    t.is(textOf(ahead), "a");
    ahead.do(() => ahead.room.local.writer.writeAll());
    await world.runFor(20);
    const page = await reload(world, [ahead, old, writer]);
    t.is(textOf(page), "ab");
    t.like(page.room.status, { isStored: true, error: undefined, problem: undefined });
  }
});

/** Like `splitTabs`, but the copy has only the later epoch. */
async function combinedTabs(world) {
  const [ahead, behind] = await splitTabs(world);
  ahead.kill();
  const combining = open(world, "combining");
  await world.runFor(50);
  combining.do(() => combining.room.local.writer.writeAll());
  await world.runFor(20);
  return [combining, behind];
}

test.serial("the work of a closed tab survives a copy that was combined in a later epoch", async (t) => {
  using world = new Pages();
  const tabs = await combinedTabs(world);
  await write(world, tabs[0], "c");
  await write(world, tabs[1], "b");
  t.true(tabs[1].room.status.isKept);
  const page = await reload(world, tabs);
  t.is([...textOf(page)].sort().join(""), "abc");
  t.like(page.room.status, { isStored: true, error: undefined, problem: undefined });
});

test.serial("a closed room does not take a deleted copy for a combined one", async (t) => {
  using world = new Pages();
  const [other, page] = await splitTabs(world);
  other.kill();
  // Unlike this mock, IndexedDB begins a read only after earlier writes have ended.
  const { isIntact } = LocalCopy.prototype;
  t.teardown(() => Object.assign(LocalCopy.prototype, { isIntact }));
  LocalCopy.prototype.isIntact = async function () {
    await new Promise((resolve) => world.later(5, resolve));
    return isIntact.call(this);
  };
  const deleting = page.do(({ root }) => {
    root.text.insert(0, "b");
    page.room[Symbol.dispose]();
    return page.client.deleteKept("notes");
  });
  await world.settle(deleting);
  await world.runFor(20);
  world.isOffline = true;
  t.is(textOf(await reload(world, [page])), "");
});

test.serial(
  "a page reports stored work that it cannot apply, until that work's tab has connected",
  async (t) => {
    using world = new Pages();
    const [combining, behind] = await combinedTabs(world);
    // This tab stores only the update, and not the whole document.
    const { writer } = behind.room.local;
    const add = writer.add.bind(writer);
    writer.add = (update) => add(update);
    await write(world, behind, "b");
    const page = await reload(world, [combining]);
    t.like(page.room.status, { error: undefined, problem: { code: "storage" } });
    behind.setOffline(false);
    t.true(await world.until(() => textOf(page) === "ab"));
    t.is(page.room.status.problem, undefined);
  },
);

/** Returns a function that compares `value()` with views that only follow events. */
function follow(content) {
  const tracked = trackValue(content, (_, next) => next);
  const parts = { text: [], rich: [], list: [], movable: [] };
  content.onChange(({ changes }) => {
    for (const { path, steps, formatted = [] } of changes) {
      const shown = parts[path[0]];
      if (shown === undefined) continue;
      for (const { index, removed, inserted } of steps)
        shown.splice(index, removed, ...[...inserted].map((one) => [one, {}]));
      for (const { index, length, attributes } of formatted)
        for (let at = index; at < index + length; at++) shown[at][1] = attributes;
    }
  });
  return () => {
    const value = content.value();
    deepStrictEqual(tracked(), value);
    for (const [name, shown] of Object.entries(parts)) {
      const runs = name === "rich" ? value.rich : [{ insert: value[name], attributes: {} }];
      deepStrictEqual(
        shown,
        runs.flatMap(({ insert, attributes }) => [...insert].map((one) => [one, attributes])),
      );
    }
  };
}

function edit({ text, rich, list, movable, tree, record, cards, written }, below, word) {
  written.add(word);
  for (const part of [text, rich, list, movable, record.at(`${below(2)}`)]) {
    if (part.length > 0 && below(4) === 0) part.remove(below(part.length), 1);
    part.insert(below(2) ? part.length : below(part.length + 1), word);
  }
  const from = below(rich.length);
  rich.format(from, 1 + below(rich.length - from), { color: word });
  movable.move(below(movable.length), below(movable.length));
  movable.set(below(movable.length), `${word}!`);
  cards.push().insert(0, word);
  if (below(3) === 0) cards.remove(below(cards.length));
  if (below(5) === 0) record.delete(`${below(2)}`);
  const node = below(4);
  tree.move(`${node}`, node === 0 ? "" : `${below(node)}`);
}

async function run(seed, reached, idleMs) {
  using world = new Pages();
  const random = seededRandom(seed);
  const below = (count) => Math.floor(random.float() * count);
  await serve(world, idleMs);
  const words = [];
  let visits = 0;
  const visit = (slot) => {
    // The first two pages are tabs of one browser.
    const page = open(world, `${below(10)}-${visits++}`, slot < 2 ? "shared" : "other");
    const { content } = page;
    const apply = content.apply.bind(content);
    let paths = [];
    content.onChange(({ changes }) => paths.push(...changes.map(({ path }) => path[0])));
    content.apply = (update) => {
      const epoch = content.epochOf();
      if (content.epochOf(update) < epoch) reached.add("an update of an earlier epoch");
      paths = [];
      const { applied, ...rest } = apply(update);
      if (applied === 0 && content.epochOf() > epoch)
        for (const one of ["an empty start", ...paths]) reached.add(one);
      return { applied, ...rest };
    };
    return { ...page, compare: follow(content) };
  };
  const pages = [0, 1, 2].map(visit);
  const pass = async (ms) => {
    await world.runFor(ms);
    for (const { compare, room } of pages) {
      compare();
      if (room.status.error) throw room.status.error;
    }
  };
  const reopen = (slot) => {
    deepStrictEqual(pages[slot].room.status.isKept, true);
    if (slot < 2 && pages[slot].content.epochOf() < pages[1 - slot].content.epochOf())
      reached.add("a tab that is closed in an earlier epoch");
    pages[slot].kill();
    pages[slot] = visit(slot);
  };
  await pass(50);
  for (let step = 0; step < 30; step++) {
    const [slot, action] = [below(3), below(10)];
    if (action < 5) {
      words.push(`${step};`);
      pages[slot].do((content) => content.transact((root) => edit(root, below, words.at(-1))));
    } else if (action < 7) {
      pages[slot].setOffline(false);
      world.online();
    } else if (action < 9) for (const page of pages) page.setOffline(true);
    else {
      reopen(slot);
      pages[slot].setOffline(below(2) === 0);
    }
    await pass(action < 5 ? 50 : 9_000);
  }
  for (const slot of pages.keys()) reopen(slot);
  await pass(20_000);
  for (const { content, room } of pages) {
    deepStrictEqual([...content.value().written].sort(), words.sort());
    deepStrictEqual(content.value(), pages[0].content.value());
    deepStrictEqual([room.status.isStored, room.status.problem], [true, undefined]);
  }
}

test.serial(
  "tabs that go offline at random lose no kept work, and their events lead to their value",
  async (t) => {
    const reached = new Set();
    for (let seed = 1; seed <= depth(20); seed++) await t.notThrowsAsync(run(seed, reached), `seed ${seed}`);
    const rare = [
      "an empty start",
      "an update of an earlier epoch",
      "a tab that is closed in an earlier epoch",
    ];
    // These parts were changed by a rebase alone.
    const rebased = ["text", "rich", "list", "movable", "record", "cards"];
    for (const one of [...rare, ...rebased]) t.true(isShort || reached.has(one), one);
  },
);

test.serial("a page joins although history is discarded again while it catches up", async (t) => {
  for (let seed = 1; seed <= depth(20); seed++)
    await t.notThrowsAsync(run(seed, new Set(), 100), `seed ${seed}`);
});
