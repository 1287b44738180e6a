// Which messages an MQTT client gets, and with which flags and properties.
import { deepEqual, equal } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { readProperties, writeProperties } from "../../src/amqp/properties.ts";
import { FloatValue } from "../../src/amqp/table.ts";
import { fromMqtt, mqttPropertiesOf } from "../../src/mqtt/messages.ts";
import { Subscriber } from "../../src/mqtt/subscriber.ts";
import { table } from "../support/channel.ts";
import { HeldNode } from "../support/held-node.ts";

const lasting = { clean: false, properties: { sessionExpiryInterval: 60 } };
const filter = (topic, qos = 1) => ({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic, qos }] });
const topics = ["a", "a/b", "b/b", "$s/b", "a.b", "a.c/b"];
/** The topics whose levels match each filter. */
const filters = {
  "#": topics,
  "+/b": ["a/b", "b/b", "$s/b", "a.c/b"],
  "a.b": ["a.b"],
  "a.c/+": ["a.c/b"],
  "a/#": ["a", "a/b"],
  "a/b": ["a/b"],
  "$s/+": ["$s/b"],
};

test("drawn subscriptions: a client gets what their options say, also after it resumes its session", async (t) => {
  const situations = new Situations(
    ...["another QoS", "other options", "the same subscription again", "No Local", "Retain As Published"],
    ...[
      "several identifiers",
      "a hidden $ topic",
      "a retained message",
      "a message while away",
      "a snapshot",
    ],
  );
  await forEachSeed(10, async ({ pick, isLikely }) => {
    const node = await HeldNode.start();
    let [client, other] = [await node.mqtt("c", lasting), await node.mqtt("o")];
    const [subscriptions, retained, expected] = [new Map(), new Map(), []];
    const deliver = ({ topic, payload, qos, retain, isOwn }, queueQos, isReplayed) => {
      const bound = [...subscriptions.values()].filter(
        (one) => one.qos === queueQos && filters[one.topic].includes(topic),
      );
      const visible = bound.filter((one) => topic[0] !== "$" || one.topic[0] === "$");
      const matching = visible.filter(({ nl }) => isReplayed || !(isOwn && nl));
      situations.reach("a hidden $ topic", visible.length < bound.length);
      situations.reach("No Local", matching.length < visible.length);
      if (matching.length === 0) return;
      const ids = matching.flatMap(({ id }) => id ?? []).sort();
      const keepsRetain = retain && matching.some(({ rap }) => rap);
      situations.reach("several identifiers", ids.length > 1);
      situations.reach("a retained message", isReplayed);
      situations.reach("Retain As Published", keepsRetain && !isReplayed);
      expected.push([topic, payload, Math.min(qos, queueQos), isReplayed || keepsRetain, ids].join());
    };
    const publish = (step, isOwn) => {
      const message = {
        topic: pick(topics),
        payload: isLikely(0.1) ? "" : `${step}`,
        qos: pick([0, 1]),
        retain: isLikely(0.4),
      };
      if (message.retain && message.payload === "") retained.delete(message.topic);
      else if (message.retain) retained.set(message.topic, message);
      for (const qos of [0, 1]) deliver({ ...message, isOwn }, qos, false);
      (isOwn ? client : other).send({ cmd: "publish", messageId: 1, ...message });
    };
    const subscribe = () => {
      const topic = pick(Object.keys(filters));
      const earlier = subscriptions.get(topic);
      const options = {
        qos: pick([0, 1]),
        nl: isLikely(0.3),
        rap: isLikely(0.3),
        id: pick([undefined, 1, 2 ** 28 - 1]),
      };
      const next = earlier && isLikely(0.2) ? earlier : { topic, ...options };
      const rh = pick([0, 1, 2]);
      if (earlier)
        situations.reach(
          next === earlier
            ? "the same subscription again"
            : next.qos === earlier.qos
              ? "other options"
              : "another QoS",
        );
      subscriptions.set(topic, next);
      const properties = next.id && { properties: { subscriptionIdentifier: next.id } };
      client.send({ cmd: "subscribe", messageId: 1, subscriptions: [{ ...next, rh }], ...properties });
      if (rh === 2 || (rh === 1 && earlier)) return;
      for (const name of filters[topic]) if (retained.has(name)) deliver(retained.get(name), next.qos, true);
    };
    const steps = [
      subscribe,
      subscribe,
      (step) => publish(step, true),
      (step) => publish(step, true),
      (step) => publish(step, false),
      async () => {
        const unsubscriptions = [pick(Object.keys(filters)), "a+", pick(Object.keys(filters))];
        const granted = unsubscriptions.map((one) =>
          one === "a+" ? 0x8f : subscriptions.delete(one) ? 0 : 0x11,
        );
        deepEqual(
          (await client.ask({ cmd: "unsubscribe", messageId: 1, unsubscriptions }))[0].granted,
          granted,
        );
      },
      async (step) => {
        await node.run(client.socket.destroy());
        await node.run(publish(step, false));
        situations.reach("a message while away", expected.length > 0);
        if (isLikely(0.3)) {
          situations.reach("a snapshot");
          await node.restore();
          other = await node.mqtt("o");
        }
        client = await node.mqtt("c", lasting);
      },
    ];
    for (let step = 0; step < 40; step++) {
      await pick(steps)(step);
      const messages = (await client.ask()).filter(({ cmd }) => cmd === "publish");
      const lines = messages.map(({ topic, payload, qos, retain, properties }) =>
        [topic, payload, qos, retain, [properties?.subscriptionIdentifier ?? []].flat().sort()].join(),
      );
      deepEqual(lines.sort(), expected.splice(0).sort());
      const held = messages.filter(({ qos }) => qos === 1);
      equal(node.server.metrics().held, held.length);
      await client.ask(...held.map(({ messageId }) => ({ cmd: "puback", messageId, reasonCode: 0 })));
      const { messages: waiting, held: unacked } = node.server.metrics();
      const { bindings } = node.state.vhost("/").exchanges.get("amq.topic");
      deepEqual([waiting, unacked, bindings.size], [0, 0, subscriptions.size]);
    }
  });
  t.deepEqual(situations.missed, []);
});

