import test from "ava";
import type { Table, Value } from "../src/amqp/table.ts";
import { declare, Harness, operation, subscribe } from "./support/harness.ts";

const table = (values: Readonly<Record<string, Value>>): Table => new Map(Object.entries(values));

/** A client that has declared queues with these arguments. */
function begin(queues: Readonly<Record<string, Readonly<Record<string, Value>>>>): Harness {
  const harness = new Harness();
  harness.enter(1);
  const at = [1, 1] as const;
  harness.apply(
    Object.entries(queues).map(([queue, args]) =>
      operation(at, "queue.declare", { ...declare, queue, nowait: true, arguments: table(args) }),
    ),
  );
  return harness;
}

const at = [1, 1] as const;
const publish = (key: string, body: string, properties = {}) =>
  operation(
    at,
    "basic.publish",
    { exchange: "", key, mandatory: false, immediate: false },
    { body, properties },
  );
const get = (queue: string) => operation(at, "basic.get", { queue, noAck: true });
/** The bodies of the messages that `basic.get` has returned. */
const bodies = (lines: readonly string[]) =>
  lines.filter((line) => line.includes("get-")).map((line) => / ([^ {}]*)$/.exec(line)?.[1] ?? "");

test("expired, excess and rejected messages are dead-lettered with their history", (t) => {
  const dead = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" };
  const harness = begin({
    dead: {},
    brief: { ...dead, "x-message-ttl": 100 },
    short: { ...dead, "x-max-length": 1 },
    strict: { "x-max-length": 1, "x-overflow": "reject-publish" },
  });
  t.deepEqual(
    harness.apply([
      publish("brief", "a"),
      publish("short", "b"),
      publish("short", "c"),
      publish("strict", "d"),
    ]),
    ["a1.1 ack 1", "a1.1 ack 2", "a1.1 ack 3", "a1.1 ack 4"],
  );
  t.deepEqual(harness.apply([publish("strict", "e")]), ["a1.1 nack 5"]);
  harness.time = 99;
  t.deepEqual(bodies(harness.apply([get("dead")])), ["b"]);
  harness.time = 100;
  t.deepEqual(bodies(harness.apply([get("dead"), get("brief"), get("short")])), ["a", "", "c"]);
  // Unacknowledged messages are requeued even if the queue is full.
  harness.apply([operation(at, "basic.get", { queue: "strict", noAck: false }), publish("strict", "f")]);
  const back = operation(at, "basic.nack", { tag: 0, multiple: true, requeue: true });
  t.deepEqual(bodies(harness.apply([back, get("strict"), get("strict")])), ["d", "f"]);
  // A message in a dead-letter cycle is dropped, unless a client has rejected it in between.
  const round = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "round", "x-message-ttl": 10 };
  const circle = begin({ round });
  circle.apply([publish("round", "x")]);
  const held = (tag: number) => [
    operation(at, "basic.get", { queue: "round", noAck: false }),
    operation(at, "basic.reject", { tag, requeue: false }),
  ];
  circle.apply(held(1));
  t.deepEqual(bodies(circle.apply([operation(at, "basic.get", { queue: "round", noAck: false })])), ["x"]);
  circle.apply([operation(at, "basic.reject", { tag: 2, requeue: true })]);
  circle.time = 50;
  t.deepEqual(bodies(circle.apply([get("round")])), [""]);
});

test("higher priorities are delivered first, and requeued messages keep their positions", (t) => {
  const harness = begin({ q: { "x-max-priority": 5 } });
  harness.apply([
    publish("q", "low"),
    publish("q", "high", { priority: 9 }),
    publish("q", "next", { priority: 5 }),
  ]);
  const held = operation(at, "basic.get", { queue: "q", noAck: false });
  t.deepEqual(bodies(harness.apply([held, held, held])), ["high", "next", "low"]);
  harness.apply([operation(at, "basic.nack", { tag: 0, multiple: true, requeue: true })]);
  const again = harness.apply([held, held, held]);
  t.deepEqual(bodies(again), ["high", "next", "low"]);
  t.true(again.every((line) => line.includes('"redelivered":true')));
  t.deepEqual(harness.apply([operation(at, "basic.ack", { tag: 9, multiple: false })]), [
    'a1.1 channel.close {"code":406,"text":"PRECONDITION_FAILED - unknown delivery tag 9","classId":60,"methodId":80}',
  ]);
});

test("consumers take turns within their prefetch counts, and a lost node's messages are requeued", (t) => {
  const harness = begin({ q: {} });
  harness.enter(1, "b");
  const consume = (tag: string) => operation(at, "basic.consume", { ...subscribe, queue: "q", tag });
  const limit = operation(at, "basic.qos", { size: 0, count: 1, global: false });
  harness.apply([limit, consume("x")], "b");
  harness.apply([limit, consume("y")]);
  const given = harness.apply(["1", "2", "3"].map((body) => publish("q", body)));
  t.deepEqual(
    given.filter((line) => line.includes("deliver")).map((line) => [line.slice(0, 2), line.at(-1)]),
    [
      ["b1", "1"],
      ["a1", "2"],
    ],
  );
  harness.time = 9_000;
  harness.apply([]);
  harness.time = 10_001;
  const lines = harness.apply([operation(at, "basic.ack", { tag: 1, multiple: false })]);
  t.deepEqual(lines[0], "b over");
  t.regex(lines[1]!, /^a1.1 basic.deliver .*"redelivered":true.* 1$/);
  // Entries of the lost process are ignored; a new process starts fresh.
  t.deepEqual(harness.apply([operation(at, "basic.ack", { tag: 1, multiple: false })], "b"), []);
  t.deepEqual(harness.apply([operation([1, 0], "client.enter", enter)], "b", 2), [
    "b1.0 connection.open-ok {}",
  ]);
});

const enter = { vhost: "/", user: "guest", salt: "s", name: "", hearsCancel: true };

test("an entry that is proposed twice is applied once", (t) => {
  const { machine, output } = begin({ q: {} });
  const entry = { node: "a", life: 1, number: 3, wall: 0, operations: [publish("q", "x")] };
  for (const index of [10, 11]) machine.apply(entry, { index, time: 0 });
  t.is(machine.state.vhost("/").queues.get("q")!.size, 1);
  t.deepEqual(output.lines.slice(-1), ["a1.1 ack 1"]);
});

test("an exchange that is bound to itself can be deleted", (t) => {
  const harness = begin({});
  const exchange = { ...declare, exchange: "e", type: "fanout", internal: false };
  const binding = { destination: "e", source: "e", key: "", nowait: true, arguments: table({}) };
  harness.apply([operation(at, "exchange.declare", exchange), operation(at, "exchange.bind", binding)]);
  const gone = operation(at, "exchange.delete", { exchange: "e", ifUnused: false, nowait: false });
  t.deepEqual(harness.apply([gone]), ["a1.1 exchange.delete-ok {}"]);
});
