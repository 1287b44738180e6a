import { createDocument } from "@coterie/crdt";
import test from "ava";
import { Handles } from "../../../src/server/documents/handles.ts";
import { assemble, follow, hold, startServers, withServer } from "../../support/servers.ts";
import { checkCosts, content, hit, hits, startNodes } from "./nodes.ts";

const stopped = { name: "StoppedError" };

function withHandle(act, options = {}) {
  return withServer({ content, ...options }, async (node) => {
    const handles = new Handles(node.host, node.documents);
    await act({ ...node, handles, site: await handles.open("site") });
  });
}

test("open: changes and catch-ups cost few bytes with 100 elements", (t) => checkCosts(t, 100));

test("open: a push does not contain a catch-up that came between two changes", async (t) => {
  const { world, ask, open, read, bytesTo } = await startNodes(2);
  const other = createDocument(content, { replica: "other" });
  for (let i = 0; i < 200; i++) other.root.tags.add(`element ${i}`);
  const entry = { name: "site", bytes: other.encode() };
  for (const id of ["n1", "n2"]) await open(id);
  await ask("n2", ({ server }) => server.import(entry));
  const bytes = await bytesTo("n2", async () => {
    await ask("n1", ({ server, site }) =>
      Promise.all([site.change(hit), server.import(entry).then(() => site.change(hit))]),
    );
    await world.runFor(60);
  });
  t.deepEqual([read("n2", hits), read("n1", (root) => root.tags.size)], [2, 200]);
  t.true(bytes < 400, `${bytes} bytes`);
});

test("open: a change waits for the disk, also if it is nested or its callback throws", (t) =>
  withHandle(async ({ site, store, pause }) => {
    const appends = hold(store, "append");
    const calls = [];
    const outer = site.change(() => calls.push(follow(site.change((root) => void hit(root)))));
    const throwing = site.change((root) => {
      hit(root);
      throw new Error("halfway");
    });
    calls.push(follow(outer), follow(throwing));
    await t.throwsAsync(site.change(hit, { timeoutMs: 100 }), { name: "TimeoutError" });
    t.true(calls.every(({ end }) => end === "pending"));
    appends.end();
    await pause(100);
    t.deepEqual([...calls.map(({ end }) => end), site.read(hits)], [undefined, 1, "halfway", 3]);
  }));

test("open: asynchronous callbacks and aborted changes do not run", (t) =>
  withHandle(async ({ site }) => {
    const promise = { message: /not a promise/ };
    await t.throwsAsync(
      site.change(async (root) => hit(root)),
      promise,
    );
    await t.throwsAsync(
      site.change(() => Promise.reject(new Error("late"))),
      promise,
    );
    await t.throwsAsync(site.change(hit, { signal: AbortSignal.abort(new Error("no")) }), { message: "no" });
    t.throws(() => site.read(async (root) => hits(root)), promise);
    t.throws(() => site.onChange(), { message: /must be a function/ });
    t.is(site.read(hits), 0);
  }));

test("open: a failing listener harms neither the change nor other listeners", (t) =>
  withHandle(async ({ site, warnings }) => {
    const seen = [];
    site.onChange(() => JSON.parse("{"));
    site.onChange(async () => JSON.parse("{"));
    site.onChange(() => t.fail())();
    site.onChange(() => seen.push(site.read(hits)));
    await site.change(hit);
    t.deepEqual([seen, warnings.length], [[1], 2]);
  }));

test("open: after a failed write, a handle reopens its document and keeps its listeners", (t) =>
  withHandle(async ({ site, store, pause, documents }) => {
    const seen = [];
    site.onChange(() => seen.push(site.read(hits)));
    const full = () => Promise.reject(new Error("full"));
    store.append = store.read = full;
    await t.throwsAsync(site.change(hit), { message: "full" });
    await t.throwsAsync(
      site.change(() => t.fail()),
      { message: "full" },
    );
    await pause(3_000);
    delete store.append;
    delete store.read;
    await pause(3_000);
    await documents.use("site", (shared) => shared.content.root.hits.add(5));
    await site.change(hit);
    t.deepEqual(seen, [1, 0, 5, 6]);
  }));

test("open: a server with a full disk does not fetch a document without pause", async (t) => {
  const { ask } = await startServers(2, (host) => assemble(host, { content, peers: ["n1", "n2"] }));
  const open = ({ host, documents }) => new Handles(host, documents).open("site", { timeoutMs: 5_000 });
  await ask("n2", ({ store }) => {
    store.append = () => Promise.reject(new Error("full"));
  });
  await ask("n1", async (node) => (await open(node)).change(hit));
  await ask("n2", async (node) => {
    await node.pause(12_000);
    await t.throwsAsync(open(node), { message: "full" });
    t.true(node.warnings.length < 20, `${node.warnings.length} warnings`);
    delete node.store.append;
    t.is((await open(node)).read(hits), 1);
  });
});