test("answers to subscriptions come in order, once the log has the change, and before retained messages", async (t) => {
  const node = await HeldNode.start();
  const client = await node.mqtt("c");
  await client.ask({ cmd: "publish", topic: "a", payload: "x", qos: 0, retain: true });
  const leaving = { cmd: "unsubscribe", messageId: 3, unsubscriptions: ["b"] };
  client.send({ ...filter("b"), messageId: 2 }, leaving, filter("a", 0));
  await node.pass(0);
  t.deepEqual(client.heard, []);
  t.deepEqual(
    (await client.ask()).map(({ cmd, messageId = "" }) => `${cmd}${messageId}`),
    ["suback2", "unsuback3", "suback1", "publish"],
  );
  const limits = [0, 1].map(
    (qos) => node.state.vhost("/").queues.get(`mqtt-subscription-cqos${qos}`).settings,
  );
  t.like(limits, [{ lengthMax: 100_000, bytesMax: 2 ** 28 }, { lengthMax: Infinity }]);
});

test("a message that a client cannot take becomes a dead letter, and a packet of its largest size arrives", async (t) => {
  const node = await HeldNode.start();
  const definition = { "dead-letter-exchange": "", "dead-letter-routing-key": "q" };
  await node.run(node.server.admin.putPolicy({ vhost: "/", name: "p", pattern: "^mqtt", definition }));
  const [amqp, client] = [await node.amqp(), await node.mqtt("c", { properties: { maximumPacketSize: 50 } })];
  await client.ask(filter("#"));
  const publish = (key, size) => [1, "basic.publish", { exchange: "amq.topic", key }, Buffer.alloc(size)];
  // The other parts of the packet have 6 bytes.
  await amqp.ask(publish("t", 45), publish("+", 1), publish("t", 51), publish("t", 44));
  t.deepEqual(
    (await client.ask()).map(({ payload }) => payload.length),
    [44],
  );
  t.deepEqual(
    node.server.messages("q").map(({ body }) => body.length),
    [45, 1, 51],
  );
});

test("a session that its queue belongs to is resumed, and ignores bindings of other exchanges", async (t) => {
  const node = await HeldNode.start();
  const amqp = await node.amqp();
  const queue = "mqtt-subscription-cqos1";
  const bind = (exchange, key) => [1, "queue.bind", { queue, exchange, key, arguments: table() }];
  await amqp.ask(
    [1, "queue.declare", { queue, durable: true, arguments: table() }],
    bind("amq.topic", "a"),
    bind("amq.direct", "b"),
  );
  const client = await node.mqtt("c", lasting);
  t.true(client.connack.sessionPresent);
  t.like(await client.ask({ cmd: "unsubscribe", messageId: 1, unsubscriptions: ["a", "b"] }), [
    { granted: [0, 0x11] },
  ]);
  await client.ask({ cmd: "disconnect" });
  await node.wait(60_000);
  await amqp.ask([1, "queue.declare", { queue, durable: true, arguments: table() }]);
  t.false((await node.mqtt("c")).connack.sessionPresent);
  t.is(node.queue(queue), undefined, "a clean start deletes a queue without a session");
});

const idsOf = (packets) => packets.map(({ payload, messageId }) => [`${payload}`, messageId]);

