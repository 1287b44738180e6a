import { createDocument, schema as types } from "@coterie/crdt";
import { World } from "@coterie/simulation";
import test from "ava";
import { serveDocuments } from "../../../src/index.ts";
import { chooseServeOptions } from "../../../src/options.ts";
import { Documents } from "../../../src/server/documents/documents.ts";
import { DocumentStore } from "../../../src/server/storage/document-store.ts";
import { startServers } from "../../support/servers.ts";

/** Servers in virtual time. Only those in `cluster.peers` share their documents. */
async function start(options = {}, nodes = 3) {
  const cluster = { peers: ["n1"] };
  const all = { peers: () => cluster.peers, openMax: 20, ...options };
  return Object.assign(cluster, await startServers(nodes, (host) => serveDocuments(host, all)));
}

const write = (name, words) => (server) => server.use(name, (text) => text.insert(text.length, words));
const read = (name) => (server) => server.use(name, String);
const names = async (server) => (await server.list({ limit: 1_000 })).documents.map(({ name }) => name);
const exported = (server) => Array.fromAsync(server.export());

test("a new server has a document when it is opened, once it is a peer", async (t) => {
  const cluster = await start();
  const { ask, world } = cluster;
  const long = Array.from({ length: 20_000 }, (_, i) => i).join();
  await ask("n1", write("short", "hello"));
  await ask("n1", write("long", long));
  await ask("n1", write("secret", "hello"));
  cluster.peers = ["n1", "n2"];
  t.is(await ask("n2", read("short")), "hello");
  t.is(await ask("n2", read("long")), long);
  t.is(await ask("n3", read("secret")), "", "n3 is not a peer");
  world.crash("n1");
  t.is(await ask("n2", read("new")), "");
  t.deepEqual(await ask("n2", names), ["long", "short"]);
  await t.throwsAsync(
    ask("n2", (server) => server.synchronize({ timeoutMs: 1_000 })),
    { name: "TimeoutError", message: /with n1/ },
  );
});

test("all servers can be replaced one by one [slow]", async (t) => {
  const cluster = await start({ idleMs: 1 }, 2);
  const { ask, world, restart } = cluster;
  // More than one page of changes, and more than may be open.
  const all = Array.from({ length: 105 }, (_, i) => `d${100 + i}`);
  for (const name of all) await ask("n1", write(name, name)).then(() => world.runFor(100));
  cluster.peers = ["n1", "n2"];
  await world.runFor(30_000);
  await ask("n1", write("d204", "!"));
  await world.runFor(6_000);
  await restart("n1", true);
  await ask("n1", (server) => server.synchronize());
  // A server that leaves passes on its last changes.
  await ask("n2", write("d100", "?"));
  await ask("n2", (server) => server.synchronize());
  world.crash("n2");
  t.deepEqual(await ask("n1", names), all);
  t.is(await ask("n1", read("d100")), "d100?");
  t.is(await ask("n1", read("d204")), "d204!");
});

test("documents are listed in pages, also after a restart", async (t) => {
  const { ask, world, restart } = await start({}, 1);
  for (const name of ["b/2", "a", "b/1", "c", "b/ä"]) await ask("n1", write(name, name.repeat(50)));
  await world.runFor(11_000);
  await ask("n1", write("b/0", "only in the journal"));
  await world.runFor(1_000);
  const list = (options) => ask("n1", (server) => server.list({ prefix: "b/", limit: 2, ...options }));
  const first = await list();
  t.like(first, { documents: [{ name: "b/0", clients: 0 }, { name: "b/1" }], next: "b/1", total: 6 });
  t.true(first.documents.every(({ bytes }) => bytes > 15));
  await restart("n1");
  const again = await list();
  t.like(again, { documents: [first.documents[0], { name: "b/1" }], next: "b/1", total: 6 });
  t.true(again.documents[1].bytes >= first.documents[1].bytes);
  t.like(await list({ after: first.next }), {
    documents: [{ name: "b/2" }, { name: "b/ä" }],
    next: undefined,
  });
  t.is(await ask("n1", (server) => server.metrics().documents), 0);
  await t.throwsAsync(list({ limit: 1_001 }), { name: "OptionError" });
});

test("a name that ends in half an emoji keeps its document after a restart", async (t) => {
  const { ask, world, restart } = await start({}, 1);
  const name = "plan 😀".slice(0, -1);
  await ask("n1", write(name, "words"));
  await world.runFor(100);
  await restart("n1");
  t.is(await ask("n1", read(name)), "words");
});

