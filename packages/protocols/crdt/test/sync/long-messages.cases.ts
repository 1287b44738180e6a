import { type NetworkModel, World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import { bytesCodec } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { createLongMessages, type LongMessages, type LongMessagesOptions } from "../../src/index.ts";
import { decodeFrame, encodeFrame, type Frame } from "../../src/sync/long/frames.ts";
import { channelEnd } from "../support/channel-end.ts";

interface Node {
  readonly messages: LongMessages;
  readonly received: Uint8Array[];
}

const small: LongMessagesOptions = { partBytes: 100, messageBytesMax: 100_000 };

function worldOf(seed: number, network: Partial<NetworkModel>, options = small): World<Node> {
  return new World<Node>({
    seed,
    nodes: ["a", "b"],
    network,
    start(host) {
      const messages = createLongMessages(
        host,
        host.transport.open("long", bytesCodec, { lane: "bulk" }),
        options,
      );
      const received: Uint8Array[] = [];
      messages.receive((_, message) => received.push(Uint8Array.from(message)));
      return { messages, received };
    },
  });
}

/** Bytes that depend on the position, to detect parts in wrong places. */
function bytesOf(length: number, salt = 0): Uint8Array {
  return Uint8Array.from({ length }, (_, at) => (at * 7 + (at >> 8) + salt) & 0xff);
}

test("messages of any length arrive completely and once over a channel that loses, duplicates and reorders", async (t) => {
  await fc.assert(
    fc.property(
      fc.nat(1_000_000),
      fc.constantFrom(0, 1, 99, 100, 101, 200, 3_200, 3_201, 3_300, 20_000),
      fc.constantFrom(0, 0.1, 0.4),
      async (seed, length, fault) => {
        const world = worldOf(seed, { loss: fault, duplicate: fault, reorder: fault });
        await world.runFor(1);
        const message = bytesOf(length);
        // Short messages are sent only once, as by the underlying channel.
        const attempts = length > 100 ? 1 : 200;
        for (let n = 0; n < attempts; n++) world.on("a", ({ messages }) => messages.send("b", message));
        const arrived = await world.until(() => world.node("b")!.received.length > 0, 60_000);
        t.true(arrived, `${length} bytes, seed ${seed}`);
        await world.runFor(30_000);
        const { messages, received } = world.node("b")!;
        if (length > 100) t.is(received.length, 1);
        for (const each of received) t.deepEqual(each, message);
        t.is(messages.metrics().heldBytes, 0);
        t.false(world.node("a")!.messages.sending("b"));
        t.deepEqual(world.failures, []);
      },
    ),
    { numRuns: depth(30) },
  );
});

test("a message of the largest size arrives with tiny parts or limits, or is refused if it can never fit", async (t) => {
  for (const [options, arrives] of [
    [{ partBytes: 1, messageBytesMax: 2 }, true],
    [{ partBytes: 10, messageBytesMax: 1_000 }, true],
    [{ partBytes: 100, messageBytesMax: 150 }, true],
    [{ partBytes: 100, messageBytesMax: 150, heldBytesMax: 918 }, true],
    [{ partBytes: 100, messageBytesMax: 150, heldBytesMax: 917 }, false],
  ]) {
    const world = worldOf(1, {}, options);
    await world.runFor(1);
    const message = bytesOf(options.messageBytesMax);
    world.on("a", ({ messages }) => messages.send("b", message));
    await world.runFor(5_000);
    const { sending, longRefused } = world.node("a")!.messages.metrics();
    t.deepEqual(
      [world.node("b")!.received, sending, longRefused],
      arrives ? [[message], 0, 0] : [[], 0, 1],
      JSON.stringify(options),
    );
  }
});

test("on a reliable channel each part is sent once", async (t) => {
  const world = worldOf(1, {});
  await world.runFor(1);
  world.on("a", ({ messages }) => messages.send("b", bytesOf(50_000)));
  t.true(await world.until(() => world.node("b")!.received.length === 1, 10_000));
  await world.runFor(10_000);
  const { partsSent, partsRepeated, longSent } = world.node("a")!.messages.metrics();
  t.deepEqual({ partsSent, partsRepeated, longSent }, { partsSent: 500, partsRepeated: 0, longSent: 1 });
});

test("a slow connection is not flooded with repeated parts", async (t) => {
  // A part takes half a second, more than twice the first timeout.
  const world = worldOf(2, { bytesPerMs: 0.3 });
  await world.runFor(1);
  world.on("a", ({ messages }) => messages.send("b", bytesOf(10_000)));
  t.true(await world.until(() => world.node("b")!.received.length === 1, 600_000));
  t.true(world.node("a")!.messages.metrics().partsSent! < 200, "100 parts, and less than as many again");
});

test("only one long message per peer is sent at a time; short ones can overtake it", async (t) => {
  const world = worldOf(3, {});
  await world.runFor(1);
  world.on("a", ({ messages }) => {
    t.true(messages.send("b", bytesOf(50_000)));
    t.true(messages.sending("b"));
    t.false(messages.send("b", bytesOf(60_000)));
    t.true(messages.send("b", bytesOf(10)));
  });
  t.true(await world.until(() => world.node("b")!.received.length === 2, 10_000));
  t.deepEqual(
    world.node("b")!.received.map(({ length }) => length),
    [10, 50_000],
  );
  await world.runFor(100);
  t.false(world.node("a")!.messages.sending("b"));
});

test("a message is repeated if the receiver crashes, and replaced if the sender crashes", async (t) => {
  for (const node of ["a", "b"]) {
    const world = worldOf(4, { bytesPerMs: 10 });
    await world.runFor(1);
    world.on("a", ({ messages }) => messages.send("b", bytesOf(50_000)));
    await world.runFor(2_000);
    t.true(world.node("b")!.messages.receiving());
    world.crash(node);
    world.start(node);
    await world.runFor(1);
    if (node === "a") world.on("a", ({ messages }) => messages.send("b", bytesOf(40_000, 1)));
    t.true(await world.until(() => world.node("b")!.received.length === 1, 60_000), node);
    const { messages, received } = world.node("b")!;
    t.deepEqual(received[0], node === "a" ? bytesOf(40_000, 1) : bytesOf(50_000));
    t.is(messages.metrics().heldBytes, 0);
  }
});

test("messages to and from a silent peer are abandoned", async (t) => {
  const world = worldOf(5, { bytesPerMs: 10 });
  await world.runFor(1);
  world.on("a", ({ messages }) => messages.send("b", bytesOf(50_000)));
  await world.runFor(2_000);
  world.partition(["a"], ["b"]);
  t.true(world.node("b")!.messages.metrics().heldBytes! > 0);
  await world.runFor(15_000);
  t.false(world.node("a")!.messages.sending("b"));
  t.is(world.node("b")!.messages.metrics().heldBytes, 0);
  t.false(world.node("b")!.messages.receiving());
});

test("messages that are too long are rejected by both sides", async (t) => {
  const world = worldOf(6, {});
  await world.runFor(1);
  world.on("a", ({ messages }) => t.false(messages.send("b", bytesOf(100_001))));
  await world.runFor(1);
  t.is(world.node("a")!.messages.metrics().oversized, 1);
  const unequal = new World<Node>({
    seed: 7,
    nodes: ["a", "b"],
    start(host) {
      const messageBytesMax = host.id === "a" ? 100_000 : 1_000;
      const channel = host.transport.open("long", bytesCodec);
      const messages = createLongMessages(host, channel, { ...small, messageBytesMax });
      messages.receive(() => t.fail());
      return { messages, received: [] };
    },
  });
  await unequal.runFor(1);
  unequal.on("a", ({ messages }) => t.true(messages.send("b", bytesOf(5_000))));
  await unequal.runFor(100);
  t.is(unequal.node("a")!.messages.metrics().longRefused, 1);
  t.is(unequal.node("a")!.messages.metrics().sending, 0);
  t.is(unequal.node("b")!.messages.metrics().heldBytes, 0);
});

/** One end of a channel, with the messages it sends in reply. */
function alone(options: LongMessagesOptions = small) {
  const end = channelEnd();
  const received: Uint8Array[] = [];
  const messages = createLongMessages(end.host, end.channel, options);
  messages.receive((_, message) => received.push(message));
  return {
    end,
    messages,
    said: end.sent,
    received,
    pass: (ms: number) => end.pass(ms, true),
    hear: (message: Uint8Array, from = "evil") => end.hear(from, message),
    hearFrame: (frame: Frame, from = "evil") => end.hear(from, encodeFrame(frame)),
  };
}

const part = (number: number, length: number, size: number, index: number): Frame => ({
  kind: "part",
  id: { incarnation: 1, number },
  length,
  size,
  index,
  bytes: new Uint8Array(Math.max(0, Math.min(size, length - size * index))),
});

test("announced lengths take no memory; received parts are limited and eventually dropped", (t) => {
  const heldBytesMax = 20_000;
  const { messages, hearFrame, pass, received } = alone({ ...small, heldBytesMax });
  const held = (): number => messages.metrics().heldBytes!;
  hearFrame(part(0, 99_999, 1, 31));
  t.is(held(), 0, "this message can never fit");
  hearFrame(part(0, 70, 1, 31));
  t.is(held(), 513);
  hearFrame(part(0, 70, 1, 32));
  hearFrame(part(0, 70, 1, 69));
  t.is(held(), 513, "beyond the window nothing is kept");
  // Many peers send one-byte parts of ever new long messages, in and out of order.
  for (let n = 0; n < 2_000; n++) {
    hearFrame(part(n % 9, n % 3 === 0 ? 70 : 9_600, 1 + (n % 3) * 149, n % 32), `peer ${n % 50}`);
    t.true(held() <= heldBytesMax);
  }
  t.true(held() > 0);
  for (let n = 0; n < 50; n++) pass(250);
  t.is(held(), 0);
  t.deepEqual(received, []);
});

test("after a pause, a process does not consider its peers silent", (t) => {
  const { messages, hear, hearFrame, pass, said, received } = alone();
  messages.send("evil", bytesOf(1_000));
  hearFrame(part(0, 1_000, 100, 0));
  // Both peers send again when the process continues, but its timers run first.
  pass(60_000);
  t.true(messages.sending("evil"));
  for (let index = 1; index < 10; index++) hearFrame(part(0, 1_000, 100, index));
  t.is(received.length, 1);
  const id = { incarnation: 2 ** 31, number: 0 };
  hear(encodeFrame({ kind: "have", id, base: 10, mask: 0 }));
  t.is(messages.metrics().longSent, 1);
  t.true(said.length < 40);
});

test("invalid frames are counted and never result in a message", async (t) => {
  const { messages, hear, hearFrame, received, said } = alone();
  const good = encodeFrame(part(3, 1_000, 100, 9));
  for (let length = 0; length < good.length; length++) hear(good.subarray(0, length));
  for (const frame of [part(0, 0, 0, 0), part(0, 100, 0, 5), part(0, 1_000, 100, 10)]) hearFrame(frame);
  hear(Uint8Array.of(...good, 0));
  const malformed = messages.metrics().malformed!;
  t.true(malformed >= good.length);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      // Except whole messages, which may contain anything.
      if (bytes[0] !== 0xd0) hear(bytes);
    }),
    { numRuns: 2_000 },
  );
  // Acknowledges messages that were never sent, or more parts than exist.
  messages.send("evil", new Uint8Array(1_000));
  const id = { incarnation: 2 ** 31, number: 0 };
  hearFrame({ kind: "have", id, base: 11, mask: 0 });
  hearFrame({ kind: "have", id: { ...id, number: 5 }, base: 10, mask: 0 });
  hearFrame({ kind: "have", id, base: Number.MAX_SAFE_INTEGER, mask: 0xffffffff });
  t.true(messages.sending("evil"));
  t.true(said.length < 1_000);
  t.deepEqual(received, []);
});

