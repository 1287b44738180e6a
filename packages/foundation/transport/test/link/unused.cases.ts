// Links that are not used, and attempts that take long.
import test from "ava";
import { keptLinks } from "../../src/link/outgoing.ts";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";
import { text } from "../support/text.ts";

const openOf = (wires) => wires.filter(({ isClosed }) => !isClosed);

test("a node with many peers loses its unused links in both directions, and they reopen on demand", async (t) => {
  const sockets = new HandSockets();
  const hub = sockets.node("hub");
  const peers = Array.from({ length: 40 }, (_, i) => sockets.node(`p${i}`));
  hub.transport.onUnreachable(() => t.fail());
  for (const round of ["1", "2"]) {
    for (const peer of peers) {
      hub.transport.connect(peer.id, peer.address);
      peer.transport.connect("hub", hub.address);
      hub.control.send(peer.id, round);
      peer.control.send("hub", round);
    }
    await sockets.pass(10_000);
    t.is(openOf(sockets.wires).length, keptLinks);
  }
  for (const { id, heard } of peers)
    t.deepEqual([heard, hub.transport.link(id).roundTripMs], [["hub 1", "hub 2"], 0]);
  t.is(hub.heard.length, 80);
});

test("a departed peer is no longer dialed for droppable messages, and a later message costs one attempt", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a");
  const news = a.transport.open("news", text, { droppable: true });
  a.transport.connect("b", addressOf("b"));
  news.send("b", "1");
  await sockets.pass(12_500);
  const attempts = a.wires().length;
  news.send("b", "2");
  await sockets.pass(10_000);
  t.is(a.wires().length, attempts + 1);
  t.like(a.metrics(), { links: 0, droppedLinkClosed: 2 });
});

test("other messages wait for an absent peer with ever fewer attempts, until a new message ends the pause", async (t) => {
  const sockets = new HandSockets();
  const a = sockets.node("a");
  a.transport.connect("b", addressOf("b"));
  a.control.send("b", "1");
  await sockets.pass(300_000);
  t.true(a.wires().length < 50, `${a.wires().length} attempts`);
  const b = sockets.node("b");
  a.control.send("b", "2");
  await sockets.calm();
  t.deepEqual(b.heard, ["a 1", "a 2"]);
});

test("a slow lookup and slow steps do not end an attempt", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = [..."ab"].map((id) => sockets.node(id));
  a.transport.connect("b", b.address);
  a.control.send("b", "waits");
  const [wire] = a.wires();
  wire.hold();
  for (const progress of ["lookup", "step", "step"]) {
    wire.user.progressed(progress);
    await sockets.pass(progress === "lookup" ? 20_000 : 4_000);
  }
  t.true(a.transport.link("b").isOpening);
  wire.isHeld = false;
  await sockets.calm();
  t.deepEqual([b.heard, a.wires().length], [["a waits"], 1]);
});

test("the next call of discover continues an attempt for which the previous call had no time", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = [..."ab"].map((id) => sockets.node(id, { connectTimeoutMs: 600_000 }));
  await t.throwsAsync(a.transport.discover(b.address, { timeoutMs: 1 }), { name: "NobodyAnsweredError" });
  const found = a.transport.discover(b.address, { timeoutMs: 600_000 });
  await sockets.calm();
  t.deepEqual([await found, a.wires().length, openOf(a.wires())], ["b", 1, []]);
});

test("by default, a node can name any number of peers", (t) => {
  const a = new HandSockets().node("a");
  for (let i = 0; i < 5_000; i++) a.transport.connect(`p${i}`, addressOf(`p${i}`));
  t.like(a.metrics(), { peers: 5_000, refusedPeers: 0 });
});

test("at peersMax, a peer that only announced itself and has gone makes room", async (t) => {
  const sockets = new HandSockets();
  const [a, b] = await sockets.pair({}, { peersMax: 1 });
  for (const isGone of [false, true]) {
    if (isGone) await a.close();
    await sockets.pass(62_000);
    b.transport.connect("c", addressOf("c"));
    t.is(b.transport.link("c") !== undefined, isGone);
  }
});
