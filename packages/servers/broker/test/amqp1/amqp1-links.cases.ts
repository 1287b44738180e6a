// How links and connections of AMQP 1.0 begin and end, and what they leave behind. The client is real, the socket and the log are not.
import test from "ava";
import rhea from "rhea";
import { FrameGuard } from "../../src/amqp1/frame-guard.ts";
import { table } from "../support/channel.ts";
import { declare } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

async function connect(options) {
  const node = await HeldNode.start(options);
  const { client, socket, near } = await node.amqp1(rhea);
  /** The conditions with which the broker has closed links, and the bodies that have arrived. */
  const [conditions, bodies] = [[], []];
  for (const role of ["receiver", "sender"])
    client.on(`${role}_error`, (context) => conditions.push(context[role].error.condition));
  client.on("message", ({ message }) => bodies.push(message.body));
  const state = () => node.state.nodes.get("a").connections.get(1);
  return { node, client, socket, near, conditions, bodies, state };
}

test("a connection that fails, closes, sends too long a frame, or does not confirm a refusal leaves nothing", async (t) => {
  const ends = [
    ({ socket }) => socket.emit("error", new Error("reset")),
    ({ near }) => near.write(Buffer.from([255, 255, 255, 255])),
    async ({ node, client }) => {
      await node.run(client.close());
      t.deepEqual(node.server.queues(), []);
      await node.pass(10_000);
    },
    ...[({ admin }) => admin.deleteUser("guest"), (server) => server.stateReplaced()].map(
      (refuse) =>
        async ({ node, near }) => {
          near.pause();
          await node.run(refuse(node.server));
          await node.pass(10_000);
        },
    ),
  ];
  for (const end of ends) {
    const scene = await connect();
    const { node, client, socket, state } = scene;
    await node.run(client.open_receiver({ source: { dynamic: true } }));
    t.deepEqual([node.server.queues().length, node.timers.size], [1, 1]);
    await end(scene);
    await node.settle();
    t.deepEqual([socket.destroyed, node.timers.size, state()], [true, 1, undefined], `${end}`);
    t.like(node.server.metrics(), { connections: 0, queues: 0 });
  }
});

test("a client needs a login and rights in the vhost of its hostname, and must open in time", async (t) => {
  const node = await HeldNode.start({ users: { guest: "guest", ada: "secret" }, vhosts: ["/", "v"] });
  await node.run(node.server.admin.deletePermission({ user: "ada", vhost: "/" }));
  const ada = { username: "ada", password: "secret", remoteAddress: "192.0.2.1" };
  for (const [expected, options] of [
    ["ada v", { ...ada, hostname: "vhost:v" }],
    ["guest /", { hostname: "v" }],
    ["guest /", { username: "anonymous" }],
    ["amqp:not-allowed", ada],
    ["amqp:not-found", { hostname: "vhost:none" }],
    [undefined, { ...ada, password: "guest" }],
    [undefined, { remoteAddress: "192.0.2.1" }],
    [undefined, { remoteAddress: "192.0.2.1", username: "anonymous" }],
    [undefined, { remoteAddress: "192.0.2.1", username: "guest", password: "guest" }],
  ]) {
    const { client, socket } = await node.amqp1(rhea, options);
    await node.wait(10_000);
    const [known] = node.server.admin.connections();
    t.is(known ? `${known.user} ${known.vhost}` : client.error?.condition, expected, JSON.stringify(options));
    t.is(socket.destroyed, known === undefined);
    await node.run(socket.destroy());
  }
});

test("a link that cannot work is closed with the reason, and frees its channel", async (t) => {
  const { node, client, conditions, state } = await connect();
  const amqp = await node.amqp();
  await amqp.ask([1, "queue.declare", { ...declare, queue: "own", exclusive: true }]);
  const rights = { user: "guest", vhost: "/", configure: "^(?!secret)", write: ".*", read: ".*" };
  await node.run(node.server.admin.putPermission(rights));
  for (const [condition, role, address] of [
    ...[{ source: {} }, "/queues/a/b", "/queues/%", "/exchanges/", "/exchanges/a/b/c"].map((one) => [
      "invalid-field",
      "receiver",
      one,
    ]),
    ["invalid-field", "sender", "/queues/"],
    ...["/queues/none", "/exchanges/none"].flatMap((one) =>
      ["sender", "receiver"].map((role) => ["not-found", role, one]),
    ),
    ["resource-locked", "receiver", "/queues/own"],
    ["unauthorized-access", "sender", "secret"],
  ]) {
    await node.run(client[`open_${role}`](address));
    await node.settle();
    t.deepEqual(conditions.splice(0), [`amqp:${condition}`], `${role} ${address}`);
  }
  await node.run(client.open_receiver("q"));
  await amqp.ask([1, "queue.delete", { queue: "q" }]);
  t.deepEqual([conditions, state().channels.size], [["amqp:resource-deleted"], 0]);
});

