import test from "ava";
import { readProperties } from "../../src/amqp/properties.ts";
import { entries, operationBytes } from "../../src/core/entries.ts";
import { MemoryMachine } from "../../src/core/machine.ts";
import { Fifo } from "../../src/core/storage/fifo.ts";
import { declare, Harness, operation, subscribe } from "../support/harness.ts";

const at = [1, 1];
const declareQueue = (queue, table = [], more = {}) =>
  operation(at, "queue.declare", { ...declare, queue, arguments: new Map(table), ...more });
const publish = (key, body = "x", properties = {}) => {
  const about = { exchange: "", key, mandatory: false, immediate: false };
  return operation(at, "basic.publish", about, { body, properties });
};
const get = (queue, noAck = true) => operation(at, "basic.get", { queue, noAck });
const dead = [
  ["x-dead-letter-exchange", ""],
  ["x-dead-letter-routing-key", "dead"],
];

/** A client that has sent these requests. */
function connected(...operations) {
  const harness = new Harness();
  harness.enter(1);
  harness.apply(operations);
  return harness;
}

const bodiesOf = (harness, queue) => {
  const found = harness.machine.state.vhosts.get("/").queues.get(queue);
  return found?.peek(1_000).map(({ body }) => `${Buffer.from(body)}`);
};

test("a client that does not read gets no more than 8 MiB, and the rest when it reads", (t) => {
  const consume = operation(at, "basic.consume", { ...subscribe, queue: "q", tag: "c", noAck: true });
  const harness = connected(declareQueue("q"), consume);
  const long = "x".repeat(3_000_000);
  const delivered = (lines) => lines.filter((line) => line.includes("basic.deliver")).length;
  t.is(delivered(harness.apply(Array(5).fill(publish("q", long)))), 3);
  const drain = (bytes) => operation([1, 0], "client.drain", { bytes });
  t.is(delivered(harness.apply([drain(100)])), 0);
  t.is(delivered(harness.apply([drain(3_000_000)])), 1);
  t.is(delivered(harness.apply([drain(6_000_000)])), 1);
});

test("a queue with a limit in bytes drops its oldest messages", (t) => {
  const harness = connected(declareQueue("dead"), declareQueue("q", [["x-max-length-bytes", 5], ...dead]));
  harness.apply(["12", "345", "6", "789"].map((body) => publish("q", body)));
  t.deepEqual(
    [bodiesOf(harness, "q"), bodiesOf(harness, "dead")],
    [
      ["6", "789"],
      ["12", "345"],
    ],
  );
  harness.apply([publish("q", "123456")]);
  t.deepEqual(bodiesOf(harness, "q"), []);
});

test("by version 3 of the rules, when a node stops, only its own transient queues are deleted", (t) => {
  const harness = connected(declareQueue("a", [], { durable: false }));
  harness.machine.state.rules = 3;
  harness.enter(1, "b");
  harness.apply([declareQueue("b", [], { durable: false }), declareQueue("durable")], "b");
  harness.apply([], "b", 2);
  t.deepEqual([...harness.machine.state.vhosts.get("/").queues.keys()], ["a", "durable"]);
});

test("a message says whether it was delivered before, and if no queue gets it, why it is returned", (t) => {
  const harness = connected(declareQueue("q"), publish("q"));
  const isAgain = () => /"redelivered":(\w+)/.exec(harness.apply([get("q", false)])[0])[1];
  t.is(isAgain(), "false");
  harness.apply([operation(at, "basic.nack", { tag: 0, multiple: true, requeue: true })]);
  t.is(isAgain(), "true");
  const mandatory = { exchange: "", key: "none", mandatory: true, immediate: false };
  const [returned] = harness.apply([operation(at, "basic.publish", mandatory, { body: "x" })]);
  t.regex(returned, /basic.return {"code":312,"text":"NO_ROUTE","exchange":"","key":"none"}/);
});

test("commits and rollbacks have their own answers", (t) => {
  const harness = connected();
  const other = [1, 2];
  harness.apply([operation(other, "channel.open", {}), operation(other, "tx.select", {})]);
  for (const name of ["commit", "rollback"])
    t.deepEqual(harness.apply([operation(other, `tx.${name}`, {})]), [`a1.2 tx.${name}-ok {}`]);
});

test("invalid queue arguments are named, with the value that was given", (t) => {
  for (const [name, value, text] of [
    ["x-max-priority", 256, /it must be at most 255, not 256/],
    ["x-max-length", "many", /it must be a whole number, not \\"many\\"/],
    ["x-max-length", -1, /it must be at least 0, not -1/],
    ["x-expires", 0, /it must be at least 1, not 0/],
    ["x-max-length", new Map(), /not a value of another type/],
    ["x-overflow", "drop", /it must be one of drop-head, reject-publish, reject-publish-dlx, not drop/],
    ["x-dead-letter-exchange", 1, /it must be a string, not 1/],
    ["x-dead-letter-routing-key", "dead", /there is no x-dead-letter-exchange/],
  ]) {
    const [line] = connected().apply([declareQueue("q", [[name, value]])]);
    t.regex(line, text);
    t.regex(line, new RegExp(`invalid arg '${name}' for queue 'q'`));
  }
});

test("the time in dead letters never goes back, although the nodes' clocks differ", (t) => {
  const harness = connected();
  const { machine } = harness;
  const apply = (number, wall) =>
    machine.apply({ node: "a", life: 1, number, wall, operations: [] }, { index: number, time: 0 });
  apply(3, 2_000_000);
  apply(4, 1_500_000);
  t.is(machine.state.wall, 2_000_000);
});

