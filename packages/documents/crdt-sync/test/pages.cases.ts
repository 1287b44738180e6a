// What pages and servers guarantee to each other.
import { createDocument, createRichText, createText, schema } from "@coterie/crdt";
import test from "ava";
import { Inbox, Outbox } from "../src/wire/outbox.ts";
import { byToken, is, join, kinds, rawPage, served, shows, write } from "./support/page-steps.ts";
import { Pages, turn } from "./support/pages.ts";

test.serial(
  "a page joins once a document can be opened, although its connection was lost in between",
  async (t) => {
    using world = new Pages();
    await served(world, { openMax: 1, idleMs: 100 });
    const first = world.open("first", { name: "other" });
    t.true(await is(world, first, "isConnected"));
    const page = world.open("page");
    await world.runFor(20);
    t.false(page.room.status.isConnected);
    world.cut();
    await world.runFor(3_000);
    first.close();
    t.true(await is(world, page, "isConnected"), `${page.room.status.error}`);
    await world.runFor(60_000);
    t.true(page.room.status.isConnected);
  },
);

test.serial("a page whose token cannot be fetched tries again", async (t) => {
  using world = new Pages();
  await served(world, { authorize: byToken });
  let tries = 0;
  const token = async () => {
    if (tries++ < 3) throw new Error("The network is not up yet.");
    return "Ann";
  };
  const page = world.open("page", { token });
  t.true(await is(world, page, "isConnected"));
  t.is(tries, 4);
  tries = -1_000;
  const other = world.open("other", { token });
  await world.runFor(10_000);
  for (const one of [page, other]) one.close();
  const before = tries;
  await world.runFor(10_000);
  t.is(tries, before);
});

test.serial(
  "names, rooms and presence states are accepted up to their limits, and rejected rooms leave no trace",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { roomsMax: 3, presenceBytesMax: 5 });
    const { say, socket } = rawPage(world, server);
    const longest = "é".repeat(60);
    t.deepEqual(kinds(await say(join(0, longest))), ["present", "joined"]);
    for (const name of ["", `${longest}.`]) t.deepEqual(kinds(await say(join(1, name))), ["invalid"]);
    t.deepEqual(kinds(await say(join(1), join(2))).sort(), ["joined", "joined", "present", "present"]);
    t.deepEqual(kinds(await say(join(3))), ["limit"]);
    const other = rawPage(world, server);
    await other.say(join(0, "document 1", createText({ replica: "other" })));
    t.deepEqual(await say({ kind: "present", room: 1, state: "12345" }), []);
    t.like((await other.say())[0], { kind: "present", room: 0, replica: "page 1", state: "12345" });
    t.deepEqual(kinds(await say({ kind: "present", room: 1, state: "123456" })), []);
    t.like((await other.say())[0], { kind: "present", replica: "page 1", state: "" });
    t.deepEqual(kinds(await say(join(3))), ["limit"], "the room is still open");
    t.deepEqual(await say({ kind: "leave", room: 1 }, { kind: "present", room: 1, state: "1" }), []);
    t.deepEqual(kinds(await say(join(3))), ["present", "joined"]);
    t.deepEqual(kinds(await say({ kind: "leave", room: 3 }, join(4))), ["present", "joined"]);
    t.deepEqual(kinds(await say({ kind: "ping" })), ["pong"]);
    t.is(socket.closed, undefined);
    await say(join(4));
    t.is(socket.closed, 1008);
    t.deepEqual(kinds(await say(join(5))), []);
    for (const connection of [...server.connections]) connection.close();
    await world.runFor(60_000);
    t.deepEqual([server.documents.count, world.left.timers], [0, 0]);
  },
);

test.serial("invalid updates close only their room, and change nothing", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const { say, socket } = rawPage(world, server);
  const text = createText({ replica: "page" });
  await say(join(0, "notes", text), join(1));
  text.insert(0, "fine");
  const update = text.takeUpdate();
  t.like((await say({ kind: "update", room: 0, number: 7, update }))[0], {
    kind: "stored",
    room: 0,
    number: 7,
  });
  const bad = update.with(5, 255);
  t.like((await say({ kind: "update", room: 0, number: 8, update: bad }))[0], {
    code: "invalid",
    isFinal: true,
    room: 0,
  });
  t.deepEqual(await say({ kind: "update", room: 0, number: 9, update }), []);
  t.deepEqual(kinds(await say({ kind: "update", room: 1, number: 1, update })), ["stored"]);
  t.is(await server.read(), "fine");
  t.like((await say({ ...join(0, "notes"), version: update }))[0], { kind: "present" });
  t.is(socket.closed, undefined);
});

