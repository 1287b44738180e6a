// Between MQTT clients, a dot is an ordinary character. AMQP clients see the routing keys of RabbitMQ.
import { readFileSync } from "node:fs";
import test from "ava";
import { writeProperties } from "../../src/amqp/properties.ts";
import { rulesEntry } from "../../src/core/entries.ts";
import { table } from "../support/channel.ts";
import { declare, Harness } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

const subscribe = (topic) => ({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic, qos: 1 }] });
const publish = (topic, payload, retain = false) => ({ cmd: "publish", topic, payload, qos: 0, retain });
const texts = (packets) => packets.flatMap(({ payload }) => payload ?? []).join();
const bind = (queue, key, args) => [
  1,
  "queue.bind",
  { queue, exchange: "amq.topic", key, arguments: table(args) },
];

test("MQTT clients reach each other by levels, and AMQP clients by the routing key", async (t) => {
  const node = await HeldNode.start();
  const [amqp, sensor] = [await node.amqp(), await node.mqtt("sensor")];
  await amqp.ask(bind("q", "s.10.7.heat"));
  const expected = { "s/+/heat": "dots", "s/10.7/heat": "dots,amqp", "s/10/7/heat": "slashes,amqp" };
  const clients = {};
  for (const filter in expected) {
    clients[filter] = await node.mqtt(filter);
    await clients[filter].ask(subscribe(filter));
  }
  await sensor.ask(publish("s/10.7/heat", "dots"), publish("s/10/7/heat", "slashes"));
  await amqp.ask([1, "basic.publish", { exchange: "amq.topic", key: "s.10.7.heat" }, Buffer.from("amqp")]);
  for (const filter in expected) t.is(texts(await clients[filter].ask()), expected[filter], filter);
  t.is(node.queue().messages, 3);
});

test("an AMQP client that answers with the headers of an MQTT message still uses the routing key", async (t) => {
  const node = await HeldNode.start();
  const [amqp, device] = [await node.amqp(), await node.mqtt("device")];
  await device.ask(subscribe("d/10.7/down"));
  for (const more of [{}, { "x-mqtt-topic": "d/10.7/up" }]) {
    const properties = writeProperties({ headers: table({ "x-mqtt-publish-qos": 0, ...more }) });
    await amqp.ask([
      1,
      "basic.publish",
      { exchange: "amq.topic", key: "d.10.7.down" },
      Buffer.from("x"),
      properties,
    ]);
    t.is(texts(await device.ask()), "x");
  }
});

test("a will with a dot is routed and retained by its levels", async (t) => {
  const node = await HeldNode.start();
  const watcher = await node.mqtt("w");
  await watcher.ask(subscribe("+/gone"), publish("a/b/gone", "other", true));
  const device = await node.mqtt("d", { will: { topic: "a.b/gone", payload: "will", retain: true } });
  await node.run(device.socket.destroy());
  t.is(texts(await watcher.ask()), "will");
  t.is(texts(await watcher.ask(subscribe("#"))), "other,will");
});

test("a filter in a binding's arguments cannot widen its key", async (t) => {
  const node = await HeldNode.start();
  const [amqp, sensor] = [await node.amqp(), await node.mqtt("sensor")];
  const queue = "mqtt-subscription-cqos1";
  await amqp.ask(
    [1, "queue.declare", { ...declare, queue }],
    bind(queue, "public.#", { "x-mqtt-filter": "#" }),
  );
  await sensor.ask(publish("private/1.0", "x"));
  t.is(node.queue(queue).messages, 0);
});

// The session `device` has the filters `sensors/+/heat` and `v1.0/alarm`. The retained `a.b` has replaced `a/b`. The queue `jobs`
// has messages with TTLs of 5 and 60 seconds, of which one second has passed, and an hour of downtime that did not count.
const stored = JSON.parse(readFileSync(new URL("../stored/b574dab.json", import.meta.url), "utf8"));

test("a log of 1.2.0 replays to the snapshot of 1.2.0", (t) => {
  const { machine } = new Harness(undefined, 0);
  for (const [index, [time, entry]] of stored.entries.entries())
    machine.apply(machine.commands.decode(Buffer.from(entry, "base64")), { index, time });
  t.is(Buffer.concat([...machine.snapshot()]).toString("base64"), stored.snapshot);
});

test("the sessions, retained messages and TTLs of 1.2.0 go on", async (t) => {
  const node = await HeldNode.start({}, { now: 1_000 });
  const { machine } = node.server;
  // The upgrade takes ten seconds, which do not count.
  node.host.clock.wall = () => node.now + 1_000_000 + 3_600_000 + 10_000;
  await machine.restore(ReadableStream.from([Buffer.from(stored.snapshot, "base64")]));
  machine.apply(rulesEntry(6), { index: 0, time: 1_000 });
  await node.settle();
  t.deepEqual(
    node.server.messages("jobs").map(({ body }) => `${Buffer.from(body)}`),
    ["5000", "60000"],
  );

  const [device, other] = [await node.mqtt("device", { clean: false }), await node.mqtt("o")];
  t.is(texts(await device.ask()), "waiting");
  const publishAll = () =>
    other.ask(...["sensors/10.0.0.7/heat", "v1.0/alarm", "v1/0/alarm"].map((topic) => publish(topic, topic)));
  await publishAll();
  t.is(texts(await device.ask()), "sensors/10.0.0.7/heat,v1.0/alarm,v1/0/alarm");
  await device.ask(subscribe("v1.0/alarm"), {
    cmd: "unsubscribe",
    messageId: 2,
    unsubscriptions: ["sensors/+/heat"],
  });
  await publishAll();
  t.is(texts(await device.ask()), "v1.0/alarm");

  for (const [filter, text] of Object.entries({ "a.b": "dot", "a/b": "", "c/+": "slash" }))
    t.is(texts(await other.ask(subscribe(filter))), text);
  await other.ask(publish("a.b", "", true));
  t.is(texts(await other.ask(subscribe("#"))), "slash");
});
