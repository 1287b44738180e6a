// How long a provider's connection and rooms stay open, in virtual time and without React.
import { createRichText, createText } from "@coterie/crdt";
import { Pages, Server } from "@coterie/crdt-sync/test/pages";
import test from "ava";
import { Session } from "../src/session.ts";

let replicas = 0;
const create = () => createText({ replica: `page ${++replicas}` });
const isOpen = (handle) => handle.room.get() !== undefined;

/** Mounts a provider with one component. */
async function mount(world, options = {}, url = "ws://s/") {
  const session = new Session(url, options);
  const stop = session.start();
  const handle = session.handleOf("notes", create);
  const release = handle.retain();
  await world.runFor(100);
  return { session, handle, release, unmount: () => release() ?? stop() };
}

test.serial("unsent changes keep a connection for a minute, unless the browser has them", async (t) => {
  for (const keep of [undefined, "app"]) {
    using world = new Pages();
    const { session, handle, unmount } = await mount(world, { keep, account: null });
    handle.content.insert(0, "offline");
    unmount();
    await world.runFor(59_999);
    t.is(isOpen(handle), keep === undefined);
    await world.runFor(2);
    t.deepEqual([isOpen(handle), session.client.get(), world.left.timers], [false, undefined, 0]);
  }
});

test.serial("a provider that is mounted again keeps its connection, and may reconnect again", async (t) => {
  using world = new Pages();
  const { session, handle, unmount } = await mount(world, { account: "ann" });
  const client = session.client.get();
  handle.content.insert(0, "offline");
  unmount();
  await world.runFor(30_000);
  const stopBob = new Session("ws://s/", { account: "bob" }).start();
  const stop = session.start();
  stopBob();
  await world.runFor(120_000);
  t.deepEqual([session.client.get() === client, session.handleOf("notes", create) === handle], [true, true]);
  stop();
  const server = await new Server(world).start();
  t.true(await world.until(() => !isOpen(handle)));
  t.is(await server.read(), "offline");
});

test.serial(
  "only another account on the same server ends the wait, and not a write that is on its way",
  async (t) => {
    using world = new Pages();
    const { handle, unmount } = await mount(world, { account: "ann" });
    handle.content.insert(0, "words");
    unmount();
    for (const [account, url] of [
      ["ann", "ws://s/"],
      ["bob", "ws://other/"],
    ])
      (await mount(world, { account }, url)).unmount();
    t.true(isOpen(handle));
    const server = await new Server(world).start();
    server.syncMs = 5_000;
    t.true(await world.until(() => handle.status.get().isConnected));
    (await mount(world, { account: "bob" })).unmount();
    t.true(isOpen(handle));
    t.true(await world.until(() => !isOpen(handle), 6_000));
  },
);

test.serial("changes that the server will not accept, and those of others, keep no room open", async (t) => {
  using world = new Pages();
  const authorize = async (_, token) => ({ mayWrite: token !== "reader", user: "" });
  const server = await new Server(world, "s", { authorize, messageBytesMax: 2_000 }).start();
  for (const [token, words] of [
    ["reader", "x"],
    ["", "x".repeat(3_000)],
    ["", ""],
  ]) {
    const { session, handle, release, unmount } = await mount(world, { token });
    if (words === "") {
      world.open("other").do((text) => text.insert(0, "x"));
      t.true(await world.until(() => `${handle.content}` === "x"));
      server.kill();
    } else handle.content.insert(0, words);
    release();
    await world.runFor(100);
    t.deepEqual([isOpen(handle), session.handleOf("notes", create) === handle], [false, false]);
    unmount();
  }
  await world.runFor(100);
});

test.serial("without a local copy, an applied update keeps its room open until it is stored", async (t) => {
  using world = new Pages();
  const { handle, release, unmount } = await mount(world);
  const imported = create();
  imported.insert(0, "imported");
  handle.content.apply(imported.takeUpdate());
  release();
  const server = await new Server(world).start();
  t.true(await world.until(() => !isOpen(handle)));
  t.is(await server.read(), "imported");
  unmount();
  await world.runFor(100);
});

test.serial("a handle that is used again gets its room, its name and its presence back", async (t) => {
  using world = new Pages();
  await new Server(world).start();
  const { session, handle, release, unmount } = await mount(world);
  const other = world.open("other");
  other.room.others.set({ name: "Bob" });
  handle.others.set({ name: "Ann" });
  const seen = () =>
    world.runFor(100).then(() => [handle.states.get().length, other.room.others.states.size]);
  t.deepEqual(await seen(), [1, 1]);
  release();
  t.deepEqual([await seen(), handle.status.get().isConnected], [[0, 0], false]);
  handle.retain();
  t.deepEqual([await seen(), session.handleOf("notes", create) === handle], [[1, 1], true]);
  const rich = session.handleOf("rich", () => createRichText({ replica: "rich" }));
  rich.retain();
  await world.runFor(1);
  t.is(rich.status.get().error.code, "CRDT_INVALID_ARGUMENT");
  unmount();
  await world.runFor(100);
});

test.serial("a document that was denied at first is loaded after a retry", async (t) => {
  using world = new Pages();
  let grant: object | undefined;
  await new Server(world, "s", { authorize: async () => grant }).start();
  const { handle, unmount } = await mount(world);
  await world.runFor(100);
  t.like(handle.status.get(), { isLoaded: false, error: { code: "forbidden" } });
  grant = { mayWrite: true, user: "" };
  handle.room.get().retry();
  t.true(await world.until(() => handle.status.get().isLoaded));
  unmount();
  await world.runFor(100);
});
