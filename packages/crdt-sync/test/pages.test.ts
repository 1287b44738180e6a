// What pages, servers and a browser's storage guarantee to each other.
import { createDocument, createRichText, createText, encodeVersion, schema } from "@coterie/crdt";
import test from "ava";
import { pageMessages, serverMessages } from "../src/wire/messages.ts";
import { Inbox, Outbox } from "../src/wire/outbox.ts";
import { Pages, Server, turn } from "./pages.ts";
import "./failures.cases.ts";

const byToken = async (_, user) => (user === "" ? undefined : { mayWrite: true, user });
const kept = { keep: "app" };

/** A server and a function that waits until a page shows a text. */
async function served(world, options = {}, id = "s") {
  return new Server(world, id, options).start();
}

const write = (page, words) => page.do((text) => text.insert(text.length, words));
const shows = (world, page, words) => world.until(() => `${page.content}` === words);
const is = (world, page, name) => world.until(() => page.room.status[name]);

test.serial("a user who may not open a document does not see the previous user's copy", async (t) => {
  using world = new Pages();
  await served(world, {
    authorize: async (_, token) => (token === "Ann" ? { mayWrite: true, user: "" } : undefined),
  });
  const ann = world.open("ann", { ...kept, token: "Ann" });
  write(ann, "salaries");
  t.true(await world.until(() => ann.room.status.isStored && ann.room.status.isKept));
  ann.close();
  const bob = world.open("bob", { ...kept, token: "Bob" });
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
    const ann = world.open("ann", { ...kept, token: "Ann" });
    write(ann, "for all");
    t.true(await is(world, ann, "isStored"));
    await server.stop();
    write(ann, ", for Ann");
    t.true(await is(world, ann, "isKept"));
    ann.close();
    // Offline and without an account, the page cannot tell that this is another user.
    const early = world.open("early", { ...kept, token: "Bob" });
    t.true(await shows(world, early, "for all, for Ann"));
    await server.start();
    t.true(await is(world, early, "error"));
    t.like(early.room.status, { isKept: false, error: { code: "account" } });
    const bob = world.open("bob", { ...kept, token: "Bob" });
    t.true(await shows(world, bob, "for all"));
    t.true(await is(world, bob, "isStored"));
    t.is(await server.read(), "for all");
    const again = world.open("again", { ...kept, token: "Ann" });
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
  t.throws(() => world.open("x", { ...kept, account: "" }), { code: "CRDT_INVALID_ARGUMENT" });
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
  world.browser.databases.set("app", { entries: new Map([[1, entry]]), next: 2, open: new Set() });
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
  "changes on their way to a slow disk belong to a document that is opened in the meantime",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { idleMs: 100 });
    server.syncMs = 5_000;
    await server.do(() => server.documents.use("notes", ({ content }) => content.insert(0, "slow")));
    await world.runFor(1_000);
    const page = world.open("page");
    t.true(await is(world, page, "isStored"));
    write(page, ", but safe");
    t.true(await is(world, page, "isStored"));
    t.is(await server.read(), "slow, but safe");
    await server.stop();
    await server.start();
    t.is(await server.read(), "slow, but safe");
  },
);

/** A page whose messages are written by the test. */
function rawPage(world, server) {
  const heard = [];
  const inbox = new Inbox(1 << 26);
  const socket = {
    bufferedBytes: 0,
    closed: undefined,
    send(bytes) {
      const whole = inbox.receive(bytes.slice());
      if (whole !== undefined) heard.push(serverMessages.decode(whole));
    },
    close: (code) => {
      socket.closed ??= code ?? "closed";
    },
  };
  const connection = server.accept(socket);
  return {
    connection,
    socket,
    /** Sends messages; resolves with the replies. */
    async say(...messages) {
      for (const message of messages) connection.receive(pageMessages.encode(message));
      await world.runFor(20);
      return heard.splice(0);
    },
  };
}

const join = (room, name = `document ${room}`, text = createText({ replica: `page ${room}` })) => ({
  kind: "join",
  room,
  document: name,
  replica: text.replica,
  token: "",
  version: encodeVersion(text.version()),
});
const kinds = (messages) => messages.map(({ kind, code }) => code ?? kind);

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

