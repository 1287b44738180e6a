// Version 5 of the rules. Version 4 must keep its results, because stored logs replay through it.
import test from "ava";
import { packMessages, unpackMessages } from "../../src/core/message.ts";
import { delayedBytesMax } from "../../src/core/routing/delaying.ts";
import { TestChannel, table } from "../support/channel.ts";
import { declare, Harness, operation } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

const start = (rules = 5) => new TestChannel(new Harness(undefined, rules));
const request = (name, args = {}) => operation([1, 1], name, args);
const ack = (tag, multiple = false) => request("basic.ack", { tag, multiple });
const commit = request("tx.commit");
const to = (key, exchange = "") => ({ "x-dead-letter-exchange": exchange, "x-dead-letter-routing-key": key });

function withExpired(rules) {
  const client = start(rules);
  client.declare("q");
  client.put("q", "first");
  client.publish("", "q", "brief", { expiration: "100" });
  client.put("q", "last");
  client.wait(200);
  return client;
}

test("a message that has expired behind the head is neither delivered nor moved", (t) => {
  for (const [rules, expected] of [
    [4, ["first", "brief", "last"]],
    [5, ["first", "last"]],
  ]) {
    const [consumer, mover] = [withExpired(rules), withExpired(rules)];
    consumer.consume("q");
    mover.declare("other");
    mover.call("queue.move", { queue: "q", target: "other" });
    t.deepEqual([consumer.texts(), mover.bodies("other")], [expected, expected]);
  }
});

test("an MQTT client does not get the messages that have expired while it was away", async (t) => {
  const node = await HeldNode.start();
  const lasting = { clean: false, properties: { sessionExpiryInterval: 60 } };
  const [client, sender] = [await node.mqtt("c", lasting), await node.mqtt("o")];
  await client.ask({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "a", qos: 1 }] });
  await client.ask({ cmd: "disconnect" });
  const message = { cmd: "publish", topic: "a", qos: 1, messageId: 1 };
  await sender.ask({ ...message, payload: "first" });
  await sender.ask({ ...message, payload: "brief", properties: { messageExpiryInterval: 1 } });
  await node.pass(2_000);
  const { heard } = await node.mqtt("c", lasting);
  t.deepEqual(
    heard.map(({ payload }) => `${payload}`),
    ["first"],
  );
});

test("messages with a TTL of 0 reach a ready consumer together, and a stream ignores expiration", (t) => {
  const client = start();
  client.declare("q", { "x-message-ttl": 0 });
  client.declare("source");
  client.put("source", "1", "2");
  client.consume("q");
  client.call("queue.move", { queue: "source", target: "q" });
  client.declare("stream", { "x-queue-type": "stream" });
  for (const body of ["3", "4"]) client.publish("", "stream", body, { expiration: "1" });
  client.wait(200);
  client.prefetch(10);
  client.consume("stream", { "x-stream-offset": "first" });
  t.deepEqual(client.texts(), ["1", "2", "3", "4"]);
});

/** A channel in transaction mode that holds two jobs. */
function inTransaction(rules, resultArguments) {
  const client = start(rules);
  client.declare("jobs");
  client.declare("results", resultArguments);
  client.put("jobs", "1", "2");
  const get = request("basic.get", { queue: "jobs", noAck: false });
  client.send(request("channel.close", { code: 200, text: "", classId: 0, methodId: 0 }));
  client.send(request("channel.open"), request("tx.select"), get, get);
  return client;
}

test("a commit that fails validation applies nothing", (t) => {
  const { publishing } = start();
  const result = publishing("", "results", "result");
  for (const [code, ...wrong] of [
    [404, publishing("missing", "", "")],
    [406, publishing("", "results", "", { expiration: "soon" })],
    [406, publishing("", "results", "", { userId: "other" })],
    [406, publishing("", "results", "", { replyTo: "amq.rabbitmq.reply-to" })],
    [406, publishing("", "results", "", { headers: table({ CC: 1 }) })],
    [406, ack(9)],
    [406, ack(1)],
    [406, request("basic.reject", { tag: 1, requeue: false })],
    [406, ack(2, true), ack(2)],
    [406, ack(0, true), ack(2)],
  ]) {
    const client = inTransaction(5);
    t.is(client.send(ack(1), result, ...wrong, commit), code);
    t.deepEqual([client.bodies("jobs"), client.bodies("results")], [["1", "2"], []]);
  }
  const old = inTransaction(4);
  old.send(ack(1), result, ack(9), commit);
  t.deepEqual([old.bodies("jobs"), old.bodies("results")], [["2"], ["result"]]);
});