test("a drained link gets what is there and has no credit left, so later messages stay in the queue", async (t) => {
  const { node, client, bodies } = await connect();
  const [sender, receiver] = [
    client.open_sender("q"),
    client.open_receiver({ source: "q", credit_window: 0 }),
  ];
  receiver.on("receiver_drained", () => bodies.push("drained"));
  await node.settle();
  await node.run(sender.send({ body: "early" }));
  receiver.add_credit(5);
  await node.run(receiver.drain_credit());
  await node.run(sender.send({ body: "late" }));
  t.deepEqual(bodies, ["early", "drained"]);
  t.like(node.queue(), { messages: 1, held: 0 });
});

test("what a client has read is reported once", async (t) => {
  const { node, client, state } = await connect();
  const sender = client.open_sender("q");
  await node.run(client.open_receiver("q"));
  const unsent = [];
  for (const count of [6, 6, 1]) {
    for (let i = 0; i < count; i++) sender.send({ body: "x".repeat(100_000) });
    await node.settle();
    unsent.push(Math.round(state().unsent / 100_000));
  }
  t.deepEqual(unsent, [6, 0, 1]);
});

test("a link gets no messages for a link that was closed just before", async (t) => {
  const { node, client, bodies } = await connect();
  const [sender, first] = [client.open_sender("a"), client.open_receiver("a")];
  await node.settle();
  for (const act of [
    () => sender.send({ body: "for the first link" }),
    () => first.close(),
    () => client.open_receiver("b"),
  ]) {
    act();
    await node.pass(0);
  }
  const other = await node.run(client.open_sender("b"));
  await node.run(other.send({ body: "for the second link" }));
  t.deepEqual([bodies, node.queue("a").messages], [["for the second link"], 1]);
});

test("closed links and sessions return their messages, leave other sessions alone, and free their channels", async (t) => {
  const { node, client, state } = await connect();
  const sender = await node.run(client.open_sender("q"));
  await node.run(sender.send({ body: "x" }));
  for (let i = 0; i < 4; i++) {
    const session = client.create_session();
    session.begin();
    const links = [await node.run(session.open_receiver({ name: "n", source: "q", autoaccept: false }))];
    if (i > 1) links.push(await node.run(session.open_sender("q")));
    t.like(node.queue(), { messages: 0, held: 1 });
    for (const part of i % 2 === 0 ? links : [session]) part.close();
    await node.settle();
    t.like(node.queue(), { messages: 1, held: 0, consumers: 0 });
  }
  await node.run(client.open_receiver("q"));
  t.deepEqual([...state().channels.keys()], [1, 2]);
});

test("a connection has at most 1,000 links, and a link holds at most 1,000 messages [slow]", async (t) => {
  const { node, client, conditions, bodies, state } = await connect();
  const amqp = await node.amqp();
  await amqp.ask(...Array(1_002).fill([1, "basic.publish", { exchange: "", key: "q" }, Buffer.alloc(0)]));
  await node.run(client.open_receiver({ source: "q", credit_window: 1_500, autoaccept: false }));
  t.is(bodies.length, 1_000);
  for (let i = 0; i < 1_000; i++) client.open_receiver({ source: "q", credit_window: 0 });
  await node.settle();
  t.deepEqual([conditions, state().channels.size], [["amqp:resource-limit-exceeded"], 1_000]);
});

