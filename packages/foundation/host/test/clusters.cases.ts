import { once } from "node:events";
import { cpSync, readFileSync } from "node:fs";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { fileDisk, openMirroredFile } from "@coterie/storage";
import { temporaryFolder, until } from "@coterie/test-support";
import { createZmqTransport, jsonCodec, type RefusedPeer } from "@coterie/transport";
import test from "ava";
import { adoptFolder, createHost, type Host } from "../src/index.ts";

/** A host with a channel, and the refusals that were reported to it. */
class Node {
  readonly host: Host;
  readonly refused: RefusedPeer[];
  readonly heard: string[] = [];
  readonly #channel;

  constructor(host: Host, refused: RefusedPeer[]) {
    this.host = host;
    this.refused = refused;
    this.#channel = host.transport.open("test", jsonCodec<string>());
    this.#channel.receive((from, text) => this.heard.push(`${from}: ${text}`));
  }

  /** Sends to another host until a message arrives or the connection is refused. Returns which. */
  async reaches(other: Node, id = other.host.id): Promise<boolean> {
    this.host.transport.connect(id, other.host.transport.address);
    const text = `${Math.random()}`;
    const before = this.refused.length;
    for (;;) {
      this.#channel.send(id, text);
      await setTimeout(20);
      if (other.heard.includes(`${this.host.id}: ${text}`)) return true;
      if (this.refused.length > before) return false;
    }
  }

  stop(): Promise<void> {
    return this.host[Symbol.asyncDispose]() as Promise<void>;
  }
}

const ids = ["n1", "n2", "n3"];

async function start(directory: string, id: string, cluster?: string, more = {}): Promise<Node> {
  const refused: RefusedPeer[] = [];
  const host = await createHost({
    id,
    listen: "tcp://127.0.0.1:*",
    directory: join(directory, id),
    ...(cluster !== undefined && { cluster }),
    transport: { onRefused: (peer) => refused.push(peer) },
    ...more,
  });
  return new Node(host, refused);
}

/** Nodes that have all met, and have made a decision together. */
async function startCluster(directory: string, cluster?: string): Promise<[Node, Node, Node]> {
  const nodes = (await Promise.all(ids.map((id) => start(directory, id, cluster)))) as [Node, Node, Node];
  for (const node of nodes) for (const peer of nodes) if (node !== peer) await node.reaches(peer);
  for (const { host } of nodes) host.settle?.(ids);
  return nodes;
}

test("another cluster name is refused unless both sides allow it, and a missing name only on request", async (t) => {
  const options = { listen: "tcp://127.0.0.1:*", transport: { onRefused() {} } };
  const open = (id, more) => createHost({ id, directory: temporaryFolder(t), ...options, ...more });
  await t.throwsAsync(open("a", { sameClusterOnly: "false" }), { name: "HostOptionError" });
  await using strict = await open("a", { sameClusterOnly: true, undecided: true });
  await using usual = await open("b", { undecided: false });
  await using bare = await createZmqTransport({ id: "c", listen: options.listen });
  await using bridge = await open("d", { cluster: "bridge", sameClusterOnly: false });
  await using tolerant = await open("e", { sameClusterOnly: false });
  t.is(await strict.transport.discover(usual.transport.address), "b");
  t.is(await usual.transport.discover(bare.address), "c");
  await t.throwsAsync(strict.transport.discover(bare.address), { message: /c belongs to none/ });
  await t.throwsAsync(usual.transport.discover(bridge.transport.address), {
    message: /b belongs to cluster coterie, but d to cluster bridge.*sameClusterOnly: false/,
  });
  t.true(await new Node(bridge, []).reaches(new Node(tolerant, [])));
});

test("a member that does not know its cluster's name joins it, and then refuses other clusters", (t) =>
  folder(async (directory) => {
    const [a, x] = await Promise.all([start(directory, "a", "shop"), start(directory, "x", "blog")]);
    for (const { host } of [a, x]) await host.beginCluster!();
    const b = await start(directory, "b", undefined, { isNameless: true });
    t.deepEqual([await b.reaches(a), await a.reaches(b), await b.reaches(x)], [true, true, false]);
    await stop([a, b, x]);
  }));

