import { depth } from "@coterie/test-support";
import { generateKeys } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { Hello, LinkKind } from "../../src/gen/link.ts";
import { question, readLinkFrame } from "../../src/wire/link-frame.ts";
import { reversedHeader } from "../../src/wire/reversed.ts";
import { newRoutingId } from "../../src/wire/routing-id.ts";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";

const nowhere = addressOf("nowhere");

/** A node that has sent one message to "b". */
async function caller(net, id, options = {}) {
  const node = net.node(id, { advertise: nowhere, ...options });
  node.transport.connect("b", addressOf("b"));
  node.control.send("b", "call");
  await net.calm();
  return node;
}

async function start(ofA = {}, ofB = {}) {
  const net = new HandSockets();
  const b = net.node("b", ofB);
  const hints = [];
  b.transport.onUnreachable((peer) => hints.push(peer));
  return { net, b, hints, a: await caller(net, "a", ofA) };
}

/** "b" has a reversed control link to "a". */
async function reversed(t, ofA = {}, ofB = {}) {
  const world = await start(ofA, ofB);
  world.b.control.send("a", "first");
  await world.net.calm();
  t.deepEqual([world.a.heard.splice(0), world.b.metrics().reversedLinks], [["b first"], 1]);
  return world;
}

for (const place of ["nowhere", "dropping", "stranger", "b"])
  test(`two callers that both advertise "${place}" get their own messages, and are released when they leave`, async (t) => {
    const advertise = addressOf(place);
    const { net, a, b, hints } = await start({ advertise });
    net.dropping.add(addressOf("dropping"));
    const [stranger, c] = [net.node("stranger"), await caller(net, "c", { advertise })];
    for (const to of ["a", "c"]) for (const lane of ["control", "bulk"]) b[lane].send(to, `${lane} ${to}`);
    await net.pass(place === "dropping" ? 500 : 0);
    for (const node of [a, c]) {
      t.deepEqual(node.heard.sort(), [`b bulk ${node.id}`, `b control ${node.id}`]);
      t.deepEqual(
        node.wires().map(({ lane }) => lane),
        ["control", "bulk"],
      );
    }
    await net.pass(120_000);
    t.like(b.metrics(), { reversedLinks: 4, reconnects: 0 });
    t.is(b.wires().length, 2 * (2 + 5), "one dial for each lane, and ever rarer checks");
    t.deepEqual([hints, stranger.heard], [[], []]);
    await Promise.all([a.close(), c.close()]);
    await net.pass(15_000);
    t.deepEqual([...new Set(hints)].sort(), place === "dropping" ? [] : ["a", "c"]);
    t.deepEqual([b.metrics().links, b.refused, b.wires().filter(({ isClosed }) => !isClosed)], [0, [], []]);
  });

test("a wrong address is reported once", async (t) => {
  const warnings = [];
  const listener = ({ message }) => message.includes('"mistaken"') && warnings.push(message);
  process.on("warning", listener);
  t.teardown(() => process.off("warning", listener));
  const { net, b } = await start();
  await caller(net, "mistaken", { advertise: b.address });
  b.control.send("mistaken", "answer");
  await net.pass(60_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0], /in-memory\/b: "b" listens there.*advertised address/);
});

test("a reversed link returns to a dialed connection only when its messages have arrived", async (t) => {
  const { net, a, b } = await reversed(t);
  a.wires()[0].hold();
  b.control.send("a", "1");
  b.transport.connect("a", a.address);
  await net.pass(3_000);
  b.control.send("a", "2");
  await net.calm();
  a.wires()[0].isHeld = false;
  await net.calm();
  t.deepEqual(a.heard, ["b 1", "b 2"]);
  t.like(b.metrics(), { reversedLinks: 0, framesInDoubt: 0 });
});

test("a reversed link recovers from a reset, a restart of either node, and an outage after a long rest", async (t) => {
  let { net, a, b, hints } = await reversed(t);
  const reaches = async (after, ms) => {
    b.control.send("a", after);
    await net.pass(ms);
    t.deepEqual(a.heard.splice(0), [`b ${after}`]);
  };
  a.wires()[0].cut();
  await reaches("reset", 500);
  await a.close();
  a = await caller(net, "a");
  await reaches("restart of a", 0);
  t.deepEqual(hints, []);
  await b.close();
  b = net.node("b");
  await net.pass(1_000);
  await reaches("restart of b", 0);
  await net.pass(300_000);
  net.dropping.add(b.address);
  a.wires().at(-1).hold();
  await net.pass(30_000);
  net.dropping.clear();
  await reaches("outage", 15_000);
  await b.close();
  await net.pass(602_000);
  t.is(a.metrics().links, 0);
});

for (const [place, lane, restMs, outageMs] of [
  ["nowhere", "control", 2_000, 12_000],
  ["dropping", "bulk", 2_000, 12_000],
  ["nowhere", "control", 400_000, 3_000],
])
  test(`a caller at "${place}" returns after an outage that begins ${restMs} ms after its one-way message`, async (t) => {
    const net = new HandSockets();
    net.dropping.add(addressOf("dropping"));
    const [a, b] = [net.node("a", { advertise: addressOf(place) }), net.node("b")];
    a.transport.connect("b", b.address);
    a[lane].send("b", "note");
    await net.pass(restMs);
    await b.close();
    await net.pass(outageMs);
    const restarted = net.node("b");
    await net.pass(5_000);
    restarted.control.send("a", "push");
    await net.pass(1_000);
    t.deepEqual(a.heard, ["b push"]);
  });

