// What a node does at its limits, and while its log or its clients are slow.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { calmNetwork } from "@coterie/simulation";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import rhea from "rhea";
import { importDefinitions } from "../../src/management/definitions/import.ts";
import { publish, startBrokers, VirtualClient } from "../support/clients.ts";
import { declare, operation, subscribe } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

const mebibyte = 1_048_576;
const to = (key) => ({ exchange: "", key, mandatory: false, immediate: false });
const range = (count, from = 0) => Array.from({ length: count }, (_, i) => from + i);
const mqttMessage = { cmd: "publish", topic: "t", payload: "", qos: 1 };
const mqttFilter = (topic, qos = 1) => ({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic, qos }] });

/** The outcome of each publish on a channel, as a client understands the confirms. */
function outcomesOf(heard, channel) {
  const outcomes = [];
  for (const { name, args } of heard.filter((method) => method.channel === channel)) {
    ok(
      args.multiple ? args.tag > outcomes.length : args.tag === outcomes.length + 1,
      "no confirm is skipped",
    );
    while (outcomes.length < args.tag) outcomes.push(name);
  }
  return outcomes;
}

test("messages of any size arrive once and in order, whatever the log does with their entries [slow]", async (t) => {
  const situations = new Situations(
    "an entry overtakes the one before",
    "an entry is lost",
    "an entry is applied, and its call fails",
    "an entry is applied after its call has failed",
    "an entry has as many operations as it may",
    "one message is larger than an entry should be",
    "a body fills its frames exactly",
    "a combined confirm comes before a refusal",
  );
  await forEachSeed(6, async ({ pick, between, isLikely, isFirst }) => {
    const messageBytesMax = mebibyte + 100;
    const node = await HeldNode.start({ messageBytesMax });
    const frameMax = pick([4_096, 131_072]);
    const [publisher, consumer] = [await node.amqp({ frameMax }), await node.amqp({ frameMax })];
    const refusing = new Map(Object.entries({ "x-max-length": 0, "x-overflow": "reject-publish" }));
    publisher.send(1, "queue.declare", { ...declare, queue: "full", arguments: refusing });
    publisher.send(2, "channel.open", {});
    for (const channel of [1, 2]) publisher.send(channel, "confirm.select", { nowait: true });
    consumer.send(1, "basic.consume", { ...subscribe, queue: "q", noAck: true, nowait: true, tag: "c" });
    await node.settle();
    publisher.heard.length = 0;
    const [bodies, outcomes, late] = [[], { 1: [], 2: [] }, []];
    const publish = (size) => {
      const [channel, key] = [between(1, 2), size < 9 && isLikely(0.2) ? "full" : "q"];
      const body = Buffer.alloc(size, `${bodies.length},`);
      if (key === "q") bodies.push(body);
      outcomes[channel].push(key === "q" ? "basic.ack" : "basic.nack");
      situations.reach("a body fills its frames exactly", size > 0 && size % (frameMax - 8) === 0);
      return publisher.encode(channel, "basic.publish", to(key), body);
    };
    const bursts = { 0: Array(8_400).fill(5), 9: [messageBytesMax, 600_000, 600_000, 5] };
    const sizes = () => {
      if (isLikely(0.005)) return bursts[9];
      return range(between(0, 5)).map(() =>
        pick([0, 5, 5, 5, between(1, 2) * (frameMax - 8) + between(-1, 1)]),
      );
    };
    for (let step = 0; step < 30; step++) {
      if (isFirst && step === 0) {
        // Entries reach their largest size only after the log has been quick.
        publisher.socket.push(Buffer.concat(Array(600).fill(5).map(publish)));
        await node.settle();
      }
      const bytes = Buffer.concat((isFirst && step in bursts ? bursts[step] : sizes()).map(publish));
      for (let at = 0, cuts = 0; at < bytes.length; cuts++) {
        const from = at;
        at += cuts > 5 ? bytes.length : pick([1, 6, 7, 30, 5_000]);
        publisher.socket.push(bytes.subarray(from, at));
      }
      await node.pass(pick([0, 60]));
      situations.reach("an entry is applied after its call has failed", late.length > 0);
      late.pop()?.();
      if (node.proposals.length === 0 || isLikely(0.3)) continue;
      const index = between(0, node.proposals.length - 1);
      const [{ entry, bytes: encoded, apply, resolve, reject }] = node.proposals.splice(index, 1);
      ok(encoded.length <= node.commandBytesMax, "the log accepts the entry");
      const { length: count } = entry.operations;
      ok(count <= 4_096 && (count === 1 || encoded.length <= mebibyte + 300), "entries are bounded");
      situations.reach("an entry has as many operations as it may", count === 4_096);
      situations.reach("one message is larger than an entry should be", encoded.length > messageBytesMax);
      situations.reach("an entry overtakes the one before", index > 0);
      const fate = pick(["good", "good", "good", "lost", "applied", "late"]);
      situations.reach("an entry is lost", fate === "lost");
      situations.reach("an entry is applied, and its call fails", fate === "applied");
      if (fate === "good" || fate === "applied") apply();
      if (fate === "late") late.push(apply);
      if (fate === "good") resolve(null);
      else reject(new Error("no majority"));
    }
    await node.pass(0);
    await node.pass(60);
    await node.settle();
    equal(consumer.heard.length, bodies.length);
    for (const [i, { parts }] of consumer.heard.entries()) {
      ok(Buffer.concat(parts).equals(bodies[i]), `message ${i}`);
      equal(parts.length, Math.ceil(bodies[i].length / (frameMax - 8)));
    }
    for (const channel of [1, 2]) deepEqual(outcomesOf(publisher.heard, channel), outcomes[channel]);
    const isCombined = ({ args }, i, all) => args.multiple && all[i + 1]?.name === "basic.nack";
    situations.reach("a combined confirm comes before a refusal", publisher.heard.some(isCombined));
  });
  t.deepEqual(situations.missed, []);
});

