// Real transports on slow, long and changing links, in virtual time.
import test from "ava";
import { bytesCodec, jsonCodec } from "../../src/codecs.ts";
import { LinkKind } from "../../src/gen/link.ts";
import { Window } from "../../src/link/window.ts";
import { createPusher } from "../../src/pipeline/pusher.ts";
import { createWorker } from "../../src/pipeline/worker.ts";
import { NarrowSockets } from "../support/narrow-sockets.ts";

const body = new Uint8Array(200_000);

function pair(network) {
  const sockets = Object.assign(new NarrowSockets(), network);
  const [a, b] = [..."ab"].map((id) => sockets.node(id));
  a.transport.connect("b", b.address);
  b.transport.connect("a", a.address);
  const open = (...parts) => [a, b].map(({ transport }) => transport.open(...parts));
  const [data, dataAtB] = open("data", bytesCodec, { lend: true });
  const lengths = [];
  dataAtB.receive((_, { length }) => lengths.push(length));
  const flood = () => {
    while (data.send("b", body));
  };
  return { sockets, a, b, open, data, dataAtB, lengths, flood, status: () => a.transport.link("b") };
}

for (const [mbit, roundTripMs, forMs] of [
  [1, 20, 4_000],
  [4, 40, 25_000],
  [50, 20, 1_000],
  [10, 500, 10_000],
])
  test(`data fills ${mbit} Mbit/s at ${roundTripMs} ms, and another channel's heartbeats pass its full outbox`, async (t) => {
    const { sockets, a, open, flood, status } = pair({ mbit, roundTripMs });
    const [beats, beatsAtB] = open("beats", jsonCodec());
    const waits = [];
    beatsAtB.receive((_, at) => waits.push(sockets.clock.now() - at - roundTripMs / 2));
    await sockets.run(500 + 7 * roundTripMs, flood);
    const before = status().deliveredBytes;
    await sockets.run(forMs, () => {
      flood();
      if (sockets.clock.now() % 100 === 0) t.true(beats.send("b", sockets.clock.now()));
    });
    const { deliveredBytes, bytesPerSecond } = status();
    t.true(deliveredBytes - before > 0.8 * 125 * mbit * forMs, `${deliveredBytes - before} bytes`);
    t.true(waits.length > forMs / 200 && Math.max(...waits) < 150 + roundTripMs, `${Math.max(...waits)} ms`);
    t.true(Math.abs(bytesPerSecond / (125_000 * mbit) - 1) < 0.2, `${bytesPerSecond} bytes a second`);
    t.true(Math.abs(1_000 * a.metrics().roundTripMaxSeconds - roundTripMs) <= 30);
  });

test("data in both directions fills both", async (t) => {
  const { sockets, dataAtB, flood, status } = pair({ mbit: 4, backMbit: 4, roundTripMs: 40 });
  await sockets.run(1_000, flood);
  const both = () => {
    flood();
    while (dataAtB.send("a", body));
  };
  await sockets.run(10_000, both);
  const before = status();
  await sockets.run(5_000, both);
  for (const count of ["deliveredBytes", "receivedBytes"])
    t.true(
      status()[count] - before[count] > 0.75 * 500 * 5_000,
      `${status()[count] - before[count]} ${count}`,
    );
  t.true(status().roundTripMs < 150);
});

test("urgent messages and other streams overtake a large message, and both ends know that it is on its way", async (t) => {
  const { sockets, a, data, dataAtB, lengths } = pair({ mbit: 2 });
  const transfers = () => [
    data.isTransferring("b"),
    dataAtB.isTransferring("a"),
    a.control.isTransferring("b"),
  ];
  data.send("b", body);
  await sockets.run(200);
  t.deepEqual(transfers(), [true, true, false]);
  data.send("b", new Uint8Array(1));
  data.send("b", new Uint8Array(20_000), { stream: "other" });
  data.send("b", new Uint8Array(2), { urgent: true });
  await sockets.run(2_000);
  t.deepEqual(lengths, [2, 20_000, body.length, 1]);
  t.deepEqual(transfers(), [false, false, false]);
});

test("a link that suddenly becomes slow keeps its connection, and both ends see life", async (t) => {
  const { sockets, a, b, flood, status } = pair({ mbit: 1_000 });
  await sockets.run(300, flood);
  sockets.mbit = 0.5;
  let silentMs = 0;
  const watch = () => {
    silentMs = Math.max(silentMs, status().silentMs, b.transport.link("a").silentMs);
  };
  await sockets.run(30_000, watch, 50);
  t.true(silentMs <= 300, `${silentMs} ms`);
  t.is(a.wires().length, 1);
});

for (const network of [{ mbit: 0.25 }, { mbit: 1, roundTripMs: 1_000 }])
  test(`data and heartbeats keep arriving over one connection at ${JSON.stringify(network)}`, async (t) => {
    const { sockets, a, open, flood, lengths } = pair(network);
    const [beats, beatsAtB] = open("beats", jsonCodec());
    const heard = [];
    beatsAtB.receive((_, beat) => heard.push(beat));
    await sockets.run(10_000, flood, 20);
    const before = lengths.length;
    beats.send("b", 1);
    await sockets.run(2_000, flood, 20);
    t.deepEqual(heard, [1]);
    await sockets.run(18_000, flood, 20);
    t.true(lengths.length > before);
    t.is(a.wires().length, 1);
  });

