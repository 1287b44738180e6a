import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { memoryDisk } from "@coterie/storage";
import { until } from "@coterie/test-support";
import { connect as connectByAmqp, credentials } from "amqplib";
import test from "ava";
import { createBroker } from "../src/index.ts";
import { Brokers, Client } from "./support/brokers.ts";
import { MqttClient } from "./support/mqtt-client.ts";

test.serial(
  "after a restart durable queues are complete, and unacknowledged messages are delivered again",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const before = await Client.connect(brokers.nodes[0]!.address);
    await before.channel.assertExchange("events", "topic");
    await before.channel.assertQueue("kept");
    await before.channel.assertQueue("passing", { durable: false });
    await before.channel.bindQueue("kept", "events", "a.#");
    for (const text of ["1", "2"]) before.channel.publish("events", "a.b", Buffer.from(text));
    await before.channel.waitForConfirms();
    const held = await before.channel.get("kept");
    t.is(held ? held.content.toString() : "", "1");

    await brokers.restart();
    // The first client finds all messages.
    t.like(brokers.nodes[0]!.queues()[0], { name: "kept", messages: 2 });
    await using client = await Client.connect(brokers.nodes[0]!.address);
    const { messageCount } = await client.channel.checkQueue("kept");
    t.is(messageCount, 2);
    const again = await client.channel.get("kept", { noAck: true });
    t.deepEqual(again && [again.content.toString(), again.fields.redelivered], ["1", true]);
    client.channel.publish("events", "a", Buffer.from("3"));
    await client.channel.waitForConfirms();
    t.deepEqual([await client.take("kept"), await client.take("kept")], ["2", "3"]);
    void client.channel.checkQueue("passing").catch(() => {});
    t.regex((await client.closed).message, /404.*no queue 'passing' in vhost '\/'/);
  },
);

test.serial("a message expires on time even if nothing else happens", async (t) => {
  await using brokers = await Brokers.start(1);
  await using client = await Client.connect(brokers.nodes[0]!.address);
  const { channel } = client;
  await channel.assertQueue("expired");
  const deadLetters = { deadLetterExchange: "", deadLetterRoutingKey: "expired" };
  await channel.assertQueue("brief", { messageTtl: 500, ...deadLetters });
  const arrived = new Promise((resolve) => void channel.consume("expired", resolve, { noAck: true }));
  await client.put("brief", "x");
  t.like(await arrived, { content: Buffer.from("x") });
});

test.serial("every node serves every queue, and one may stop without losing messages [slow]", async (t) => {
  await using brokers = await Brokers.start(3);
  const [a, b, c] = await Promise.all(brokers.nodes.map(({ address }) => Client.connect(address)));
  await a!.channel.assertQueue("jobs", { arguments: { "x-queue-type": "quorum" } });
  const texts = Array.from({ length: 40 }, (_, i) => `${i}`);
  const seen = new Set<string>();
  let all = (): void => {};
  const done = new Promise<void>((resolve) => {
    all = resolve;
  });
  // One consumer is lost with unacknowledged messages, the other continues.
  await c!.channel.prefetch(10);
  await c!.channel.consume("jobs", () => {});
  await b!.channel.consume("jobs", (message) => {
    seen.add(message!.content.toString());
    b!.channel.ack(message!);
    if (seen.size === texts.length) all();
  });
  for (const text of texts.slice(0, 20)) await a!.put("jobs", text);
  await brokers.stop(2);
  for (const text of texts.slice(20)) await a!.put("jobs", text);
  await done;
  t.is(seen.size, 40);
  await Promise.all([a!, b!].map((client) => client[Symbol.asyncDispose]()));
});

test.serial("publishers are blocked while there is no room, and notified [slow]", async (t) => {
  await using brokers = await Brokers.start(1, { bytesMax: 1_024 });
  await using client = await Client.connect(brokers.nodes[0]!.address);
  await using other = await Client.connect(brokers.nodes[0]!.address);
  await client.channel.assertQueue("q");
  const blocked = once(client.connection, "blocked");
  let isDone = false;
  // The broker checks its limits a few times a second, so a fixed number of messages may all pass in between.
  const publishing = (async () => {
    while (!isDone) await client.put("q", "x".repeat(1_000));
  })();
  t.deepEqual(await blocked, ["low on memory"]);
  isDone = true;
  const unblocked = once(client.connection, "unblocked");
  // Consumers are served in the meantime.
  await other.channel.consume("q", () => {}, { noAck: true });
  await unblocked;
  await t.notThrowsAsync(publishing);
});