/** A publisher of each protocol. Those that can ask for heartbeats do so, and send none. */
async function publishersOf(node) {
  const [amqp, mqtt] = [await node.amqp({ heartbeat: 1 }), await node.mqtt("m", { keepalive: 2 })];
  const { socket, client } = await node.amqp1(rhea);
  amqp.send(1, "queue.bind", {
    queue: "q",
    exchange: "amq.topic",
    key: "t",
    nowait: true,
    arguments: new Map(),
  });
  const sender = client.open_sender("q");
  await node.settle();
  const sockets = [amqp.socket, mqtt.socket, socket];
  return {
    publish() {
      amqp.send(1, "basic.publish", to("q"), Buffer.from("x"));
      mqtt.send({ ...mqttMessage, payload: "x", qos: 0 });
      sender.send({ body: "x" });
      return node.pass(250);
    },
    states: () =>
      sockets.map((one) => (!one.writable ? "closed" : one.isPaused() ? "paused" : "read")).join(),
  };
}

const [allPaused, allRead] = ["paused,paused,paused", "read,read,read"];

test("clients of every protocol wait while the log is behind or the queues are full, and go on when neither is so [slow]", async (t) => {
  const node = await HeldNode.start({ bytesMax: 1_024 });
  const { publish, states } = await publishersOf(node);
  const other = await node.amqp();
  const body = Buffer.alloc(11 * mebibyte);
  /** Returns when two entries are in flight, and 33 MiB wait behind them. */
  const overload = async () => {
    const request = (bytes) =>
      node.server.request([["basic.publish", to("none"), { properties: Buffer.alloc(2), body: bytes }]]);
    for (const bytes of [Buffer.alloc(0), Buffer.alloc(0), body, body, body]) {
      void request(bytes);
      await node.pass(0);
    }
  };
  await overload();
  await publish();
  await node.pass(4_000);
  t.is(states(), allPaused, "the silence of a paused client does not count");
  await node.settle();
  t.deepEqual([states(), node.queue().messages], [allRead, 3]);

  other.send(1, "basic.publish", to("q"), Buffer.alloc(2_000));
  await node.settle();
  await node.pass(250);
  await overload();
  await publish();
  await node.settle();
  t.regex(states(), /^paused,paused/, "the log has caught up, but the queues are still full");
  await publish();
  t.is(states(), allPaused);
  const purged = node.server.purge("q");
  await node.settle();
  await node.pass(500);
  await node.settle();
  t.deepEqual([states(), (await purged) + node.queue().messages], [allRead, 10]);
});

