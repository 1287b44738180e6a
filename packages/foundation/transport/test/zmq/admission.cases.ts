// Which connections a transport accepts, and what it tells the others.
import { getEventListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { outcomeOf } from "@coterie/test-support";
import { generateKeys } from "@coterie/transport";
import test from "ava";
import { Hello, LinkKind } from "../../src/gen/link.ts";
import { Proofs } from "../../src/security/proof.ts";
import { linkFrame, question } from "../../src/wire/link-frame.ts";
import { createHello } from "../../src/zmq/hello.ts";
import { textFrame } from "../support/frames.ts";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";

const keys = new Map([..."abc"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));
const securityOf = (id, known = peers) => ({ ...keys.get(id), peers: known });
const record = (message) => textFrame("control", message);
const kindsOf = (replies) => replies.map(({ kind }) => kind);

/** The first message of a connection to b. */
function helloOf(from, { security, address = addressOf(from), number = 1 } = {}) {
  const self = { id: from, incarnation: "first", address };
  return createHello(
    self,
    { peer: "b", lane: "control" },
    number,
    { security },
    security && new Proofs(security),
  );
}

test("a Hello counts only with the proof of its own node, for its own bytes and connection", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b", { security: securityOf("b") });
  const good = helloOf("a", { security: securityOf("a") });
  const other = helloOf("a", { security: securityOf("a"), number: 2 });
  const wrong = {
    "no proof": { ...good, hello: good.hello.slice(0, 2) },
    "a short proof": { ...good, hello: good.hello.with(2, good.hello[2].subarray(1)) },
    "the key of another node": helloOf("a", { security: securityOf("c") }),
    "an unknown node": helloOf("d", { security: securityOf("c") }),
    "another connection": { ...good, routingId: other.routingId },
    "other bytes": { ...good, hello: good.hello.with(1, other.hello[1]) },
  };
  for (const [what, { routingId, hello }] of Object.entries(wrong)) {
    const wire = sockets.dial(b.address, routingId);
    const replies = [...(await wire.say(...hello)), ...(await wire.say(record(what)))];
    t.deepEqual(kindsOf(replies), [LinkKind.REFUSAL, LinkKind.REFUSAL], what);
    t.regex(replies[0].reason, /key/, what);
  }
  t.like(b.metrics(), { peers: 0, refusedHere: 6 });
  const wire = sockets.dial(b.address, good.routingId);
  t.deepEqual(kindsOf(await wire.say(...good.hello)), [LinkKind.ANSWER]);
  await wire.say(record("proven"));
  t.deepEqual(b.heard, ["a proven"]);
});

test("a key that is added admits its node, a key that is removed stops new links, and * stands for all others", async (t) => {
  const sockets = new HandSockets();
  const known = new Map([["*", peers.get("c")]]);
  const [a, b] = await sockets.pair({ security: securityOf("a") }, { security: securityOf("b", known) });
  const c = sockets.node("any", { security: securityOf("c") });
  c.transport.connect("b", b.address);
  c.control.send("b", "first");
  await sockets.calm();
  t.deepEqual(b.heard.splice(0), ["any first"]);
  known.set("a", peers.get("a"));
  await sockets.pass(500);
  known.delete("a");
  a.bulk.send("b", "on a new link");
  await sockets.pass(500);
  t.deepEqual(b.heard, ["a first"]);
});

test("a Hello that is damaged, or has an invalid id or address, admits no peer to reply to", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b");
  const say = ({ routingId, hello }) => sockets.dial(b.address, routingId).say(...hello);
  t.deepEqual(await say({ ...helloOf("a"), hello: [Buffer.from(question), Buffer.of(10, 99)] }), []);
  t.deepEqual(kindsOf(await say(helloOf("two words"))), [LinkKind.REFUSAL]);
  t.deepEqual(kindsOf(await say(helloOf("b"))), [LinkKind.REFUSAL]);
  t.deepEqual(kindsOf(await say(helloOf("a", { address: "nonsense" }))), [LinkKind.ANSWER]);
  t.like(b.metrics(), { peers: 0, malformed: 2, fenced: 1 });
});