test("each transaction of an entry is validated by itself", (t) => {
  const client = inTransaction(5);
  const result = (body) => client.publishing("", "results", body);
  t.is(client.send(ack(1), result("1"), commit, ack(2), result("2"), ack(1), commit), 406);
  t.deepEqual([client.bodies("jobs"), client.bodies("results")], [["2"], ["1"]]);
});

test("acknowledging all messages in a transaction leaves those that its commit delivers", (t) => {
  const client = inTransaction(5);
  client.consume("results");
  t.is(client.send(client.publishing("", "results", "next"), ack(0, true), commit), undefined);
  client.send(request("channel.close", { code: 200, text: "", classId: 0, methodId: 0 }));
  t.deepEqual([client.bodies("jobs"), client.bodies("results")], [[], ["next"]]);
});

test("an acknowledgement makes room for a later publish of its transaction", (t) => {
  for (const overflow of ["drop-head", "reject-publish"]) {
    const client = start();
    client.declare("jobs", { "x-max-length": 2, "x-overflow": overflow });
    client.send(request("channel.close", { code: 200, text: "", classId: 0, methodId: 0 }));
    client.send(request("channel.open"), request("tx.select"));
    client.prefetch(1);
    client.consume("jobs");
    for (const body of "abc") client.send(client.publishing("", "jobs", body), commit);
    t.is(client.send(ack(1), client.publishing("", "jobs", "d"), commit), undefined);
    t.deepEqual(
      [client.texts(), client.bodies("jobs")],
      [
        ["a", "b"],
        ["c", "d"],
      ],
    );
  }
});

test("a refused commit counts no failure against the next job, which it has delivered", (t) => {
  const client = start();
  client.declare("jobs", { "x-delivery-limit": 0 });
  client.declare("results", { "x-max-length": 0, "x-overflow": "reject-publish" });
  client.put("jobs", "bad", "good");
  client.send(request("channel.close", { code: 200, text: "", classId: 0, methodId: 0 }));
  client.send(request("channel.open"), request("tx.select"));
  client.prefetch(1);
  client.consume("jobs");
  t.is(client.send(ack(1), client.publishing("", "results", "a"), commit), 406);
  t.deepEqual([client.texts(), client.bodies("jobs")], [["bad", "good"], ["good"]]);
});

test("the room for delayed messages is checked once for a whole transaction", (t) => {
  const client = inTransaction(5);
  const { delayed } = client.harness.machine.state;
  const type = { type: "x-delayed-message", arguments: table({ "x-delayed-type": "direct" }) };
  client.call("exchange.declare", { ...declare, ...type, exchange: "later", internal: false });
  const later = client.publishing("later", "", "", { headers: table({ "x-delay": 100 }) });
  delayed.bytes = delayedBytesMax - 1;
  t.is(client.send(later, later, commit), undefined);
  t.is(client.send(ack(1), later, commit), 406);
  t.deepEqual([delayed.size, client.bodies("jobs")], [2, ["1", "2"]]);
});