test("open: handles are no clients, and history is discarded after the last one is closed", (t) =>
  withHandle(
    async ({ site, handles, documents, store, pause }) => {
      const second = await handles.open("site");
      await site.change(hit);
      await site.close();
      t.throws(() => site.read(hits), stopped);
      await pause(1_000);
      await second.change(hit);
      t.deepEqual([(await documents.describe("site")).clients, await store.historyLengths("site")], [0, []]);
      second[Symbol.dispose]();
      await pause(1_000);
      t.deepEqual([documents.count, await store.historyLengths("site")], [0, [2]]);
    },
    { forgetAfter: 1 },
  ));

test("open: a handle and a page share a text", (t) =>
  withHandle(
    async ({ site, page }) => {
      const ann = await page("ann", "site");
      await site.change((text) => text.insert(0, "a"));
      await ann.write("b");
      t.deepEqual([site.read(String), String(ann.content)], ["ab", "ab"]);
    },
    { content: "text" },
  ));

test("open: a change fails during and after a deletion", (t) =>
  withHandle(async ({ site, handles, documents, pause }) => {
    const deleted = { name: "DocumentDeletedError" };
    const discards = hold(documents, "discard");
    const deleting = documents.deletion.delete("site");
    await pause(500);
    t.is(discards.length, 1);
    await t.throwsAsync(site.change(hit), deleted);
    discards.end();
    await deleting;
    t.throws(() => site.read(hits), deleted);
    await t.throwsAsync(handles.open("site"), deleted);
  }));

test("open: a closing server stores the running change, and refuses the next", async (t) => {
  const { ask, open, read, restart } = await startNodes(1);
  await open("n1");
  await ask("n1", async ({ server, site, timers }) => {
    await Promise.all([site.change(hit), server[Symbol.asyncDispose]()]);
    await t.throwsAsync(site.change(hit), stopped);
    t.is(timers.size, 0);
  });
  await restart("n1");
  await open("n1");
  t.is(read("n1", hits), 1);
});

test("open: an opening that times out leaves no document open", async (t) => {
  const { ask } = await startNodes(1, { peers: ["absent"] });
  await ask("n1", async ({ server, pause }) => {
    await t.throwsAsync(server.open("site", { timeoutMs: 100 }), { name: "TimeoutError" });
    await pause(60_000);
    t.is(server.metrics().documents, 0);
  });
});

test("open: the last change of a closed handle reaches a peer, and then only the polls remain", async (t) => {
  const { world, ask, open, read, bytesTo } = await startNodes(2);
  await ask("n1", async ({ server, pause }) => {
    await using site = await server.open("site");
    await pause(500);
    await site.change(hit);
  });
  await world.runFor(30_000);
  const idle = await startNodes(2);
  await idle.world.runFor(30_000);
  const polls = await idle.bytesTo("n2", () => idle.world.runFor(10_000));
  t.is(await bytesTo("n2", () => world.runFor(10_000)), polls);
  world.crash("n1");
  await open("n2");
  t.is(read("n2", hits), 1);
});

test("open: a change is pushed to a peer that was just found", async (t) => {
  const alive = [];
  const { world, peers, open, change, read } = await startNodes(2, { peers: () => alive });
  for (const id of peers) await open(id);
  alive.push(...peers);
  await change("n1", hit);
  await world.runFor(100);
  t.is(read("n2", hits), 1);
});

for (const [call, winner] of [
  ["change", "later"],
  ["use", "third"],
])
  test(`open: of concurrent writes to a register with ${call}, the ${winner} one wins`, async (t) => {
    const { world, peers, ask, open, change, read } = await startNodes(2);
    const set = (id, color) =>
      call === "use"
        ? ask(id, ({ server }) => server.use("site", ({ root }) => root.color.set(color)))
        : change(id, (root) => root.color.set(color));
    for (const id of peers) await open(id);
    await change("n2", hit);
    const heal = world.partition(["n1"], ["n2"]);
    for (const color of ["first", "second", "third"]) await set("n1", color);
    await world.runFor(5_000);
    await set("n2", "later");
    heal();
    await world.runFor(20_000);
    for (const id of peers)
      t.is(
        read(id, (root) => root.color.value),
        winner,
      );
  });

test("a server fetches the documents that were closed while it was down", async (t) => {
  const { world, ask } = await startNodes(2, { idleMs: 10 });
  world.crash("n2");
  await ask("n1", ({ server }) => server.use("other", ({ root }) => hit(root)));
  await world.runFor(10_000);
  world.start("n2");
  await world.runFor(20_000);
  t.like(await ask("n2", ({ server }) => server.list()), { documents: [{ name: "other" }], total: 1 });
});

test("open: after synchronize, a peer reads the change, even while another peer is down", async (t) => {
  const { world, peers, ask, open, change, read } = await startNodes(3);
  for (const id of peers) await open(id);
  world.crash("n3");
  await change("n1", hit);
  t.is(read("n2", hits), 0);
  await ask("n1", ({ server }) => server.synchronize({ except: (peer) => peer !== "n2" }));
  t.is(read("n2", hits), 1);
});
