import { ok } from "node:assert/strict";
import { once } from "node:events";
import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import rhea from "rhea";
import { Brokers, Client } from "../support/brokers.ts";
import { MqttClient } from "../support/mqtt-client.ts";

const large = Buffer.alloc(70_000);
const ignore = () => {};

async function visitByAmqp(name, { address }, resident) {
  const { connection, channel } = await Client.connect(address);
  await channel.assertExchange(name, "topic", { autoDelete: true });
  await channel.assertQueue(name, { exclusive: true, maxPriority: 3, messageTtl: 600_000 });
  await channel.bindQueue(name, name, `${name}.*.#`);
  await channel.assertQueue(`${name}.kept`, { expires: 600_000 });
  await channel.prefetch(5);
  await channel.consume(name, ignore);
  await channel.consume("amq.rabbitmq.reply-to", ignore, { noAck: true });
  await channel.cancel((await channel.consume(`${name}.kept`, ignore)).consumerTag);
  channel.publish(name, `${name}.a`, Buffer.from("not acknowledged"), { expiration: 600_000 });
  channel.publish(name, "nowhere", Buffer.from("returned"), { mandatory: true });
  channel.sendToQueue(`${name}.kept`, Buffer.from("fetched"), { replyTo: "amq.rabbitmq.reply-to" });
  await channel.waitForConfirms();
  ok(await channel.get(`${name}.kept`));
  const failing = (await connection.createChannel()).on("error", ignore);
  await failing.consume(`${name}.kept`, ignore);
  await failing.checkQueue(`${name}.missing`).catch(ignore);
  const transacted = await connection.createChannel();
  await transacted.rpc(5_898_250, {}, 5_898_251); // tx.select, for which amqplib has no method
  transacted.sendToQueue(name, Buffer.from("never committed"));
  await transacted.consume(`${name}.kept`, ignore);
  return { leave: () => connection.close(), flood: () => resident.sendToQueue(name, large) };
}

async function visitByAmqp1(name, { address }, resident) {
  const [host, port] = address.split(":");
  const container = rhea.create_container().on("error", ignore).on("disconnected", ignore);
  const connection = container.connect({ host, port: Number(port), reconnect: false, idle_time_out: 60_000 });
  const sender = connection.open_sender(name);
  await once(sender, "sendable");
  const receiver = connection.open_receiver({ source: name, autoaccept: false });
  sender.send({ body: "not settled" });
  await once(receiver, "message");
  await once(connection.open_receiver({ source: { dynamic: true } }), "receiver_open");
  await once(connection.open_receiver(`/queues/${name}.missing`), "receiver_error");
  const session = connection.create_session();
  session.begin();
  const closed = session.open_receiver({ source: name, credit_window: 0 });
  await once(closed, "receiver_open");
  closed.close();
  await once(session.open_receiver({ source: name, credit_window: 0 }), "receiver_open");
  session.close();
  await once(session, "session_close");
  const leave = () => {
    connection.close();
    return once(connection, "connection_close");
  };
  return { leave, flood: () => resident.sendToQueue(name, large) };
}

async function visitByMqtt(name, { mqttAddress }, resident) {
  const will = { topic: `${name}/will`, payload: "gone", qos: 1, retain: false };
  const options = { clean: true, keepalive: 600, will };
  await MqttClient.connect(mqttAddress, name, options);
  // The second connection takes the session over.
  const client = await MqttClient.connect(mqttAddress, name, options);
  await client.subscribe(`${name}/+/#`);
  await client.subscribe(`${name}/quick`, { qos: 0 });
  await client.subscribe(`${name}/dropped`);
  client.send({ cmd: "unsubscribe", messageId: 99, unsubscriptions: [`${name}/dropped`] });
  await client.next();
  await client.publish(`other/${name}`, "retained", { retain: true, properties: { topicAlias: 1 } });
  await client.publish(`${name}/a`, "not acknowledged");
  await client.next();
  return { leave: () => client.disconnect(), flood: () => resident.publish("amq.topic", `${name}.a`, large) };
}

test.serial("clients of AMQP 0-9-1, AMQP 1.0 and MQTT leave nothing behind [slow]", async (t) => {
  await using brokers = await Brokers.start(1, { mqtt: { port: 0 } });
  const [broker] = brokers.nodes;
  await using resident = await Client.connect(broker.address);
  using mqtt = await MqttClient.connect(broker.mqttAddress, "resident");
  const { channel } = resident;
  const leaks = await findLeaks({
    clients: [visitByAmqp, visitByAmqp1, visitByMqtt].map(
      (visit) =>
        ({ name }) =>
          visit(name, broker, channel),
    ),
    // Each of the six caches of decoded values has 256 places.
    bounds: [
      [/\{name,args\}|^\{exchange,key,mandatory,/, 256],
      [/^Array item: Uint8Array$/, 6 * 256],
    ],
    async clean(names) {
      for (const name of names)
        mqtt.send({ cmd: "publish", topic: `other/${name}`, payload: "", qos: 0, retain: true });
      await mqtt.publish("done", "");
      const deleting = (name) => [
        channel.deleteQueue(name),
        channel.deleteQueue(`${name}.kept`),
        channel.deleteExchange(name),
      ];
      await Promise.all(names.flatMap(deleting));
    },
  });
  t.deepEqual(leaks, {});
});
