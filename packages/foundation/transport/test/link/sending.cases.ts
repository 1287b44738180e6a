// When the links of a transport send, wait, reconnect and close.
import { setImmediate as turn } from "node:timers/promises";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { LinkKind } from "../../src/gen/link.ts";
import { linkFrame } from "../../src/wire/link-frame.ts";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";

const small = { outboxBytesMax: 4_000, frameBytesTarget: 100 };
const long = (i) => `${i}`.padEnd(190, ".");

/** Sends until the outbox is full, and returns the number of messages. */
function fill(channel) {
  let count = 0;
  while (count < 100 && channel.send("b", long(count))) count++;
  return count;
}

test("the messages of a turn share a frame, and a full frame leaves at once", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair(small);
  const [wire] = a.wires();
  for (let round = 0; round < 2; round++) {
    const { framesSent } = a.metrics();
    wire.carried = [];
    for (const message of ["1", long(2), "3", "4"]) a.control.send("b", message);
    t.deepEqual(wire.carried, ["1", long(2)]);
    await sockets.calm();
    t.deepEqual([b.heard.splice(0).length, a.metrics().framesSent - framesSent], [4, 2]);
  }
  t.is(a.metrics().recordsSent, b.metrics().recordsReceived);
  t.is(a.metrics().bytesSent, b.metrics().bytesReceived);
});

test("a slow peer gets one window, delays no other lane, and gets the rest without any timer", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair(small);
  a.bulk.send("b", "first");
  await sockets.pass(1_000);
  const wire = a.wires().at(-1);
  wire.hold();
  const count = fill(a.bulk);
  const [bulk, control] = [a.bulk, a.control].map((channel) => outcomeOf(channel.drained("b")));
  t.true(a.control.send("b", "vote"));
  await sockets.calm();
  t.deepEqual([count, wire.carried.length - 1, bulk.is, control.is], [20, 10, "pending", "done"]);
  t.like(a.metrics(), { outboxRecords: 10, links: 2, peers: 1 });
  t.is(b.heard.splice(0).at(-1), "a vote");
  wire.isHeld = false;
  await sockets.calm();
  t.deepEqual([b.heard.length, bulk.is], [count, "done"]);
});

test("a broken connection frees the room of its frames, and the queued ones take the next connection", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair(small);
  await sockets.pass(1_000);
  const [wire] = a.wires();
  wire.hold();
  for (let i = 0; i < 15; i++) a.control.send("b", long(i));
  const drained = outcomeOf(a.control.drained("b"));
  await sockets.calm();
  wire.cut();
  await turn();
  t.deepEqual([drained.is, a.metrics().framesInDoubt, a.metrics().outboxBytes], ["done", 10, 5 * 203]);
  await sockets.pass(100);
  t.deepEqual(
    b.heard,
    [10, 11, 12, 13, 14].map((i) => `a ${long(i)}`),
  );
  t.is(a.metrics().reconnects, 1);
});

test("a frame that the socket hands back is sent first on the next connection, or counted if the link is closed", async (t) => {
  for (const isClosed of [false, true]) {
    const sockets = new HandSockets();
    const [a, b] = await sockets.pair(small);
    const [wire] = a.wires();
    wire.sending = true;
    for (const i of [1, 2]) a.control.send("b", long(i));
    const frame = wire.user.next();
    if (isClosed) a.transport.disconnect("b");
    else wire.cut();
    wire.user.returned(frame);
    await sockets.pass(500);
    t.deepEqual(b.heard, isClosed ? [] : [`a ${long(1)}`, `a ${long(2)}`]);
    t.is(a.metrics().droppedLinkClosed, isClosed ? 2 : 0);
  }
});

test("an idle link keeps its connection, and a silent one is replaced although the sender stays busy", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair();
  await sockets.pass(70_000);
  a.control.send("b", "still here");
  await sockets.calm();
  const [wire, ...others] = a.wires();
  t.deepEqual([b.heard.splice(0), others], [["a still here"], []]);
  wire.hold();
  for (let second = 1; second <= 11; second++) {
    t.false(wire.isClosed, `after ${second - 1} s`);
    a.control.send("b", "late");
    await sockets.pass(1_000);
  }
  a.control.send("b", "next");
  await sockets.pass(100);
  wire.isHeld = false;
  await sockets.calm();
  t.deepEqual([b.heard, b.metrics().fenced > 0], [["a next"], true]);
});

test("a connection that is never admitted is given up, and carries no record", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a");
  sockets.listen(addressOf("b"), () => {});
  a.transport.connect("b", addressOf("b"));
  a.control.send("b", "waits");
  await sockets.pass(4_999);
  t.is(a.wires().length, 1);
  await sockets.pass(101);
  t.like(a.wires(), [
    { isClosed: true, carried: [] },
    { isClosed: false, carried: [] },
  ]);
});

