// Which clients a node keeps and which it drops, while it is full or was suspended.
import test from "ava";
import rhea from "rhea";
import { frameType } from "../../src/amqp091/frames.ts";
import { subscribe } from "../support/harness.ts";
import { frameOf, HeldNode } from "../support/held-node.ts";

const to = (key) => ({ exchange: "", key, mandatory: false, immediate: false });
const mqttMessage = { cmd: "publish", topic: "t", payload: "", qos: 0 };
const will = { topic: "will", payload: "x" };
const connectionsOf = (node) => node.state.nodes.get("a").connections.size;

async function fullNode(options = {}) {
  const node = await HeldNode.start({ bytesMax: 1_024, ...options });
  await (await node.amqp()).ask([1, "basic.publish", to("q"), Buffer.alloc(2_000)]);
  await node.wait(250);
  return node;
}

/** Each connects a publisher with a heartbeat of a second, and returns its socket and the bytes of a heartbeat. */
const publishers = {
  async "AMQP 0-9-1"(node) {
    const { socket, ask } = await node.amqp({ heartbeat: 1 });
    await ask([1, "basic.publish", to("none"), Buffer.alloc(0)]);
    return [socket, frameOf(frameType.heartbeat, 0, Buffer.alloc(0))];
  },
  async MQTT(node) {
    const { socket, ask } = await node.mqtt("m", { keepalive: 1 });
    await ask(mqttMessage);
    return [socket, Buffer.of(0xc0, 0)];
  },
  async "AMQP 1.0"(node) {
    const { socket, near, client } = await node.amqp1(rhea);
    await node.run(client.open_sender("q"));
    // From now on, the test sends the client's heartbeats.
    near.write = () => true;
    clearTimeout(client.heartbeat_out);
    client.output = client._write_frame = () => {};
    return [socket, Buffer.of(0, 0, 0, 8, 2, 0, 0, 0)];
  },
};

for (const [name, open] of Object.entries(publishers)) {
  test(`a blocked client of ${name} stays while it sends heartbeats, and is dropped when it vanishes`, async (t) => {
    const node = await fullNode({ heartbeatSeconds: 1 });
    const [socket, heartbeat] = await open(node);
    for (let i = 0; i < 5; i++) {
      socket.push(heartbeat);
      await node.wait(1_000);
    }
    t.deepEqual([socket.isPaused(), connectionsOf(node)], [true, 2]);
    await node.wait(4_500);
    t.is(connectionsOf(node), 1);
    socket.destroy();
  });

  test(`a blocked client of ${name} that has filled its buffer is probed by TCP`, async (t) => {
    const node = await fullNode({ heartbeatSeconds: 1 });
    const [socket] = await open(node);
    socket.push(Buffer.alloc(socket.readableHighWaterMark));
    const sizes = [];
    socket.write = (bytes) => sizes.push(bytes.length);
    for (let i = 0; i < 6; i++) await node.wait(5_100);
    t.deepEqual([connectionsOf(node), socket.hasKeepAlive, sizes.includes(0)], [2, true, true]);
    socket.destroy();
  });
}

test("a client without heartbeats is probed by TCP", async (t) => {
  const node = await HeldNode.start();
  for (const { socket } of [await node.amqp(), await node.mqtt("m"), await node.amqp1(rhea)])
    t.true(socket.hasKeepAlive);
});

test("a blocked client of MQTT leaves a will only if it has not said DISCONNECT", async (t) => {
  const node = await fullNode();
  const { ask } = await node.mqtt("reader");
  await ask({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "will", qos: 0 }] });
  for (const isPolite of [true, false]) {
    const client = await node.mqtt("m", { keepalive: 1, will });
    await client.ask(mqttMessage);
    if (isPolite) client.send({ cmd: "disconnect" });
    await node.wait(3_500);
    t.deepEqual([(await ask()).length, client.socket.writable], [isPolite ? 0 : 1, false]);
  }
});

test("a client of MQTT is not blamed for the node's suspension", async (t) => {
  const node = await HeldNode.start();
  const { socket } = await node.mqtt("m", { keepalive: 1 });
  node.now += 3_000;
  await node.wait(0);
  t.true(socket.writable);
  await node.wait(1_500);
  t.false(socket.writable);
});

test("a full node serves a worker that publishes before it acknowledges, until the reserve is used up", async (t) => {
  const node = await fullNode();
  const worker = await node.amqp();
  const result = [1, "basic.publish", to("none"), Buffer.alloc(0)];
  const consume = [1, "basic.consume", { ...subscribe, queue: "q", tag: "c", nowait: true }];
  await node.run(
    node.server.request([
      ["basic.publish", to("q"), { properties: Buffer.alloc(2), body: Buffer.alloc(2_000) }],
    ]),
  );
  // The first result blocks the worker, because it holds no message yet.
  await worker.ask([1, "basic.qos", { size: 0, count: 1, global: false }], consume, result);
  t.true(worker.socket.isPaused());
  await node.wait(250);
  await worker.ask(result);
  t.false(worker.socket.isPaused());
  node.state.delayed.bytes += 2 ** 27;
  await node.wait(250);
  await worker.ask(result);
  t.true(worker.socket.isPaused());
  node.state.delayed.bytes -= 2 ** 27;
  await node.wait(250);
  await worker.ask([1, "basic.ack", { tag: 1, multiple: false }]);
  await node.wait(250);
  t.false(node.server.isFull);
});

test("a blocked client of AMQP 0-9-1 loses no messages if it closes and sends no more heartbeats", async (t) => {
  const node = await fullNode();
  const { ask } = await node.amqp({ heartbeat: 1 });
  const message = [1, "basic.publish", to("q"), Buffer.alloc(1)];
  await ask(message);
  await ask(message, [0, "connection.close", { code: 200, text: "", classId: 0, methodId: 0 }]);
  await node.wait(4_500);
  t.deepEqual([node.queue().messages, await ask(), connectionsOf(node)], [3, "connection.close-ok", 1]);
});

test("a blocked client of AMQP 1.0 loses no messages if it closes and sends no more heartbeats", async (t) => {
  const node = await fullNode({ heartbeatSeconds: 1 });
  const { client } = await node.amqp1(rhea);
  const sender = await node.run(client.open_sender("q"));
  await node.run(sender.send({ body: "x" }));
  await node.run(client.close());
  clearTimeout(client.heartbeat_out);
  t.is(node.queue().messages, 1);
  await node.wait(4_500);
  t.deepEqual([node.queue().messages, connectionsOf(node)], [2, 1]);
});