test("parts of two messages are never combined", (t) => {
  const { hearFrame, received } = alone();
  for (const number of [1, 2, 1, 2, 1])
    for (let index = 0; index < 9; index++) hearFrame(part(number, 1_000, 100, index));
  t.deepEqual(received, []);
  hearFrame(part(1, 1_000, 100, 9));
  t.deepEqual(received, [], "a message before the one that is arriving");
  // The same id with another length, which does not fit.
  hearFrame(part(2, 900, 100, 8));
  hearFrame(part(2, 1_000, 50, 9));
  t.deepEqual(received, []);
  hearFrame(part(2, 1_000, 100, 9));
  t.is(received.length, 1);
  for (let index = 0; index < 10; index++) hearFrame(part(2, 1_000, 100, index));
  t.is(received.length, 1);
});

test("messages from peers that are not accepted are ignored", (t) => {
  const { messages, hearFrame, received } = alone({ ...small, accept: (from) => from === "friend" });
  hearFrame({ kind: "whole", bytes: Uint8Array.of(1) });
  hearFrame(part(1, 1_000, 100, 0));
  t.is(messages.metrics().heldBytes, 0);
  hearFrame({ kind: "whole", bytes: Uint8Array.of(2) }, "friend");
  t.deepEqual(received, [Uint8Array.of(2)]);
});