test.serial("an unused document makes room for another one, and errors free its place", async (t) => {
  using world = new Pages();
  const server = await served(world, { openMax: 2, idleMs: 100 });
  const use = (name, act = () => name) => server.do(() => server.documents.use(name, act));
  for (let round = 0; round < 3; round++) {
    await use("a");
    await t.throwsAsync(
      use("b", () => {
        throw new Error("from the program");
      }),
      { message: "from the program" },
    );
    t.is(await use("c"), "c");
    t.is(server.documents.count, 2);
    await world.runFor(50);
    await use("b");
    await world.runFor(60);
    t.is(server.documents.count, 1, "only c has been idle for long enough");
    await world.runFor(200);
    t.is(server.documents.count, 0);
  }
});

test.serial(
  "documents are saved, the journal is trimmed, and everything is there after a restart",
  async (t) => {
    using world = new Pages();
    const server = await served(world);
    const pages = ["a", "b"].map((name) => world.open(name, { name }));
    for (const page of pages) t.true(await is(world, page, "isConnected"));
    for (let round = 0; round < 12; round++)
      for (const [at, page] of pages.entries()) {
        write(page, `${round} ${"x".repeat(at === 0 ? 10_000 : 10)}`);
        t.true(await is(world, page, "isStored"));
      }
    // Document a was saved once it had 64 KiB of updates, and b never.
    t.true(server.store.unsaved.bytes("a") < 70_000);
    t.true(server.store.unsaved.bytes("b") > 120);
    t.deepEqual([...server.store.unsaved.names].sort(), ["a", "b"]);
    server.kill();
    await server.start();
    for (const [at, name] of ["a", "b"].entries()) t.is(await server.read(name), `${pages[at].content}`);
    write(pages[0], "y".repeat(2_200_000));
    t.true(await is(world, pages[0], "isStored"));
    t.is(server.store.unsaved.bytes("a"), 0, "a long update is saved with the whole document");
    server.kill();
    await server.start();
    t.is((await server.read("a")).length, pages[0].content.length);
    t.true(await is(world, pages[1], "isConnected"));
    for (const page of pages) page.close();
    await world.runFor(20_000);
    t.deepEqual(server.store.unsaved.names, []);
  },
);

test.serial("servers share documents and presences, and forget those of a server that is gone", async (t) => {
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
  t.true(await world.until(() => `${ann.content}` === `${bob.content}` && bob.room.others.states.size === 1));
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
});

const notes = schema.map({ note: schema.text(), tags: schema.orSet() });

test.serial(
  "changes made offline are merged after the server has discarded history repeatedly",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { content: notes, forgetAfter: 10, idleMs: 100 });
    const open = (replica, schema = notes) =>
      world.open(replica, { content: createDocument(schema, { replica }) });
    const insert = (page, words) => page.do(({ root }) => root.note.insert(root.note.length, words));
    const [ann, bob] = [open("ann"), open("bob")];
    insert(ann, "a secret");
    t.true(await world.until(() => bob.content.root.note.length === 8));
    const offline = createDocument(notes, { replica: "offline" });
    offline.apply(bob.content.encode());
    bob.close();
    ann.close();
    await world.runFor(1_000);
    const epochs = [];
    // Each round makes one change more than the previous one.
    for (const [round, changes] of [1, 2, 9, 10, 30].entries()) {
      const page = open(`round ${round}`);
      t.true(await is(world, page, "isConnected"));
      page.do(({ root }) => root.note.remove(0, Math.min(root.note.length, changes - 1)));
      while (page.content.version().seen.get(`round ${round}`) !== changes) insert(page, "x");
      t.true(await is(world, page, "isStored"));
      page.close();
      await world.runFor(1_000);
      t.is(server.documents.count, 0);
      epochs.push(
        await server.do(() => server.documents.use("notes", ({ content }) => content.version().epoch)),
      );
      await world.runFor(1_000);
    }
    t.deepEqual(epochs, [0, 1, 1, 2, 3]);
    offline.root.note.insert(0, "Offline: ");
    offline.root.tags.add("late");
    const back = world.open("offline", { content: offline });
    const eve = open("eve");
    const older = open("older", schema.map({ note: schema.text() }));
    insert(older, "older");
    const isTogether = () =>
      [back, eve, older].every(
        ({ room, content }) => room.status.isStored && `${content.root.note}` === `${eve.content.root.note}`,
      );
    t.true(await world.until(isTogether), `${back.room.status.error}`);
    t.true(`${eve.content.root.note}`.includes("Offline: ") && `${eve.content.root.note}`.includes("older"));
    t.deepEqual(eve.content.value().tags, ["late"]);
    t.false(Buffer.from(eve.content.encode()).includes("secret"));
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