test("a commit that a full queue refuses publishes the rest, and acknowledges nothing", (t) => {
  for (const overflow of ["reject-publish", "reject-publish-dlx"])
    for (const [rules, answer, jobs] of [
      [4, /tx.commit-ok/, ["3"]],
      [5, /406.*partial tx completion","classId":90,"methodId":20}$/, ["1", "2", "3"]],
    ]) {
      const client = inTransaction(rules, { "x-max-length": 1, "x-overflow": overflow });
      const results = ["a", "b"].map((body) => client.publishing("", "results", body));
      client.send(ack(2, true), ...results, client.publishing("", "jobs", "3"), commit);
      t.regex(client.lines.join(), answer);
      t.deepEqual([client.bodies("results"), client.bodies("jobs")], [["a"], jobs]);
    }
});

async function restore({ harness: { machine } }) {
  const chunks = [...machine.snapshot()];
  await machine.restore(
    (async function* () {
      yield* chunks;
    })(),
  );
}

test("a channel's prefetch count serves its queues in turn, and each queue's consumers by priority", async (t) => {
  for (const [rules, expected] of [
    [4, "high high high high high high"],
    [5, "high high b1 high b2 high"],
  ]) {
    const client = start(rules);
    for (const queue of ["a", "b"]) {
      client.declare(queue);
      client.put(queue, ..."123456");
    }
    client.prefetch(1, true);
    client.consume("a", { "x-priority": 5 }, { tag: "high" });
    client.consume("a", {}, { tag: "low" });
    for (const tag of ["b1", "b2"]) client.consume("b", {}, { tag });
    for (let i = 0; i < 5; i++) {
      await restore(client);
      client.ackAll();
    }
    t.is(client.received.map(({ consumer }) => consumer).join(" "), expected);
  }
});

/** A job has expired in `work`, and is in `failed`. `wait` leads back to `work`. */
function withFailedJob(rules) {
  const client = start(rules);
  client.declare("work", to("failed"));
  client.declare("failed");
  client.declare("wait", { "x-message-ttl": 100, ...to("work") });
  client.publish("", "work", "job", { expiration: "0" });
  return client;
}

test("a dead letter that is published again or moved keeps its x-death, which forms no cycle", (t) => {
  const publish = (client) => client.publish("", "wait", "job", { headers: client.get("failed").headers });
  const move = (client) => client.call("queue.move", { queue: "failed", target: "wait" });
  for (const retry of [publish, move])
    for (const rules of [4, 5]) {
      const client = withFailedJob(rules);
      retry(client);
      client.wait(100);
      const queues = client
        .get("work")
        ?.headers.get("x-death")
        .map((death) => death.get("queue"));
      t.deepEqual(queues, rules === 5 ? ["wait", "work"] : undefined);
    }
});

test("a cycle after a publish still ends, across snapshots and delays", async (t) => {
  const client = start();
  client.exchange("later", "x-delayed-message", { "x-delayed-type": "direct" });
  client.declare("a", { "x-message-ttl": 100, ...to("b", "later") });
  client.declare("b", { "x-message-ttl": 100, ...to("a") });
  client.bind("b", "later", "b");
  const deaths = ["b", "a"].map((queue) => table({ queue, reason: "expired", count: 7 }));
  client.publish("", "a", "job", { headers: table({ "x-delay": 100, "x-death": deaths }) });
  const places = [];
  for (let i = 0; i < 4; i++) {
    await restore(client);
    const { delayed } = client.harness.machine.state;
    places.push([client.queue("a").size, delayed.size, client.queue("b").size].join(""));
    client.wait(100);
  }
  t.deepEqual(places, ["100", "010", "001", "000"]);
});

test("a dead letter from before version 5 goes round its cycle once more", async (t) => {
  const client = start(4);
  client.declare("a", { "x-message-ttl": 100, ...to("b") });
  client.declare("b", { "x-message-ttl": 100, ...to("a") });
  client.put("a", "job");
  client.wait(100);
  await restore(client);
  client.harness.machine.state.rules = 5;
  client.wait(100);
  t.deepEqual(client.bodies("a"), ["job"]);
  client.wait(100);
  t.deepEqual([client.bodies("a"), client.bodies("b")], [[], []]);
});

test("a segment keeps a message's own deaths, beside its blind keys and any number of failures", (t) => {
  const bytes = Buffer.alloc(2);
  const message = { exchange: "", key: "", properties: bytes, body: bytes, position: 1, priority: 0 };
  const plain = { ...message, expiresAt: 5, returns: 0, failures: 0x3fff_ffff };
  const messages = [{}, { blindKeys: [] }, { ownDeaths: 2 }, { ownDeaths: 300, blindKeys: ["k"] }].map(
    (more) => ({ ...plain, ...more }),
  );
  t.deepEqual(unpackMessages(Buffer.from(packMessages(messages))), messages);
});