test("limits are validated", (t) => {
  for (const options of [
    { partBytes: 0 },
    { partBytes: 1.5 },
    { messageBytesMax: Number.NaN },
    { retryMs: 0 },
  ])
    t.throws(() => alone(options), { code: "CRDT_INVALID_ARGUMENT" });
});

test("late parts are recognised for the last 1,024 peers, and forgotten peers leave nothing", (t) => {
  const { messages, hearFrame, received } = alone();
  const send = (peer: number): void => {
    for (const index of [0, 1]) hearFrame(part(0, 200, 100, index), `peer ${peer}`);
  };
  for (let peer = 0; peer <= 1_024; peer++) send(peer);
  t.is(received.length, 1_025);
  for (const peer of [1, 1_024]) send(peer);
  t.is(received.length, 1_025);
  send(0);
  t.is(received.length, 1_026, "too long ago");
  messages.forget("peer 9");
  send(9);
  t.is(received.length, 1_027);
  hearFrame(part(1, 300, 100, 0), "peer 9");
  t.true(messages.metrics().heldBytes! > 0);
  messages.forget("peer 9");
  t.is(messages.metrics().heldBytes, 0);
});

const repliesIn = (said) => said.splice(0).map(({ message }) => decodeFrame(message));

test("a restarted sender counts from 0 again, and late parts of older messages are only acknowledged", (t) => {
  const { messages, hearFrame, received, said } = alone({
    ...small,
    messageBytesMax: 150,
    heldBytesMax: 1_000,
  });
  const send = (incarnation, number, indexes = [0, 1]) => {
    for (const index of indexes) hearFrame({ ...part(0, 150, 100, index), id: { incarnation, number } });
    return [received.length, repliesIn(said).at(-1).base];
  };
  t.deepEqual(
    [send(1, 4), send(1, 5), send(1, 4), send(1, 5, [0])],
    [
      [1, 2],
      [2, 2],
      [2, 2],
      [2, 2],
    ],
  );
  t.deepEqual(
    [send(2, 0), send(2, 7, [0]), send(3, 0, [1]), send(3, 0, [0])],
    [
      [3, 2],
      [3, 1],
      [3, 0],
      [4, 2],
    ],
  );
  t.like(messages.metrics(), { heldBytes: 0, longAbandoned: 1 });
});