test("exchanges are read by key and written by subject, and a plain name keeps the queue that exists [slow]", async (t) => {
  const { node, client, conditions, bodies } = await connect();
  const amqp = await node.amqp();
  await amqp.ask([
    1,
    "queue.declare",
    { ...declare, queue: "short", arguments: table({ "x-max-length": 1 }) },
  ]);
  const receivers = ["/exchanges/amq.topic", "/exchanges/amq.topic/a.%2A"].map((one) =>
    client.open_receiver(one),
  );
  const dynamic = await node.run(client.open_receiver({ source: { dynamic: true } }));
  const targets = ["/exchanges/amq.topic", "/exchanges/amq.topic/b", dynamic.source.address, "short"];
  const senders = await node.run(targets.map((target) => client.open_sender({ target, snd_settle_mode: 1 })));
  // More than a session's window, which settled messages must give back too.
  for (let i = 1; i <= 2_060; i++) {
    senders[3].send({ body: "" });
    if (i % 100 === 0) await node.settle();
  }
  for (const [i, sender] of senders.slice(0, 3).entries()) sender.send({ subject: "a.b", body: i });
  await node.settle();
  t.deepEqual([bodies.sort(), conditions, node.queue("short").published], [[0, 0, 1, 2], [], 2_060]);
  for (const link of [...receivers, dynamic]) link.close();
  await node.settle();
  t.deepEqual(
    node.server.queues().map(({ name }) => name),
    ["q", "short"],
  );
});

test("each outcome of a receiver has its effect, and a message without an address is rejected", async (t) => {
  const { node, client } = await connect();
  const definition = { "dead-letter-exchange": "", "dead-letter-routing-key": "q" };
  await node.run(node.server.admin.putPolicy({ vhost: "/", name: "p", pattern: "^work$", definition }));
  await node.amqp();
  const receiver = client.open_receiver({ source: "work", credit_window: 0, autoaccept: false });
  const [deliveries, outcomes] = [[], []];
  receiver.on("message", (context) => deliveries.push(context));
  const sender = await node.run(
    client.open_sender({ target: {} }).on("rejected", () => outcomes.push("rejected")),
  );
  for (const to of [undefined, ...Array(3).fill("/queues/work")]) sender.send({ to, body: "x" });
  await node.run(receiver.add_credit(3));
  for (const [i, settle] of [(one) => one.reject(), (one) => one.accept(), (one) => one.release()].entries())
    await node.run(settle(deliveries[i].delivery));
  t.like(
    [node.queue("work"), node.queue(), outcomes],
    [{ messages: 1, held: 0, acknowledged: 1 }, { messages: 1 }, ["rejected"]],
  );
  await node.run(receiver.add_credit(1));
  t.deepEqual(
    deliveries.map(({ message }) => message.delivery_count),
    [0, 0, 0, 1],
  );
});

test("requests to /management that are sent together get their own responses, and need a link with credit", async (t) => {
  const { node, client, conditions } = await connect();
  const terminus = { address: "/management" };
  const pair = (name, more) => ({ name, source: terminus, target: terminus, snd_settle_mode: 1, ...more });
  const sender = await node.run(client.open_sender(pair("pair")));
  const responses = [];
  const receiver = await node.run(client.open_receiver(pair("pair")));
  receiver.on("message", ({ message }) => responses.push(`${message.correlation_id} ${message.subject}`));
  const binding = { source: "amq.topic", destination_exchange: "e", binding_key: "k" };
  const requests = [
    [404, "GET", "/queues/q"],
    [201, "PUT", "/queues/q", { durable: false, auto_delete: true }],
    [200, "PUT", "/queues/q", { durable: false, auto_delete: true }],
    [409, "PUT", "/queues/q", {}],
    [400, "PUT", "/queues/r", { arguments: { "x-expires": 0 } }],
    [400, "PUT", "/queues/r", { arguments: 1 }],
    [204, "PUT", "/exchanges/e", { internal: true }],
    ...["k", "other"].map((key) => [204, "POST", "/bindings", { ...binding, binding_key: key }]),
    [400, "POST", "/bindings", { ...binding, binding_key: "k".repeat(256) }],
    [204, "DELETE", "/bindings/src=amq.topic;dste=e;key=other;args="],
    [204, "DELETE", "/bindings/src=amq.topic;dste=e;key=k;args=unknown"],
  ];
  for (const [i, [, subject, to, body = null]] of requests.entries())
    sender.send({ message_id: i, subject, to, body });
  await node.settle();
  t.deepEqual(
    responses,
    requests.map(([status], i) => `${i} ${status}`),
  );
  const { settings, incoming } = node.state.vhost("/").exchanges.get("e");
  t.deepEqual(
    [settings.internal, settings.durable, [...incoming].map(({ key }) => key)],
    [true, true, ["k"]],
  );
  const [alone, starved] = await node.run(["alone", "starved"].map((name) => client.open_sender(pair(name))));
  await node.run(client.open_receiver(pair("starved", { credit_window: 0 })));
  for (const one of [alone, starved])
    await node.run(one.send({ subject: "DELETE", to: "/queues/q", body: null }));
  t.deepEqual(
    [conditions, node.queue().name],
    [["amqp:precondition-failed", "amqp:resource-limit-exceeded"], "q"],
  );
});

