// Which connections a transport accepts, and what it tells the others.
import { getEventListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { outcomeOf } from "@coterie/test-support";
import { generateKeys } from "@coterie/transport";
import test from "ava";
import { LinkKind } from "../../src/gen/link.ts";
import { Challenges } from "../../src/legacy/challenges.ts";
import { beginsWithHello, newNonce, parseIdentity, routingIdOf } from "../../src/legacy/routing-id.ts";
import { Proofs } from "../../src/security/proof.ts";
import { linkFrame, question, readLinkFrame } from "../../src/wire/link-frame.ts";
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
  const self = { id: from, epoch: 1, incarnation: "first", address };
  return createHello(
    self,
    { peer: "b", lane: "control" },
    number,
    { security },
    security && new Proofs(security),
  );
}

/** A connection of the first release to b. */
const oldRoute = (from, epoch, nonce = "") => `c${from}#${epoch}>b@${addressOf(from)}${nonce && `!${nonce}`}`;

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
  t.deepEqual(await say({ ...helloOf("a"), hello: [question, Buffer.of(10, 99)] }), []);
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
  await sockets.dial(b.address, oldRoute("a", 1)).say(record("x"), Buffer.alloc(300), Buffer.alloc(300));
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

test("a peer of the first release keeps its id against a process with the same epoch", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b");
  await sockets.dial(b.address, oldRoute("a", 1)).say(record("first"));
  const { routingId, hello } = helloOf("a");
  t.deepEqual(kindsOf(await sockets.dial(b.address, routingId).say(...hello)), [LinkKind.REFUSAL]);
});

test("a challenge for a connection that has ended is not answered", async (t) => {
  const sockets = new HandSockets();
  const [a] = await sockets.pair({ security: securityOf("a") }, { security: securityOf("b") });
  const [ended] = a.wires();
  ended.cut();
  await sockets.pass(1_000);
  const { nonce } = parseIdentity(ended.route);
  const challenge = linkFrame({ kind: LinkKind.CHALLENGE, nonce, token: "t".repeat(22) });
  await sockets.dial(a.address, `cb#1>a@${addressOf("b")}`).say(challenge);
  t.is(a.metrics().strangeChallenges, 1);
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

test("a peer of the first release is judged again each second, because it keeps its connection", async (t) => {
  const sockets = new HandSockets();
  let reason = "not yet";
  const b = sockets.node("b", { greeting: { say: () => Buffer.of(), judge: () => reason } });
  const [late, early] = [2, 1].map((epoch) => sockets.dial(b.address, oldRoute("a", epoch)));
  const says = async (wire, message) => {
    // Such a peer never reads, so a reply would stall its socket.
    for (let i = 0; i < 2; i++) t.deepEqual(await wire.say(record(message)), []);
    sockets.clock.pass(1_000);
  };
  await says(late, "unwelcome");
  reason = undefined;
  await says(late, "welcome");
  await says(early, "an earlier epoch");
  sockets.clock.pass(10_000);
  await says(early, "the other is silent");
  t.deepEqual([b.heard, late.back], [["a welcome", "a the other is silent"], []]);
});

test("with security, a peer of the first release is heard once it has returned a token, which is sent until then", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b", { security: securityOf("b") });
  const challenges = [];
  const router = sockets.listen(addressOf("a"), (route, frame) => {
    if (question.equals(frame)) return router.reply(route, linkFrame({ kind: LinkKind.ANSWER, node: "a" }));
    const message = readLinkFrame(frame);
    if (message.kind === LinkKind.CHALLENGE) challenges.push(message);
  });
  const [wire, other] = ["n", "m"].map((one) => sockets.dial(b.address, oldRoute("a", 1, one.repeat(22))));
  await sockets.dial(b.address, oldRoute("d", 1, "n".repeat(22))).say(linkFrame({ kind: LinkKind.HELLO }));
  t.is(b.metrics().peers, 0, "an unknown node is not called");
  await wire.say(linkFrame({ kind: LinkKind.HELLO }));
  await sockets.pass(2_000);
  t.is(challenges.length, 3);
  const proof = linkFrame({ kind: LinkKind.PROOF, token: challenges[0].token });
  await other.say(proof);
  await wire.say(linkFrame({ kind: LinkKind.PROOF, token: "short" }));
  for (const one of [wire, other]) await one.say(record("unproven"));
  await wire.say(proof);
  await wire.say(record("proven"));
  await sockets.pass(2_000);
  t.deepEqual([b.heard, challenges.length], [["a proven"], 3]);
});

test("a challenge is given up after thirty ticks, and a closed connection proves nothing", (t) => {
  const counters = { unproven: 0, strangeChallenges: 0 };
  const [sent, proven] = [[], []];
  const challenges = new Challenges(counters, (_, frame) => sent.push(readLinkFrame(frame)));
  challenges.hello("without a nonce", {});
  challenges.hello("route", { nonce: "n" });
  for (let i = 0; i < 40; i++) challenges.tick();
  t.deepEqual([sent.length, challenges.check("route", sent[0].token)], [30, false]);
  const stop = challenges.expect("n", { prove: (token) => proven.push(token) });
  challenges.answer({ nonce: "n", token: "open" });
  stop();
  challenges.answer({ nonce: "n", token: "closed" });
  t.deepEqual([proven, counters.strangeChallenges], [["open"], 1]);
});

test("every routing id fits into ZeroMQ's limit, and shows that a Hello follows", (t) => {
  for (const nameLength of [1, 64])
    for (let length = 80; length < 120; length++) {
      const name = "n".repeat(nameLength);
      const identity = { lane: "bulk", from: name, to: name, epoch: 2 ** 50, address: "a".repeat(length) };
      const id = routingIdOf({ ...identity, nonce: newNonce() });
      t.true(id.length <= 255 && beginsWithHello(id));
      if (nameLength === 1) t.is(id.startsWith("b"), length <= 100);
    }
  t.false(beginsWithHello("ca#1>b@ipc:///ends-with-2") || beginsWithHello(oldRoute("a", 1, "A".repeat(22))));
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