test("a long link that is full in both directions does not take its queues for distance [slow]", async (t) => {
  const { sockets, dataAtB, flood, status } = pair({ mbit: 0.5, backMbit: 0.5, roundTripMs: 1_000 });
  await sockets.run(140_000, () => {
    flood();
    while (dataAtB.send("a", body));
  });
  t.true(status().roundTripMs < 1_500, `${status().roundTripMs} ms`);
});

test("a window that a long queue has inflated shrinks as soon as the round trip is short again", (t) => {
  const window = new Window({ bytes: 4 << 20, frames: 1_000 });
  const exchange = (bytes, sentAt, answeredAt) => {
    window.sent(bytes, sentAt);
    window.asked(sentAt);
    window.answered(answeredAt);
    return window.pace.windowBytes;
  };
  t.true(exchange(900_000, 0, 15_000) > 900_000);
  for (let at = 1_000; at < 15_000; at += 1_000) exchange(100, at, 15_000);
  t.true(exchange(100, 15_000, 15_050) < 30_000);
});

test("a link that begins later gets its share of a common uplink", async (t) => {
  const { sockets, a, data, flood } = pair({ mbit: 4, roundTripMs: 200 });
  const c = sockets.node("c");
  a.transport.connect("c", c.address);
  c.transport.connect("a", a.address);
  c.transport.open("data", bytesCodec, { lend: true }).receive(() => {});
  const both = () => {
    flood();
    while (data.send("c", body));
  };
  const delivered = () => [..."bc"].map((id) => a.transport.link(id).deliveredBytes);
  data.send("c", new Uint8Array(1));
  await sockets.run(3_000, flood, 20);
  await sockets.run(5_000, both, 20);
  const before = delivered();
  await sockets.run(3_000, both, 20);
  const [toB, toC] = delivered().map((bytes, i) => bytes - before[i]);
  t.true(Math.min(toB, toC) > 0.4 * 500 * 3_000, `${toB} and ${toC} bytes`);
});

test("without the peer's clock, answers that bunch up on their way back do not inflate the window", (t) => {
  const window = new Window({ bytes: 4 << 20, frames: 1_000 });
  const answers = [];
  let [freeAt, largest] = [0, 0];
  // The link carries 250 bytes a millisecond at a round trip of 300 ms. Later, the way back opens only twice a second.
  for (let now = 0; now < 20_000; now += 10) {
    for (; answers[0] <= now && (now < 8_000 || now % 500 === 0); answers.shift()) window.answered(now);
    while (window.open) {
      window.sent(5_000, now);
      window.asked(now);
      freeAt = Math.max(freeAt, now) + 20;
      answers.push(freeAt + 300);
    }
    if (now > 8_000) largest = Math.max(largest, window.bytes);
  }
  t.true(largest < 250_000, `${largest} bytes`);
});

test("after a connection has broken with data in flight, the kernel gives the next one the time for that data", async (t) => {
  const { sockets, a, flood } = pair({ mbit: 100 });
  await sockets.run(500, flood);
  a.wires()[0].cut();
  await sockets.run(2_000, undefined, 20);
  await sockets.run(2_000, undefined, 100);
  a.wires()[1].cut();
  await sockets.run(500, undefined, 100);
  const [first, afterData, afterRest] = a.wires().map(({ stalledMs }) => stalledMs);
  t.deepEqual([first, afterData > 5_000, afterRest], [0, true, 0]);
});

test("a peer without pieces gets a large message whole, and the time for it", async (t) => {
  const rewrite = (reply) =>
    reply.kind !== LinkKind.PROGRESS && { ...reply, pieceBytesMax: 0, clockMs: undefined };
  const { sockets, data, dataAtB, lengths } = pair({ mbit: 0.5, rewrite });
  data.send("b", new Uint8Array(1e6));
  await sockets.run(17_000, () => t.false(dataAtB.isTransferring("a")), 100);
  t.deepEqual(lengths, [1e6]);
});

test("a link opens although the answer to Hello outlasts the first time limit", async (t) => {
  const { sockets, a, b } = pair({ roundTripMs: 6_000 });
  a.control.send("b", "far");
  await sockets.run(20_000, undefined, 100);
  t.deepEqual([b.heard, a.wires().length], [["a far"], 2]);
});

test("a task that travels for longer than a lease is not lost", async (t) => {
  const { sockets, a, b } = pair({ mbit: 0.5 });
  const [{ clock }, options] = [sockets, { leaseMs: 900 }];
  createWorker({ transport: b.transport, clock }, bytesCodec, ["a"], () => {}, options);
  const pushed = createPusher({ transport: a.transport, clock }, bytesCodec, options).push(body);
  await t.notThrowsAsync(Promise.all([pushed, sockets.run(5_000, undefined, 10)]));
});