test("a consumer of any protocol that stops reading gets a bounded amount, and all the rest when it reads again [slow]", async (t) => {
  const consumers = {
    async amqp(node) {
      const { socket, heard, send } = await node.amqp();
      send(1, "basic.consume", { ...subscribe, queue: "q", noAck: true, nowait: true, tag: "c" });
      return { socket, heard, target: to("q") };
    },
    async mqtt(node) {
      const { socket, heard, send } = await node.mqtt("m");
      send(mqttFilter("t", 0));
      await node.settle();
      heard.length = 0;
      return { socket, heard, target: { ...to("t"), exchange: "amq.topic" } };
    },
  };
  for (const [name, open] of Object.entries(consumers)) {
    const node = await HeldNode.start();
    const publisher = await node.amqp();
    const { socket, heard, target } = await open(node);
    socket.isStalled = true;
    const bytes = publisher.encode(1, "basic.publish", target, Buffer.alloc(700_000));
    for (let i = 0; i < 26; i++) publisher.socket.push(bytes);
    await node.settle();
    t.is(node.server.metrics().messages, 14, name);
    socket.catchUp();
    await node.settle();
    t.deepEqual([heard.length, node.server.metrics().messages], [26, 0], name);
  }
});

test("an MQTT client holds at most its Receive Maximum, and each of its publishes gets its own answer", async (t) => {
  for (const [receiveMaximum, most] of [
    [3, 3],
    [500, 128],
  ]) {
    const node = await HeldNode.start();
    const [publisher, client] = [
      await node.mqtt("p"),
      await node.mqtt("c", { properties: { receiveMaximum } }),
    ];
    client.send(mqttFilter("t"));
    await node.settle();
    const expected = [];
    for (const i of range(most + 5)) {
      if (i % 3 > 0)
        publisher.send({ ...mqttMessage, topic: "none", qos: i % 3 === 1 ? 0 : 1, messageId: 900 + i });
      if (i % 3 === 2) expected.push([900 + i, 16]);
      publisher.send({ ...mqttMessage, payload: `${i}`, messageId: 500 - i });
      expected.push([500 - i, 0]);
    }
    await node.settle();
    t.deepEqual(
      publisher.heard.map(({ messageId, reasonCode }) => [messageId, reasonCode]),
      expected,
    );
    const messages = () => client.heard.slice(1);
    // The client skips the first message, and repeats an acknowledgement.
    for (const [i, count] of [
      [undefined, 0],
      [2, 1],
      [2, 1],
      [1, 2],
    ]) {
      if (i) client.send({ cmd: "puback", messageId: messages()[i].messageId, reasonCode: 0 });
      await node.settle();
      t.deepEqual(
        messages().map(({ payload }) => Number(payload)),
        range(most + count),
      );
    }
  }
});

test("an MQTT client can use its limits to the full, and no more", async (t) => {
  const node = await HeldNode.start({ messageBytesMax: 20_000 });
  const answers = async (...packets) => {
    const { send, heard } = await node.mqtt("c");
    for (const packet of packets) send(packet);
    await node.settle();
    const replies = heard.filter(({ cmd }) => cmd !== "publish");
    return replies.map(({ cmd, reasonCode, granted }) => `${cmd} ${reasonCode ?? granted.at(-1)}`).join();
  };
  // The other parts of the packet have 10 bytes.
  const sized = (bytes) => ({ ...mqttMessage, messageId: 1, payload: Buffer.alloc(bytes - 10) });
  t.is(await answers(sized(20_000)), "puback 16");
  t.is(await answers(sized(20_001)), "disconnect 149");
  const aliased = (topicAlias, topic = "t") => ({ ...sized(10), topic, properties: { topicAlias } });
  t.is(
    await answers(
      mqttFilter("u", 0),
      aliased(16),
      aliased(1),
      aliased(16, "u"),
      aliased(16, ""),
      aliased(1, ""),
    ),
    "suback 0,puback 16,puback 16,puback 0,puback 0,puback 16",
  );
  t.is(await answers(aliased(17)), "disconnect 148");
  const filters = (count) => ({
    ...mqttFilter(""),
    subscriptions: range(count).map((i) => ({ topic: `${i}`, qos: 1 })),
  });
  const leaving = { cmd: "unsubscribe", messageId: 1, unsubscriptions: ["7"] };
  t.is(
    await answers(filters(1_000), mqttFilter("new"), mqttFilter("7", 0), leaving, mqttFilter("new")),
    "suback 1,suback 151,suback 0,unsuback 0,suback 1",
  );
  t.is(await answers(filters(1_001)), "disconnect 151");
});

