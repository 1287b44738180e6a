import { once } from "node:events";
import { createConnection } from "node:net";
import { until } from "@coterie/test-support";
import test from "ava";
import rhea, { type Connection, type EventContext } from "rhea";
import { keepEncoded, sectionCode, sectionsOf } from "../../src/amqp1/sections.ts";
import { Brokers, Client } from "../support/brokers.ts";

function connect(address: string, more = {}): Connection {
  const [host, port] = address.split(":");
  const options = { host, port: Number(port), reconnect: false, ...more };
  return rhea
    .create_container()
    .connect(options as never)
    .on("disconnected", () => {}) as Connection;
}

/** Waits for the next event. */
const next = async (at: { readonly on: unknown }, name: string) =>
  (await once(at as never, name))[0] as EventContext;

test.serial("clients of AMQP 1.0 and 0-9-1 exchange messages [slow]", async (t) => {
  await using brokers = await Brokers.start(1);
  const { address } = brokers.nodes[0]!;
  await using old = await Client.connect(address);
  const connection = connect(address, { username: "guest", password: "guest" });
  const sender = connection.open_sender("jobs");
  await next(sender, "sendable");
  const about = { message_id: "7", subject: "s", application_properties: { n: 1.5 } };
  sender.send({ ...about, durable: true, body: "größer" } as never);
  await next(sender, "accepted");
  const got = await old.channel.get("jobs", { noAck: true });
  if (got === false) return t.fail("nothing has come");
  t.is(got.content.toString(), "größer");
  t.like(got.properties, { messageId: "7", type: "s", deliveryMode: 2 });

  await old.put("jobs", "back", { headers: { a: "b", "x-list": [1, "two"] }, contentType: "text/plain" });
  const receiver = connection.open_receiver("jobs");
  const { message } = await next(receiver, "message");
  t.is(message!.body.content.toString(), "back");
  t.is(message!.content_type, "text/plain");
  t.deepEqual(message!.application_properties, { a: "b" });
  t.deepEqual(message!.message_annotations!["x-list"], [1, "two"]);

  // Unroutable messages are released, and links to missing queues are closed.
  const nowhere = connection.open_sender("/exchanges/amq.topic/no.body");
  await next(nowhere, "sendable");
  nowhere.send({ body: { any: ["value"] } } as never);
  await next(nowhere, "released");
  const missing = connection.open_receiver("/queues/none");
  const { receiver: refused } = await next(missing, "receiver_error");
  t.like(refused!.error, { condition: "amqp:not-found" });
  connection.close();
  await next(connection, "connection_close");
});

test.serial("between clients of AMQP 1.0 every value keeps its type", async (t) => {
  await using brokers = await Brokers.start(1);
  const connection = connect(brokers.nodes[0]!.address);
  const { types } = rhea;
  const id = types.wrap_uuid(Buffer.alloc(16, 7));
  const simple = [
    types.wrap_double(1),
    types.wrap_int(5),
    types.wrap_uint(5),
    id,
    types.wrap_symbol("s"),
    "s",
  ];
  const bodies = [...simple, null, [types.wrap_float(2)], new Map([[1, types.wrap_float(2)]])];
  const bare = (message: unknown) =>
    sectionsOf(message as Buffer)
      .filter(({ code }) => code >= sectionCode.properties)
      .map(({ bytes }) => bytes.toString("hex"));
  const sender = connection.open_sender("typed");
  await next(sender, "sendable");
  const receiver = connection.open_receiver("typed");
  keepEncoded(receiver.session);
  for (const body of bodies) {
    const message = { message_id: id, application_properties: { ...simple }, body };
    sender.send(message as never);
    const came = await next(receiver, "message");
    t.deepEqual(bare(came.message), bare(rhea.message.encode(message as never)));
  }
  connection.close();
  await next(connection, "connection_close");
});

test.serial("when a node stops, it closes the connections of both versions with a reason", async (t) => {
  await using brokers = await Brokers.start(1);
  const { address } = brokers.nodes[0]!;
  const old = await Client.connect(address);
  const connection = connect(address);
  await next(connection, "connection_open");
  const ends = Promise.all([once(old.connection, "close"), next(connection, "connection_error")]);
  await brokers.stop(0);
  const [[error], context] = await ends;
  t.is(error.code, 320);
  t.regex(error.message, /CONNECTION_FORCED - broker forced connection closure/);
  t.like(context.connection.error, { condition: "amqp:connection:forced" });
});

