import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { MemoryMachine } from "../src/core/machine.ts";
import { streamStepMax } from "../src/core/streams/streams.ts";
import { DiskMachine } from "../src/node/storage/disk-machine.ts";
import { DiskOverflow } from "../src/node/storage/disk-overflow.ts";
import { TestChannel, table } from "./support/channel.ts";
import { Harness, memoryOverflow } from "./support/harness.ts";

const stream = { "x-queue-type": "stream" };
const from = (offset) => ({ "x-stream-offset": offset });
const numbers = (first, end) => Array.from({ length: end - first }, (_, i) => `${first + i}`);

/** A stream s, whose segments have three messages. */
function begin(args = {}, overflow = { ...memoryOverflow, segmentBytes: 600 }) {
  const client = new TestChannel(new Harness((output) => new MemoryMachine(overflow, output)));
  client.declare("s", { ...stream, ...args });
  client.prefetch(100);
  return client;
}

test("a consumer that expects a stream takes no message from another queue", (t) => {
  for (const args of [from("first"), { "x-stream-filter": "red" }]) {
    const client = begin();
    client.declare("q");
    client.put("q", "kept");
    t.deepEqual([client.consume("q", args), client.bodies("q")], [406, ["kept"]]);
    t.deepEqual([client.consume("q"), client.texts()], [undefined, ["kept"]]);
  }
});

test("a consumer of a stream begins at its offset, and gets later messages too", (t) => {
  const starts = [
    [undefined, 12],
    ["next", 12],
    ["first", 0],
    ["last", 11],
    [-5, 0],
    [13n, 13],
    ["3s", 9],
    ["1Y", 0],
    [new Date(2e9), 12],
    ...numbers(0, 12).flatMap((i) => [
      [+i, +i],
      [new Date(1_000_000 + i * 1_000), +i],
    ]),
  ];
  for (const [offset, first] of starts) {
    const client = begin();
    for (const text of numbers(0, 12)) {
      client.put("s", text);
      client.wait(1_000);
    }
    client.consume("s", offset === undefined ? {} : from(offset));
    client.put("s", "12", "13");
    const got = client.received.map(({ text, headers }) => [text, headers.get("x-stream-offset")]);
    t.deepEqual(
      got,
      numbers(first, 14).map((text) => [text, BigInt(text)]),
      `${offset}`,
    );
  }
});

test("settling a message of a stream gives credit, and neither removes nor requeues the message", (t) => {
  const client = begin();
  client.publish("", "s", "a", { expiration: "0" });
  client.put("s", "b", "c", "d");
  client.prefetch(1);
  client.consume("s", from("first"));
  t.deepEqual(client.texts(), ["a"]);
  client.ackAll();
  for (const requeue of [true, false]) client.call("basic.nack", { tag: 0, multiple: true, requeue });
  t.deepEqual(client.texts(), ["b", "c", "d"]);
  t.is(client.call("basic.ack", { tag: 99, multiple: false }), 406);
  t.deepEqual([client.bodies("s"), client.queue("s").unacked], [["a", "b", "c", "d"], 0]);
});

test("a stream refuses what RabbitMQ refuses, and keeps its messages", (t) => {
  const refusals = [
    [540, (c) => c.call("basic.get", { queue: "s", noAck: false })],
    [540, (c) => c.call("queue.purge", { queue: "s", nowait: false })],
    [406, (c) => c.declare("q") ?? c.call("queue.move", { queue: "s", target: "q" })],
    [540, (c) => c.consume("s", {}, { noAck: true })],
    [540, (c) => c.prefetch(5, true) ?? c.consume("s")],
    [406, (c) => c.prefetch(0) ?? c.consume("s")],
    [406, (c) => c.consume("s", { "x-priority": 1 })],
    ...["soon", "0s", true].map((offset) => [406, (c) => c.consume("s", from(offset))]),
    [406, (c) => c.declare("s", { ...stream, "x-max-age": "1h" })],
    [406, (c) => c.declare("", stream)],
    ...[{ "x-max-age": "1d" }, { "x-max-length": 1 }, { "x-expires": 1 }].map((args) => [
      406,
      (c) => c.declare("t", { ...stream, ...args }),
    ]),
    ...[{ durable: false }, { exclusive: true }, { autoDelete: true }].map((flags) => [
      406,
      (c) => c.declare("t", stream, flags),
    ]),
  ];
  for (const [code, request] of refusals) {
    const client = begin();
    client.put("s", "a");
    t.deepEqual([request(client), client.bodies("s")], [code, ["a"]], `${request}`);
  }
  t.is(new TestChannel(new Harness(undefined, 2)).declare("s", stream), 406);
});

