// A message of AMQP 1.0 arrives as it was sent, or is refused.
import test from "ava";
import rhea from "rhea";
import { readProperties, writeProperties } from "../../src/amqp/properties.ts";
import { sectionsOf } from "../../src/amqp1/sections.ts";
import { fromAmqp1, toAmqp1 } from "../../src/amqp1/translation.ts";
import { table } from "../support/channel.ts";
import { declare } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

const { types } = rhea;

async function start() {
  const node = await HeldNode.start();
  const [old, { client }] = [await node.amqp(), await node.amqp1(rhea)];
  /** The outcomes and the conditions of closed links, and the deliveries. */
  const [events, got] = [[], []];
  for (const role of ["receiver", "sender"])
    client.on(`${role}_error`, (context) => events.push(context[role].error.condition));
  for (const name of ["accepted", "rejected"]) client.on(name, () => events.push(name));
  client.on("message", (context) => got.push(context));
  const put = (properties = {}) =>
    old.ask([1, "basic.publish", { exchange: "", key: "q" }, Buffer.from("x"), writeProperties(properties)]);
  const receive = (source = {}) =>
    node.run(client.open_receiver({ source: { address: "q", ...source }, autoaccept: false }));
  const send = async (message, address = "q") => {
    const sender = await node.run(client.open_sender(address));
    if (sender.is_open()) await node.run(sender.send(message));
  };
  return { node, old, client, events, got, put, receive, send };
}

const stored = (bytes) => fromAmqp1(rhea.message.decode(bytes), bytes);
const delivered = (bytes) => toAmqp1(stored(bytes), { exchange: "", key: "q", returns: 0 });

test("a TTL beyond 32 bits is delivered as the longest one", async (t) => {
  const { put, receive, got } = await start();
  await put({ expiration: "5000000000" });
  await receive();
  t.is(got[0].message.ttl, 2 ** 32 - 1);
});

test.serial(
  "a message that the library cannot encode closes only its connection, and stays in its queue",
  async (t) => {
    const { node, old, client, put, receive } = await start();
    await put();
    const { encode } = rhea.message;
    t.teardown(() => Object.assign(rhea.message, { encode }));
    rhea.message.encode = () => {
      throw new RangeError("out of range");
    };
    await receive();
    t.regex(client.error.description, /use AMQP 0-9-1: RangeError/);
    t.is(node.queue().messages, 1);
    t.is(await old.ask([1, "basic.get", { queue: "q", noAck: true }]), "basic.get-ok");
  },
);

test("a browser is refused, and takes no message", async (t) => {
  const { node, put, receive, events, got } = await start();
  await put();
  await receive({ distribution_mode: "copy" });
  t.deepEqual([events, got.length, node.queue().messages], [["amqp:not-implemented"], 0, 1]);
  t.is(node.state.vhost("/").queues.get("q").first.failures, 0);
  await receive();
  t.is(got.length, 1);
});

test("a message that is settled without an outcome gets the link's default outcome", async (t) => {
  for (const [outcome, deliveries] of Object.entries({ released: 2, modified: 2, accepted: 1 })) {
    const { node, put, receive, got } = await start();
    await put();
    await receive({ default_outcome: rhea.message[outcome]().described() });
    await node.run(got[0].delivery.update(true));
    t.is(got.length, deliveries, outcome);
  }
});

test("the delivery count has each requeue", async (t) => {
  for (const type of ["classic", "quorum"]) {
    const { node, old, send, receive, got } = await start();
    await old.ask([
      1,
      "queue.declare",
      { ...declare, queue: type, arguments: table({ "x-queue-type": type }) },
    ]);
    await send({ body: "x" }, type);
    await receive({ address: type });
    for (let i = 0; i < 3; i++) await node.run(got[i].delivery.modified({ delivery_failed: true }));
    t.deepEqual(
      got.map(({ message }) => message.delivery_count),
      [0, 1, 2, 3],
    );
  }
});

test("an aborted transfer is not published, and the link goes on", async (t) => {
  const { node, client } = await start();
  const sender = await node.run(client.open_sender("q"));
  const { session } = sender;
  const { output } = session;
  session.output = (frame, payload) => {
    const isLast = payload !== undefined && !frame.more;
    if (isLast) Object.assign(frame, { aborted: true });
    output.call(session, frame, isLast ? undefined : payload);
  };
  await node.run(sender.send({ body: rhea.message.data_section(Buffer.alloc(200_000)) }));
  session.output = output;
  await node.run(sender.send({ body: "whole" }));
  t.deepEqual(
    node.server.messages("q").map(({ body }) => body.length),
    [5],
  );
});

test("a message's user id must be its publisher's", async (t) => {
  const { node, put, send, receive, events, got } = await start();
  await send({ body: "x", user_id: Buffer.from("ada") });
  t.deepEqual([events, node.queue().messages], [["amqp:precondition-failed"], 0]);
  await send({ body: "x", user_id: Buffer.from("guest") });
  await put({ userId: "guest" });
  await receive();
  t.deepEqual(
    got.map(({ message }) => `${message.user_id}`),
    ["guest", "guest"],
  );
});

test("names that would be misread are refused", async (t) => {
  const long = "n".repeat(256);
  const { node, send, events } = await start();
  for (const address of [
    "/exchange/amq.direct/k",
    "/topic/a",
    "/amq/queue/q",
    long,
    `/exchanges/amq.topic/${long}`,
  ]) {
    await send({ body: "x" }, address);
    t.deepEqual([events.splice(0), node.server.queues().length], [["amqp:invalid-field"], 1], address);
  }
  await send({ body: "x", subject: long }, "/exchanges/amq.topic");
  await send({ body: "x", subject: long }, "/queues/q");
  t.deepEqual(events, ["rejected", "accepted"]);
});

