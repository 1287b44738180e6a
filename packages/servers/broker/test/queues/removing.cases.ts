// What is deleted, unbound or purged has no further effect, and its space is used again.
import test from "ava";
import { MemoryMachine } from "../../src/core/machine.ts";
import { PageAllocator } from "../../src/node/storage/page-allocator.ts";
import { declare, empty, Harness, memoryOverflow, operation, subscribe } from "../support/harness.ts";

const call = (name, args = {}, connection = 1) =>
  operation([connection, 1], name, { nowait: false, arguments: empty, ...args });
const queue = (name, more = {}, connection = 1) =>
  call("queue.declare", { ...declare, queue: name, ...more }, connection);
const exchange = (name, more = {}) =>
  call("exchange.declare", { ...declare, exchange: name, type: "topic", internal: false, ...more });
const drop = (name) => call("queue.delete", { queue: name, ifUnused: false, ifEmpty: false });
const consume = (tag, more = {}) => call("basic.consume", { ...subscribe, queue: "q", tag, ...more });
const publish = (to, key, body = "x", properties = {}) =>
  operation(
    [1, 1],
    "basic.publish",
    { exchange: to, key, mandatory: false, immediate: false },
    { body, properties },
  );
const vhostOf = (harness) => harness.machine.state.vhosts.get("/");
const exchangesOf = (harness) => [...vhostOf(harness).exchanges.keys()].filter((name) => /^.$/.test(name));
const deliveries = (lines) =>
  lines.filter((line) => line.includes("basic.deliver")).map((line) => JSON.parse(/{.*}/.exec(line)[0]));

function connected(operations, overflow = memoryOverflow) {
  const harness = new Harness((output) => new MemoryMachine(overflow, output));
  for (const connection of [1, 2]) harness.enter(connection);
  harness.apply(operations);
  return harness;
}

test("an exchange of any type routes nothing along a removed binding, and keeps the others", (t) => {
  for (const type of ["direct", "fanout", "topic", "headers"]) {
    const link = { source: "e", destination: "f", key: "k" };
    const bound = (name, to = "e") => ({ queue: name, exchange: to, key: "k" });
    const names = ["unbound", "behind", "deleted", "kept"];
    const harness = connected([
      ...["e", "f"].map((name) => exchange(name, { type })),
      ...names.flatMap((name) => [
        queue(name),
        call("queue.bind", bound(name, name === "behind" ? "f" : "e")),
      ]),
      call("exchange.bind", link),
      publish("e", "k"),
      call("exchange.unbind", link),
      call("queue.unbind", bound("unbound")),
      drop("deleted"),
      queue("deleted"),
      publish("e", "k"),
    ]);
    const { queues, exchanges } = vhostOf(harness);
    t.deepEqual(
      names.map((name) => queues.get(name).size),
      [1, 1, 0, 2],
    );
    harness.apply([call("exchange.delete", { exchange: "e", ifUnused: false })]);
    t.deepEqual(
      [exchanges.get("f"), queues.get("unbound"), queues.get("kept")].map(({ incoming }) => incoming.size),
      [0, 0, 0],
    );
  }
});

test("a queue with the name of a deleted one belongs neither to its owner nor to its consumers", (t) => {
  const formatted = { exclusive: true, arguments: new Map([["x-content-type", "application/json"]]) };
  const harness = connected([queue("q", formatted), consume("c"), drop("q"), queue("q", {}, 2)]);
  t.is(harness.machine.state.queuesWithFormat.size, 0);
  t.is(deliveries(harness.apply([consume("c"), publish("", "q")])).length, 1, "the tag is free again");
  harness.apply([operation([1, 0], "client.leave", {})]);
  t.is(vhostOf(harness).queues.get("q").size, 1);
});

test("transient queues and exchanges outlast their node in a cluster, but not the restart of a single node", (t) => {
  for (const how of ["restarts", "is lost", "is alone"]) {
    const durable = false;
    const harness = connected([
      exchange("t", { durable }),
      queue("q", { durable }),
      queue("own", { durable, exclusive: true }),
    ]);
    if (how === "is lost") harness.time = 60_000;
    if (how !== "is alone") harness.apply([], "other");
    if (how !== "is lost") harness.apply([], "a", 2);
    t.deepEqual(
      [...exchangesOf(harness), ...vhostOf(harness).queues.keys()],
      how === "is alone" ? [] : ["t", "q"],
      how,
    );
  }
});

