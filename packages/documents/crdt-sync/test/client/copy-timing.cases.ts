// A browser's copy that is slow or cleared, and changes that reach a tab in an unusual way.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { encodeAll, isEmpty } from "../../src/client/local-copy-writer.ts";
import { byToken, is, kept, served, shows, write } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

/** Leaves a copy with "stored, offline" in the browser. The server has only the first word. */
async function leaveCopy(world, options) {
  const page = world.open("first", options);
  write(page, "stored");
  await is(world, page, "isStored");
  world.isOffline = true;
  world.cut();
  write(page, ", offline");
  await is(world, page, "isKept");
  page.close();
  world.isOffline = false;
}

for (const account of [null, "1"])
  test.serial(
    `a copy that is read after the page has joined is shown and sent: account ${account}`,
    async (t) => {
      using world = new Pages();
      const server = await served(world, { authorize: byToken });
      const options = { ...kept, token: "Ann", account };
      await leaveCopy(world, options);
      world.browser.openMs = 10_000;
      const page = world.open("page", options);
      t.true(await world.until(() => page.room.status.isConnected, 4_000));
      t.deepEqual([`${page.content}`, page.room.status.isKept], ["stored", false]);
      t.true(await shows(world, page, "stored, offline"));
      t.false(page.room.status.isStored);
      t.true(await is(world, page, "isStored"));
      t.is(await server.read(), "stored, offline");
    },
  );

test.serial(
  "a copy does not delete other entries of a database that was cleared in the meantime",
  async (t) => {
    using world = new Pages();
    let delayMs = 0;
    const authorize = (...values) =>
      new Promise((resolve) => world.later(delayMs, () => resolve(byToken(...values))));
    await served(world, { authorize });
    const options = { ...kept, token: "Ann" };
    await leaveCopy(world, options);
    delayMs = 2_000;
    const page = world.open("page", options);
    await world.runFor(100);
    world.browser.clear();
    const other = world.open("other", { ...options, name: "other" });
    for (const letter of "abcdef") await world.runFor(0.9).then(() => write(other, letter));
    await world.runFor(20);
    other.kill();
    t.true(await shows(world, page, "stored, offline"));
    t.true(await is(world, page, "isKept"));
    page.kill();
    world.isOffline = true;
    for (const [name, words] of [
      ["notes", "stored, offline"],
      ["other", "abcdef"],
    ])
      t.true(await shows(world, world.open("again", { ...options, name }), words), name);
  },
);

test.serial(
  "a copy has the changes from before the room was opened, and those that the program took",
  async (t) => {
    for (const kind of ["text", "document", "document without its history"]) {
      using world = new Pages();
      const create = (replica) =>
        kind === "text" ? createText({ replica }) : createDocument(schema.text(), { replica });
      const content = create("page");
      const text = content.root ?? content;
      t.true(isEmpty(content));
      text.insert(0, "before");
      if (kind.endsWith("history")) content.forgetForAll();
      content.takeUpdate();
      const page = world.open("page", { ...kept, content });
      const copied = async () => {
        await is(world, page, "isKept");
        const copy = create("copy");
        for (const { update } of world.browser.kept) copy.apply(update);
        return String(copy.root ?? copy);
      };
      t.is(await copied(), "before", kind);
      page.do(() => text.insert(6, " taken") ?? content.takeUpdate());
      t.is(await copied(), "before taken", kind);
      page.close();
      text.insert(0, "late");
      t.false(page.room.status.isKept);
    }
    t.is(encodeAll({ updateSince: () => JSON.parse("") }), undefined);
  },
);

test.serial("a tab stores and sends the updates of a closed tab that had to wait for others", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const page = world.open("page", { ...kept, account: "1" });
  t.true(await is(world, page, "isStored"));
  const tab = new BroadcastChannel(
    `updates ${JSON.stringify(["coterie", '["coterie","app","1"]', "ws://s/", "", "notes"])}`,
  );
  const text = createText({ replica: "tab" });
  const [a, b, c, d] = [..."abcd"].map((letter) => text.insert(text.length, letter) ?? text.takeUpdate());
  for (const [order, words] of [
    [[b, d, a], "ab"],
    [[c], "abcd"],
  ]) {
    for (const update of order) tab.postMessage(update);
    t.true(await shows(world, page, words));
    t.true(await world.until(() => page.room.status.isStored && page.room.status.isKept));
    const copy = createText({ replica: "copy" });
    for (const { update } of world.browser.kept) copy.apply(update);
    t.deepEqual([await server.read(), String(copy)], [words, words]);
  }
});

test.serial("a server that rejects a page's messages ends all its rooms", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const page = world.open("page");
  const other = page.do(() => page.client.open("other", createText({ replica: "other" })));
  t.true(await world.until(() => other.status.isStored && page.room.status.isStored));
  for (const connection of server.connections) connection.close(1008, "Invalid message.");
  await world.runFor(10_000);
  t.deepEqual([page.room.status.error?.code, other.status.error?.code], ["invalid", "invalid"]);
});

test.serial("a page refuses a server of 1.x, sends it nothing, and goes on after the upgrade", async (t) => {
  for (const [greeting, message] of [
    [Uint8Array.of(20, 100), /Upgrade the server/],
    [Uint8Array.of(21, 100), /Upgrade the server/],
    [Uint8Array.of(22, 99, 100), /Upgrade the page/],
  ]) {
    using world = new Pages();
    const server = await served(world);
    world.greeting = greeting;
    const page = world.open("page", kept);
    write(page, "unsent");
    await world.runFor(5_000);
    const late = page.do(() => page.client.open("late", createText({ replica: "late" })));
    for (const { status } of [page.room, late]) {
      t.like(status, { isConnected: false, error: { name: "RefusedError", code: "upgrade" } });
      t.regex(status.error.message, message);
    }
    t.deepEqual([world.bytes.up, page.room.status.isKept], [0, true]);
    world.greeting = undefined;
    t.true(await is(world, page, "isStored"));
    t.deepEqual(
      [await server.read(), page.room.status.error, late.status.error],
      ["unsent", undefined, undefined],
    );
  }
});