test("the same address changes nothing, and a new one is used at once", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair();
  a.bulk.send("b", "first");
  await sockets.calm();
  a.transport.connect("b", b.address);
  b.control.send("a", "announces its address");
  await sockets.calm();
  t.is(a.wires().length, 2);
  const moved = sockets.node("b", { place: "elsewhere" });
  a.transport.connect("b", moved.address);
  for (const lane of ["control", "bulk"]) a[lane].send("b", lane);
  await sockets.calm();
  t.deepEqual(moved.heard.sort(), ["a bulk", "a control"]);
});

test("a peer that returns is reached as soon as it speaks, also at another address", async (t) => {
  for (const place of ["b", "elsewhere"]) {
    const sockets = new HandSockets();
    const [a, b] = await sockets.pair({ reconnectMsMax: 60_000 });
    b.control.send("a", "announces its address");
    await sockets.calm();
    await b.close();
    await sockets.pass(20_000);
    t.true(a.wires().length > 4 && a.wires().length < 12, `${a.wires().length} attempts`);
    a.control.send("b", "waited");
    const again = sockets.node("b", { place });
    again.transport.connect("a", a.address);
    again.control.send("a", "back");
    await sockets.calm();
    t.deepEqual(again.heard, ["a waited"]);
  }
});

test("a link tries the other addresses after a failed attempt, but keeps an address that has worked", async (t) => {
  const sockets = new HandSockets();
  const [a, b, c] = [..."abc"].map((id) => sockets.node(id));
  a.transport.connect("b", c.address);
  a.transport.suggest("b", b.address);
  a.control.send("b", "for b");
  await sockets.pass(500);
  t.deepEqual([b.heard, c.heard, c.metrics().misdirected], [["a for b"], [], 1]);
  t.like(a.refused, [{ peer: "b", address: c.address, reason: 'this is "c", not "b"', by: "there" }]);
  a.wires().at(-1).cut();
  await sockets.pass(500);
  t.deepEqual(
    a.wires().map(({ address }) => address),
    [c.address, b.address, b.address],
  );
  a.wires().at(-1).user.broken('this is "c", not "b"');
  t.is(a.refused.length, 2, "a refusal after a success is reported again");
});

test("a node that answers with another id gets no record", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a");
  const answer = linkFrame({ kind: LinkKind.ANSWER, node: "c" });
  const router = sockets.listen(addressOf("b"), (route) => router.reply(route, answer));
  a.transport.connect("b", addressOf("b"));
  a.control.send("b", "for b");
  await sockets.pass(500);
  t.like(a.metrics(), { recordsSent: 0, outboxRecords: 1 });
  t.regex(a.refused[0].reason, /this is "c"/);
});

test("a link without a socket keeps its messages, and tries again after a pause", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = [..."ab"].map((id) => sockets.node(id));
  a.transport.connect("b", b.address);
  sockets.shortage = new Error("this test has no free socket");
  t.true(a.control.send("b", "waits"));
  await sockets.pass(700);
  t.true(a.metrics().linkFailures >= 3 && a.metrics().linkFailures <= 5);
  sockets.shortage = undefined;
  await sockets.pass(2_000);
  t.deepEqual(b.heard, ["a waits"]);
});

test("a link can reconnect more often than connections may be closing at a time", async (t) => {
  const sockets = new HandSockets();
  const [a] = await sockets.pair();
  for (let i = 0; i < 1_100; i++) {
    a.control.send("b", "in use");
    await turn();
    sockets.wires.pop().cut();
    await undefined;
    sockets.clock.pass(2_000);
  }
  t.is(a.metrics().linkFailures, 0);
});

test("at linksMax, the link that was idle longest makes room, and a busy link never does", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a", { linksMax: 2 });
  for (const id of "bcde") a.transport.connect(id, sockets.node(id).address);
  const open = () => a.wires().flatMap(({ isClosed, address }) => (isClosed ? [] : address.at(-1)));
  for (const id of "bcb") {
    await sockets.pass(10);
    a.control.send(id, "x");
    await sockets.calm();
  }
  t.true(a.control.send("d", "x"));
  a.control.send("b", "queued");
  t.false(a.control.send("e", "x"));
  await sockets.calm();
  t.deepEqual(open(), ["b", "d"]);
  a.wires()[0].sending = true;
  t.true(a.control.send("e", "x"));
  await sockets.calm();
  t.deepEqual(open(), ["b", "e"]);
  t.like(a.metrics(), { links: 2, linkFailures: 1, droppedLinkClosed: 0 });
});

test("disconnecting closes both lanes, counts what is dropped, and releases waiting senders", async (t) => {
  const sockets = new HandSockets();
  const [a] = await sockets.pair(small);
  const timers = sockets.clock.waiting - 1;
  const count = fill(a.bulk);
  const drained = outcomeOf(a.bulk.drained("b"));
  a.transport.disconnect("b");
  await sockets.calm();
  t.like(a.metrics(), { links: 0, peers: 0, droppedLinkClosed: count });
  t.deepEqual([drained.is, sockets.clock.waiting], ["done", timers]);
  t.like(a.wires(), [{ isClosed: true }, { isClosed: true }]);
});

