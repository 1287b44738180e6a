// The copies that a browser keeps, and who may see them.
import { createText } from "@coterie/crdt";
import test from "ava";
import { byToken, is, kept, served, shows, write } from "../support/page-steps.ts";
import { Pages } from "../support/pages.ts";

test.serial("a user who may not open a document does not see the previous user's copy", async (t) => {
  using world = new Pages();
  await served(world, {
    authorize: async (_, token) => (token === "Ann" ? { mayWrite: true, user: "" } : undefined),
  });
  const ann = world.open("ann", { ...kept, account: "ann", token: "Ann" });
  write(ann, "salaries");
  t.true(await world.until(() => ann.room.status.isStored && ann.room.status.isKept));
  ann.close();
  const bob = world.open("bob", { ...kept, account: "bob", token: "Bob" });
  t.true(await is(world, bob, "error"));
  await world.runFor(60_000);
  t.is(bob.room.status.error.code, "forbidden");
  t.is(`${bob.content}`, "");
});

test.serial(
  "a user's offline changes are neither shown to the next user nor sent in their name",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { authorize: byToken });
    const ann = world.open("ann", { ...kept, account: "ann", token: "Ann" });
    write(ann, "for all");
    t.true(await is(world, ann, "isStored"));
    await server.stop();
    write(ann, ", for Ann");
    t.true(await is(world, ann, "isKept"));
    ann.close();
    const early = world.open("early", { ...kept, account: "bob", token: "Bob" });
    await world.runFor(60_000);
    t.is(`${early.content}`, "");
    await server.start();
    const bob = world.open("bob", { ...kept, account: "bob", token: "Bob" });
    t.true(await shows(world, bob, "for all"));
    t.true(await is(world, bob, "isStored"));
    t.is(await server.read(), "for all");
    const again = world.open("again", { ...kept, account: "ann", token: "Ann" });
    t.true(await shows(world, again, "for all, for Ann"));
    t.true(await shows(world, bob, "for all, for Ann"));
  },
);

test.serial("with an account, a document opens offline at once, for that account only", async (t) => {
  using world = new Pages();
  const ann = world.open("ann", { ...kept, account: "1" });
  write(ann, "Ann's");
  t.true(await is(world, ann, "isKept"));
  const bob = world.open("bob", { ...kept, account: "2" });
  const other = world.open("other", kept);
  const again = world.open("again", { ...kept, account: "1" });
  t.true(await world.until(() => `${again.content}` === "Ann's", 100));
  write(ann, " diary");
  t.true(await shows(world, again, "Ann's diary"));
  t.true(await is(world, bob, "isKept"));
  t.true(await is(world, other, "isKept"));
  t.deepEqual([`${bob.content}`, `${other.content}`], ["", ""]);
  for (const account of ["", undefined, 7, false])
    t.throws(() => world.open("x", { ...kept, account }), { code: "CRDT_INVALID_ARGUMENT" });
});

test.serial("copies from two servers are kept apart in one database", async (t) => {
  using world = new Pages();
  const servers = [await served(world, {}, "work"), await served(world, {}, "home")];
  const pages = ["work", "home"].map((server) => world.open(`at ${server}`, { ...kept, server }));
  for (const page of pages) t.true(await is(world, page, "isConnected"));
  write(pages[0], "salaries");
  write(pages[1], "milk");
  for (const page of pages)
    t.true(await world.until(() => page.room.status.isStored && page.room.status.isKept));
  for (const server of servers) await server.stop();
  const again = ["work", "home"].map((server) => world.open(`again ${server}`, { ...kept, server }));
  t.true(await shows(world, again[0], "salaries"));
  t.true(await shows(world, again[1], "milk"));
  t.deepEqual(
    pages.map(({ content }) => `${content}`),
    ["salaries", "milk"],
  );
});

test.serial("a copy made by an earlier version belongs to the server that first opens it", async (t) => {
  using world = new Pages();
  const [one] = [await served(world, {}, "one"), await served(world, {}, "other")];
  const text = createText({ replica: "old" });
  text.insert(0, "from long ago");
  const entry = { document: "notes", update: text.updateSince(new Map()) };
  world.browser.stores.set("app", { entries: new Map([[1, entry]]), next: 2, open: new Set() });
  await one.stop();
  const found = world.open("found", { ...kept, server: "one" });
  t.true(await shows(world, found, "from long ago"));
  await world.runFor(100);
  t.true(found.room.status.isKept);
  const elsewhere = world.open("elsewhere", { ...kept, server: "other" });
  t.true(await is(world, elsewhere, "isStored"));
  await world.runFor(10_000);
  t.is(`${elsewhere.content}`, "");
});

