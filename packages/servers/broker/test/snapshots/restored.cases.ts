// A restored member has every field of the state, and work that is too much for one entry goes on in the next.
import { values } from "@coterie/state-machine";
import test from "ava";
import { leaseMs } from "../../src/core/machine.ts";
import { TestChannel, table } from "../support/channel.ts";
import { declare, Harness, operation, subscribe } from "../support/harness.ts";
import { stateOf } from "../support/state-copy.ts";

const replyTo = "amq.rabbitmq.reply-to";
const dead = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" };
const delayed = { "x-delayed-type": "fanout" };
const later = (ms, more) => ({ headers: table({ "x-delay": ms, ...more }) });

test("a snapshot restores every field of a state that uses every feature, as of the snapshot's start", async (t) => {
  const client = new TestChannel();
  const { harness } = client;
  harness.enter(1, "lost");
  for (let i = 0; i < 2; i++) client.wait(leaseMs / 2);
  client.exchange("later", "x-delayed-message", { ...delayed, "alternate-exchange": "amq.fanout" });
  client.call("exchange.declare", {
    ...declare,
    exchange: "e",
    type: "topic",
    durable: false,
    autoDelete: true,
    internal: true,
  });
  client.call("exchange.bind", { source: "e", destination: "later", key: "k", arguments: table({ a: 1 }) });
  client.declare("", {}, { exclusive: true, autoDelete: true, durable: false });
  client.declare("q", { ...dead, "x-max-priority": 2, "x-expires": 90_000, "x-content-type": "a/b" });
  client.declare("s", { "x-queue-type": "stream" });
  client.declare("single", { "x-single-active-consumer": true });
  client.declare("gone");
  client.bind("q", "e", "#");
  client.prefetch(2);
  for (const priority of [0, 5]) client.consume("single", { "x-priority": priority });
  client.consume("gone", {}, { exclusive: true });
  client.consume("s", { "x-stream-filter": ["red"], "x-stream-match-unfiltered": true });
  client.consume(replyTo, {}, { noAck: true });
  for (const queue of ["gone", "single", "s"]) client.put(queue, "1", "2", "3");
  client.call("queue.delete", { queue: "gone" });
  for (const [priority, expiration] of [
    [0, "9000"],
    [0, "100"],
    [0, "9500"],
    [0, "200"],
    [2, "300"],
    [2, "400"],
  ])
    client.publish("", "q", expiration, { priority, expiration, headers: table({ BCC: ["b"] }) });
  for (let i = 0; i < 2; i++) client.call("basic.get", { queue: "q", noAck: false });
  client.call("basic.reject", { tag: 7, requeue: true });
  client.call("basic.ack", { tag: 3, multiple: false });
  client.publish("later", "k", "delayed", { priority: 1, ...later(500, { CC: ["c"], BCC: ["b"] }) });
  client.prefetch(50, true);
  harness.enter(2);
  const session = { clientId: "c", expirySeconds: 9, willKey: "w", willRetain: true, willDelaySeconds: 3 };
  harness.apply([
    operation([2, 1], "basic.consume", { ...subscribe, queue: "single", tag: "t", noAck: true }),
    operation([1, 1], "mqtt.connect", session, { body: "will" }),
    operation([1, 1], "mqtt.retain", { key: "r" }, { body: "kept", properties: { expiration: "70" } }),
    operation([2, 1], "mqtt.connect", { ...session, clientId: "away" }, { body: "will" }),
    operation([2, 0], "client.leave", {}),
    operation([1, 2], "channel.open", {}),
    operation([1, 2], "tx.select", {}),
  ]);
  t.deepEqual(
    harness.output.lines.filter((line) => /\.close /.test(line)),
    [],
  );
  const [before, chunks] = [stateOf(harness.machine), harness.machine.snapshot()];
  const digest = harness.machine.digest();
  client.ackAll();
  client.put("s", "4");
  t.not(harness.machine.digest(), digest);
  client.wait(1_000);
  const { machine } = new Harness(undefined, 0);
  await machine.restore(ReadableStream.from([...chunks]));
  t.deepEqual([stateOf(machine), machine.digest()], [before, digest]);
});

test("more delayed messages and sessions than one entry handles are all handled, in order", (t) => {
  const client = new TestChannel();
  const { harness } = client;
  const numbers = Array.from({ length: 1_005 }, (_, i) => `${1_000 + i}`);
  client.exchange("later", "x-delayed-message", delayed);
  client.declare("q");
  client.declare("wills");
  client.bind("q", "later", "");
  client.bind("wills", "amq.topic", "w");
  const about = { vhost: "/", user: "guest", salt: "", name: "" };
  const session = { expirySeconds: 1, willKey: "w", willDelaySeconds: 1 };
  harness.apply(
    numbers.flatMap((body) => [
      client.publishing("later", "", body, later(1_000)),
      operation([2, 0], "client.enter", about),
      operation([2, 1], "channel.open", {}),
      operation([2, 1], "mqtt.connect", { ...session, clientId: body }, { body }),
      operation([2, 0], "client.leave", {}),
    ]),
  );
  client.wait(1_000);
  t.deepEqual(
    [client.queue("q").size, client.queue("wills").size, harness.machine.state.nextDue],
    [1_000, 1_000, 1_000],
  );
  client.wait(1);
  t.deepEqual([client.bodies("q"), client.bodies("wills")], [numbers, numbers]);
});

test("a snapshot of a later format is refused", async (t) => {
  const header = values().encode({ format: 2, time: 0, wall: 0 });
  const chunks = [Buffer.of(0, 0, 0, header.length), header];
  await t.throwsAsync(new Harness().machine.restore(ReadableStream.from(chunks)), {
    message: /has format 2/,
  });
});