test("a new group waits for the host's peers, also for a copy, but not for discovered or removed nodes", (t) =>
  folder(async (directory) => {
    const [first, original] = await Promise.all([start(directory, "a"), start(directory, "b")]);
    t.true(await first.reaches(original));
    const group = { ids: ["a"], voters: ["a"], hasHistory: () => false };
    await original.host.register!.enter("raft/old", { ...group, hasHistory: () => true });
    await stop([first, original]);
    cpSync(join(directory, "b"), join(directory, "moved/b"), { recursive: true });
    const [a, b] = await Promise.all([start(directory, "a"), start(join(directory, "moved"), "b")]);
    const { transport, register } = a.host;
    transport.connect("b", b.host.transport.address);
    transport.connect("found", original.host.transport.address, { isDiscovered: true });
    transport.connect("retired", original.host.transport.address);
    const [old, fresh] = await Promise.all(
      ["raft/old", "raft/new"].map((name) => register!.enter(name, group)),
    );
    const done: string[] = [];
    old!.askPeers(["a"], () => done.push("old"));
    fresh!.askPeers(["a"], () => done.push("new"));
    await until(() => old!.awaited.objecting.length > 0 && !fresh!.awaited.silent.includes("b"));
    t.deepEqual([old!.awaited.objecting, fresh!.awaited.silent, done], [["b"], ["retired"], []]);
    transport.disconnect("retired");
    await until(() => done.length > 0);
    t.deepEqual(done, ["new"]);
    await stop([a, b]);
  }));

const stop = (nodes: readonly Node[]): Promise<unknown> => Promise.all(nodes.map((node) => node.stop()));