test("a stream keeps x-max-length-bytes, and a slow consumer skips what was removed", (t) => {
  const client = begin({ "x-max-length-bytes": 3 });
  client.prefetch(1);
  client.consume("s");
  client.put("s", ...numbers(0, 10));
  client.ackAll();
  t.deepEqual(
    [client.texts(), client.bodies("s")],
    [
      ["0", "7"],
      ["7", "8", "9"],
    ],
  );
  client.put("s", "too long");
  t.deepEqual(client.bodies("s"), ["too long"]);
});

test("an idle stream removes messages after x-max-age, in steps, and its offsets go on [slow]", (t) => {
  const client = begin({ "x-max-age": "2s" }, memoryOverflow);
  client.put("s", ...numbers(0, 4 * streamStepMax));
  client.wait(1_000);
  client.put("s", "young");
  client.wait(999);
  t.is(client.queue("s").size, 4 * streamStepMax + 1);
  client.wait(1);
  t.true(client.queue("s").size > streamStepMax && client.queue("s").size < 4 * streamStepMax);
  for (let i = 0; i < 3; i++) client.wait(1);
  t.deepEqual(client.bodies("s"), ["young"]);
  client.wait(1_000);
  client.consume("s", from("first"));
  client.put("s", "new");
  t.deepEqual(
    client.received.map(({ headers }) => headers.get("x-stream-offset")),
    [BigInt(4 * streamStepMax + 1)],
  );
});

test("a filter selects messages, and a long search goes on in later entries", (t) => {
  const client = begin({}, memoryOverflow);
  const put = (value) =>
    client.publish("", "s", value, { headers: table({ "x-stream-filter-value": value }) });
  client.put("s", ...numbers(0, streamStepMax));
  for (const value of ["red", "green", "blue"]) put(value);
  client.consume("s", { ...from("first"), "x-stream-filter": ["red", "blue"] });
  t.deepEqual([client.texts(), client.harness.machine.state.nextDue], [[], 1]);
  client.wait(1);
  t.deepEqual([client.texts(), client.harness.machine.state.nextDue], [["red", "blue"], Infinity]);
  client.consume("s", {
    ...from(streamStepMax - 1),
    "x-stream-filter": "green",
    "x-stream-match-unfiltered": true,
  });
  t.deepEqual(client.texts(), [`${streamStepMax - 1}`, "green"]);
});

test("a long stream is in segments, which are read once for each consumer and freed with the stream", (t) => {
  const segments = new Set();
  let reads = 0;
  const client = begin(
    {},
    {
      ...memoryOverflow,
      segmentBytes: 20_000,
      write: (bytes) => segments.add(bytes) && bytes,
      read: (segment) => ++reads && segment,
      release: (segment) => segments.delete(segment),
    },
  );
  client.put("s", ...numbers(0, 1_000));
  client.prefetch(1);
  for (const offset of [0, 500]) client.consume("s", from(offset));
  for (let i = 0; i < 1_000; i++) client.ackAll();
  const { front, back } = client.queue("s").lanes[0].parts;
  t.deepEqual([client.received.length, front.length + back.length < 100], [1_500, true]);
  t.true(reads <= 2 * segments.size, `${reads} reads of ${segments.size} segments`);
  client.call("queue.delete", { queue: "s", ifUnused: false, ifEmpty: false, nowait: false });
  t.is(segments.size, 0);
});

test("a stream survives a restart from a checkpoint, with its offsets and times", async (t) => {
  const disk = memoryDisk();
  const start = async () => {
    const overflow = await DiskOverflow.open(disk, 2_000);
    const harness = new Harness((output) => new DiskMachine(disk, overflow, output));
    await harness.machine.open();
    return harness;
  };
  const before = new TestChannel(await start());
  before.declare("s", { ...stream, "x-max-length-bytes": 160 });
  before.put("s", ...numbers(0, 50));
  before.wait(5_000);
  before.put("s", ...numbers(50, 100));
  t.true(await before.harness.machine.sync());
  const harness = await start();
  // The node of the first client has left, so that the same node can begin its entries again.
  harness.machine.state.nodes.clear();
  harness.time = 5_000;
  const after = new TestChannel(harness);
  after.prefetch(100);
  after.consume("s", from("first"));
  t.deepEqual(after.texts(), numbers(20, 100));
  after.consume("s", from("1s"));
  t.deepEqual(after.texts(), numbers(50, 100));
});