test("replies count only for their own message and peer, and each message has a new number", (t) => {
  const { messages, hearFrame, said } = alone({ ...small, sendingMax: 2, messageBytesMax: 200 });
  const send = (to) => messages.send(to, bytesOf(200));
  t.deepEqual([send("a"), send("b"), send("c")], [true, true, false]);
  const [{ id }] = repliesIn(said);
  for (const kind of ["have", "refused"]) {
    hearFrame({ kind, id: { ...id, incarnation: 1 }, base: 2, mask: 0 }, "a");
    hearFrame({ kind, id, base: 2, mask: 0 }, "b");
  }
  t.is(messages.metrics().sending, 2);
  hearFrame({ kind: "have", id, base: 2, mask: 0 }, "a");
  t.true(send("a"));
  hearFrame({ kind: "have", id, base: 2, mask: 0 }, "a");
  messages.forget("b");
  t.deepEqual([messages.sending("a"), messages.sending("b"), send("c")], [true, false, true]);
});

test("only missing parts are repeated: at once if others overtook them, and otherwise at growing intervals", (t) => {
  const { end, messages, hearFrame, said } = alone();
  messages.send("evil", bytesOf(500));
  const [{ id }] = repliesIn(said);
  const indexes = () => repliesIn(said).map(({ index }) => index);
  hearFrame({ kind: "have", id, base: 0, mask: 0b0110 });
  t.deepEqual(indexes(), [4]);
  hearFrame({ kind: "have", id, base: 0, mask: 0b1110 });
  t.deepEqual(indexes(), [0]);
  end.pass(4_000);
  t.deepEqual([...new Set(said.map(({ atMs }) => atMs))], [200, 600, 1_400, 2_650, 3_900]);
  t.deepEqual([...new Set(indexes())], [0, 4]);
  // A peer without free memory answers, but makes no progress.
  for (let i = 0; i < 3; i++) {
    hearFrame({ kind: "have", id, base: 0, mask: 0b1110 });
    end.pass(9_000);
  }
  t.true(messages.sending("evil"));
  // The peer has restarted, and lost its parts.
  hearFrame({ kind: "have", id, base: 1, mask: 0 });
  said.length = 0;
  end.pass(2_000);
  t.deepEqual(indexes().slice(0, 2), [1, 2]);
});