test.serial("wrong credentials are rejected, and invalid AMQP closes only its own connection", async (t) => {
  await using brokers = await Brokers.start(1, { users: { ada: "secret" }, heartbeatSeconds: 1 });
  const { address } = brokers.nodes[0]!;
  await t.throwsAsync(Client.connect(address, "ada:wrong@"), { message: /403/ });
  await t.throwsAsync(Client.connect(address), { message: /403/ });
  const [host, port] = address.split(":");
  const garbage = [
    "GET / HTTP/1.1\r\n\r\n",
    "AMQP\0\0\t\x01\x01\0\0\xff\xff\xff\xff",
    "AMQP\0\0\t\x01\x09xxxxxxxxxxxx",
  ];
  for (const text of garbage) {
    const socket = connect(Number(port), host);
    socket.write(text, "latin1");
    const [answer] = (await once(socket, "data")) as [Buffer];
    t.true(answer.length >= 8);
    socket.destroy();
  }
  await using client = await Client.connect(address, "ada:secret@");
  await client.channel.assertQueue("q");
  await client.put("q", "still here");
  t.is(await client.take("q"), "still here");
});

test.serial("connections can be encrypted, and client certificates name the user [slow]", async (t) => {
  const read = (name: string) => readFileSync(new URL(`certificates/${name}.pem`, import.meta.url));
  const [ca, cert, key] = ["ca", "localhost", "localhost-key"].map(read);
  const users = { ada: "secret" };
  await using brokers = await Brokers.start(1, { users, tls: { cert: cert!, key: key!, clientCa: ca! } });
  const url = `amqps://${brokers.nodes[0]!.address}`;
  const own = { ca, cert: read("ada"), key: read("ada-key") };
  const connection = await connectByAmqp(url, { ...own, credentials: credentials.external() });
  const channel = await connection.createConfirmChannel();
  await channel.assertQueue("q");
  channel.sendToQueue("q", Buffer.from("x".repeat(100_000)));
  await channel.waitForConfirms();
  t.is((await channel.checkQueue("q")).messageCount, 1);
  await connection.close();
  await t.throwsAsync(connectByAmqp(url, { ca }), undefined, "without a certificate");
});

test.serial(
  "a delayed message survives a restart of all nodes, and arrives without further requests [slow]",
  async (t) => {
    await using brokers = await Brokers.start(3);
    {
      await using client = await Client.connect(brokers.nodes[1]!.address);
      const { channel } = client;
      await channel.assertExchange("later", "x-delayed-message", {
        arguments: { "x-delayed-type": "fanout" },
      });
      await channel.assertQueue("q");
      await channel.bindQueue("q", "later", "");
      for (const ms of [3_600_000, 500])
        channel.publish("later", "", Buffer.from(`${ms}`), { headers: { "x-delay": ms } });
      await channel.waitForConfirms();
    }
    await brokers.restart();
    const node = brokers.nodes[2]!;
    await until(() => node.messages("q").length !== 0);
    t.like(node.metrics(), { messages: 1, delayed: 1 });
  },
);

test.serial(
  "a node whose port is in use stops its log, and MQTT clients count towards connectionsMax",
  async (t) => {
    await using brokers = await Brokers.start(1, { connectionsMax: 1, mqtt: { port: 0 } });
    const [{ address, mqttAddress }] = brokers.nodes;
    using _ = await MqttClient.connect(mqttAddress, "first");
    using excess = await MqttClient.connect(mqttAddress, "second");
    t.like(excess.connack, { cmd: "closed" });
    let closed = 0;
    const log = async (_, { stateMachine }) => {
      await stateMachine.open();
      const propose = async (entry) => stateMachine.apply(entry, { index: 1, time: 0 });
      return { propose, status: () => ({ leader: "a" }), [Symbol.asyncDispose]: async () => closed++ };
    };
    const { clock, random, failed } = brokers.hostOf(0);
    const host = { id: "a", epoch: 1, clock, random, failed, disk: memoryDisk(), measure: () => () => {} };
    const options = { log, voters: ["a"], port: Number(address.split(":")[1]) };
    await t.throwsAsync(createBroker(host, options), { code: "EADDRINUSE" });
    t.is(closed, 1);
  },
);
