// What servers ask of each other, while peers fail, hang, come and go.
import { createText } from "@coterie/crdt";
import { SnapshotCorruptError } from "@coterie/storage";
import test from "ava";
import { assemble, follow, hold, startServers, upTo } from "../../support/servers.ts";

/** Servers that are each other's peers while they are in `peers`. They copy nothing in the background. */
async function start(nodes, options = {}, network = undefined) {
  const peers = new Set(upTo(nodes, 1).map((number) => `n${number}`));
  const servers = await startServers(
    nodes,
    (host) => assemble(host, { peers: () => [...peers], polls: false, ...options }),
    network,
  );
  const timed = (id, act) => {
    const startMs = servers.world.now;
    return servers.ask(id, act).then(() => servers.world.now - startMs);
  };
  return { ...servers, peers, timed, node: (id) => servers.world.node(id) };
}

const synchronize = (wait) => (node) => node.copier.synchronize(wait);
const local = (name) => (node) => node.documents.visit(name, ({ content }) => String(content));

test("peers: a silent peer delays only the first document, and is waited for again once it has answered", async (t) => {
  const { world, ask, timed } = await start(3);
  for (const name of "abc") await ask("n1", ({ write }) => write(name, name));
  await world.runFor(1_000);
  world.pause("n3");
  const times = [];
  for (const name of ["a", "b", "new"]) times.push(await timed("n1", ({ read }) => read(name)));
  t.true(times[0] > 1_999 && times[1] < 50 && times[2] > 99 && times[2] < 200, times.join());
  world.resume("n3");
  await ask("n3", ({ write }) => write("c", "!"));
  await world.runFor(1_000);
  t.is(await ask("n1", ({ read }) => read("c")), "c!");
});

test("peers: reauthorize waits for each peer, and names those that have not confirmed", async (t) => {
  const asked = [];
  const { world, ask } = await start(3, { reauthorize: async (pages) => void asked.push(pages) });
  const spread = (wait) => ask("n1", ({ copier }) => copier.spreadReauthorization({ user: "ann" }, wait));
  await spread({});
  t.deepEqual(asked, [{ user: "ann" }, { user: "ann" }]);
  world.crash("n3");
  await t.throwsAsync(spread({ timeoutMs: 1_000 }), { name: "TimeoutError", message: /pages of n3 may/ });
  const stop = new AbortController();
  world.at(world.now + 100, () => stop.abort(new Error("aborted")));
  await t.throwsAsync(spread({ signal: stop.signal }), { message: "aborted" });
});

