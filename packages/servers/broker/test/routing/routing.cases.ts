import test from "ava";
import { packMessages, unpackMessages } from "../../src/core/message.ts";
import { mayCrossLink } from "../../src/core/routing/federation.ts";
import { TestChannel, table } from "../support/channel.ts";
import { Harness } from "../support/harness.ts";

const hash = "x-consistent-hash";
const replyTo = "amq.rabbitmq.reply-to";
const keys = Array.from({ length: 600 }, (_, i) => `${i}`);

test("a consistent hash follows the weights, and a new queue takes keys only for itself", (t) => {
  const client = new TestChannel();
  client.exchange("x", hash);
  const spread = (weights) => {
    for (const [queue, weight] of weights) {
      client.declare(queue);
      client.bind(queue, "x", weight);
      client.call("queue.purge", { queue, nowait: true });
    }
    client.send(
      ...keys.map((key) => client.publishing("x", key, key, { headers: table({ CC: ["other"] }) })),
    );
    return weights.map(([queue]) => client.bodies(queue));
  };
  const two = [
    ["a", "1"],
    ["b", "3"],
    ["a", "50"],
  ];
  const [a, b] = spread(two);
  t.is(a.length + b.length, 600);
  t.true(Math.abs(a.length - 150) < 40, `${a.length}`);
  // The hash is part of the rules, so this list must never change.
  t.deepEqual(a.slice(0, 5), ["2", "3", "6", "7", "11"]);
  const [a2, b2, , c] = spread([...two, ["c", "4"]]);
  t.deepEqual(
    [a2, b2],
    [a, b].map((before) => before.filter((key) => !c.includes(key))),
  );
  t.true(Math.abs(c.length - 300) < 50, `${c.length}`);
  client.call("queue.delete", { queue: "c", ifUnused: false, ifEmpty: false, nowait: true });
  t.deepEqual(spread(two).slice(0, 2), [a, b]);
});

test("a consistent hash can use a header or a property in place of the key", (t) => {
  const ways = [
    [{ "hash-header": "h" }, (value, i) => ({ headers: table({ h: i % 2 === 0 ? value : BigInt(value) }) })],
    [{ "hash-property": "message_id" }, (value) => ({ messageId: `${value}` })],
    [{ "hash-property": "correlation_id" }, (value) => ({ correlationId: `${value}` })],
    [{ "hash-property": "timestamp" }, (value) => ({ timestamp: value })],
  ];
  for (const [args, properties] of ways) {
    const client = new TestChannel();
    client.exchange("x", hash, args);
    for (const queue of ["a", "b"]) client.declare(queue) ?? client.bind(queue, "x", "1");
    for (let i = 0; i < 60; i++) client.publish("x", `${i}`, `${i % 15}`, properties(i % 15, i));
    const [a, b] = ["a", "b"].map((queue) => new Set(client.bodies(queue)).size);
    t.true(a > 0 && b > 0 && a + b === 15, JSON.stringify(args));
  }
});

test("a consistent hash refuses invalid arguments and weights", (t) => {
  const client = new TestChannel();
  const invalid = [
    { "hash-header": 1 },
    { "hash-property": "type" },
    { "hash-header": "h", "hash-property": "timestamp" },
  ];
  for (const args of invalid) t.is(client.exchange("x", hash, args), 406);
  t.is(client.exchange("x", hash) ?? client.declare("q") ?? client.publish("x", "", "unbound"), undefined);
  for (const weight of ["", "0", "-1", "1.5", "a", "1000000000"]) t.is(client.bind("q", "x", weight), 406);
  t.is(new TestChannel(new Harness(undefined, 2)).exchange("x", hash), 406);
});

test("a federation link gets no message that has gone too far or comes from its own cluster", (t) => {
  const client = new TestChannel();
  client.exchange("x", "x-federation-upstream", {
    "x-max-hops": 2n,
    "x-downstream-name": "there",
    "x-downstream-vhost": "/",
  });
  client.declare("q");
  client.bind("q", "x", "");
  client.publish("x", "key", "new");
  for (const path of [["a"], ["a", "b"], ["there"]]) {
    const hops = path.map((name) => table({ "cluster-name": name, vhost: "/" }));
    client.publish("x", "key", path.join(), { headers: table({ "x-received-from": hops }) });
  }
  t.deepEqual(client.bodies("q"), ["new", "a"]);
});