test("exported texts and documents can be imported, even twice or without their history", async (t) => {
  const schema = types.map({ likes: types.counter() });
  const content = (name) => (name === "text" ? "text" : schema);
  const { ask, world, restart } = await start({ content, peers: [], forgetAfter: 1 }, 2);
  await ask("n1", write("text", "hello"));
  await ask("n1", (server) => server.use("likes", ({ root }) => root.likes.add(3)));
  await world.runFor(11_000);
  const entries = await ask("n1", exported);
  for (const entry of [...entries, ...entries]) await ask("n2", (server) => server.import(entry));
  await restart("n2");
  t.is(await ask("n2", read("text")), "hello");
  t.is(await ask("n2", (server) => server.use("likes", ({ root }) => root.likes.value)), 3);
  const copy = createDocument(schema, { replica: "r" });
  copy.apply(entries[0].bytes);
  t.is(copy.root.likes.value, 3);
  await t.throwsAsync(ask("n2", (server) => server.import({ name: "bad", bytes: new Uint8Array(9) })));
  await t.throwsAsync(
    ask("n2", (server) => server.import({ ...entries[0], name: "" })),
    { name: "OptionError" },
  );
  t.deepEqual(await ask("n2", names), ["likes", "text"]);
});

test("a server that was away has the newest changes before it shows a document", async (t) => {
  const cluster = await start({}, 2);
  const { ask, world } = cluster;
  cluster.peers = ["n1", "n2"];
  await ask("n1", write("d", "old"));
  t.is(await ask("n2", read("d")), "old");
  await ask("n1", write("d", " new"));
  await world.runFor(1_500);
  t.is(await ask("n2", read("d")), "old new", "the document was still open");
  await world.runFor(20_000);
  await ask("n1", write("d", " newer"));
  t.is(await ask("n2", read("d")), "old new newer", "the document was closed");
});

test("a new server waits for a first answer of its peers before it calls a document empty", async (t) => {
  const cluster = await start({}, 2);
  const { ask, world, restart } = cluster;
  await ask("n1", write("d", "agenda"));
  await world.runFor(1_000);
  cluster.peers = ["n1", "n2"];
  world.crash("n1");
  let found = null;
  world.on("n2", (server) => read("d")(server).then((text) => (found = text)));
  await world.runFor(5_000);
  t.is(found, null);
  await restart("n1");
  await world.until(() => found !== null, 20_000);
  t.is(found, "agenda");
});

test("a deleted document stays deleted: after restarts, on a server that was down, and in backups", async (t) => {
  const cluster = await start();
  const { ask, world, restart } = cluster;
  cluster.peers = ["n1", "n2", "n3"];
  for (const name of ["gone", "kept"]) await ask("n1", write(name, `words of ${name}`));
  await ask("n1", (server) => server.attachments.put("gone", new Uint8Array([1, 2, 3])));
  await world.runFor(20_000);
  await ask("n1", write("gone", " only in the journal"));
  const before = await ask("n1", exported);
  world.crash("n3");
  await ask("n1", (server) => server.delete("gone"));
  t.deepEqual(await ask("n2", names), ["kept"]);
  await restart("n1");
  await t.throwsAsync(ask("n1", read("gone")), { code: "SYNC_DOCUMENT_DELETED" });
  const old = before.find(({ name }) => name === "gone");
  await t.throwsAsync(
    ask("n1", (server) => server.import(old)),
    { code: "SYNC_DOCUMENT_DELETED" },
  );
  await restart("n3");
  await world.runFor(12_000);
  for (const id of cluster.peers) {
    t.like(await ask(id, (server) => server.list()), { documents: [{ name: "kept" }], total: 1 });
    const entries = await ask(id, exported);
    t.deepEqual(
      entries.map(({ isInternal }) => isInternal),
      [true, undefined],
      "a tombstone and one document",
    );
  }
});

test("a server that missed a deletion learns of it when it opens the document", async (t) => {
  const cluster = await start({}, 2);
  const { ask } = cluster;
  cluster.peers = ["n1", "n2"];
  await ask("n1", write("d", "words"));
  await ask("n2", read("d"));
  await cluster.world.runFor(20_000);
  cluster.peers = [];
  await ask("n1", (server) => server.delete("d"));
  cluster.peers = ["n1", "n2"];
  await t.throwsAsync(ask("n2", read("d")), { code: "SYNC_DOCUMENT_DELETED" });
  t.deepEqual(await ask("n2", names), []);
});

