import { World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import { bytesCodec } from "@coterie/transport";
import test from "ava";
import {
  type AntiEntropy,
  createAntiEntropy,
  createDocument,
  createText,
  documentSource,
  type SyncSource,
  sequenceSource,
} from "../support/crdt-exact-ids.ts";
import { type Nested, nested } from "../support/document-world.ts";

interface Node {
  readonly document: Nested;
  readonly exchange: AntiEntropy;
}

const ids = ["n1", "n2", "n3", "n4"];
const faulty = { loss: 0.25, duplicate: 0.1, reorder: 0.2 };

function worldOf(seed: number, forget: boolean, network = faulty): World<Node> {
  return new World<Node>({
    seed,
    nodes: ids,
    network,
    start(host) {
      const document = createDocument(nested, { replica: host.id, ...(forget ? { members: ids } : {}) });
      const channel = host.transport.open("documents", bytesCodec);
      const source = documentSource(document, { forget });
      const peers = ids.filter((id) => id !== host.id);
      const exchange = createAntiEntropy(host, { channel, source, peers, intervalMs: 200 });
      document.onChange(({ origin }) => origin === "local" && exchange.changed());
      return { document, exchange };
    },
  });
}

function edit(world: World<Node>, seed: number, at: number): void {
  const id = ids[(seed * 7 + at * 5) % 4]!;
  world.on(id, ({ document }) => {
    const item = document.root.at("kl"[at % 2]!);
    if (at % 5 === 0) document.root.delete("k");
    else if (at % 3 === 0) item.tags.add(`tag ${at % 4}`);
    else if (at % 7 === 0 && item.what.length > 0) item.what.remove(0, 1);
    else item.what.insert(at % (item.what.length + 1), `${at} `);
  });
}

const encodings = (world: World<Node>): string[] =>
  ids.map((id) => Buffer.from(world.node(id)!.document.encode()).toString("base64"));
const alike = (world: World<Node>): boolean => new Set(encodings(world)).size === 1;

for (const forget of [false, true])
  test(`documents converge under loss, duplication, reordering and partitions${forget ? ", while discarding history" : ""}`, async (t) => {
    let forgettings = 0;
    for (let seed = 1; seed <= depth(2); seed++) {
      const world = worldOf(seed, forget);
      for (let at = 0; at < 40; at++) {
        const heal = at % 13 === 4 ? world.partition(["n1", "n2"], ["n3", "n4"]) : undefined;
        edit(world, seed, at);
        await world.runFor(at % 10 === 9 ? 8_000 : 60);
        heal?.();
      }
      t.true(await world.until(() => alike(world), 120_000), `seed ${seed}`);
      t.deepEqual(world.failures, []);
      forgettings += world.node("n1")!.document.version().epoch;
      for (const id of ids) t.is(world.node(id)!.document.pendingBytes, 0);
    }
    if (forget) t.true(forgettings > 3);
  });

test("local changes reach all peers immediately; without changes, only short requests are sent", async (t) => {
  const world = worldOf(1, false, { loss: 0, duplicate: 0, reorder: 0 });
  world.on("n1", ({ document }) => document.root.at("k").what.insert(0, "hello"));
  await world.runFor(50);
  t.true(alike(world));
  await world.runFor(2_000);
  const before = world.node("n1")!.exchange.metrics();
  await world.runFor(10_000);
  const after = world.node("n1")!.exchange.metrics();
  t.is(after.applied, before.applied);
  t.is(after.timeouts, 0);
  t.true(after.sent! - before.sent! < 200);
});

test("a silent peer is asked less often, until it replies again", async (t) => {
  const world = worldOf(3, false, { loss: 0, duplicate: 0, reorder: 0 });
  const heal = world.partition(["n1"], ["n2", "n3", "n4"]);
  world.on("n1", ({ document }) => document.root.at("k").what.insert(0, "alone"));
  await world.runFor(30_000);
  const { timeouts, asked } = world.node("n1")!.exchange.metrics();
  t.true(timeouts! > 0);
  await world.runFor(30_000);
  t.true(world.node("n1")!.exchange.metrics().asked! - asked! < asked!);
  heal();
  t.true(await world.until(() => alike(world), 60_000));
  const before = world.node("n1")!.exchange.metrics().asked!;
  await world.runFor(30_000);
  t.true(world.node("n1")!.exchange.metrics().asked! - before > 80, "as often as at first");
});

/** A pair of sources whose messages the test delivers itself. */
function byHand(
  sources: readonly [SyncSource, SyncSource],
  bounds: { readonly messageBytesMax?: number; readonly partBytes?: number } = {},
) {
  const flying: { readonly to: number; readonly message: Uint8Array }[] = [];
  const receivers: ((from: string, message: Uint8Array) => void)[] = [];
  const wakes: { at: number; fn: () => void }[] = [];
  let now = 0;
  const exchanges = sources.map((source, at) =>
    createAntiEntropy(
      {
        clock: {
          now: () => now,
          wake(due, fn) {
            const wake = { at: due, fn };
            wakes.push(wake);
            return () => wakes.splice(wakes.indexOf(wake), 1);
          },
        },
        random: { float: () => 0.5 },
      },
      {
        channel: {
          send: (_, message) => flying.push({ to: 1 - at, message }) > 0,
          receive: (receiver) => receivers.push(receiver),
        },
        source,
        peers: [String(1 - at)],
        ...bounds,
        onForgotten: () => told.push(at),
      },
    ),
  );
  const told: number[] = [];
  const run = (untilMs: number): void => {
    for (;;) {
      for (const { to, message } of flying.splice(0)) receivers[to]!(String(1 - to), message);
      if (flying.length > 0) continue;
      wakes.sort((a, b) => a.at - b.at);
      if (wakes.length === 0 || wakes[0]!.at > untilMs) break;
      const wake = wakes.shift()!;
      now = wake.at;
      wake.fn();
    }
    now = untilMs;
  };
  return { exchanges, receivers, told, run };
}

test("texts are synchronised too", (t) => {
  const [ann, bob] = [createText({ replica: "ann" }), createText({ replica: "bob" })];
  ann.insert(0, "hello");
  bob.insert(0, "world");
  const { run, exchanges } = byHand([sequenceSource(ann), sequenceSource(bob)]);
  run(5_000);
  t.is(ann.toString(), bob.toString());
  t.is(ann.length, 10);
  for (const exchange of exchanges) exchange[Symbol.dispose]();
});

test("a replica that lacks discarded history is notified", (t) => {
  const members = ["ann", "friend"];
  const [ann, friend] = members.map((replica) => createDocument(nested, { replica, members }));
  ann!.root.at("k").what.insert(0, "x");
  friend!.apply(ann!.takeUpdate()!);
  ann!.observe("friend", friend!.version());
  t.true(ann!.forget());
  const late = createDocument(nested, { replica: "late" });
  const { run, told, exchanges } = byHand([documentSource(ann!), documentSource(late)]);
  run(5_000);
  t.true(told.includes(1));
  t.false(told.includes(0));
  t.true(exchanges[0]!.metrics().forgotten! > 0);
});

test("messages are limited in size; invalid ones are counted and change nothing", (t) => {
  const [ann, bob] = [createDocument(nested, { replica: "ann" }), createDocument(nested, { replica: "bob" })];
  ann.root.at("k").what.insert(0, "x".repeat(1_000));
  const { run, exchanges, receivers } = byHand([documentSource(ann), documentSource(bob)], {
    messageBytesMax: 500,
  });
  run(10_000);
  t.is(bob.root.size, 0);
  t.true(exchanges[0]!.metrics().oversized! > 0);
  t.true(exchanges[0]!.metrics().oversized! < 100, "and it is not tried without end");
  const before = bob.encode();
  for (let kind = 0; kind < 8; kind++)
    for (const body of [[], [1, 2, 3], [0xc7, 1, 0, 0, 0, 0, 0, 0]])
      receivers[1]!("0", Uint8Array.from([0xd0, 0xca, kind, ...body]));
  receivers[1]!("0", new Uint8Array(0));
  receivers[1]!("stranger", Uint8Array.from([0xd0, 0xca, 1]));
  t.deepEqual(bob.encode(), before);
  t.true(exchanges[1]!.metrics().refused! >= 18);
  t.is(exchanges[1]!.metrics().malformed, 1);
});

test("an update longer than a message is sent in parts and requested only once", (t) => {
  const [ann, bob] = [createText({ replica: "ann" }), createText({ replica: "bob" })];
  ann.insert(0, "x".repeat(100_000));
  const { run, exchanges } = byHand([sequenceSource(ann), sequenceSource(bob)], { partBytes: 1_000 });
  run(5_000);
  t.is(bob.length, 100_000);
  const { longSent, partsSent } = exchanges[0]!.metrics();
  t.is(longSent, 1);
  t.true(partsSent! < 110);
});

test("a peer that is removed gets no more parts, and gets everything when it is added again", (t) => {
  const [ann, bob] = [createText({ replica: "ann" }), createText({ replica: "bob" })];
  ann.insert(0, "x".repeat(100_000));
  const { run, exchanges } = byHand([sequenceSource(ann), sequenceSource(bob)], { partBytes: 1_000 });
  exchanges[1]!.peers = [];
  exchanges[0]!.changed();
  run(100);
  const [exchange] = exchanges;
  t.is(exchange!.metrics().sending, 1);
  exchange!.peers = [];
  t.deepEqual([exchange!.metrics().sending, exchange!.peers], [0, []]);
  const { sent, partsSent } = exchange!.metrics();
  ann.insert(0, "y");
  exchange!.changed();
  run(60_000);
  t.like(exchange!.metrics(), { sent, partsSent });
  exchange!.peers = ["1"];
  exchanges[1]!.peers = ["0"];
  run(90_000);
  t.is(bob.length, 100_001);
});

test("a document of 4 MiB reaches all replicas at 10 % message loss, each from a single peer [slow]", async (t) => {
  const long = "0123456789abcdef".repeat((4 << 20) / 16);
  const world = new World<Node>({
    seed: 11,
    nodes: ids.slice(0, 3),
    network: { loss: 0.1, duplicate: 0.02, reorder: 0.05, bytesPerMs: 10_000 },
    start(host) {
      const document = createDocument(nested, { replica: host.id });
      const exchange = createAntiEntropy(host, {
        channel: host.transport.open("documents", bytesCodec, { lane: "bulk" }),
        source: documentSource(document),
        peers: ids.slice(0, 3).filter((id) => id !== host.id),
      });
      if (host.id === "n1") document.root.at("k").what.insert(0, long);
      return { document, exchange };
    },
  });
  const whats = () => ["n2", "n3"].map((id) => world.node(id)?.document.root.at("k").what);
  t.true(await world.until(() => whats().every((what) => what?.length === long.length), 120_000));
  for (const what of whats()) t.true(what?.toString() === long);
  await world.runFor(20_000);
  t.deepEqual(world.failures, []);
  let parts = 0;
  for (const id of ["n1", "n2", "n3"]) {
    const metrics = world.node(id)!.exchange.metrics();
    parts += metrics.partsSent!;
    t.is(metrics.heldBytes, 0);
  }
  // 64 parts for each of the two replicas, plus lost and duplicated ones.
  t.true(parts < 1.7 * 128, `${parts} parts`);
});

test("a long text crosses a link of 0.25 Mbit/s with few repeated parts", async (t) => {
  const start = (host, all) => {
    const text = createText({ replica: host.id });
    if (host.id === "n1")
      text.insert(0, Array.from({ length: 60_000 }, () => host.random.float().toString(36)).join(""));
    const channel = host.transport.open("text", bytesCodec);
    const peers = all.filter((id) => id !== host.id);
    return { text, exchange: createAntiEntropy(host, { channel, source: sequenceSource(text), peers }) };
  };
  const world = new World({ seed: 1, nodes: 2, network: { bytesPerMs: 31 }, start });
  t.true(await world.until(() => world.node("n2")?.text.length > 0, 40_000));
  const { partsSent, partsRepeated } = world.node("n1").exchange.metrics();
  t.true(partsSent > 5 && partsRepeated <= 1, `${partsRepeated} of ${partsSent}`);
});