test("long texts, properties named x-, the types of annotations and the footer are preserved", (t) => {
  const long = "n".repeat(300);
  for (const message of [
    { correlation_id: long },
    { application_properties: { [long]: "v" } },
    { application_properties: { "x-request-id": "7" } },
    { footer: { "x-sum": "s" } },
  ])
    t.like(rhea.message.decode(delivered(rhea.message.encode({ ...message, body: "b" }))), message);
  const message_annotations = { "x-opt-jms-msg-type": types.wrap_byte(5), "x-exchange": "own", note: "n" };
  const bytes = delivered(rhea.message.encode({ message_annotations, body: "b" }));
  const items = sectionsOf(bytes).find(({ code }) => code === 0x72).content.value;
  t.is(items[items.findIndex(({ value }) => value === "x-opt-jms-msg-type") + 1].type.name, "Byte");
  const { message_annotations: annotations, application_properties } = rhea.message.decode(bytes);
  t.like(annotations, { "x-exchange": "", note: "n" });
  t.deepEqual(application_properties, {});
});

test("a body with a symbolic descriptor is preserved", (t) => {
  const writer = new types.Writer();
  writer.write(types.described(types.wrap_symbol("amqp:amqp-value:*"), types.wrap([1, "two"])));
  t.deepEqual(sectionsOf(delivered(writer.toBuffer())).at(-1).bytes, writer.toBuffer());
});

test("clients of AMQP 0-9-1 get ids that are not cut or garbled", (t) => {
  const propertiesOf = (message) => readProperties(stored(rhea.message.encode(message)).properties);
  const bytes = Buffer.alloc(16, 0xfe);
  t.is(
    propertiesOf({ message_id: types.wrap_uuid(bytes) }).messageId,
    "urn:uuid:fefefefe-fefe-fefe-fefe-fefefefefefe",
  );
  const { messageId, correlationId, headers } = propertiesOf({
    message_id: "n".repeat(300),
    correlation_id: types.wrap_binary(bytes),
  });
  t.deepEqual([messageId, correlationId], [undefined, undefined]);
  t.is(headers.get("x-message-id"), "n".repeat(300));
  t.deepEqual(Buffer.from(headers.get("x-correlation-id")), bytes);
});

test("a link that drains a stream at once gets its messages, also with a filter or as a browser", async (t) => {
  const { node, old, client, got, send } = await start();
  await old.ask([
    1,
    "queue.declare",
    { ...declare, durable: true, queue: "s", arguments: table({ "x-queue-type": "stream" }) },
  ]);
  await send({ body: "x", subject: "a" }, "s");
  await node.wait(10);
  const first = { "rabbitmq:stream-offset-spec": "first" };
  for (const source of [
    { filter: first },
    { filter: first, distribution_mode: "copy" },
    { filter: { ...first, "amqp:properties-filter": { subject: "a" } } },
  ]) {
    const receiver = client.open_receiver({ source: { address: "s", ...source }, credit_window: 0 });
    receiver.add_credit(5);
    receiver.drain_credit();
    await node.run();
    t.is(got.splice(0).length, 1, JSON.stringify(source));
  }
});

test("an address /queue/NAME is the queue NAME, unless a queue has the whole address as its name", async (t) => {
  const { node, old, send, receive, got } = await start();
  await old.ask([1, "queue.declare", { ...declare, queue: "/queue/old" }]);
  for (const name of ["q", "new", "old"]) await send({ body: name }, `/queue/${name}`);
  t.deepEqual(
    ["q", "new", "/queue/old"].map((name) => node.queue(name)?.messages),
    [1, 1, 1],
  );
  for (const name of ["q", "new", "old"]) await receive({ address: `/queue/${name}` });
  t.deepEqual(
    got.map(({ message }) => message.body),
    ["q", "new", "old"],
  );
});

test("a message that is republished with only its headers arrives without its first user id", async (t) => {
  const { put, receive, got } = await start();
  const { headers } = readProperties(
    stored(rhea.message.encode({ user_id: Buffer.from("ada"), message_id: 7, to: "t" })).properties,
  );
  await put({ headers });
  await put({ headers, userId: "guest" });
  await receive();
  t.deepEqual(
    got.map(({ message }) => [message.user_id?.toString(), message.message_id, message.to]),
    [
      [undefined, 7, "t"],
      ["guest", 7, "t"],
    ],
  );
});

test("a header that a client of AMQP 0-9-1 has changed or removed overrides the preserved annotation", (t) => {
  const kept = { "x-at": new Date(1_234), "x-kind": 5, "x-map": { a: 1.5 }, "x-both": 1 };
  const message_annotations = { ...kept, "x-tries": 0, "x-lock": 1 };
  const { properties, body } = stored(
    rhea.message.encode({ message_annotations, application_properties: { "x-both": 2 }, body: "b" }),
  );
  const headers = new Map(readProperties(properties).headers).set("x-tries", 1);
  headers.delete("x-lock");
  const about = { exchange: "", key: "q", returns: 0 };
  const bytes = toAmqp1({ properties: writeProperties({ headers }), body }, about);
  t.deepEqual(rhea.message.decode(bytes).message_annotations, {
    ...kept,
    "x-tries": 1,
    "x-exchange": "",
    "x-routing-key": "q",
  });
});