test("a message keeps its packet identifier in a resumed session, so a late PUBACK acknowledges no other", async (t) => {
  const node = await HeldNode.start();
  const [client, sender] = [await node.mqtt("c", lasting), await node.mqtt("o")];
  await client.ask(filter("a"));
  for (const messageId of [1, 2, 3])
    await sender.ask({ cmd: "publish", topic: "a", payload: `${messageId}`, qos: 1, messageId });
  const [first, second, third] = await client.ask();
  await client.ask({ cmd: "puback", messageId: first.messageId });
  const again = await node.mqtt("c", lasting);
  t.deepEqual(idsOf(await again.ask()), idsOf([second, third]));
  await again.ask(...[first, second, second].map(({ messageId }) => ({ cmd: "puback", messageId })));
  t.deepEqual(idsOf(await (await node.mqtt("c", lasting)).ask()), idsOf([third]));

  const clean = await node.mqtt("c", { ...lasting, clean: true });
  await clean.ask(filter("a"));
  await sender.ask({ cmd: "publish", topic: "a", payload: "4", qos: 1, messageId: 4 });
  await clean.ask({ cmd: "puback", messageId: first.messageId });
  t.is(node.server.metrics().held, 1, "a new session begins at another identifier");
});

test("packet identifiers wrap around, and messages wait in order for one that is still in use", (t) => {
  const [ids, acknowledged] = [[], []];
  const link = {
    write: ({ messageId }) => ids.push(messageId) > 0,
    call: (_, { tag }) => acknowledged.push(tag),
  };
  const subscriber = new Subscriber(link, "c", true, { uint32: () => 0 });
  const content = { properties: writeProperties({ deliveryMode: 2 }), body: Buffer.alloc(0) };
  for (let tag = 1; tag <= 65_538; tag++) {
    subscriber.deliver(
      { consumer: "qos1", tag, key: "t", redelivered: false },
      { ...content, position: tag },
    );
    if (tag !== 2) subscriber.acknowledge(ids.at(-1));
  }
  t.deepEqual(ids.slice(-2), [65_535, 1]);
  for (const id of [2, 2, 3]) subscriber.acknowledge(id);
  t.deepEqual(ids.slice(-3), [1, 2, 3]);
  t.deepEqual(acknowledged.slice(-4), [65_536, 2, 65_537, 65_538]);
});

const plain = ({ userProperties, ...others }) => ({
  ...others,
  ...(userProperties && { userProperties: { ...userProperties } }),
});

test("the properties of an MQTT message arrive as they were sent, and cannot pose as the broker's headers", (t) => {
  const users = (name) => ({ userProperties: { a: ["1"], [name]: ["2"] } });
  const reserved = [
    "BCC",
    "CC",
    "x-mqtt-retained",
    "x-amqp-1.0-body",
    "x-correlation-id",
    "x-reply-to-topic",
    "n".repeat(256),
  ];
  for (const properties of [
    {},
    ...["text", "a\0b", "ü".repeat(128), ""].map((text) => ({ correlationData: Buffer.from(text) })),
    { correlationData: Buffer.of(0xff, 0xfe) },
    ...["a/b", "a.b/c"].map((responseTopic) => ({ responseTopic })),
    { contentType: "x".repeat(255), payloadFormatIndicator: true },
    { messageExpiryInterval: 2 ** 32 - 1 },
    { userProperties: { a: ["1", "2", "1"], constructor: [""] } },
    ...reserved.map(users),
  ]) {
    const known = readProperties(fromMqtt({ topic: "t", payload: "", properties }, 5_000).properties);
    t.deepEqual(plain(mqttPropertiesOf(known, 5_000)), properties);
    if (properties.userProperties) t.false(reserved.some((name) => known.headers.has(name)));
  }
});

test("an MQTT client gets the time that is left, and only those headers of AMQP that it can read", (t) => {
  const own = { expiration: "10000", timestamp: 100, headers: table({ "x-mqtt-publish-qos": 1 }) };
  const headers = (object) => ({ headers: table(object) });
  for (const [known, wall, expected] of [
    [own, 103_999, { messageExpiryInterval: 7 }],
    [own, 50_000, { messageExpiryInterval: 10 }],
    [own, 200_000, { messageExpiryInterval: 0 }],
    [{ expiration: "1001", timestamp: 100 }, 200_000, { messageExpiryInterval: 2 }],
    [{ expiration: "9".repeat(15) }, 0, { messageExpiryInterval: 2 ** 32 - 1 }],
    [{ contentType: "a\0" }, 0, {}],
    [
      headers({ "x-reply-to-topic": "a.#", "x-correlation-id": new Uint8Array(65_536), "x-mqtt-utf8": 1 }),
      0,
      {},
    ],
    [headers({ "x-reply-to-topic": "a.b", "x-mqtt-response-topic": "other" }), 0, { responseTopic: "a/b" }],
    [headers({ a: "\0", b: "x".repeat(65_536), c: new Date(0), d: null, e: table() }), 0, {}],
    [headers({ "x-mqtt-user-properties": [1, ["a", 2], ["b", "3"]] }), 0, { userProperties: { b: ["3"] } }],
    [
      headers({ f: new FloatValue(1.5), l: 2n ** 60n, t: true }),
      0,
      { userProperties: { f: ["1.5"], l: [`${2n ** 60n}`], t: ["true"] } },
    ],
  ])
    t.deepEqual(plain(mqttPropertiesOf(known, wall)), expected);
});