test.serial("a silent connection ends after the timeout, and one with pings stays", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const page = world.open("page");
  const silent = rawPage(world, server);
  await silent.say({ kind: "ping" });
  await world.runFor(60_000);
  t.is(silent.socket.closed, undefined);
  await world.runFor(20_000);
  t.is(silent.socket.closed, "closed");
  t.true(page.room.status.isConnected);
  t.is(server.connections.size, 2);
  // The server is gone, but the page's socket does not notice.
  write(page, "x");
  t.true(await is(world, page, "isStored"));
  server.process.isKilled = true;
  await world.runFor(29_000);
  const wasConnected = page.room.status.isConnected;
  await world.runFor(3_000);
  t.deepEqual([wasConnected, page.room.status.isConnected], [true, false]);
});

test.serial(
  "servers share documents and presences, and forget those of a server that is gone [slow]",
  async (t) => {
    using world = new Pages();
    const peers = ["a", "b"];
    const [a, b] = [await served(world, { peers }, "a"), await served(world, { peers }, "b")];
    const [ann, bob] = peers.map((server) => world.open(`at ${server}`, { server }));
    write(ann, "from a");
    t.true(await shows(world, bob, "from a"));
    ann.do(() => ann.room.others.set({ name: "Ann" }));
    t.true(await world.until(() => bob.room.others.states.get("at a")?.name === "Ann"));
    a.isCut = true;
    write(bob, ", and b");
    write(ann, "!");
    await world.runFor(13_000);
    t.is(bob.room.others.states.size, 1);
    await world.runFor(12_000);
    t.is(bob.room.others.states.size, 0);
    a.isCut = false;
    t.true(
      await world.until(() => `${ann.content}` === `${bob.content}` && bob.room.others.states.size === 1),
    );
    t.is(bob.content.length, "from a, and b!".length);
    ann.close();
    t.true(await world.until(() => bob.room.others.states.size === 0));
    t.is(await a.read(), `${bob.content}`);
    bob.close();
    await world.runFor(60_000);
    t.deepEqual(
      [a.documents.count, b.documents.count, world.left.timers],
      [0, 0, 2],
      "only the announcements go on",
    );
    t.is(await a.read(), `${bob.content}`);
  },
);

test.serial(
  "a page with an older schema shows the fields that it knows, also after a restart, and removes no others",
  async (t) => {
    using world = new Pages();
    const { map, record, text, enableWinsFlag, lwwRegister } = schema;
    const older = map({ tasks: record(map({ done: enableWinsFlag(), title: text() })) });
    const newer = map({ tasks: record(map({ done: enableWinsFlag(), due: lwwRegister(), title: text() })) });
    const server = await served(world, { content: newer });
    const open = (replica, type) => world.open(replica, { content: createDocument(type, { replica }) });
    const [desk, phone] = [open("desk", newer), open("phone", older)];
    for (const page of [desk, phone]) t.true(await is(world, page, "isConnected"));
    const add = (key) =>
      desk.do((document) =>
        document.transact(({ tasks }) => {
          const task = tasks.at(key);
          task.title.insert(0, key);
          task.done.enable();
          task.due.set("today");
        }),
      );
    const titleOf = (page, key) => page.content.value().tasks[key]?.title;
    add("one");
    t.true(await world.until(() => titleOf(phone, "one") === "one"));
    phone.do(({ root }) => root.tasks.at("one").title.insert(3, "!"));
    t.true(await world.until(() => titleOf(desk, "one") === "one!"));
    add("two");
    t.true(await is(world, desk, "isStored"));
    await server.stop();
    await server.start();
    const late = open("late", older);
    t.true(await world.until(() => titleOf(late, "two") === "two" && titleOf(phone, "two") === "two"));
    t.deepEqual(late.content.value().tasks, {
      one: { done: true, title: "one!" },
      two: { done: true, title: "two" },
    });
    t.is(desk.content.value().tasks.one.due, "today");
    t.deepEqual(
      [desk, phone, late].map(({ room }) => room.status.error),
      [undefined, undefined, undefined],
    );
  },
);

test.serial(
  "a page's presence disappears when it leaves, returns when it is back, and names the server's user",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { authorize: byToken });
    const ann = world.open("ann", { token: "Ann" });
    const bob = world.open("bob", { token: "Bob" });
    let notified = 0;
    const stop = ann.room.others.onChange(() => notified++);
    const seen = () => ann.room.others.states.get("bob");
    const { set } = bob.room.others;
    bob.do(() => set({ name: "Bob's phone", user: "Ann" }));
    t.true(await world.until(() => seen() !== undefined));
    t.deepEqual(seen(), { name: "Bob's phone", user: "Bob" });
    t.is(ann.room.others.states.size, 1, "not its own");
    world.cut();
    await turn();
    t.true(await world.until(() => seen() === undefined, 10));
    t.true(await world.until(() => seen() !== undefined), "the page sends its state when it is back");
    const late = world.open("late", { token: "Eve" });
    t.true(await world.until(() => late.room.others.states.size === 1));
    server.kill();
    await server.start();
    t.true(await world.until(() => seen() === undefined));
    t.true(await world.until(() => seen() !== undefined));
    stop();
    const before = notified;
    bob.close();
    t.true(await world.until(() => seen() === undefined));
    t.is(notified, before);
    for (const state of ["no JSON", "[1]", "null", "1"]) ann.room.others.update("x", state, "");
    t.is(ann.room.others.states.size, 0);
  },
);