test("a one-way sender that can be dialed costs its peer one short connection, and gives up when the peer leaves", async (t) => {
  const { net, a, b } = await start({ advertise: undefined });
  await net.pass(5_000);
  t.deepEqual([b.wires().length, b.metrics().links], [1, 0]);
  await b.close();
  await net.pass(12_000);
  t.is(a.metrics().links, 0);
});

test("the end of a restarted peer is reported at once, although its own connection still seems open", async (t) => {
  const { net, a, b, hints } = await start({ advertise: undefined });
  await a.close();
  const restarted = net.node("a");
  b.control.send("a", "dialed first");
  await net.calm();
  restarted.control.send("b", "answer");
  await net.pass(3_000);
  t.deepEqual(hints, []);
  restarted.wires()[0].hold();
  await restarted.close();
  await net.calm();
  t.deepEqual(hints, ["a"]);
});

test("a caller that stops reading gets one window, and the outbox then refuses messages", async (t) => {
  const { net, a, b } = await reversed(t, {}, { outboxBytesMax: 256 * 1024 });
  const [wire] = a.wires();
  wire.hold();
  net.dropping.add(b.address);
  for (let i = 0; i < 60; i++) {
    b.control.send("a", "x".repeat(30_000));
    await net.pass(500);
  }
  t.true(Buffer.concat(wire.back.flat()).length < 64 * 1024);
  t.true(b.metrics().droppedOutboxFull > 40);
});

test("a crowded node can answer late, and only callers that it cannot dial keep their links for that", async (t) => {
  const { net, a, b } = await start();
  const dialable = await caller(net, "dialable", { advertise: undefined });
  for (let i = 0; i < 26; i++) await caller(net, `n${i}`);
  await net.pass(30_000);
  t.deepEqual(
    [a, b, dialable].map((node) => node.metrics().links),
    [1, 0, 0],
  );
  b.control.send("a", "late");
  await net.calm();
  t.deepEqual(a.heard, ["b late"]);
});

test("a peer that has not offered its connection is only dialed", async (t) => {
  const { net, b, hints } = await start();
  const old = net.dial(b.address, newRoutingId());
  const hello = { ...Hello.decode(new Uint8Array()), wire: 3, from: "old", to: "b", address: nowhere };
  t.like(await old.say(question, Hello.encode(hello).finish()), [{ node: "b", reversible: false }]);
  await old.say(question);
  old.hold();
  b.control.send("old", "answer");
  await net.pass(2_000);
  t.deepEqual([old.back, hints[0]], [[], "old"]);
});

test("a connection that has proven a replaced key carries no new link", async (t) => {
  const [ofA, ofB] = [generateKeys(), generateKeys()];
  const peers = new Map([
    ["a", ofA.publicKey],
    ["b", ofB.publicKey],
  ]);
  const { net, a, b } = await start({ security: { ...ofA, peers } }, { security: { ...ofB, peers } });
  peers.set("a", generateKeys().publicKey);
  b.control.send("a", "secret");
  await net.pass(3_000);
  t.deepEqual(a.heard, []);
  peers.set("a", ofA.publicKey);
  await net.pass(3_000);
  t.deepEqual(a.heard, ["b secret"]);
});

test("a reversed connection must come from the node that was dialed", async (t) => {
  const { net, a } = await start();
  const [wire] = a.wires();
  const hello = { ...Hello.decode(new Uint8Array()), wire: 3, from: "c", to: "a" };
  wire.hold();
  wire.user.carried(reversedHeader(1), [question, Hello.encode(hello).finish()]);
  await net.calm();
  t.is(readLinkFrame(wire.out[0][1]).kind, LinkKind.REFUSAL);
  t.is(a.metrics().unproven, 1);
});

test("messages keep their order and arrive at most once while a firewall comes and goes", async (t) => {
  const step = fc.tuple(fc.constantFrom("firewall", "cut", "hold", "free", "wait"), fc.nat(11));
  let returns = 0;
  const property = fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), async (steps) => {
    const { net, a, b } = await start({ advertise: undefined });
    net.dropping.add(a.address);
    let [sent, wasReversed] = [0, false];
    const send = () => {
      sent++;
      a.control.send("b", "call");
      for (const lane of ["control", "bulk"])
        b[lane].send("a", `${lane} ${sent} ${"x".repeat(sent % 3 ? 0 : 40_000)}`);
    };
    const free = () => {
      for (const wire of net.wires) wire.isHeld &&= net.dropping.has(wire.address);
    };
    for (const [what, n] of steps) {
      const open = net.wires.filter(({ isClosed }) => !isClosed);
      if (what === "firewall" && !net.dropping.delete(a.address)) net.dropping.add(a.address);
      if (what === "cut" || what === "hold") open[n % open.length]?.[what]();
      if (what === "free") free();
      send();
      await net.pass(n * 400);
      wasReversed ||= b.metrics().reversedLinks > 0;
    }
    free();
    await net.pass(40_000);
    send();
    await net.pass(20_000);
    if (wasReversed && b.metrics().reversedLinks === 0) returns++;
    for (const lane of ["control", "bulk"]) {
      const numbers = a.heard
        .filter((text) => text.startsWith(`b ${lane}`))
        .map((text) => Number(text.split(" ")[2]));
      if (numbers.at(-1) !== sent || numbers.some((n, i) => n <= numbers[i - 1]))
        throw new Error(`${lane}: ${numbers} of ${sent}`);
    }
  });
  await fc.assert(property, {
    numRuns: depth(10),
    examples: [
      [
        [
          ["wait", 5],
          ["firewall", 0],
        ],
      ],
    ],
  });
  t.true(returns > 0);
});
