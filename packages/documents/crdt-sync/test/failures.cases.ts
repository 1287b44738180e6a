// A failure affects only what has caused it, and the status says so.
import { createDocument, createText, schema } from "@coterie/crdt";
import test from "ava";
import { requestIn } from "../src/client/requests.ts";
import { is, kept, write } from "./support/page-steps.ts";
import { Pages, Server } from "./support/pages.ts";

const hasProblem = (world, page, code) => world.until(() => page.room.status.problem?.code === code);
const never = () => new Promise(() => {});

/** Opens another document on a page's connection. */
function another(page, name, options) {
  const content = createText({ replica: name });
  return {
    content,
    room: page.do(() => page.client.open(name, content, options)),
    do: (act) => page.do(() => act(content)),
  };
}

/** Collects the errors that listeners have thrown. */
function uncaught(t) {
  const [errors, { queueMicrotask }] = [[], globalThis];
  globalThis.queueMicrotask = (task) =>
    queueMicrotask(() => {
      try {
        task();
      } catch ({ message }) {
        errors.push(message);
      }
    });
  t.teardown(() => Object.assign(globalThis, { queueMicrotask }));
  return errors;
}

test.serial("what exceeds a limit closes only its room, with an error that names the limit", async (t) => {
  using world = new Pages();
  const server = await new Server(world, "s", { messageBytesMax: 2_000, roomsMax: 2 }).start();
  const page = world.open("page");
  t.true(await is(world, page, "isConnected"));
  const [socket] = world.sockets;
  const fails = async (other, code, message) => {
    t.true(await is(world, other, "error"));
    t.like(other.room.status, { isConnected: false, isStored: false, error: { code } });
    t.regex(other.room.status.error.message, message);
  };
  for (const length of [3_000, 200_000]) {
    const pasted = another(page, `paste ${length}`);
    t.true(await is(world, pasted, "isStored"));
    write(pasted, "x".repeat(length));
    await fails(pasted, "too-large", /messageBytesMax allows 2000/);
    await fails(another(page, "token", { token: "t".repeat(length) }), "too-large", /token.*allows 2000/);
    await t.throwsAsync(world.settle(requestIn(page.room, "put", new Uint8Array(length))), {
      code: "too-large",
    });
  }
  await fails(
    { room: page.do(() => page.client.open("n".repeat(500), createText({ replica: "n" }))) },
    "invalid",
    /120 bytes/,
  );
  const [second, third] = [another(page, "second"), another(page, "third")];
  await fails(third, "limit", /2 documents.*roomsMax/);
  second.room[Symbol.dispose]();
  third.room.retry();
  t.true(await is(world, third, "isStored"));
  write(page, "still here");
  t.true(await is(world, page, "isStored"));
  t.deepEqual([await server.read(), world.sockets.has(socket)], ["still here", true]);
});

test.serial("a document stored with another root is reported once, and stays intact", async (t) => {
  using world = new Pages();
  const [before, after] = [schema.map({ amount: schema.counter() }), schema.record(schema.text())];
  const open = (replica, kind) => world.open(replica, { content: createDocument(kind, { replica }) });
  const server = await new Server(world, "s", { content: before }).start();
  const first = open("first", before);
  first.do(({ root }) => root.amount.add(2));
  t.true(await is(world, first, "isStored"));
  first.room[Symbol.dispose]();
  await server.stop();
  await server.start({ content: after });
  for (const replica of ["second", "third"]) {
    const page = open(replica, after);
    t.true(await is(world, page, "error"));
    t.is(page.room.status.error.code, "invalid");
    t.regex(page.room.status.error.message, /stored with an incompatible schema/);
  }
  t.is(server.warnings.length, 1);
  t.regex(server.warnings[0], /stored document notes cannot be read/);
  await server.stop();
  await server.start({ content: before });
  const last = open("last", before);
  t.true(await world.until(() => last.content.value().amount === 2));
});

test.serial("a presence state beyond the limit is not shared, and the document goes on", async (t) => {
  using world = new Pages();
  await new Server(world, "s", { presenceBytesMax: 10 }).start();
  const [ann, bob] = [world.open("ann"), world.open("bob")];
  for (let round = 0; round < 2; round++) {
    ann.room.others.set({ a: "12" });
    t.true(await world.until(() => bob.room.others.states.size === 1));
    t.is(ann.room.status.problem, undefined);
    ann.room.others.set({ a: "123" });
    t.regex(ann.room.status.problem.message, /presenceBytesMax allows 10 /);
    t.true(await world.until(() => bob.room.others.states.size === 0));
    t.like(ann.room.status, { isConnected: true, error: undefined });
  }
});

