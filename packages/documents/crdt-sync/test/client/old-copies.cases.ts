// The database that all clients without an account shared in 1.x.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { byToken, is, kept, served, shows } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

function entry(user, words, document = "notes") {
  const text = createText({ replica: `old ${words}` });
  text.insert(0, words);
  return { document, update: text.takeUpdate(), server: "ws://s/", user };
}

/** Returns the entries of the old database. */
function leave(world, ...all) {
  const entries = new Map(all.map((one, at) => [at + 1, one]));
  world.browser.stores.set("app", { entries, next: all.length + 1, open: new Set() });
  return entries;
}

const as = (user) => ({ ...kept, account: `id of ${user}`, token: user });

test.serial("without sign-in, an old copy opens offline, and moves once it is granted", async (t) => {
  for (const user of [null, undefined]) {
    using world = new Pages();
    const old = leave(world, entry(user, "unsent"));
    const page = world.open("page", kept);
    await world.settle(page.room.loaded, 100);
    t.deepEqual([`${page.content}`, old.size], ["unsent", 1]);
    const server = await served(world);
    t.true(await is(world, page, "isStored"));
    t.deepEqual([await server.read(), old.size], ["unsent", 0]);
    await server.stop();
    t.true(await shows(world, world.open("again", kept), "unsent"));
  }
});

test.serial("a user's old copy opens only once the server has named that user", async (t) => {
  using world = new Pages();
  const old = leave(world, entry("Ann", "diary"));
  const others = [world.open("bob", as("Bob")), world.open("guest", kept)];
  await world.runFor(60_000);
  const server = await served(world, { authorize: byToken });
  await world.runFor(60_000);
  for (const { content, client } of others) {
    t.deepEqual([`${content}`, await world.settle(client.listKept())], ["", []]);
    await world.settle(client.deleteKept());
  }
  t.deepEqual([await server.read(), old.size], ["", 1]);
  const ann = world.open("ann", as("Ann"));
  await world.settle(ann.room.loaded);
  t.is(`${ann.content}`, "diary");
  t.true(await is(world, ann, "isStored"));
  t.deepEqual([await server.read(), old.size], ["diary", 0]);
  await server.stop();
  t.true(await shows(world, world.open("again", as("Ann")), "diary"));
});

test.serial("an old copy from an authorize without names opens only with a grant", async (t) => {
  using world = new Pages();
  const old = leave(world, entry("", "diary"), entry("", "draft", "closed"));
  const authorize = async (name, token) =>
    token && name === "notes" ? { mayWrite: true, user: "" } : undefined;
  const server = await served(world, { authorize });
  const guestSees = async () => {
    const guest = world.open("guest", kept);
    await world.runFor(5_000);
    const seen = [`${guest.content}`, await world.settle(guest.client.listKept())];
    guest.close();
    return seen;
  };
  t.deepEqual(await guestSees(), ["", []]);
  const ann = world.open("ann", as("Ann"));
  t.true(await is(world, ann, "isStored"));
  t.is(await server.read(), "diary");
  await world.settle(ann.client.deleteKept());
  t.deepEqual([old.size, await guestSees()], [0, ["", []]]);
});

test.serial("closed old copies are uploaded, or else listed and deleted with the account's", async (t) => {
  using world = new Pages();
  const old = leave(
    world,
    entry("Ann", "a", "closed"),
    entry("Ann", "b", "denied"),
    entry("Bob", "c", "other"),
  );
  const authorize = async (name, user) => (name === "denied" ? undefined : { mayWrite: true, user });
  const server = await served(world, { authorize });
  const { client } = world.open("ann", as("Ann"));
  await world.runFor(1_000);
  t.deepEqual([await server.read("closed"), await server.read("other")], ["a", ""]);
  t.like(await world.settle(client.listKept()), [
    { name: "closed", hasUnsent: false },
    { name: "denied", hasUnsent: true },
  ]);
  await world.settle(client.deleteKept());
  t.deepEqual([...old.keys()], [3]);
});

test.serial("an old copy's unsent work is merged although history was discarded since", async (t) => {
  using world = new Pages();
  const content = schema.text();
  await served(world, { content, forgetAfter: 1, authorize: byToken });
  const writer = world.open("writer", { token: "Bob", content: createDocument(content, { replica: "w" }) });
  writer.content.root.insert(0, "one");
  await is(world, writer, "isStored");
  writer.close();
  await world.runFor(10_000);
  writer.content.root.insert(3, " two");
  leave(world, { document: "notes", update: writer.content.encode(), server: "ws://s/", user: "Ann" });
  const ann = world.open("ann", { ...as("Ann"), content: createDocument(content, { replica: "ann" }) });
  t.true(await is(world, ann, "isStored"));
  const bob = world.open("bob", { token: "Bob", content: createDocument(content, { replica: "bob" }) });
  await world.settle(bob.room.loaded);
  t.is(bob.content.value(), "one two");
});

test.serial("an old copy stays if the browser cannot store it again", async (t) => {
  using world = new Pages();
  const old = leave(world, entry("Ann", "diary"));
  await served(world, { authorize: byToken });
  world.browser.isFull = true;
  t.true(await is(world, world.open("ann", as("Ann")), "isConnected"));
  t.is(old.size, 1);
});