test("by version 3 of the rules, a node that stops takes its transient exchanges with it, unless they are bound", (t) => {
  const harness = connected([
    ...["t", "b"].map((name) => exchange(name, { durable: false })),
    exchange("d"),
    queue("q"),
    call("queue.bind", { queue: "q", exchange: "b", key: "" }),
  ]);
  harness.machine.state.rules = 3;
  for (const life of [1, 2]) harness.apply([], "other", life);
  t.deepEqual(exchangesOf(harness), ["t", "b", "d"]);
  harness.apply([], "a", 2);
  t.deepEqual(exchangesOf(harness), ["b", "d"]);
});

test("a consumer with a higher priority gets messages until it is full, whenever it began", (t) => {
  const harness = connected([
    queue("q"),
    call("basic.qos", { size: 0, count: 2, global: false }),
    consume("low"),
    consume("high", { arguments: new Map([["x-priority", 5]]) }),
  ]);
  const lines = harness.apply(Array(5).fill(publish("", "q")));
  t.deepEqual(
    deliveries(lines).map(({ consumer }) => consumer),
    ["high", "high", "low", "low"],
  );
});

test("a queue with x-expires is deleted only after it was without consumers for that long", (t) => {
  const harness = connected([queue("q", { arguments: new Map([["x-expires", 100]]) }), consume("c")]);
  const existsAt = (time, ...operations) => {
    harness.time = time;
    harness.apply(operations);
    return vhostOf(harness).queues.has("q");
  };
  t.deepEqual(
    [existsAt(500, call("basic.cancel", { tag: "c" })), existsAt(599), existsAt(600)],
    [true, true, false],
  );
});

test("direct replies have the next delivery tags of their channel", (t) => {
  const harness = connected([queue("q"), consume("c"), publish("", "q")]);
  const replies = consume("r", { queue: "amq.rabbitmq.reply-to", noAck: true });
  const lines = harness.apply([replies, publish("", "amq.rabbitmq.reply-to.sa1.1"), publish("", "q")]);
  t.deepEqual(
    deliveries(lines).map(({ consumer, tag }) => [consumer, tag]),
    [
      ["r", 2],
      ["c", 3],
    ],
  );
});

test("every segment is released once, whether its queue is read, purged or deleted during a snapshot", (t) => {
  const get = call("basic.get", { queue: "q", noAck: true });
  for (const emptying of [
    Array(20).fill(get),
    [call("queue.purge", { queue: "q" })],
    [drop("q"), queue("q")],
  ])
    for (const chunksRead of [1, 4, 99]) {
      const references = new Map();
      const count = (by) => (segment) => references.set(segment, (references.get(segment) ?? 0) + by);
      const write = (bytes) => count(1)(bytes) && bytes;
      const overflow = {
        ...memoryOverflow,
        segmentBytes: 3_000,
        write,
        retain: count(1),
        release: count(-1),
      };
      const filling = Array(20).fill(publish("", "q", "x".repeat(1_000)));
      const harness = connected([queue("q"), ...filling], overflow);
      const written = references.size;
      const chunks = harness.machine.snapshot();
      harness.apply(emptying);
      t.deepEqual([...references.values()], Array(6).fill(1));
      chunks.take(chunksRead).toArray();
      t.deepEqual([...references.values()], Array(6).fill(0));
      harness.apply(filling.slice(0, 3));
      t.deepEqual([vhostOf(harness).queues.get("q").size, references.size], [3, written]);
    }
});

test("pages are allocated in the first gap that fits, and never twice", (t) => {
  const pages = new PageAllocator(6);
  pages.claim(2, 1);
  t.is(pages.allocate(1), 6, "pages of an earlier process may still be claimed");
  pages.freeUnclaimed();
  t.deepEqual(
    [4, 3, 1, 1, 1].map((count) => pages.allocate(count)),
    [7, 3, 0, 1, 11],
  );
  pages.release(7, 4);
  t.is(pages.trim(), 12);
  pages.release(11, 1);
  t.is(pages.trim(), 7);
  t.deepEqual([pages.allocate(2_000), pages.allocate(1)], [7, 2_007]);
});