test.serial("a page joins although its token function or authorize hangs or throws at first", async (t) => {
  using world = new Pages();
  const fail = () => Promise.reject(new Error("503"));
  const answers = [never, fail];
  const authorize = (name) =>
    (name === "slow" && answers.shift()?.()) || Promise.resolve({ mayWrite: true, user: "" });
  const server = await new Server(world, "s", { authorize }).start();
  const page = world.open("page");
  const tokens = [never, fail, () => 7];
  const slow = another(page, "slow", { token: () => tokens.shift()?.() ?? "good" });
  t.true(await world.until(() => page.room.status.isConnected, 100));
  for (const code of ["token", "unavailable", undefined]) t.true(await hasProblem(world, slow, code), code);
  t.like(slow.room.status, { isConnected: true, error: undefined });
  t.regex(
    server.warnings.join(),
    /authorize has not answered within 15000 ms.*authorize has thrown Error: 503/,
  );
  const token = () => new Promise((resolve) => setTimeout(() => resolve("late"), 25_000));
  t.true(await is(world, another(page, "late", { token }), "isConnected"));
});

test.serial("listeners that throw end neither the room nor reconnection", async (t) => {
  using world = new Pages();
  const errors = uncaught(t);
  await new Server(world).start();
  const [ann, bob] = [world.open("ann", kept), world.open("bob")];
  const thrower = (message) => () => {
    throw new Error(message);
  };
  ann.content.onChange(thrower("text"));
  ann.room.others.onChange(thrower("presence"));
  bob.room.others.set({});
  write(bob, "one");
  t.true(await world.until(() => ann.room.others.states.size === 1 && ann.content.length === 3));
  world.cut();
  write(bob, " two");
  t.true(await world.until(() => `${ann.content}` === "one two" && ann.room.status.isKept));
  t.deepEqual([...new Set(errors)].sort(), ["presence", "text"]);
  world.isOffline = true;
  const again = world.open("again", kept);
  t.true(await world.until(() => `${again.content}` === "one two"));
});

test.serial("the status follows rights that are reduced, withdrawn and given back", async (t) => {
  using world = new Pages();
  let grant = { mayWrite: true, user: "" };
  const server = await new Server(world, "s", { authorize: async () => grant }).start();
  const page = world.open("page");
  const change = async (next) => {
    grant = next;
    await server.do(() => [...server.connections][0].reauthorize(() => true));
    write(page, "x");
    await world.runFor(50);
  };
  t.true(await is(world, page, "isStored"));
  await change({ mayWrite: false, user: "" });
  t.like(page.room.status, { isConnected: true, mayWrite: false, isStored: false, error: undefined });
  await change({ mayWrite: true, user: "" });
  t.like(page.room.status, { isConnected: true, mayWrite: true, isStored: true });
  await change(undefined);
  t.like(page.room.status, {
    isConnected: false,
    mayWrite: false,
    isStored: false,
    error: { code: "forbidden" },
  });
  grant = { mayWrite: true, user: "" };
  page.room.retry();
  t.true(await is(world, page, "isStored"));
  t.deepEqual([await server.read(), page.room.status.error], ["xxx", undefined]);
});

test.serial("a tab that may only read stays stored while another tab writes", async (t) => {
  using world = new Pages();
  await new Server(world, "s", {
    authorize: async (_, token) => ({ mayWrite: token === "w", user: "" }),
  }).start();
  const [writer, reader] = ["w", "r"].map((token) => world.open(token, { ...kept, token }));
  for (const page of [writer, reader]) t.true(await is(world, page, "isStored"));
  write(writer, "news");
  await world.runFor(100);
  t.deepEqual([`${reader.content}`, reader.room.status.isStored], ["news", true]);
});

test.serial("a long update is not stored just because a later short one is", async (t) => {
  using world = new Pages();
  const server = await new Server(world).start();
  const page = world.open("page");
  t.true(await is(world, page, "isStored"));
  const [socket] = world.sockets;
  socket.bufferedAmount = 1 << 20;
  write(page, "x".repeat(300_000));
  await world.runFor(1);
  write(page, "!");
  await world.runFor(55);
  t.false(page.room.status.isStored);
  // As in a hidden tab, no timer runs in time.
  globalThis.setTimeout = (run, ms) => world.later(Math.max(ms, 60_000), run);
  await world.runFor(20);
  socket.bufferedAmount = 0;
  t.true(await world.until(() => page.room.status.isStored, 100));
  t.is((await server.read()).length, 300_001);
});

