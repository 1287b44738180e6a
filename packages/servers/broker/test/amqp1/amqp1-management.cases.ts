import { once } from "node:events";
import test from "ava";
import rhea from "rhea";
import { Brokers } from "../support/brokers.ts";

const next = async (at, name) => (await once(at, name))[0];
const { types } = rhea;

/** Opens a connection and its management links, as RabbitMQ's clients do. */
async function start() {
  const brokers = await Brokers.start(1);
  const [host, port] = brokers.nodes[0].address.split(":");
  const connection = rhea.create_container().connect({ host, port: Number(port), reconnect: false });
  for (const name of ["disconnected", "connection_error"]) connection.on(name, () => {});
  const terminus = { address: "/management" };
  const pair = {
    name: "pair",
    source: terminus,
    target: terminus,
    snd_settle_mode: 1,
    properties: { paired: true },
  };
  // rhea's client needs a moment between two links with one name.
  const sender = connection.open_sender(pair);
  await next(sender, "sendable");
  const receiver = connection.open_receiver(pair);
  await next(receiver, "receiver_open");
  const request = async (subject, to, body = null) => {
    sender.send({ message_id: to, subject, to, reply_to: "$me", body });
    const { message } = await next(receiver, "message");
    return { status: Number(message.subject), body: message.body, id: message.correlation_id };
  };
  const publish = async (address, message) => {
    const link = connection.open_sender(address);
    await next(link, "sendable");
    link.send(message);
    await next(link, "accepted");
  };
  return Object.assign(brokers, { connection, request, publish });
}

test.serial("/management declares, shows, purges and deletes queues [slow]", async (t) => {
  await using broker = await start();
  const { request, publish, connection } = broker;
  t.like(connection.properties, { product: "RabbitMQ" });
  t.regex(connection.properties.version, /^4\./);
  const path = "/queues/a%2Fb";
  const body = { arguments: { "x-queue-type": "quorum", "x-max-length": 5 } };
  t.like(await request("PUT", path, body), {
    status: 201,
    id: path,
    body: { name: "a/b", type: "quorum", ...body },
  });
  t.like(await request("PUT", path, body), { status: 200 });
  t.like(await request("PUT", path, {}), { status: 409 });
  await publish(path, { body: "1" });
  t.like(await request("GET", path), {
    status: 200,
    body: { message_count: 1, replicas: ["rabbit@a"], durable: 1 },
  });
  t.like(await request("DELETE", `${path}/messages`), { status: 200, body: { message_count: 1 } });
  t.like(await request("DELETE", path), { status: 200, body: { message_count: 0 } });
  t.like(await request("GET", path), { status: 404 });
  t.like(await request("PUT", "/queues/amq.own", {}), { status: 403 });
  for (const bad of ["/queues/", "/queues/%", `/queues/${"x".repeat(256)}`, "/other/x", "x"])
    t.like(await request("PUT", bad, {}), { status: 400 });
  t.like(await request("PUT", "/queues/q", { durable: "yes" }), { status: 400 });
  t.like((await next(connection.open_sender(path), "sender_error")).sender.error, {
    condition: "amqp:not-found",
  });
});

test.serial("/management binds, lists bindings and unbinds", async (t) => {
  await using broker = await start();
  const { request, publish } = broker;
  t.like(await request("PUT", "/exchanges/e", { type: "topic" }), { status: 204 });
  await request("PUT", "/queues/q", { exclusive: true });
  const binding = { source: "e", destination_queue: "q", binding_key: "a+b c" };
  for (const more of [{}, { n: 1 }])
    t.like(await request("POST", "/bindings", { ...binding, arguments: more }), { status: 204 });
  await publish("/exchanges/e/a%2Bb%20c", { body: "1" });
  t.like(await request("GET", "/queues/q"), { body: { message_count: 1, exclusive: 1 } });
  const list = async () => (await request("GET", "/bindings?src=e&dstq=q&key=a%2Bb+c")).body;
  const [plain, special] = await list();
  t.like(special, { ...binding, arguments: { n: 1 } });
  await request("DELETE", special.location);
  t.deepEqual(await list(), [plain]);
  await request("DELETE", plain.location);
  t.deepEqual(await list(), []);
  t.like(await request("DELETE", "/exchanges/e"), { status: 204 });
  t.like(await request("POST", "/bindings", binding), { status: 404 });
});

test.serial("a link to a transaction coordinator is detached", async (t) => {
  await using broker = await start();
  const sender = broker.connection.open_sender({ name: "coordinator" });
  sender.local.attach.target = types.described_nc(types.wrap_ulong(0x30), types.wrap_list([]));
  await next(sender, "sender_error");
  t.like(sender.error, { condition: "amqp:not-implemented" });
});

test.serial("a volatile source receives direct replies", async (t) => {
  await using broker = await start();
  const source = { dynamic: true, capabilities: ["rabbitmq:volatile-queue"] };
  const receiver = broker.connection.open_receiver({ source, snd_settle_mode: 1 });
  await next(receiver, "receiver_open");
  const replied = next(receiver, "message");
  await broker.publish(receiver.source.address, { body: "pong" });
  t.is((await replied).message.body, "pong");
  t.deepEqual(broker.nodes[0].queues(), []);
});

test.serial(
  "a stream is read from an offset, and keeps its place while the link has no credit",
  async (t) => {
    await using broker = await start();
    const { connection, request, publish } = broker;
    const address = "/queues/s";
    await request("PUT", address, { arguments: { "x-queue-type": "stream" } });
    for (const body of ["0", "1", "2", "3"]) await publish(address, { body });
    const name = "rabbitmq:stream-offset-spec";
    const filter = { [name]: types.wrap_described(types.wrap_ulong(1), name) };
    const receiver = connection.open_receiver({ source: { address, filter }, credit_window: 0 });
    for (const offset of [1, 2, 3]) {
      await request("GET", address);
      receiver.add_credit(1);
      const { message } = await next(receiver, "message");
      t.like(message, { body: String(offset), message_annotations: { "x-stream-offset": offset } });
    }
    t.deepEqual(Object.keys(receiver.source.filter), [name]);
    const sql = connection.open_receiver({
      source: { address, filter: { sql: types.wrap_described("a = 1", 0x120) } },
    });
    await next(sql, "receiver_error");
    t.like(sql.error, { condition: "amqp:not-implemented" });
  },
);

test.serial("property filters select messages of a stream, and are refused for other queues", async (t) => {
  await using broker = await start();
  const { connection, request, publish } = broker;
  await request("PUT", "/queues/s", { arguments: { "x-queue-type": "stream" } });
  for (const [subject, n] of [
    ["order", 1],
    ["reorder", 2],
    ["order.new", 2],
  ])
    for (const address of ["/queues/s", "plain"])
      await publish(address, { subject, application_properties: { n }, body: "" });
  const filter = {
    "rabbitmq:stream-offset-spec": "first",
    a: types.wrap_described(types.wrap_symbolic_map({ subject: "&p:order" }), 0x173),
    b: types.wrap_described(types.wrap_map({ n: 2 }), 0x174),
  };
  const open = (address) => connection.open_receiver({ source: { address, filter }, snd_settle_mode: 1 });
  t.is((await next(open("/queues/s"), "message")).message.subject, "order.new");
  t.like((await next(open("plain"), "receiver_error")).receiver.error, { condition: "amqp:not-implemented" });
  // The second response follows the link's end.
  await request("GET", "/queues/plain");
  t.like(await request("GET", "/queues/plain"), { body: { message_count: 3 } });
});
