// Links that carry only upkeep, in virtual time.
import test from "ava";
import { keptLinks, upkeepUnusedMs } from "../../src/link/outgoing.ts";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";

const upkeep = { upkeep: true };

/** Two nodes that have just exchanged upkeep. Each has this many peers. */
async function pair(peers, options = {}) {
  const sockets = new HandSockets();
  const [a, b] = [sockets.node("a", options), sockets.node("b", options)];
  for (let i = 1; i < peers; i++)
    for (const { transport } of [a, b]) transport.connect(`p${i}`, addressOf(`p${i}`));
  a.transport.connect(b.id, b.address);
  for (const ms of [3_000, 0]) {
    a.control.send(b.id, "ping", upkeep);
    await sockets.calm();
    b.control.send(a.id, "ack", upkeep);
    await sockets.pass(ms);
  }
  b.heard.length = 0;
  return { sockets, a, b };
}

const openLanes = (node) => node.wires().flatMap(({ isClosed, lane }) => (isClosed ? [] : [lane]));

for (const [where, peers, options, open] of [
  ["closes in a large cluster", keptLinks + 1, {}, ["bulk"]],
  ["stays open in a small cluster", keptLinks, {}, ["control", "bulk"]],
  [
    "stays open with rare heartbeats",
    keptLinks + 1,
    { heartbeatIntervalMs: 4_000, heartbeatTimeoutMs: 8_000 },
    ["control", "bulk"],
  ],
])
  test(`an unused link with only upkeep ${where}`, async (t) => {
    const { sockets, a } = await pair(peers, options);
    a.bulk.send("b", "other");
    a.bulk.send("b", "sync", upkeep);
    await sockets.pass(upkeepUnusedMs - 2_000);
    t.deepEqual(openLanes(a), ["control", "bulk"]);
    await sockets.pass(4_000);
    t.deepEqual(openLanes(a), open);
  });

test("a frozen process whose links carry only upkeep loses its id after ten seconds, however late the next one starts", async (t) => {
  for (const lateMs of [0, 8_000]) {
    const { sockets, a, b } = await pair(keptLinks + 1);
    for (const wire of sockets.wires) wire.hold();
    sockets.dropping.add(a.address);
    await a.close();
    await sockets.pass(lateMs);
    const next = sockets.node("a", { place: "elsewhere", reconnectMsMax: 200 });
    next.transport.connect("b", b.address);
    next.control.send("b", "next");
    await sockets.pass(8_500 - lateMs);
    t.deepEqual(b.heard, []);
    await sockets.pass(2_500);
    t.is(b.heard.length, 1);
  }
});