test.serial("changes made before the page lost the right to write do not count as stored", async (t) => {
  using world = new Pages();
  let mayWrite = true;
  const server = await served(world, { authorize: async () => ({ mayWrite, user: "" }) });
  const page = world.open("page");
  write(page, "first");
  t.true(await is(world, page, "isStored"));
  await server.stop();
  await world.runFor(10);
  t.like(page.room.status, { isConnected: false, isStored: true });
  write(page, ", second");
  mayWrite = false;
  await server.start();
  t.true(await is(world, page, "isConnected"));
  t.like(page.room.status, { isStored: false, mayWrite: false });
  write(page, ", third");
  await world.runFor(10_000);
  t.like(page.room.status, { isStored: false, mayWrite: false, isConnected: true, error: undefined });
  t.is(await server.read(), "first");
  await server.stop();
  mayWrite = true;
  await server.start();
  t.true(await is(world, page, "isStored"));
  t.is(await server.read(), "first, second, third");
});

test.serial(
  "pages that cannot work together get an error that says why, and the others continue",
  async (t) => {
    using world = new Pages();
    const rich = schema.richText({ bold: "after" });
    const server = await served(world, { content: (name) => (name === "rich" ? rich : "text") });
    const first = world.open("same");
    t.true(await is(world, first, "isConnected"));
    const second = world.open("same");
    t.true(await is(world, first, "error"));
    t.is(first.room.status.error.code, "replaced");
    write(second, "goes on");
    t.true(await is(world, second, "isStored"));
    const { client } = second;
    t.throws(() => client.open("rich", createRichText({ replica: "x" })), {
      code: "CRDT_INVALID_ARGUMENT",
      message: /createDocument\(schema\.richText/,
    });
    const right = world.open("right", { name: "rich", content: createDocument(rich, { replica: "right" }) });
    right.do(({ root }) => root.insert(0, "hello", { bold: true }));
    t.true(await is(world, right, "isStored"));
    const wrong = world.open("wrong", { name: "plain", content: createDocument(rich, { replica: "wrong" }) });
    t.true(await is(world, wrong, "error"));
    t.is(wrong.room.status.error.code, "invalid");
    t.regex(wrong.room.status.error.message, /option content/);
    await world.runFor(30_000);
    t.deepEqual(
      [second, right].map(({ room }) => room.status.isConnected),
      [true, true],
    );
    t.is(server.documents.count, 2);
  },
);

test.serial("a page reconnects at once when the browser is online again", async (t) => {
  using world = new Pages();
  await served(world);
  const page = world.open("page");
  t.true(await is(world, page, "isConnected"));
  world.isOffline = true;
  world.cut();
  await world.runFor(600_000);
  t.false(page.room.status.isConnected);
  world.online();
  t.true(await world.until(() => page.room.status.isConnected, 20));
  world.online();
  await world.runFor(100);
  t.is(world.sockets.size, 1);
});

test("long messages are sent in parts as the socket drains, and short ones overtake them", (t) => {
  const due = [];
  const received = [];
  const inbox = new Inbox(300_000);
  const socket = {
    bufferedBytes: 0,
    close() {},
    send(bytes) {
      socket.bufferedBytes += bytes.length;
      const message = inbox.receive(bytes.slice());
      if (message !== undefined) received.push(message);
    },
  };
  const outbox = new Outbox(socket, (_, run) => {
    due.push(run);
    return () => due.splice(due.indexOf(run), 1);
  });
  let drained = 0;
  for (let round = 0; round < 3; round++) {
    const lengths = [65_536, 65_537, 300_000, 131_072, 10];
    const messages = lengths.map((length, at) => new Uint8Array(length).fill(at + round));
    for (const message of messages) outbox.send(message);
    outbox.whenDrained(() => drained++);
    t.true(outbox.bytes >= 500_000);
    for (let steps = 0; due.length > 0; steps++) {
      t.true(steps < 20);
      t.is(drained, round);
      t.true(socket.bufferedBytes < 300_000);
      socket.bufferedBytes = 0;
      for (const run of due.splice(0)) run();
    }
    socket.bufferedBytes = 0;
    t.deepEqual([outbox.bytes, drained], [0, round + 1]);
    t.deepEqual(
      received.splice(0).map((message) => [message.length, message[0], message.at(-1)]),
      [0, 4, 1, 2, 3].map((at) => [lengths[at], at + round, at + round]),
    );
  }
  t.throws(() => outbox.send(new Uint8Array(300_001)), { code: "CRDT_CORRUPT_BYTES" });
  outbox.close();
  t.deepEqual([due.length, drained], [0, 3]);
});