test.serial(
  "single copies can be listed and deleted, and a deleted document's copy disappears",
  async (t) => {
    using world = new Pages();
    const server = await new Server(world, "s", {
      authorize: async (_, user) => ({ mayWrite: true, user }),
    }).start();
    const [page, tab] = ["page", "tab"].map((replica) => world.open(replica, { ...kept, token: "Ann" }));
    const [second, third] = [another(page, "second"), another(page, "third")];
    const names = async ({ client }) => (await world.settle(client.listKept())).map(({ name }) => name);
    await world.runFor(100);
    for (const one of [page, second, third]) write(one, "words");
    await world.runFor(100);
    t.deepEqual(await names(page), ["notes", "second", "third"]);
    const bob = world.open("bob", { ...kept, account: "bob", token: "Bob", name: "empty" });
    t.true(await is(world, bob, "isConnected"));
    t.deepEqual(await names(bob), []);
    write(page, "on its way");
    await world.settle(page.client.deleteKept("notes"));
    await world.runFor(100);
    write(tab, "more");
    await world.runFor(60_000);
    t.deepEqual(await names(page), ["second", "third"]);
    t.deepEqual(
      [page, tab, second].map(({ room }) => room.status.isKept),
      [false, false, true],
    );
    t.true(tab.room.status.isStored);
    await server.do(() =>
      server.documents.use("second", (shared) => shared.close(true, "deleted", "Deleted.")),
    );
    await world.runFor(100);
    second.room.retry();
    t.like(second.room.status, {
      isKept: false,
      isStored: false,
      mayWrite: false,
      error: { code: "deleted" },
    });
    t.deepEqual(await names(page), ["third"]);
  },
);

test.serial(
  "all copies are written again after the browser has cleared them, even without a word",
  async (t) => {
    for (const isSilent of [false, true]) {
      using world = new Pages();
      const page = world.open("page", kept);
      const second = another(page, "second");
      // The new database gives the first document the key that the second one had.
      for (const one of [second, page]) {
        write(one, "words");
        await world.runFor(10);
      }
      if (isSilent) world.browser.closeAll();
      world.browser.clear();
      world.online();
      await world.runFor(5_000);
      t.deepEqual(world.browser.kept.map(({ document }) => document).sort(), ["notes", "second"]);
      world.browser.isFull = true;
      write(page, "!");
      t.true(await hasProblem(world, page, "storage"));
      world.browser.isFull = false;
      t.true(await is(world, page, "isKept"));
      t.is(page.room.status.problem, undefined);
    }
  },
);

test.serial(
  "a page that wakes up notices a dead connection, and one that never opens is given up",
  async (t) => {
    using world = new Pages();
    const server = await new Server(world).start();
    const page = world.open("page");
    t.true(await is(world, page, "isConnected"));
    server.process.isKilled = true;
    world.online();
    const { WebSocket } = globalThis;
    globalThis.WebSocket = class {
      close() {}
    };
    t.true(await world.until(() => !page.room.status.isConnected, 10_001));
    await world.runFor(1_000);
    globalThis.WebSocket = WebSocket;
    await server.start();
    t.true(await is(world, page, "isConnected"));
  },
);

test.serial("the status tells an address that accepts no WebSocket from a server that is down", async (t) => {
  using world = new Pages();
  const page = world.open("page");
  for (const [status, code] of [[502], [200, "no-upgrade"], [], [404, "no-upgrade"]]) {
    world.httpStatus = status;
    await world.runFor(100_000);
    t.is(page.room.status.problem?.code, code);
  }
  await new Server(world).start();
  t.true(await is(world, page, "isConnected"));
  t.is(page.room.status.problem, undefined);
});

test.serial("the status shows whether the browser has granted persistent storage", async (t) => {
  using world = new Pages();
  navigator.storage = { persist: async () => true, persisted: async () => false };
  t.teardown(() => delete navigator.storage);
  const pages = [{ ...kept, persist: true }, kept, {}].map((options) => world.open("page", options));
  await world.runFor(10);
  t.deepEqual(
    pages.map(({ room }) => room.status.isPersistent),
    [true, false, undefined],
  );
  // There is no server, so the browser has the only copy of this change.
  await world.runFor(1_000);
  write(pages[1], "offline");
  await world.runFor(10);
  t.true(pages[1].room.status.isPersistent);
});

test.serial(
  "the server pings a page whose timers do not run, and keeps it while the browser answers",
  async (t) => {
    using world = new Pages();
    const server = await new Server(world).start();
    const times = [];
    const ping = () => times.push(world.now) && connection.markAlive();
    const connection = server.accept({ bufferedBytes: 0, send() {}, close: () => t.fail(), ping });
    await world.runFor(600_000);
    t.is(times.length, 30);
  },
);

test.serial("a frozen page is not present, and is back as soon as it resumes", async (t) => {
  using world = new Pages();
  const server = await new Server(world).start();
  const page = world.open("page");
  t.true(await is(world, page, "isConnected"));
  world.dispatch("freeze");
  await world.runFor(60_000);
  t.deepEqual([server.connections.size, page.room.status.isConnected], [0, false]);
  world.dispatch("resume");
  t.true(await world.until(() => page.room.status.isConnected, 20));
});