async function folder(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-clusters-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

test.beforeEach((t) => t.timeout(180_000));

test("an address that leads to another cluster, with nodes of the same names, is refused at both ends [slow]", (t) =>
  folder(async (directory) => {
    const one = await startCluster(join(directory, "one"));
    const two = await startCluster(join(directory, "two"));
    t.false(await one[0].reaches(two[1]));
    const [here] = one[0].refused;
    const there = two[1].refused[0];
    t.like(here, { peer: "n2", by: "there" });
    t.like(there, { peer: "n1", by: "here", reason: here!.reason });
    t.regex(here!.reason, /n2 belongs to cluster coterie of n1, n2, n3, and n1 to another/);
    // Only the n1 of its own cluster was heard, with one repeated message.
    t.is(new Set(two[1].heard.filter((text) => text.startsWith("n1"))).size, 1);
    await stop([...one, ...two]);
  }));

test("a node that has moved is heard once the original process is silent, and the other nodes are not disturbed", (t) =>
  folder(async (directory) => {
    const [n1, n2, n3] = await startCluster(directory);
    // Synchronous, because n3 renews its lock when the lock file is copied, which briefly removes a file.
    cpSync(join(directory, "n3"), join(directory, "moved/n3"), { recursive: true });
    const moved = await start(join(directory, "moved"), "n3");
    t.false(await moved.reaches(n1));
    t.regex(moved.refused[0]!.reason, /another process speaks as "n3"/);
    t.true(await n3.reaches(n1));
    await n3.stop();
    await until(() => moved.reaches(n1));
    t.true(await n2.reaches(moved));
    await stop([n1, n2, moved]);
  }));

test("a copy that has run alone dials the peers of a later start, which can then reach it", (t) =>
  folder(async (directory) => {
    const [n1, n2, n3] = await startCluster(directory);
    await n3.stop();
    cpSync(join(directory, "n3"), join(directory, "moved/n3"), { recursive: true });
    await (await start(join(directory, "moved"), "n3")).stop();
    const peers = { n1: n1.host.transport.address };
    const options = { id: "n3", listen: "tcp://127.0.0.1:*", transport: { onRefused() {} } };
    const moved = new Node(
      await createHost({ ...options, directory: join(directory, "moved/n3"), peers }),
      [],
    );
    await until(() => moved.host.founderMarks().join() === n1.host.founderMarks().join());
    t.true(await n1.reaches(moved));
    await stop([n1, n2, moved]);
  }));

test("a copy without peers dials the nodes that dial it, and is then admitted", (t) =>
  folder(async (directory) => {
    const [a, client] = await Promise.all([start(directory, "a"), start(directory, "client")]);
    t.true(await client.reaches(a));
    await a.stop();
    cpSync(join(directory, "a"), join(directory, "moved/a"), { recursive: true });
    const moved = await start(join(directory, "moved"), "a");
    await until(() => client.reaches(moved));
    t.deepEqual(moved.host.founderMarks(), client.host.founderMarks());
    await stop([moved, client]);
  }));

test("a copy of all nodes becomes a cluster of its own, and so does an adopted backup [slow]", (t) =>
  folder(async (directory) => {
    const [original, copy, backup] = ["original", "copy", "backup"].map((name) => join(directory, name));
    await stop(await startCluster(original!));
    await cp(original!, copy!, { recursive: true });
    await cp(original!, backup!, { recursive: true });
    for (const id of ids) await adoptFolder(join(backup!, id), { cluster: "staging", id });
    const one = await startCluster(original!);
    const two = await startCluster(copy!);
    const three = await startCluster(backup!, "staging");
    t.false(await two[0].reaches(one[1]));
    t.false(await one[0].reaches(two[2]));
    t.false(await three[0].reaches(one[1]));
    t.true(await one[0].reaches(one[1]));
    t.false(one[0].host.failed.aborted);
    await stop([...one, ...two, ...three]);
  }));

test("two nodes that each began a cluster alone refuse each other, also after a restart, and admit new nodes", (t) =>
  folder(async (directory) => {
    const [a, first] = await Promise.all([start(directory, "a"), start(directory, "x")]);
    t.deepEqual([await a.host.beginCluster!(), await first.host.beginCluster!()], [true, true]);
    await first.stop();
    const x = await start(directory, "x");
    t.false(await x.reaches(a));
    t.regex(
      x.refused[0]!.reason,
      /a belongs to cluster coterie of a, and x to another, cluster coterie of x/,
    );
    t.true(await x.host.beginCluster!());
    const b = await start(directory, "b");
    t.true(await b.reaches(a));
    t.false(await b.host.beginCluster!());
    t.false(await b.reaches(x));
    t.deepEqual(x.heard, []);
    await stop([a, b, x]);
  }));

test("a node whose disk has gone back stops, and its next start counts as a restore", (t) =>
  folder(async (directory) => {
    const [a, first] = await Promise.all([start(directory, "a"), start(directory, "b")]);
    t.true(await first.reaches(a));
    await first.stop();
    const second = await start(directory, "b");
    t.true(await second.reaches(a));
    await second.stop();
    // A snapshot of the disk takes the stamp back, too.
    const identity = await openMirroredFile(fileDisk(join(directory, "b")), "host/identity", () => {});
    await identity.replace({ ...identity.value, epoch: 1 });

    const back = await start(directory, "b");
    t.false(await back.reaches(a));
    if (!back.host.failed.aborted) await once(back.host.failed, "abort");
    t.deepEqual([back.host.failed.reason.name, a.host.failed.aborted], ["OutdatedFolderError", false]);
    await back.stop();
    const next = await start(directory, "b");
    t.like(next.host, { epoch: 1_003, restoredAt: 1_003 });
    await stop([a, next]);
  }));

test("a cluster that a node begins alone is on its disk when the call ends", (t) =>
  folder(async (directory) => {
    const node = await start(directory, "a");
    t.true(await node.host.beginCluster!());
    t.regex(readFileSync(join(directory, "a/host/identity.mirror"), "utf8"), /"settled":true/);
    await node.stop();
  }));