test.serial("a document that could not be read is opened by the next try", async (t) => {
  using world = new Pages();
  const server = await served(world, { idleMs: 100 });
  await server.do(() => server.documents.use("notes", ({ content }) => content.insert(0, "still there")));
  await world.runFor(1_000);
  server.isUnreadable = true;
  await t.throwsAsync(server.read(), { message: "The disk cannot be read." });
  t.is(server.documents.count, 0);
  const page = world.open("page");
  await world.runFor(10_000);
  t.like(page.room.status, { isConnected: false, error: undefined });
  server.isUnreadable = false;
  t.true(await shows(world, page, "still there"));
  t.true(await is(world, page, "isStored"));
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

test.serial("changes made while a document is being saved are saved, too", async (t) => {
  using world = new Pages();
  const server = await served(world, { idleMs: 100 });
  const page = world.open("page");
  t.true(await is(world, page, "isConnected"));
  server.saveMs = 200;
  for (const afterMs of [1, 10, 50, 150]) {
    const name = `after ${afterMs} ms`;
    const one = world.open(name, { name });
    t.true(await is(world, one, "isConnected"));
    write(one, "x".repeat(70_000));
    await world.runFor(1_000);
    write(one, "y".repeat(90_000));
    await world.runFor(afterMs);
    write(one, "and more");
    t.true(await is(world, one, "isStored"));
    await world.runFor(1_000);
    one.close();
    await world.runFor(5_000);
    t.is(server.documents.count, 1);
    t.is(await server.read(name), `${one.content}`);
  }
});

test.serial(
  "updates that wait for others are kept when the document is saved, closed and opened again",
  async (t) => {
    using world = new Pages();
    const server = await served(world, { idleMs: 100 });
    const text = createText({ replica: "page" });
    const updates = ["one", "two", "three"].map((word, at) => {
      text.insert(text.length, word);
      return { kind: "update", room: 0, number: at, update: text.takeUpdate() };
    });
    const early = rawPage(world, server);
    await early.say(join(0, "notes"));
    t.deepEqual(kinds(await early.say(updates[0], updates[2])), ["stored", "stored"]);
    const page = world.open("other");
    write(page, "x".repeat(70_000));
    t.true(await is(world, page, "isStored"));
    page.close();
    early.connection.close();
    await world.runFor(1_000);
    t.is(server.documents.count, 0);
    t.false((await server.read()).includes("three"));
    server.kill();
    await server.start();
    const late = rawPage(world, server);
    await late.say(join(0, "notes"));
    await late.say(updates[1]);
    const words = await server.read();
    t.is(words.length, 70_011);
    for (const word of ["one", "two", "three"]) t.true(words.includes(word));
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

test.serial("a copy is shown although a server of an earlier version cannot say whose it is", async (t) => {
  using world = new Pages();
  const server = await served(world);
  const first = world.open("first", kept);
  write(first, "kept");
  t.true(await world.until(() => first.room.status.isStored && first.room.status.isKept));
  first.kill();
  for (const entry of world.browser.kept) entry.user = "Ann";
  server.answersQueries = false;
  const again = world.open("again", kept);
  t.true(await is(world, again, "isConnected"), `${again.room.status.error}`);
  t.is(`${again.content}`, "kept");
  write(again, "!");
  t.true(await is(world, again, "isStored"));
});

test.serial(
  "a tab of a known user does not show what an unknown user writes in the same browser",
  async (t) => {
    using world = new Pages();
    await served(world, { authorize: byToken });
    const bob = world.open("bob", { ...kept, token: "Bob" });
    t.true(await is(world, bob, "isConnected"));
    world.isOffline = true;
    const ann = world.open("ann", { ...kept, token: "Ann" });
    await world.runFor(10_000);
    write(ann, "secret");
    await world.runFor(1_000);
    t.is(`${bob.content}`, "");
  },
);