test.serial(
  "a client gets no more messages than it gave credit for, and released ones are delivered again",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const { address } = brokers.nodes[0]!;
    await using old = await Client.connect(address);
    await old.channel.assertQueue("q");
    for (const text of ["1", "2", "3", "4"]) await old.put("q", text);
    const connection = connect(address);
    const receiver = connection.open_receiver({ source: "q", credit_window: 0, autoaccept: false });
    await next(receiver, "receiver_open");
    const bodies: string[] = [];
    const deliveries: EventContext["delivery"][] = [];
    receiver.on("message", ({ message, delivery }: EventContext) => {
      bodies.push(message!.body.content.toString());
      deliveries.push(delivery);
    });
    receiver.add_credit(2);
    while (bodies.length < 2) await next(receiver, "message");
    t.is((await old.channel.checkQueue("q")).messageCount, 2);
    deliveries[0]!.accept();
    // rhea would merge two outcomes of the same turn.
    await new Promise(setImmediate);
    deliveries[1]!.release();
    await until(async () => (await old.channel.checkQueue("q")).messageCount >= 3);
    t.deepEqual(bodies, ["1", "2"], "it has no credit");
    receiver.add_credit(10);
    while (bodies.length < 5) await next(receiver, "message");
    t.deepEqual(bodies.slice(2), ["2", "3", "4"]);
    receiver.drain_credit();
    await next(receiver, "receiver_drained");
    // An outcome right before the close counts, and the other messages are requeued.
    deliveries[2]!.accept();
    connection.close();
    await next(connection, "connection_close");
    await until(async () => (await old.channel.checkQueue("q")).messageCount >= 2);
    t.is(await old.take("q"), "3");
  },
);

test.serial(
  "messages that a client modifies, releases or leaves unsettled are requeued, and dead-lettered beyond the limit",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const { address } = brokers.nodes[0]!;
    await using old = await Client.connect(address);
    await old.channel.assertQueue("dead");
    const dead = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" };
    await old.channel.assertQueue("q", { arguments: { ...dead, "x-delivery-limit": 1 } });
    const ways: Readonly<Record<string, (context: EventContext) => void>> = {
      modified: ({ delivery }) => delivery!.modified({ delivery_failed: true, undeliverable_here: false }),
      released: ({ delivery }) => delivery!.release(),
      detached: ({ receiver }) => receiver!.close(),
      disconnected: ({ connection }) => void connection.close(),
      unwanted: ({ delivery }) => delivery!.modified({ delivery_failed: false, undeliverable_here: true }),
    };
    const countOf = async (queue: string) => (await old.channel.checkQueue(queue)).messageCount;
    for (const [way, end] of Object.entries(ways)) {
      await old.put("q", way);
      const deliveries = way === "unwanted" ? 1 : 2;
      for (let i = 1; i <= deliveries; i++) {
        const connection = connect(address);
        const receiver = connection.open_receiver({ source: "q", credit_window: 0, autoaccept: false });
        await next(receiver, "receiver_open");
        receiver.add_credit(1);
        end(await next(receiver, "message"));
        await until(async () => (await countOf(i === deliveries ? "dead" : "q")) !== 0);
        connection.close();
      }
      t.is(await old.take("dead"), way);
      t.is(await countOf("q"), 0);
    }
  },
);

test.serial("invalid AMQP 1.0 closes only its own connection", async (t) => {
  await using brokers = await Brokers.start(1, { users: { ada: "secret" } });
  const { address } = brokers.nodes[0]!;
  const [host, port] = address.split(":");
  const greeting = "AMQP\x03\x01\0\0";
  const garbage = ["\xff\xff\xff\xff", "\0\0\0\x10\x02\x01\0\0xxxxxxxx"];
  for (const text of garbage) {
    const socket = createConnection(Number(port), host);
    socket.write(greeting + text, "latin1");
    socket.resume().on("error", () => {});
    await once(socket, "close");
  }
  const rejected = connect(address, { username: "ada", password: "wrong" });
  t.regex(String((await next(rejected, "connection_error")).error), /authenticate/);
  const accepted = connect(address, { username: "ada", password: "secret" });
  await next(accepted, "connection_open");
  accepted.close();
  await next(accepted, "connection_close");
});