const converted = (body, problem = "") => [{ contentType: "text/x-lines", body, problem }];

test("queues with a format get the converted message, and dead-letter or reject what cannot be converted", (t) => {
  const format = ["x-content-type", "text/x-lines"];
  const harness = connected(
    declareQueue("dead"),
    declareQueue("q", [format, ...dead]),
    declareQueue("strict", [format]),
  );
  const sent = { contentType: "application/json", contentEncoding: "gzip", messageId: "7" };
  const send = (key, versions) => harness.apply([{ ...publish(key, "sent", sent), versions }]);
  t.deepEqual(send("q", converted(Buffer.from("lines"))), ["a1.1 ack 1"]);
  t.deepEqual(send("q", converted(undefined, "no list")), ["a1.1 ack 2"]);
  t.deepEqual(send("strict", converted(undefined, "no list")), ["a1.1 nack 3"]);
  t.deepEqual(send("strict", undefined), ["a1.1 ack 4"]);
  const all = ["q", "dead", "strict"].map((name) => bodiesOf(harness, name));
  t.deepEqual(all, [["lines"], ["sent"], ["sent"]]);
  const propertiesOf = (queue) => {
    const { queues } = harness.machine.state.vhosts.get("/");
    const { headers, ...others } = readProperties(queues.get(queue).peek(1)[0].properties);
    return { ...others, ...Object.fromEntries(headers ?? []) };
  };
  const original = { "x-original-content-type": "application/json" };
  t.deepEqual(propertiesOf("q"), { contentType: "text/x-lines", messageId: "7", ...original });
  t.like(propertiesOf("dead"), { ...sent, "x-problem": "no list" });
});

test("an entry is never longer than the sum of its operations, whatever they contain", (t) => {
  const versions = [...converted(Buffer.alloc(300)), ...converted(undefined, "größer".repeat(30))];
  const operations = [publish("q"), { ...publish("q", "y".repeat(500)), versions }, get("q")];
  const entry = (some) => entries.encode({ node: "a", life: 1, number: 1, wall: 1, operations: some }).length;
  const empty = entry([]);
  for (const one of operations) t.true(entry([one]) - empty <= operationBytes(one));
  t.throws(() => entries.decode(Uint8Array.of(9)), { message: /has format 9/ });
});

test("a member restored from a snapshot has all messages of a long queue in order", async (t) => {
  const overflow = {
    segmentBytes: 1_000,
    write: (bytes) => bytes,
    read: (segment) => segment,
    retain() {},
    release() {},
  };
  const create = () => {
    const harness = new Harness((output) => new MemoryMachine(overflow, output));
    harness.enter(1);
    return harness;
  };
  const harness = create();
  const bodies = Array.from({ length: 100 }, (_, i) => `${i}`);
  harness.apply([declareQueue("q"), ...bodies.map((body) => publish("q", body))]);
  harness.apply([get("q", false), get("q"), operation(at, "basic.reject", { tag: 1, requeue: true })]);
  const snapshot = [...harness.machine.snapshot()];
  const restored = create();
  const read = async (chunks) =>
    restored.machine.restore(
      (async function* () {
        yield* chunks;
      })(),
    );
  await read(snapshot);
  t.deepEqual(bodiesOf(restored, "q"), ["0", ...bodies.slice(2)]);
  const whole = Buffer.concat(snapshot);
  await t.throwsAsync(read([whole.subarray(0, -1)]), { message: /is damaged/ });
  await t.throwsAsync(read([]), { message: /has no header/ });
});

test("items are inserted behind all that do not come after them", (t) => {
  const fifo = new Fifo();
  const isAfter = (other, item) => other > item;
  for (const item of [5, 1, 3, 4, 2, 0, 6]) fifo.insert(item, isAfter);
  t.is(fifo.shift(), 0);
  fifo.insert(3.5, isAfter);
  t.deepEqual(fifo.toArray(), [1, 2, 3, 3.5, 4, 5, 6]);
});

test("a queue counts what was published, delivered and acknowledged, and shows its first messages", (t) => {
  const harness = connected(declareQueue("q"), ...["1", "2", "3"].map((body) => publish("q", body)));
  const queue = harness.machine.state.vhosts.get("/").queues.get("q");
  t.deepEqual(
    queue.peek(2).map(({ position }) => position),
    [1, 2],
  );
  harness.apply([get("q", false), operation(at, "basic.ack", { tag: 1, multiple: false })]);
  t.deepEqual(queue.totals, { published: 3, delivered: 1, acknowledged: 1 });
});

test("only clients that understand it are told that their consumer was cancelled", (t) => {
  const harness = connected(declareQueue("q"));
  const about = { vhost: "/", user: "guest", salt: "old", name: "", hearsCancel: false };
  const consume = (on) => operation(on, "basic.consume", { ...subscribe, queue: "q", tag: "c" });
  const entering = [operation([2, 0], "client.enter", about), operation([2, 1], "channel.open", {})];
  harness.apply([...entering, consume([2, 1]), consume(at)]);
  const removal = { queue: "q", ifUnused: false, ifEmpty: false, nowait: true };
  t.deepEqual(harness.apply([operation(at, "queue.delete", removal)]), [
    'a1.1 basic.cancel {"tag":"c","nowait":true}',
  ]);
});
