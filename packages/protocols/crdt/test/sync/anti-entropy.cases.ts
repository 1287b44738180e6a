// Anti-entropy over the in-memory transport, which applies the codec and its limits like a real one.
import { bytesCodec, memoryNetwork, systemClock, type Transport } from "@coterie/transport";
import test from "ava";
import {
  createAntiEntropy,
  createDeltaSync,
  createLongMessages,
  createText,
  gSet,
  type SyncHost,
  sequenceSource,
  text,
} from "../../src/index.ts";

const host: SyncHost = { clock: systemClock(), random: { float: () => Math.random() } };

/** Two connected transports whose messages and outboxes have room for only a few parts of the default size. */
function pair(): readonly [Transport, Transport] {
  const network = memoryNetwork();
  const limits = { recordBytesMax: 1 << 17, outboxBytesMax: 1 << 18 };
  const [a, b] = [network.transport("a", limits), network.transport("b", limits)];
  a.connect("b", b.address);
  b.connect("a", a.address);
  return [a, b];
}

test("a text that is longer than a message and than the outbox reaches an empty replica", async (t) => {
  await using resources = new AsyncDisposableStack();
  const [a, b] = pair();
  resources.use(a);
  resources.use(b);
  const [full, empty] = [createText({ replica: "full" }), createText({ replica: "empty" })];
  const length = 1 << 20;
  full.insert(0, "0123456789abcdef".repeat(length / 16));
  full.takeUpdate();
  const arrived = new Promise<void>((resolve) => {
    empty.onChange(() => empty.length === length && resolve());
  });
  for (const [transport, sequence, peer] of [
    [a, full, "b"],
    [b, empty, "a"],
  ] as const)
    resources.use(
      createAntiEntropy(host, {
        channel: transport.open("text", bytesCodec, { lane: "bulk" }),
        source: sequenceSource(sequence),
        peers: [peer],
        intervalMs: 10,
      }),
    );
  await arrived;
  t.true(empty.toString() === full.toString());
  t.is(a.metrics().droppedOversized, 0);
});

test("a long state is synchronised by deltas over the same channel", async (t) => {
  await using resources = new AsyncDisposableStack();
  const [a, b] = pair();
  resources.use(a);
  resources.use(b);
  const set = gSet(text);
  const [full, empty] = [0, 1].map(() => createDeltaSync(set, { incarnation: 1 }));
  for (let n = 0; n < 17; n++) full!.change((state) => set.add(state, `${n} ${"x".repeat(1 << 16)}`));
  const ends = [a, b].map((transport) =>
    // A long timeout, because each message is sent only once here.
    resources.use(
      createLongMessages(host, transport.open("set", bytesCodec, { lane: "bulk" }), { silenceMs: 600_000 }),
    ),
  );
  ends[1]!.receive((from, message) => ends[1]!.send(from, empty!.receive(from, message)!));
  const acknowledged = new Promise<void>((resolve) => {
    ends[0]!.receive((from, message) => {
      full!.receive(from, message);
      resolve();
    });
  });
  t.true(ends[0]!.send("b", full!.messageFor("b")!));
  await acknowledged;
  t.true(set.equals(empty!.state, full!.state));
  t.is(full!.messageFor("b"), undefined);
});

test("an exchange that closes sends its last changes, and survives a channel that has closed first", (t) => {
  for (const isOpen of [true, false]) {
    const note = createText({ replica: "a" });
    const sent: string[] = [];
    const send = (to: string): boolean => {
      if (!isOpen) throw new Error("closed");
      return sent.push(to) > 0;
    };
    const exchange = createAntiEntropy(host, {
      channel: { send, receive() {} },
      source: sequenceSource(note),
      peers: ["b", "c"],
    });
    note.insert(0, "bye");
    exchange.changed();
    exchange[Symbol.dispose]();
    t.deepEqual(sent, isOpen ? ["b", "c"] : []);
    t.like(exchange.metrics(), { pushed: 1, dropped: isOpen ? 0 : 1 });
  }
});
