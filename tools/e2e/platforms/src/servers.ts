// Starts each server by its command, writes with a client, kills the server, and reads after a restart. The clients run in this
// process, so that only the server depends on the runtime under test.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { freePorts } from "@coterie/test-support";
import { connect as connectAmqp } from "amqplib";
import { Etcd3 } from "etcd3";
import { connectAsync as connectMqtt } from "mqtt";
import type { Testbed } from "./testbed.ts";

interface Server {
  readonly file: string;
  readonly args?: readonly string[];
  write(port: number): Promise<unknown>;
  read(port: number): Promise<unknown>;
}

async function survivesKill(testbed: Testbed, { file, args = [], write, read }: Server): Promise<void> {
  const [port] = (await freePorts(1)) as [number];
  for (const isFirst of [true, false]) {
    const server = testbed.start(`node_modules/@coterie/${file}`, [
      "--port",
      String(port),
      "--data",
      "data",
      ...args,
    ]);
    await server.prints(/clients can connect/i);
    if (isFirst) await write(port);
    else assert.equal(await read(port), "hello");
    await server.kill();
  }
}

export function etcd(testbed: Testbed): Promise<void> {
  const using = async <T>(port: number, work: (client: Etcd3) => PromiseLike<T>): Promise<T> => {
    const client = new Etcd3({ hosts: `127.0.0.1:${port}` });
    try {
      return await work(client);
    } finally {
      client.close();
    }
  };
  return survivesKill(testbed, {
    file: "etcd/dist/run.main.bundle.js",
    write: (port) =>
      using(port, async (client) => {
        const watcher = await client.watch().key("greeting").create();
        await Promise.all([once(watcher, "put"), client.put("greeting").value("hello").exec()]);
        await watcher.cancel();
      }),
    read: (port) => using(port, (client) => client.get("greeting").string()),
  });
}

/** Publishes with MQTT, and consumes with AMQP. */
export async function broker(testbed: Testbed): Promise<void> {
  const [mqttPort] = await freePorts(1);
  const open = async (port: number) => (await connectAmqp(`amqp://127.0.0.1:${port}`)).on("error", () => {});
  await survivesKill(testbed, {
    file: "broker/dist/run.main.bundle.js",
    args: ["--management", "off", "--mqtt", String(mqttPort)],
    async write(port) {
      const connection = await open(port);
      const channel = await connection.createChannel();
      await channel.assertQueue("greetings", { durable: true });
      await channel.bindQueue("greetings", "amq.topic", "greetings");
      await connection.close();
      const options = { username: "guest", password: "guest", reconnectPeriod: 0 };
      const client = await connectMqtt(`mqtt://127.0.0.1:${mqttPort}`, options);
      await client.publishAsync("greetings", "hello", { qos: 1 });
      await client.endAsync();
    },
    async read(port) {
      const connection = await open(port);
      const message = await (await connection.createChannel()).get("greetings", { noAck: true });
      await connection.close();
      return message === false ? undefined : message.content.toString();
    },
  });
}

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
const sized = (...parts: Buffer[]): Buffer => Buffer.concat([int(Buffer.concat(parts).length), ...parts]);
const text = (value: string): Buffer => sized(Buffer.from(value));

/** Opens a ZooKeeper session, sends one request, and returns the body of the reply. */
async function askZooKeeper(port: number, type: number, ...fields: Buffer[]): Promise<Buffer> {
  const socket = connectTcp(port, "127.0.0.1");
  const zeros = (count: number): Buffer => Buffer.alloc(count);
  // The protocol version and the last transaction, the session's timeout, and neither a session id nor a password.
  socket.write(sized(zeros(12), int(10_000), zeros(8), sized(zeros(16))));
  socket.write(sized(int(1), int(type), ...fields));
  let received = Buffer.alloc(0);
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk]);
    const reply = received.subarray(received.length < 4 ? received.length : 4 + received.readInt32BE());
    if (reply.length < 4 || reply.length < 4 + reply.readInt32BE()) continue;
    assert.equal(reply.readInt32BE(16), 0, "the reply has an error code");
    return reply.subarray(20);
  }
  throw new Error("the server closed the connection");
}

export function zookeeper(testbed: Testbed): Promise<void> {
  const [create, getData] = [1, 4];
  const openAcl = [int(1), int(31), text("world"), text("anyone")];
  return survivesKill(testbed, {
    file: "zookeeper/dist/coterie-zookeeper.cjs",
    write: (port) => askZooKeeper(port, create, text("/greeting"), text("hello"), ...openAcl, int(0)),
    async read(port) {
      const body = await askZooKeeper(port, getData, text("/greeting"), Buffer.alloc(1));
      return body.toString("utf8", 4, 4 + body.readInt32BE());
    },
  });
}