test("a sender of AMQP 1.0 gets the outcome of each message, also beyond its credit and if outcomes alternate", async (t) => {
  const node = await HeldNode.start({ messageBytesMax: 1_024 });
  const amqp = await node.amqp();
  const refusing = new Map(Object.entries({ "x-max-length": 0, "x-overflow": "reject-publish" }));
  amqp.send(1, "queue.declare", { ...declare, queue: "full", arguments: refusing });
  const { client } = await node.amqp1(rhea);
  const sender = client.open_sender({ target: {} });
  await node.settle();
  const kinds = [
    ["accepted", { to: "/queues/q" }],
    ["released", { to: "/exchanges/amq.direct/none" }],
    ["accepted", { to: "/queues/q", body: rhea.message.data_section(Buffer.alloc(1_024)) }],
    ["rejected", { to: "/queues/full" }],
    ["rejected", { to: "/queues/q", body: rhea.message.data_section(Buffer.alloc(1_025)) }],
  ];
  const sent = range(230).map((i) => kinds[Math.floor(i / (i < 20 ? 1 : 30)) % kinds.length]);
  const outcomes = [];
  for (const name of ["accepted", "released", "rejected"])
    sender.on(name, ({ delivery }) => (outcomes[delivery.id] = name));
  for (const [, message] of sent) sender.send({ body: "x", ...message });
  for (let i = 0; i < 20; i++) await node.settle();
  t.deepEqual(
    outcomes,
    sent.map(([outcome]) => outcome),
  );
  t.is(node.queue().messages, outcomes.filter((name) => name === "accepted").length);
});

test("a receiver of AMQP 1.0 gets as many messages as its credit allows, in any order of credit and outcomes", async (t) => {
  const situations = new Situations("messages wait for credit", "credit waits for messages");
  await forEachSeed(4, async ({ seed, between, pick, isLikely }) => {
    const node = await HeldNode.start();
    const amqp = await node.amqp();
    const [isStream, isSettled] = [seed % 2 === 0, seed % 4 > 1];
    const kind = new Map([["x-queue-type", isStream ? "stream" : "classic"]]);
    amqp.send(1, "queue.declare", { ...declare, queue: "s", arguments: kind });
    const { client } = await node.amqp1(rhea);
    const mode = { credit_window: 0, autoaccept: false, snd_settle_mode: isSettled ? 1 : 0 };
    const receiver = client.open_receiver({ source: "/queues/s", ...mode });
    const [received, held] = [[], []];
    receiver.on("message", ({ message, delivery }) => {
      received.push(Number(message.body.content));
      if (!isSettled) held.push(delivery);
    });
    await node.settle();
    // The first message arrives before any credit.
    let [credit, published] = [0, 1];
    amqp.send(1, "basic.publish", to("s"), Buffer.from("0"));
    await node.settle();
    for (let step = 0; step < 25; step++) {
      const count = between(1, 3);
      pick([
        () => {
          credit += count;
          receiver.add_credit(count);
        },
        () => range(count).map(() => amqp.send(1, "basic.publish", to("s"), Buffer.from(`${published++}`))),
        () => held.splice(between(0, held.length), 1)[0]?.accept(),
      ])();
      await node.pass(0);
      if (step < 24 && isLikely(0.5)) continue;
      await node.settle();
      deepEqual(received, range(Math.min(credit, published)));
      situations.reach("messages wait for credit", credit < published);
      situations.reach("credit waits for messages", credit > published);
      if (isStream) continue;
      const { messages, held: unacked } = node.queue("s");
      deepEqual([messages, unacked], [published - received.length, held.length], "others can get the rest");
    }
  });
  t.deepEqual(situations.missed, []);
});

test("more timers than one entry handles are all handled, although no client does anything", async (t) => {
  const node = await HeldNode.start();
  const { send } = await node.amqp();
  const expiring = { ...declare, nowait: true, arguments: new Map([["x-expires", 100]]) };
  for (const i of range(1_010)) send(1, "queue.declare", { ...expiring, queue: `${i}` });
  await node.settle();
  const counts = [];
  for (const ms of [99, 2, 2]) {
    await node.pass(ms);
    await node.settle();
    counts.push(node.server.metrics().queues);
  }
  t.deepEqual(counts, [1_011, 11, 1]);
});

test("a message and its conversions together stay within the size limit", async (t) => {
  const repeating = (count) => ({
    read: (bytes) => bytes,
    write: (bytes) => Buffer.alloc(count * bytes.length),
  });
  const formats = { "x/1": repeating(1), "x/2": repeating(2), "x/5": repeating(5) };
  const node = await HeldNode.start({ formats, messageBytesMax: 2_000 });
  const { send } = await node.amqp();
  for (const queue of Object.keys(formats)) {
    send(1, "queue.declare", { ...declare, queue, arguments: new Map([["x-content-type", queue]]) });
    send(1, "queue.bind", { queue, exchange: "amq.fanout", key: "", nowait: true, arguments: new Map() });
  }
  await node.settle();
  // The converter needs the connection in the state, so the message comes from the connected client.
  const [{ number: connection }] = node.server.machine.state.nodes.get("a").connections.values();
  const publish = (body) => ({ body, properties: { contentType: "x/1" } });
  for (const size of [250, 251, 667]) {
    const target = { ...to(""), exchange: "amq.fanout" };
    node.server.submit([operation([connection, 1], "basic.publish", target, publish("x".repeat(size)))]);
  }
  await node.settle();
  t.deepEqual(
    Object.keys(formats).map((queue) => node.server.messages(queue).map(({ body }) => body.length)),
    [[250, 251, 667], [500, 502], [1_250]],
  );
});