test("a connection that was replaced or forgotten is told so, and no answer acknowledges its frames", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b");
  const [first, second] = [1, 2].map((number) => helloOf("a", { number }));
  const wires = [first, second].map(({ routingId }) => sockets.dial(b.address, routingId));
  await wires[0].say(...first.hello);
  await wires[1].say(...second.hello);
  for (const message of [question, record("replaced")])
    t.deepEqual(kindsOf(await wires[0].say(message)), [LinkKind.REFUSAL]);
  sockets.clock.pass(60_000);
  await wires[1].say(record("in time"));
  sockets.clock.pass(61_000);
  t.deepEqual(kindsOf(await wires[1].say(record("forgotten"))), [LinkKind.REFUSAL]);
  t.deepEqual(b.heard, ["a in time"]);
});

test("the parts of a message count towards the limit of a frame", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b", { recordBytesMax: 100, frameBytesTarget: 100 });
  await sockets
    .dial(b.address, helloOf("a").routingId)
    .say(record("x"), Buffer.alloc(300), Buffer.alloc(300));
  t.deepEqual([b.heard, b.metrics().oversized], [[], 1]);
});

test("a node that refuses the peer that it has called sends nothing, and both are told", async (t) => {
  const fails = () => {
    throw new Error("cannot be judged");
  };
  for (const judge of [() => "another cluster", fails]) {
    const sockets = new HandSockets();
    const [a, b] = await sockets.pair({ greeting: { say: () => Buffer.of(1), judge } });
    await sockets.pass(1_000);
    t.like(a.metrics(), { recordsSent: 0, outboxRecords: 1 });
    t.like(
      [...a.refused, ...b.refused],
      [
        { peer: "b", by: "here" },
        { peer: "a", by: "there", reason: a.refused[0].reason },
      ],
    );
  }
});

test("a peer that is refused again after it was admitted is reported again, and a long reason is cut", async (t) => {
  const sockets = new HandSockets();
  let reason = "x".repeat(9_000);
  const [a, b] = await sockets.pair(
    {},
    { greeting: { say: () => Buffer.alloc(1_024), judge: () => reason } },
  );
  t.is(a.refused[0].reason.length, 1_000);
  reason = undefined;
  await sockets.pass(500);
  reason = "x".repeat(9_000);
  a.bulk.send("b", "refused");
  await sockets.calm();
  t.deepEqual([b.heard, b.refused.length], [["a first"], 2]);
});

test("a second process waits for as long as the first is alive, however idle, and ten seconds after its power fails", async (t) => {
  const sockets = new HandSockets();
  const [first, b] = await sockets.pair();
  const second = sockets.node("a", { place: "second" });
  second.transport.connect("b", b.address);
  second.control.send("b", "second");
  await sockets.calm();
  t.deepEqual([second.refused, b.refused], [[], []], "the first may have ended a moment ago");
  await sockets.pass(30_000);
  t.deepEqual([b.heard, first.refused.length, second.refused.length, b.refused.length], [[], 1, 1, 1]);
  first.wires()[0].hold();
  await first.close();
  await sockets.pass(8_000);
  t.deepEqual(b.heard, []);
  await sockets.pass(4_500);
  t.deepEqual(b.heard, ["a second"]);
});

test("a process keeps its id while any one of its connections is alive", async (t) => {
  for (const closed of [0, 1]) {
    const sockets = new HandSockets();
    const [a, b] = await sockets.pair();
    a.bulk.send("b", "on both lanes");
    await sockets.calm();
    a.wires()[closed].cut();
    const { routingId, hello } = helloOf("a");
    t.deepEqual(kindsOf(await sockets.dial(b.address, routingId).say(...hello)), [LinkKind.REFUSAL]);
  }
});

test("a process that restarts is admitted at once, without a warning", async (t) => {
  const sockets = new HandSockets();
  const [first, b] = await sockets.pair();
  await first.close();
  const second = sockets.node("a");
  second.transport.connect("b", b.address);
  second.bulk.send("b", "second");
  await sockets.calm();
  t.deepEqual([b.heard, b.refused, second.wires().length], [["a second"], [], 1]);
});

/** Follows a `discover`, which pauses in real time. */
async function discover(sockets, node, address, isOver = ({ is }) => is !== "pending") {
  const stop = new AbortController();
  const outcome = outcomeOf(node.transport.discover(address, { signal: stop.signal, timeoutMs: 120_000 }));
  while (!isOver(outcome) && outcome.is === "pending") {
    await sockets.calm();
    await sleep(1);
  }
  const result = { ...outcome, listeners: getEventListeners(stop.signal, "abort").length };
  stop.abort();
  await sockets.calm();
  return result;
}