test("a dead letter follows the keys of BCC, and does not show them", (t) => {
  for (const [rules, args, expected] of [
    [3, {}, 1],
    [3, { "x-dead-letter-routing-key": "k" }, 0],
    [2, {}, 0],
  ]) {
    const client = new TestChannel(new Harness(undefined, rules));
    client.exchange("x", "direct");
    client.declare("q", { ...args, "x-dead-letter-exchange": "x", "x-message-ttl": 5 });
    client.declare("dead");
    client.bind("dead", "x", "secret");
    client.publish("", "q", "a", { headers: table({ BCC: ["secret"] }) });
    t.deepEqual(
      unpackMessages(packMessages(client.queue("q").peek(1)))[0].blindKeys,
      rules === 3 ? ["secret"] : undefined,
    );
    client.wait(5);
    t.is(client.queue("dead").size, expected);
    if (expected > 0) t.false(Buffer.from(client.get("dead").properties).includes("secret"));
  }
});

test("headers keep their bytes when the broker changes other headers", (t) => {
  const hex = (text) => Buffer.from(text.replaceAll(" ", ""), "hex");
  // Integers of the types b, B, s, u, i and L, a string that is not UTF-8, and an array with a short integer.
  const fields = hex(
    "0161 62ff 0162 42ff 0163 73fffe 0164 75fffe 0165 69ffffffff 0166 4c0000000000000001 0167 5300000001ff 0168 41000000026201",
  );
  const rest = Buffer.concat([
    hex("07"),
    Buffer.from("x-delay"),
    hex("6205 03"),
    Buffer.from("BCC"),
    hex("4100000000"),
  ]);
  const length = Buffer.from([0, 0, 0, fields.length + rest.length]);
  // A correlation id that is not UTF-8, the expiration "0", and a timestamp in nanoseconds.
  const properties = Buffer.concat([hex("2540"), length, fields, rest, hex("02fffe 0130 18fa0b1c2d3e4f51")]);
  const client = new TestChannel();
  client.exchange("later", "x-delayed-message", { "x-delayed-type": "fanout" });
  client.declare("q", { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "s" });
  client.declare("s", { "x-queue-type": "stream" });
  client.bind("q", "later", "");
  client.send({ ...client.publishing("later", "", "a"), properties });
  client.prefetch(1);
  client.consume("s");
  client.wait(5);
  const [message] = client.received;
  for (const bytes of [fields, hex("02fffe 18fa0b1c2d3e4f51")])
    t.true(Buffer.from(message.properties).includes(bytes));
  t.deepEqual(
    [
      message.headers.get("x-delay"),
      message.headers.get("x-death")[0].get("count"),
      message.headers.has("BCC"),
    ],
    [-5, 1n, false],
  );
});

test("declaring a reply address tells whether its caller still waits", (t) => {
  const client = new TestChannel();
  const passive = { passive: true };
  t.is(client.declare(replyTo, {}, passive), undefined);
  t.regex(client.lines[0], /"messages":0,"consumers":1/);
  client.declare("q");
  client.consume(replyTo, {}, { noAck: true, tag: "r" });
  client.publish("", "q", "a", { replyTo });
  const address = client.get("q").replyTo;
  t.is(client.declare(address), undefined);
  client.call("basic.cancel", { tag: "r", nowait: true });
  t.is(client.declare(address, {}, passive), 404);
});

test("a prefetch count for each consumer lifts the one of the channel", (t) => {
  for (const [rules, expected] of [
    [3, ["a", "b", "c"]],
    [2, ["a"]],
  ]) {
    const client = new TestChannel(new Harness(undefined, rules));
    client.declare("q");
    client.put("q", "a", "b", "c");
    client.prefetch(1, true);
    client.consume("q");
    client.prefetch(2);
    t.deepEqual(client.texts(), expected);
  }
});

test("an exclusive queue may be declared again with another durability, but only as exclusive", (t) => {
  const client = new TestChannel();
  client.declare("q", {}, { exclusive: true });
  t.is(client.declare("q", {}, { exclusive: true, durable: false }), undefined);
  t.is(client.declare("q"), 405);
});

test("a moved message keeps its priority and its own expiry, and a waiting consumer gets it", (t) => {
  const client = new TestChannel();
  for (const queue of ["from", "to", "last"]) client.declare(queue, { "x-max-priority": 1 });
  client.put("to", "low");
  client.publish("", "from", "high", { priority: 1, expiration: "10" });
  client.wait(5);
  client.call("queue.move", { queue: "from", target: "to" });
  client.wait(9);
  t.deepEqual(client.bodies("to"), ["high", "low"]);
  client.wait(1);
  client.consume("last");
  client.call("queue.move", { queue: "to", target: "last" });
  t.deepEqual([client.texts(), client.harness.machine.state.nextDue], [["low"], Infinity]);
});

test("a federation link gets a message that comes from another vhost of its own cluster", (t) => {
  const link = table({ "x-downstream-name": "there", "x-downstream-vhost": "/" });
  t.true(
    mayCrossLink(link, table({ "x-received-from": [table({ "cluster-name": "there", vhost: "other" })] })),
  );
});