test("an import of several batches has every item, and names each invalid one", async (t) => {
  const node = await HeldNode.start();
  const invalid = [199, 200, 400];
  const queues = range(401).map((i) => ({ vhost: invalid.includes(i) ? "none" : "/", name: `${i}` }));
  const bindings = queues.map(({ vhost, name }) => ({
    vhost,
    source: "amq.fanout",
    destination: name,
    destination_type: "queue",
  }));
  const importing = t.throwsAsync(importDefinitions({ server: node.server, wait: {} }, { queues, bindings }));
  await node.settle();
  t.regex((await importing).message, /except for 6 of them/);
  const { send } = await node.amqp();
  send(1, "basic.publish", { ...to(""), exchange: "amq.fanout" }, Buffer.from("x"));
  await node.settle();
  t.is(node.server.metrics().messages, 398);
});

test("a move of any number of messages keeps their order, and stops at the limit of its target", async (t) => {
  const node = await HeldNode.start();
  const { send } = await node.amqp();
  const limited = new Map(Object.entries({ "x-max-length": 1_003, "x-overflow": "reject-publish" }));
  for (const queue of ["all", "limited"])
    send(1, "queue.declare", { ...declare, queue, arguments: queue === "all" ? new Map() : limited });
  for (const i of range(2_000)) send(1, "basic.publish", to("q"), Buffer.from(`${i}`));
  await node.settle();
  const move = async (...queues) => (await Promise.all([node.server.move(...queues), node.settle()]))[0];
  t.deepEqual([await move("q", "all"), await move("all", "limited")], [2_000, 1_003]);
  const bodies = ["limited", "all"].flatMap((queue) => node.server.messages(queue, { limit: 2_000 }));
  t.is(bodies.map(({ body }) => Buffer.from(body)).join(), range(2_000).join());
});

test("a full node reads on from consumers of every protocol, and a publisher waits while the log is still behind [slow]", async (t) => {
  const node = await HeldNode.start({ bytesMax: 1_024 });
  const [amqp, mqtt, { client, socket }] = [await node.amqp(), await node.mqtt("m"), await node.amqp1(rhea)];
  const request = (size) =>
    node.server.request([
      ["basic.publish", to("none"), { properties: Buffer.alloc(2), body: Buffer.alloc(size) }],
    ]);
  await amqp.ask([1, "basic.publish", to("q"), Buffer.alloc(2_000)]);
  await node.wait(250);
  await amqp.ask([1, "basic.publish", to("none"), Buffer.alloc(0)]);
  await mqtt.ask(mqttFilter("t"));
  await node.run(client.open_receiver("other"));
  t.deepEqual(
    [amqp.socket, mqtt.socket, socket].map((one) => one.isPaused()),
    [true, false, false],
  );
  await node.run(node.server.purge("q"));
  for (const size of [0, 0, 11 * mebibyte, 11 * mebibyte, 11 * mebibyte]) {
    void request(size);
    await node.pass(0);
  }
  // These bytes were read before the pause.
  amqp.socket.emit("data", amqp.encode(1, "tx.select"));
  await node.pass(250);
  t.true(amqp.socket.isPaused());
  await node.settle();
  t.false(amqp.socket.isPaused());
});

test("a publisher that sends more than the links can carry is slowed down, and loses nothing [slow]", async (t) => {
  const world = await startBrokers(3);
  const client = await VirtualClient.open(world);
  await client.send([1, "confirm.select", { noWait: false }]);
  world.network.remodel(world.ids, { ...calmNetwork, bytesPerMs: 125 });
  const heard = await client.send(...Array.from({ length: 200 }, () => publish("x".repeat(10_000))));
  t.true(client.isPaused);
  await world.runFor(25_000);
  heard.push(...(await client.send()));
  t.deepEqual([...new Set(heard)], ["basic.ack"]);
  t.deepEqual([client.isPaused, client.socket.destroyed], [false, false]);
  t.is(world.node("n1").messages("q", { limit: 1_000 }).length, 200);
});