test.serial("deleteKept deletes all copies of its server, and no tab keeps new ones", async (t) => {
  using world = new Pages();
  await served(world);
  await served(world, {}, "other");
  const elsewhere = world.open("elsewhere", { ...kept, account: "1", server: "other" });
  write(elsewhere, "stays");
  const [page, other] = ["page", "other"].map((replica) => world.open(replica, { ...kept, account: "1" }));
  write(page, "secret");
  t.true(await shows(world, other, "secret"));
  for (const tab of [page, other, elsewhere]) t.true(await is(world, tab, "isKept"));
  await world.settle(page.do(() => page.client.deleteKept()));
  t.true(await world.until(() => !other.room.status.isKept));
  write(other, ", and more");
  t.true(await is(world, other, "isStored"));
  await world.runFor(60_000);
  t.deepEqual(
    world.browser.kept.map(({ server }) => server),
    ["ws://other/"],
  );
  t.deepEqual(
    [page, other, elsewhere].map(({ room }) => room.status.isKept),
    [false, false, true],
  );
  const later = page.do(() => page.client.open("later", createText({ replica: "later" })));
  await world.runFor(1_000);
  t.false(later.status.isKept);
});

test.serial("after a failed write, isKept is false until the whole document is stored", async (t) => {
  using world = new Pages();
  const page = world.open("page", kept);
  write(page, "one ");
  t.true(await is(world, page, "isKept"));
  world.browser.isFull = true;
  write(page, "two ");
  await world.runFor(60_000);
  t.false(page.room.status.isKept);
  write(page, "three");
  world.browser.isFull = false;
  t.true(await is(world, page, "isKept"));
  page.kill();
  t.true(await shows(world, world.open("again", kept), "one two three"));
});

test.serial("each tab stores and sends the changes of other tabs", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const connected = world.open("connected", kept);
  t.true(await is(world, connected, "isStored"));
  world.isOffline = true;
  const page = world.open("page", kept);
  await world.runFor(10_000);
  write(page, "from a tab that is closed");
  t.true(await shows(world, connected, "from a tab that is closed"));
  page.kill();
  t.true(await world.until(() => connected.room.status.isStored && connected.room.status.isKept));
  t.is(await server.read(), "from a tab that is closed");
});

test.serial(
  "many updates are kept as a few, and written again after the browser has deleted them",
  async (t) => {
    using world = new Pages();
    const page = world.open("page", kept);
    const counts = [];
    for (let number = 0; number < 450; number++) {
      write(page, `${number} `);
      await world.runFor(1);
      counts.push(world.browser.kept.length);
    }
    t.true(Math.max(...counts) <= 201);
    t.true(Math.min(...counts.slice(150, 250)) < 10, "combined once there are 200");
    t.true(Math.max(...counts.slice(300)) > 150, "and not again at once");
    t.true(await is(world, page, "isKept"));
    world.browser.clear();
    t.true(await world.until(() => !page.room.status.isKept));
    t.true(await is(world, page, "isKept"));
    page.kill();
    t.true(await shows(world, world.open("again", kept), `${page.content}`));
    world.browser.deleteAll();
    const last = world.open("last", kept);
    await world.runFor(60_000);
    t.is(`${last.content}`, "");
  },
);

test.serial("a copy is written again after the browser has closed its database without a word", async (t) => {
  using world = new Pages();
  const page = world.open("page", kept);
  write(page, "one ");
  t.true(await is(world, page, "isKept"));
  world.browser.closeAll();
  write(page, "two");
  t.true(await world.until(() => page.room.status.isKept, 100));
  page.kill();
  t.true(await shows(world, world.open("again", kept), "one two"));
});

test.serial("a tab of a signed-in user does not show what a guest writes in the same browser", async (t) => {
  using world = new Pages();
  await served(world, { authorize: byToken });
  const bob = world.open("bob", { ...kept, account: "bob", token: "Bob" });
  t.true(await is(world, bob, "isConnected"));
  world.isOffline = true;
  const ann = world.open("ann", { ...kept, token: "Ann" });
  await world.runFor(10_000);
  write(ann, "secret");
  await world.runFor(1_000);
  t.is(`${bob.content}`, "");
});

test.serial("retry opens a room that a damaged update in the copy has closed", async (t) => {
  using world = new Pages();
  await served(world);
  const ann = world.open("ann", { ...kept, account: "1" });
  write(ann, "hello");
  t.true(await world.until(() => ann.room.status.isStored && ann.room.status.isKept));
  ann.close();
  const { update } = world.browser.kept.at(-1);
  update[update.length - 1] ^= 1;
  const again = world.open("again", { ...kept, account: "1" });
  t.true(await is(world, again, "error"));
  again.do(() => again.room.retry());
  t.true(await is(world, again, "isConnected"));
  t.is(`${again.content}`, "hello");
});