test("parts that a full channel or a full receiver has dropped are sent again", (t) => {
  const [sender, receiver] = [alone(), alone({ ...small, heldBytesMax: 1_500 })];
  for (const index of [0, 1]) receiver.hearFrame(part(0, 300, 100, index), "other");
  receiver.said.length = 0;
  sender.end.isFull = true;
  t.deepEqual(
    [sender.messages.send("evil", bytesOf(10)), sender.messages.send("evil", bytesOf(300))],
    [false, true],
  );
  sender.end.isFull = false;
  const run = (rounds) => {
    for (let round = 0; round < rounds; round++)
      for (const [from, to] of [
        [sender, receiver],
        [receiver, sender],
      ]) {
        from.end.pass(250);
        for (const { message } of from.said.splice(0)) to.hear(message);
      }
  };
  run(2);
  t.deepEqual(
    ["other", "evil", "unknown"].map((peer) => receiver.messages.receiving(peer)),
    [true, true, false],
  );
  run(20);
  t.deepEqual([receiver.received, receiver.messages.receiving()], [[], false]);
  receiver.messages.forget("other");
  run(20);
  t.deepEqual([receiver.received, sender.messages.sending("evil")], [[bytesOf(300)], false]);
  t.deepEqual([sender.end.wakes.size, receiver.end.wakes.size], [0, 0]);
});

test("a disposed channel holds, sends and receives nothing", (t) => {
  const { end, messages, hearFrame, received } = alone();
  messages.send("a", bytesOf(300));
  hearFrame(part(0, 200, 100, 0));
  messages[Symbol.dispose]();
  hearFrame({ kind: "whole", bytes: Uint8Array.of(1) });
  t.deepEqual([messages.send("a", bytesOf(1)), received, end.wakes.size], [false, [], 0]);
  t.like(messages.metrics(), { sending: 0, heldBytes: 0 });
});

test("the sender may reuse its buffer after send", async (t) => {
  for (const length of [50, 1_000]) {
    const world = worldOf(1, {});
    await world.runFor(1);
    const buffer = Buffer.from(bytesOf(length));
    world.on("a", ({ messages }) => {
      messages.send("b", buffer);
      buffer.fill(0);
    });
    await world.runFor(5_000);
    t.deepEqual(world.node("b")!.received, [bytesOf(length)]);
  }
});

test("a synchronous channel delivers each message once", (t) => {
  const receivers = new Map<string, (from: string, message: Uint8Array) => void>();
  const endOf = (id: string) =>
    createLongMessages(
      channelEnd().host,
      {
        send(to, message) {
          receivers.get(to)!(id, message);
          return true;
        },
        receive: (receiver) => receivers.set(id, receiver),
      },
      small,
    );
  const received: Uint8Array[] = [];
  endOf("b").receive((_, message) => received.push(message));
  const sender = endOf("a");
  const messages = [50, 1_000, 250].map((length) => bytesOf(length));
  for (const message of messages) sender.send("b", message);
  t.deepEqual(received, messages);
});
