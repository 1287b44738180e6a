// @ts-nocheck
import { createDocument, schema as types } from "@coterie/crdt";
import { World } from "@coterie/simulation";
import test from "ava";
import { serveDocuments } from "../src/index.ts";

/** Servers in virtual time. Only those in `cluster.peers` share their documents. */
async function start(options = {}, nodes = 3) {
  const cluster = { peers: ["n1"] };
  const world = new World({
    seed: "servers",
    nodes,
    start: (host) => serveDocuments(host, { peers: () => cluster.peers, openMax: 20, ...options }),
  });
  const started = () => world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  await started();
  const ask = async (id, act) => {
    let result = null;
    world.on(id, (node) => {
      const called = (async () => act(node))();
      const end = () => {
        result = { called };
      };
      called.then(end, end);
    });
    if (!(await world.until(() => result !== null, 120_000))) throw new Error("it has not ended");
    return result.called;
  };
  const restart = async (id, isWiped = false) => {
    world.crash(id);
    if (isWiped) world.wipe(id);
    world.start(id);
    await started();
  };
  return Object.assign(cluster, { world, ask, restart });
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

test("with keepAll, all servers can be replaced one by one", async (t) => {
  const cluster = await start({ keepAll: true, idleMs: 1 }, 2);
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
