import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { connectAsync } from "mqtt";
import { generate } from "mqtt-packet";
import { Brokers, Client } from "../support/brokers.ts";
import { MqttClient } from "../support/mqtt-client.ts";

async function start(count = 1, options = {}) {
  const brokers = await Brokers.start(count, { mqtt: { port: 0 }, ...options });
  const connect = (clientId, more = {}, at = 0) =>
    MqttClient.connect(brokers.nodes[at].mqttAddress, clientId, more);
  return Object.assign(brokers, { connect, node: brokers.nodes[0] });
}

const lasting = { clean: false, properties: { sessionExpiryInterval: 60 } };
const login = (username, password) => ({ username, password: Buffer.from(password) });
const pem = (name) => readFileSync(new URL(`../certificates/${name}.pem`, import.meta.url));

test.serial("clients of MQTT and AMQP exchange messages with their properties", async (t) => {
  await using broker = await start();
  await using amqp = await Client.connect(broker.node.address);
  await amqp.channel.assertQueue("all");
  await amqp.channel.bindQueue("all", "amq.topic", "rooms.*.v1.2");
  using publisher = await broker.connect("publisher");
  using subscriber = await broker.connect("subscriber");
  t.like(await subscriber.subscribe("rooms/+/#", { qos: 2 }, { subscriptionIdentifier: 7 }), {
    granted: [1],
  });
  const properties = {
    contentType: "text/plain",
    payloadFormatIndicator: true,
    responseTopic: "replies/a.b",
    correlationData: Buffer.from("7"),
    userProperties: { unit: "°C", twice: ["a", "b"], CC: "other" },
  };
  t.like(await publisher.publish("rooms/a/v1.2", "21", { properties }), { cmd: "puback", reasonCode: 0 });
  const got = await subscriber.next();
  t.like(got, { topic: "rooms/a/v1.2", qos: 1, properties: { ...properties, subscriptionIdentifier: 7 } });
  const { headers, ...known } = (await amqp.channel.get("all")).properties;
  t.like(known, { contentType: "text/plain", correlationId: "7", deliveryMode: 2 });
  t.like(headers, { unit: "°C", "x-reply-to-topic": "replies.a.b", "x-mqtt-publish-qos": 1, CC: undefined });

  // MQTT cannot express the first routing key.
  amqp.channel.publish("amq.topic", "rooms.b.#", Buffer.from("lost"));
  amqp.channel.publish("amq.topic", "rooms.b", Buffer.from("19"), { headers: { "x-n": 3, list: [1] } });
  t.like(await subscriber.next(), {
    topic: "rooms/b",
    qos: 0,
    properties: { userProperties: { "x-n": "3" } },
  });
  subscriber.send({ cmd: "unsubscribe", messageId: 9, unsubscriptions: ["rooms/+/#", "other"] });
  t.like(await subscriber.next(), { cmd: "unsuback", granted: [0, 0x11] });
  t.like(await publisher.publish("rooms/a", ""), { reasonCode: 0x10 });
});

test.serial(
  "a session moves to another member, and a message is acknowledged only by a majority [slow]",
  async (t) => {
    await using broker = await start(3);
    const will = { topic: "gone", payload: "first", qos: 1 };
    using watcher = await broker.connect("watcher", {}, 2);
    await watcher.subscribe("gone");
    using first = await broker.connect("device", { ...lasting, will });
    await first.subscribe("jobs", {}, { subscriptionIdentifier: 3 });
    using publisher = await broker.connect("publisher", {}, 2);
    await publisher.publish("jobs", "1");
    t.like(await first.next(), { topic: "jobs", dup: false });
    using second = await broker.connect("device", lasting, 1);
    t.like(second.connack, { sessionPresent: true });
    t.like(await first.next(), { cmd: "disconnect", reasonCode: 0x8e });
    t.like(await second.next(), { topic: "jobs", dup: true, properties: { subscriptionIdentifier: 3 } });
    t.is(await watcher.message(), "gone first");
    await broker.stop(0);
    await broker.stop(1);
    t.is(await Promise.race([publisher.publish("jobs", "2"), sleep(300, "no answer")]), "no answer");
  },
);

test.serial("sessions, their messages and retained messages survive a restart", async (t) => {
  await using broker = await start();
  const old = { protocolVersion: 4, clean: false };
  using before = await broker.connect("old", old);
  await before.subscribe("a/#");
  await before.disconnect();
  using publisher = await broker.connect("publisher");
  await publisher.publish("a", "expired", { properties: { messageExpiryInterval: 0 } });
  await publisher.publish("a/b", "kept", { retain: true });
  await broker.restart();
  using after = await broker.connect("old", old);
  t.like(after.connack, { sessionPresent: true });
  t.like(await after.next(), { topic: "a/b", retain: false });
  using clean = await broker.connect("old", { protocolVersion: 4 });
  t.like(clean.connack, { sessionPresent: false });
  t.is(await after.message(), "closed");
  t.deepEqual(broker.nodes[0].queues(), []);
  await clean.subscribe("+/b", { qos: 0 });
  t.like(await clean.next(), { topic: "a/b", retain: true, qos: 0 });
});