test("a frame may have the agreed size and no more, wherever the bytes are cut", (t) => {
  const frame = (size) => Buffer.alloc(Math.max(size, 8), 255).fill(Buffer.of(0, 0, 0, size), 0, 4);
  for (const [last, isValid] of [
    [20, true],
    [21, false],
    [8, true],
    [7, false],
  ])
    for (let cut = 1; cut < 30; cut++) {
      const bytes = Buffer.concat([Buffer.from("AMQP\0\x01\0\0"), frame(9), frame(20), frame(last)]);
      let isOpen = true;
      const guard = new FrameGuard({ destroy: () => (isOpen = false) }, 20, () => {});
      for (let at = 0; at < bytes.length; at += cut) guard.input(bytes.subarray(at, at + cut));
      t.is(isOpen, isValid, `${last} in pieces of ${cut}`);
    }
});

test("a receiver that settles second gets each outcome confirmed, and a direct reply without credit is dropped", async (t) => {
  const { node, client, bodies } = await connect();
  const source = { dynamic: true, capabilities: ["rabbitmq:volatile-queue"] };
  const replies = client.open_receiver({ source, credit_window: 0, snd_settle_mode: 1 });
  const second = await node.run(client.open_receiver({ source: "q", rcv_settle_mode: 1 }));
  second.on("settled", () => bodies.push("settled"));
  const senders = await node.run(["q", replies.source.address].map((target) => client.open_sender(target)));
  for (const [i, sender] of senders.entries()) await node.run(sender.send({ body: `early ${i}` }));
  await node.run(replies.add_credit(1));
  await node.run(senders[1].send({ body: "reply" }));
  t.deepEqual(bodies, ["early 0", "settled", "reply"]);
});

for (const [what, source, own] of [
  ["an exchange's receiver", { address: "/exchanges/amq.topic/a" }],
  ["a dynamic receiver", { dynamic: true }],
  ["an auto-delete queue", { address: "own" }, { autoDelete: true }],
  ["an expiring queue", { address: "own" }, { arguments: table({ "x-expires": 1_000 }) }],
  [
    "a single active consumer",
    { address: "own" },
    { arguments: table({ "x-single-active-consumer": true }) },
  ],
])
  test(`a link that runs out of credit misses no message: ${what}`, async (t) => {
    const { node, client, conditions } = await connect();
    if (own) await (await node.amqp()).ask([1, "queue.declare", { ...declare, queue: "own", ...own }]);
    const receiver = client.open_receiver({ source, credit_window: 0 });
    const bodies = [];
    receiver.on("message", ({ message }) => bodies.push(message.body));
    await node.run(receiver.add_credit(1));
    if (what.includes("single")) await node.run(client.open_receiver("own"));
    const sender = client.open_sender(receiver.source.address);
    await node.settle();
    for (const body of ["a", "b", "c"]) await node.run(sender.send({ body }));
    await node.wait(5_000);
    t.deepEqual(bodies, ["a"]);
    for (let i = 0; i < 2; i++) await node.run(receiver.add_credit(1));
    t.deepEqual([bodies, conditions], [["a", "b", "c"], []]);
    await node.run(receiver.close());
    if (!own?.arguments)
      t.deepEqual(
        node.server.queues().map(({ name }) => name),
        own ? ["q"] : [],
      );
  });

test("a link that stays without credit leaves all messages to other receivers, also after a drain", async (t) => {
  const { node, client } = await connect();
  const own = { ...declare, queue: "own", arguments: table({ "x-expires": 60_000 }) };
  await (await node.amqp()).ask([1, "queue.declare", own]);
  const bodies = [[], []];
  const listen = (receiver, i) => receiver.on("message", ({ message }) => bodies[i].push(message.body));
  const busy = listen(client.open_receiver({ source: "own", credit_window: 0 }), 0);
  const sender = client.open_sender("own");
  await node.run(busy.add_credit(1));
  for (const body of ["a", "b"]) await node.run(sender.send({ body }));
  await node.run(busy.drain_credit());
  await node.run(listen(client.open_receiver("own"), 1));
  for (const body of ["c", "d"]) await node.run(sender.send({ body }));
  t.deepEqual(bodies, [["a"], ["b", "c", "d"]]);
});