test("a copy has the content and the attachments, and changes on its own", async (t) => {
  const { ask, restart } = await start({}, 1);
  await ask("n1", write("a", "words"));
  const id = await ask("n1", (server) => server.attachments.put("a", new Uint8Array([7])));
  await ask("n1", (server) => server.copy("a", "b"));
  await restart("n1");
  await ask("n1", write("b", "!"));
  t.deepEqual([await ask("n1", read("a")), await ask("n1", read("b"))], ["words", "words!"]);
  await t.throwsAsync(
    ask("n1", (server) => server.copy("a", "b")),
    { message: /b exists/ },
  );
  await t.throwsAsync(
    ask("n1", (server) => server.copy("x", "y")),
    { message: /x does not exist/ },
  );
  await ask("n1", (server) => server.attachments.delete("a", id));
  t.deepEqual(await ask("n1", (server) => server.attachments.list("a")), []);
  t.deepEqual(await ask("n1", (server) => server.attachments.get("b", id)), new Uint8Array([7]));
});

test("a job may use more documents than may be open, in turn or all at once", async (t) => {
  const { ask } = await start({ openMax: 5 }, 1);
  const all = Array.from({ length: 60 }, (_, i) => `d${i}`);
  await ask("n1", async (server) => {
    for (const name of all) await write(name, name)(server);
  });
  t.deepEqual(await ask("n1", (server) => Promise.all(all.map((name) => read(name)(server)))), all);
  t.true((await ask("n1", (server) => server.metrics().documents)) <= 5);
});

test("onChange waits for a pause, is repeated after an error, and is called after a restart", async (t) => {
  const calls = [];
  let isDown = false;
  const onChange = ({ document, content }) => {
    if (isDown) throw new Error("The index is down.");
    calls.push(`${document}: ${content}`);
  };
  const { ask, world, restart } = await start({ onChange, idleMs: 100 }, 1);
  for (let i = 0; i < 15; i++) await ask("n1", write("d", "x")).then(() => world.runFor(900));
  t.deepEqual(calls, [`d: ${"x".repeat(12)}`], "debounceMsMax");
  await world.runFor(3_000);
  t.deepEqual(calls.splice(0).slice(1), [`d: ${"x".repeat(15)}`]);

  isDown = true;
  await ask("n1", write("e", "1"));
  await world.runFor(5_000);
  isDown = false;
  await world.runFor(10_000);
  t.deepEqual(calls.splice(0), ["e: 1"]);

  // The document is saved and closed before the process ends.
  await ask("n1", write("f", "2"));
  await world.runFor(1_000);
  t.deepEqual(calls, []);
  await restart("n1");
  await world.runFor(3_000);
  t.true(calls.includes("f: 2"));
});

test("quiet open documents keep only their bytes, and lose nothing", async (t) => {
  const content = types.map({ title: types.text(), likes: types.counter() });
  const world = new World({
    seed: "packing",
    nodes: 1,
    start: async (host) =>
      new Documents(host, await DocumentStore.open(host, false, 1 << 18), {
        ...chooseServeOptions({ content }),
        idleMs: 1e6,
      }),
  });
  await world.until(() => world.node("n1") !== undefined, 10_000);
  const page = createDocument(content, { unsafeReplicaId: "page" });
  page.root.title.insert(0, "hello");
  page.root.likes.add(1);
  const first = page.takeUpdate();
  const opened = [];
  world.on("n1", async (documents) => {
    for (let i = 0; i < 100; i++)
      await documents.use(`d${i}`, (shared) => {
        opened.push({ shared, before: i === 1 ? shared.source.pin() : shared.content });
        return shared.write({ replica: "page", user: "" }, first);
      });
  });
  await world.runFor(30_000);
  const [{ shared, before }, pinned] = opened;
  t.is(pinned.shared.content, pinned.before, "the server's program has used this one");
  page.root.title.remove(0, 1);
  page.root.likes.add(2);
  const sent = [];
  shared.join({ replica: "other", update: (update) => sent.push(update) }, shared.source.version());
  world.on("n1", () => {
    void shared.write({ replica: "page", user: "" }, page.takeUpdate());
    shared.content.root.title.insert(4, "!");
  });
  await world.runFor(1_000);
  t.not(shared.content, before);
  for (const update of sent) page.apply(update);
  for (const copy of [page, shared.content]) t.deepEqual(copy.value(), { title: "ello!", likes: 3 });
});