test("discover waits for a node that starts later, admits no peer, and closes its connections", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a", { reconnectMs: 1, security: securityOf("a") });
  let b = null;
  const found = await discover(sockets, a, addressOf("b"), () => {
    if (sockets.wires.length > 6) b ??= sockets.node("b", { security: securityOf("b") });
  });
  t.like(found, { value: "b", listeners: 0 });
  t.true(sockets.wires.every(({ isClosed }) => isClosed));
  t.deepEqual([b.metrics().peers, b.refused, a.refused], [0, [], []]);
});

test("discover believes only the id that belongs to the key, and finds its own node whatever the greeting", async (t) => {
  const sockets = new HandSockets();
  const security = securityOf("a", new Map([["b", peers.get("b")]]));
  const a = sockets.node("a", { reconnectMs: 1, security });
  const found = await discover(sockets, a, sockets.node("c").address, () => sockets.wires.length > 3);
  t.is(found.is, "pending");
  const alone = sockets.node("alone", { greeting: { say: () => Buffer.of(), judge: () => "no peers" } });
  t.is((await discover(sockets, alone, alone.address)).value, "alone");
});

test("a peer of 1.x that dials is refused with the upgrade, is reported once, and reaches neither greeting nor receiver", async (t) => {
  for (const security of [undefined, securityOf("b")]) {
    const sockets = new HandSockets();
    const judged = [];
    const greeting = { say: () => Buffer.of(), judge: (peer) => void judged.push(peer) };
    const b = sockets.node("b", { security, greeting });
    const bytes = Hello.encode({
      ...Hello.decode(Buffer.of()),
      refusedFrom: "a",
      to: "b",
      address: addressOf("a"),
    }).finish();
    for (const letter of "xy") {
      const route = `ca#1>b@${addressOf("a")}!${letter.repeat(21)}2`;
      const proofs = security ? new Proofs(securityOf("a")).all(security.publicKey, route, bytes) : [];
      const wire = sockets.dial(b.address, route);
      const replies = [
        ...(await wire.say(question, Buffer.from(bytes), ...proofs)),
        ...(await wire.say(record("x"))),
      ];
      t.deepEqual(kindsOf(replies), [LinkKind.REFUSAL, LinkKind.REFUSAL]);
      t.regex(replies[0].reason, /"a" runs Coterie 1\.x.*From 1\.x/);
    }
    t.deepEqual([b.heard, judged, b.metrics().peers, b.refused.length], [[], [], 0, 1]);
    t.like(b.refused[0], { peer: "a", by: "here", isOutdated: true });
  }
});

test("a peer of 1.x that is dialed or discovered learns no id and gets no record, until it is upgraded", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a", { reconnectMs: 1 });
  const received = [];
  let wire = 2;
  const router = sockets.listen(addressOf("b"), (route, frame, [hello]) => {
    if (!question.equals(frame)) return void received.push("record");
    if (hello) received.push(Hello.decode(hello).refusedFrom);
    router.reply(route, linkFrame({ kind: LinkKind.ANSWER, node: "b", wire }));
  });
  t.is((await discover(sockets, a, addressOf("b"))).error.name, "PeerRefusedError");
  a.transport.connect("b", addressOf("b"));
  a.control.send("b", "first");
  await sockets.pass(3_000);
  t.true(received.length > 2);
  t.deepEqual([new Set(received), a.refused.length], [new Set([""]), 1]);
  t.like(a.refused[0], { peer: "b", by: "here", isOutdated: true });
  wire = 4;
  await sockets.pass(3_000);
  t.true(received.includes("record"));
});

test("discover reports three failed handshakes in a row, with each of its keys", async (t) => {
  for (const [known, fails, reports] of [
    [undefined, () => true, 1],
    [undefined, (number) => number % 3 > 0, 0],
    [securityOf("a"), () => true, 1],
  ]) {
    const sockets = new HandSockets();
    const a = sockets.node("a", { reconnectMs: 1, security: known });
    sockets.listen(addressOf("b"), (route) => {
      const number = sockets.wires.findIndex((wire) => wire.route === route);
      if (fails(number)) sockets.wires[number].user.cutOff();
      sockets.wires[number].cut();
    });
    await discover(sockets, a, addressOf("b"), () => sockets.wires.length > 12);
    t.is(a.refused.length, reports);
  }
});