test.serial("the broker names the reason for a refusal", async (t) => {
  await using broker = await start(1, { messageBytesMax: 1_024 });
  for (const [more, expected] of [
    [login("guest", "wrong"), { reasonCode: 0x86 }],
    [{ ...login("guest", "wrong"), protocolVersion: 4 }, { returnCode: 4 }],
    [{ ...login("none:guest", "guest"), protocolVersion: 4 }, { returnCode: 5 }],
    [{ properties: { authenticationMethod: "SCRAM-SHA-1" } }, { reasonCode: 0x8c }],
    [{ will: { topic: "t", payload: "", qos: 2 } }, { reasonCode: 0x9b }],
    [{ will: { topic: "t/#", payload: "" } }, { reasonCode: 0x90 }],
    [{ clientId: "x".repeat(234) }, { reasonCode: 0x85 }],
  ]) {
    using client = await broker.connect("client", more);
    t.like(client.connack, expected);
    t.is(await client.message(), "closed");
  }
  const raw = (bytes) => (client) => client.socket.write(Buffer.from(bytes)) && client.next();
  for (const [act, reasonCode] of [
    [(client) => client.publish("t", "", { qos: 2 }), 0x9b],
    [(client) => client.publish("t/+", ""), 0x90],
    [(client) => client.publish("t".repeat(256), ""), 0x90],
    [(client) => client.publish("t", "", { properties: { topicAlias: 17 } }), 0x94],
    [(client) => client.subscribe("$share/group/t"), 0x9e],
    [raw([0x30, 0xff, 0x7f]), 0x95],
    [raw([0x36, 0]), 0x81],
  ]) {
    using client = await broker.connect("");
    t.like(await act(client), { cmd: "disconnect", reasonCode });
  }
  using client = await broker.connect("x".repeat(233));
  for (const filter of ["a/#/b", "a+", "*", "a.*"])
    t.like(await client.subscribe(filter), { granted: [0x8f] });
});

test.serial("a large message that is sent before CONNACK arrives, but only after a login", async (t) => {
  await using broker = await start();
  using watcher = await broker.connect("watcher");
  await watcher.subscribe("t");
  for (const password of ["wrong", "guest"]) {
    using hasty = new MqttClient(broker.node.mqttAddress, 4);
    const packets = [
      { cmd: "connect", clientId: "hasty", ...login("guest", password) },
      { cmd: "publish", topic: "t", payload: password.repeat(80_000) },
    ];
    hasty.socket.write(Buffer.concat(packets.map((packet) => generate(packet))));
    t.like(await hasty.next(), { returnCode: password === "guest" ? 0 : 4 });
  }
  t.true((await watcher.message()) === `t ${"guest".repeat(80_000)}`);
});

test.serial("a string that is not valid UTF-8 is a malformed packet", async (t) => {
  await using broker = await start();
  const message = { cmd: "publish", topic: "t", payload: "" };
  // An invalid byte, a surrogate, and U+0000.
  for (const packet of [
    { ...message, topic: "a???" },
    { ...message, properties: { userProperties: { name: "???" } } },
    { cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "???", qos: 0 }] },
  ])
    for (const wrong of ["61ff61", "eda080", "610061"]) {
      using client = await broker.connect("");
      const bytes = generate(packet, { protocolVersion: 5 });
      bytes.write(wrong, bytes.indexOf("???"), "hex");
      client.socket.write(bytes);
      t.like(await client.next(), { cmd: "disconnect", reasonCode: 0x81 });
    }
  using client = await broker.connect("");
  t.like(await client.publish("\uFFFD/ü", ""), { cmd: "puback" });
});

test.serial("permissions apply to subscriptions, messages, wills and sessions", async (t) => {
  await using broker = await start();
  const { admin } = broker.node;
  await admin.putVhost({ name: "plant" });
  for (const [user, all] of Object.entries({ ada: ".*", bob: "^amq.topic$|-bob" })) {
    await admin.putUser({ name: user, password: "secret" });
    await admin.putPermission({ user, vhost: "plant", configure: all, write: all, read: all });
  }
  const own = "^own\\.{client_id}$";
  await admin.putTopicPermission({
    user: "bob",
    vhost: "plant",
    exchange: "amq.topic",
    write: own,
    read: own,
  });
  const connect = (user, id, more = {}) =>
    broker.connect(id, { ...login(`plant:${user}`, "secret"), ...more });
  using ada = await connect("ada", "ada", lasting);
  await ada.subscribe("secrets");
  t.like((await connect("bob", "ada")).connack, { reasonCode: 0x87 });
  t.like((await connect("bob", "bob", { will: { topic: "secrets", payload: "" } })).connack, {
    reasonCode: 0x87,
  });
  t.like(await (await connect("bob", "bob")).subscribe("secrets"), { granted: [0x87] });
  using bob = await connect("bob", "bob");
  t.like(await bob.publish("own/bob", "1"), { cmd: "puback" });
  t.like(await bob.publish("secrets", "1", { retain: true }), { cmd: "disconnect", reasonCode: 0x87 });
  await ada.subscribe("secrets");
  t.like(await ada.publish("other", "", { retain: true }), { cmd: "puback" });
  await ada.publish("other", "old", { retain: true });
  await admin.deleteVhost("plant");
  t.like(await ada.next(), { cmd: "disconnect", reasonCode: 0x98 });
  t.is(broker.node.machine.state.mqtt.retainedBytes, 0);
});

test.serial("MQTT.js logs in with a certificate", async (t) => {
  const tls = { cert: pem("localhost"), key: pem("localhost-key"), clientCa: pem("ca") };
  await using broker = await start(1, { users: { ada: "secret" }, mqtt: { port: 0, tls } });
  const options = { ca: pem("ca"), cert: pem("ada"), key: pem("ada-key"), reconnectPeriod: 0 };
  const client = await connectAsync(`mqtts://localhost:${broker.node.mqttAddress.split(":")[1]}`, options);
  await client.subscribeAsync("t", { qos: 1 });
  const [[topic]] = await Promise.all([once(client, "message"), client.publishAsync("t", "1", { qos: 1 })]);
  t.is(topic, "t");
  t.like(broker.node.admin.connections(), [{ user: "ada", protocol: "MQTT 3.1.1" }]);
  await client.endAsync();
});