test("closing waits for links that are not up yet or have a full window", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair({ ...small, lingerMs: 600_000 });
  const count = fill(a.control) + fill(a.bulk);
  a.control.send("a", "to itself");
  const closing = outcomeOf(a.close());
  t.false(a.control.send("b", "late"));
  await turn();
  t.is(closing.is, "pending");
  await sockets.calm();
  t.deepEqual([closing.is, b.heard.length, a.heard], ["done", count, []]);
  t.like(a.metrics(), { droppedLinkClosed: 1, framesInDoubt: 0 });
  a.transport.connect("b", b.address);
  t.like(a.metrics(), { peers: 0, links: 0 });
});

for (const [end, framesInDoubt] of [
  ["acknowledgement", 0],
  ["reset", 1],
])
  test(`every call of close waits for a frame in flight, until its ${end}`, async (t) => {
    const sockets = new HandSockets();
    const [a] = await sockets.pair({ lingerMs: 600_000 });
    await sockets.pass(1_000);
    const [wire] = a.wires();
    wire.hold();
    a.control.send("b", "last");
    const calls = [outcomeOf(a.close()), outcomeOf(a.close())];
    await sockets.calm();
    t.like(calls, [{ is: "pending" }, { is: "pending" }]);
    if (end === "reset") wire.cut();
    else wire.isHeld = false;
    await sockets.calm();
    t.like(calls, [{ is: "done" }, { is: "done" }]);
    t.like(a.metrics(), { framesInDoubt });
  });

for (const [what, end] of Object.entries({
  disconnect: (a) => a.transport.disconnect("b"),
  lingerMs: (a) => a.close(),
}))
  test(`a link that ends because of ${what} counts its frames in flight`, async (t) => {
    const sockets = new HandSockets();
    const [a] = await sockets.pair();
    await sockets.pass(1_000);
    a.wires()[0].hold();
    a.control.send("b", "last");
    await sockets.calm();
    void end(a);
    t.like(a.metrics(), { framesInDoubt: 1, droppedLinkClosed: 0 });
  });

for (const [what, act, heard, isClosed, framesInDoubt] of [
  ["closes once its messages are acknowledged", () => {}, 1, true, 0],
  ["is used again for the next message", (a) => a.control.send("b", "next"), 2, false, 0],
  ["counts its frames if the connection breaks", (a) => a.wires()[0].cut(), 0, true, 1],
])
  test(`an evicted link ${what}`, async (t) => {
    const sockets = new HandSockets();
    const [a, b] = await sockets.pair({ linksMax: 1 });
    await sockets.pass(1_000);
    const [wire, before] = [a.wires()[0], b.heard.length];
    wire.hold();
    a.control.send("b", "last");
    await sockets.calm();
    a.transport.connect("c", sockets.node("c").address);
    t.true(a.control.send("c", "hello"));
    await sockets.calm();
    t.false(wire.isClosed);
    act(a);
    wire.isHeld = false;
    await sockets.calm();
    t.deepEqual([b.heard.length - before, wire.isClosed], [heard, isClosed]);
    t.like(a.metrics(), { links: 1, framesInDoubt, droppedLinkClosed: 0 });
  });

test("a disconnected peer is known again at its next message, but not at a heartbeat", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair();
  b.transport.disconnect("a");
  await sockets.pass(3_000);
  t.false(b.control.send("a", "too early"));
  a.control.send("b", "question");
  await sockets.calm();
  t.true(b.control.send("a", "answer"));
  await sockets.calm();
  t.deepEqual(a.heard, ["b answer"]);
});

test("a node that sends to itself waits for room like any sender", async (t) => {
  const sockets = new HandSockets();
  const b = sockets.node("b", small);
  b.transport.connect("b", addressOf("elsewhere"));
  const count = fill(b.control);
  await b.control.drained("b");
  t.deepEqual([b.heard.length, b.metrics().peers, sockets.wires], [count, 0, []]);
});

test("peers beyond peersMax are ignored, and known peers can still move", async (t) => {
  const sockets = new HandSockets();
  const [a] = await sockets.pair({ peersMax: 1 });
  const [moved, c] = [sockets.node("b", { place: "elsewhere" }), sockets.node("c")];
  for (const { id, address } of [c, moved]) a.transport.connect(id, address);
  t.deepEqual([a.control.send("c", "x"), a.control.send("b", "x")], [false, true]);
  await sockets.calm();
  t.deepEqual([moved.heard, a.metrics().refusedPeers], [["a x"], 1]);
  a.transport.disconnect("b");
  a.transport.connect("c", c.address);
  t.true(a.control.send("c", "x"));
});