test("peers: synchronize does not succeed without a document, skips an excepted peer, and ends with the server", async (t) => {
  const { world, ask, node } = await start(2);
  for (const name of "abcdef") await ask("n2", ({ write }) => write(name, name));
  const { documents, warnings, timers } = node("n1");
  const { merge } = documents;
  let tries = 0;
  documents.merge = (name, update) =>
    name === "f" && ++tries ? Promise.reject(new Error("full")) : merge.call(documents, name, update);
  await t.throwsAsync(ask("n1", synchronize({ timeoutMs: 2_000 })), { message: /n2 \(.*full/ });
  await t.throwsAsync(ask("n2", synchronize({ timeoutMs: 1_000 })), { name: "TimeoutError" });
  t.deepEqual([documents.catalog.withPrefix(""), warnings.length], [[..."abcde"], 1]);
  await world.runFor(1_000);
  const before = tries;
  await world.runFor(5_000);
  t.is(tries, before, "the call does not go on after its timeout");
  documents.merge = merge;
  const merges = hold(documents, "merge");
  const hangsAtMs = world.now + 1_000;
  await ask("n1", synchronize({ except: () => world.now > hangsAtMs }));
  t.is(merges.length, 1);
  await ask("n1", async ({ copier, close, pause }) => {
    const waiting = follow(copier.synchronize());
    await pause(100);
    await close();
    merges.end();
    await pause(2_000);
    t.deepEqual([waiting.end, timers.size], ["COTERIE_STOPPED", 0]);
  });
});

test("peers: the changes of a restarted peer are copied, although it counts them from the start again", async (t) => {
  const { ask, restart } = await start(2);
  for (const isWiped of [false, true]) {
    for (const _ of upTo(5)) await ask("n2", ({ write }) => write("old", "x"));
    await ask("n1", synchronize());
    await restart("n2", isWiped);
    await ask("n2", ({ write }) => write(`${isWiped}`, "new"));
    await ask("n1", synchronize());
    t.is(await ask("n1", local(`${isWiped}`)), "new");
  }
});

test("peers: a document whose digest cannot be read is still copied, and a deleted one is not", async (t) => {
  const { ask, node, peers } = await start(2);
  peers.delete("n2");
  peers.delete("n1");
  for (const name of "ab") await ask("n2", ({ write }) => write(name, name));
  await ask("n1", ({ documents }) => documents.deletion.delete("a"));
  peers.add("n1").add("n2");
  const { documents } = node("n2");
  const { digestOf } = documents;
  let fails = true;
  documents.digestOf = async (name) => {
    if (name !== "b" || !fails) return digestOf.call(documents, name);
    fails = false;
    throw new Error("failed");
  };
  await ask("n1", synchronize());
  t.deepEqual([await ask("n1", local("b")), fails], ["b", false]);
  for (const id of peers)
    t.deepEqual(node(id).documents.catalog.page({ limit: 9, skipsCompanions: true }).names, ["b"]);
});

test("peers: a server whose pages use a document learns from a peer that it was deleted", async (t) => {
  const { world, ask, node } = await start(2);
  const ann = await ask("n1", ({ page }) => page("ann"));
  await ask("n1", () => ann.write("words"));
  await ask("n2", ({ documents }) => documents.deletion.delete("d"));
  await world.runFor(6_000);
  t.like(ann.messages.at(-1), { code: "deleted" });
  t.deepEqual([node("n1").documents.count, node("n2").documents.count], [0, 0]);
});

test("peers: a page's changes and presence reach a late peer, and its presence here wins over a peer's", async (t) => {
  const { world, ask, node, peers } = await start(2, { idleMs: 1_000 });
  peers.delete("n2");
  const old = await ask("n1", ({ page }) => page("ann"));
  await ask("n1", () => old.say({ kind: "present", state: "old" }));
  peers.add("n2");
  await world.runFor(9_000);
  await ask("n1", () => old.write("a").then(() => node("n1").write("d", "b")));
  await world.runFor(50);
  t.is(await ask("n2", local("d")), "ab", "changes are pushed at once");
  const bob = await ask("n2", ({ page }) => page("bob"));
  const ann = await ask("n2", ({ page }) => page("ann"));
  await ask("n2", () => ann.say({ kind: "present", state: "new" }));
  await world.runFor(6_000);
  world.crash("n1");
  await world.runFor(30_000);
  t.deepEqual(
    bob.messages.filter(({ replica }) => replica === "ann").map(({ state, user }) => `${user} ${state}`),
    ["ann old", "ann new"],
  );
});

test("peers: a repair uses the copies of all peers that answer, and learns of a deletion", async (t) => {
  const { world, ask, node, peers } = await start(4);
  const empty = Uint8Array.from(
    await ask("n1", ({ documents }) => documents.visit("d", ({ source }) => source.version())),
  );
  const copies = (name) => ask("n1", ({ copier }) => copier.copiesOf(name, empty));
  peers.clear();
  for (const id of ["n2", "n3"]) await ask(id, ({ write }) => write("d", id));
  await ask("n3", ({ documents }) => documents.deletion.delete("gone"));
  for (const id of ["n1", "n2", "n3"]) peers.add(id);
  await ask("n1", synchronize());
  const asked = [];
  hold(node("n1").documents, "digestOf", (name) => void asked.push(name));
  await ask("n1", synchronize());
  await ask("n1", synchronize());
  peers.add("n4");
  world.crash("n4");
  world.pause("n3");
  world.at(world.now + 1_000, () => world.resume("n3"));
  const startMs = world.now;
  const [text, found] = [createText({ replica: "r" }), await copies("d")];
  for (const copy of found) text.apply(copy);
  t.deepEqual([found.length, text.length, world.now - startMs < 3_000], [2, 4, true]);
  peers.delete("n4");
  asked.length = 0;
  await ask("n1", synchronize());
  t.true(asked.includes("d"), "all documents are compared again after a repair");
  node("n2").store.read = async () => {
    throw new SnapshotCorruptError("file", 1, 0, "damaged");
  };
  t.is((await copies("d")).length, 1);
  await t.throwsAsync(copies("gone"), { code: "SYNC_DOCUMENT_DELETED" });
});

test("peers: a long document is offered as a stream, which ends after a while or with the server", async (t) => {
  const { world, ask, node } = await start(2);
  const long = upTo(5_000).join();
  for (const name of "ab") await ask("n1", ({ write }) => write(name, long));
  await world.runFor(40_000);
  const { timers } = node("n1");
  const idle = timers.size;
  t.true((await ask("n2", ({ read }) => read("a"))) === long);
  await world.runFor(20_000);
  t.true(timers.size > idle);
  await world.runFor(20_000);
  t.is(timers.size, idle);
  await ask("n2", ({ read }) => read("b"));
  await ask("n1", ({ close }) => close());
  t.is(timers.size, 0);
});

test("peers: a server that is opened again on the same host does not repeat a replica id", async (t) => {
  const { world, ask } = await startServers(2, async (host) => {
    const open = () => assemble(host, { peers: () => ["n1", "n2"] });
    return { open, server: await open() };
  });
  await ask("n1", ({ server }) => server.write("a", "old"));
  await world.runFor(1_000);
  await ask("n2", ({ server }) => server.read("a"));
  const replica = (node) => node.server.documents.use("a", ({ content }) => content.replica);
  const replicas = new Set();
  for (let i = 0; i < 2; i++)
    await ask("n1", async (node) => {
      await node.server.close();
      node.server = await node.open();
      replicas.add(await replica(node));
    });
  t.is(replicas.size, 2);
});

test("peers: a document that is still arriving over a thin link does not look new, unless its peer freezes", async (t) => {
  const { world, ask } = await start(2, {}, { bytesPerMs: 5 });
  const long = upTo(15_000).join();
  for (const name of "ab") await ask("n1", ({ write }) => write(name, long));
  t.is((await ask("n2", ({ read }) => read("a"))).length, long.length);
  world.at(world.now + 1_000, () => world.pause("n1"));
  t.is(await ask("n2", ({ read }) => read("b")), "");
});
