import { deepEqual, equal, ok } from "node:assert/strict";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { values } from "@coterie/state-machine";
import test from "ava";
import { MemoryMachine } from "../src/core/machine.ts";
import { packMessages } from "../src/core/message.ts";
import { latestRules } from "../src/core/rules.ts";
import { timedRecords } from "../src/core/snapshot.ts";
import { metadataRecords } from "../src/core/snapshot-metadata.ts";
import { declare, Harness, operation, RecordedOutput, subscribe } from "./harness.ts";

/** Packs a few messages into a segment, so that queues have several. */
const overflow = {
  segmentBytes: 700,
  write: (bytes) => bytes,
  read: (segment) => segment,
  retain() {},
  release() {},
};
const records = values();

class Machine extends MemoryMachine {
  constructor(emit) {
    const output = new RecordedOutput();
    output.lines.push = (line) => emit(line);
    super(overflow, output);
    this.state.rules = latestRules;
  }

  /** Members may divide the same messages into different segments. These snapshots have one record for each lane. */
  snapshot() {
    const { state } = this;
    const lanes = [...state.vhosts.values()].flatMap(({ name: vhost, queues }) =>
      [...queues.values()].flatMap(({ name: of, lanes }) =>
        lanes.flatMap((contents, lane) => {
          const returned = contents.parts.returned;
          const early = new Set(contents.early.toArray());
          const others = [...contents.messages()].filter((one) => !early.has(one)).slice(returned.length);
          return [
            [true, returned],
            [false, others],
          ].flatMap(([isReturned, messages]) => {
            const bytes = messages.reduce((sum, { body }) => sum + body.length, 0);
            const packed = packMessages(messages).slice();
            return messages.length === 0
              ? []
              : { of, vhost, lane, isReturned, count: messages.length, bytes, messages: packed };
          });
        }),
      ),
    );
    return [...metadataRecords(state), ...timedRecords(state), ...lanes].map((record) => {
      const bytes = records.encode(record);
      const length = Buffer.alloc(4);
      length.writeUInt32BE(bytes.length);
      return Buffer.concat([length, bytes]);
    });
  }
}

/** What must hold after each request, whatever clients do. */
function checkState({ state }) {
  ok(state.nextDelayed > state.time, "no delayed message is overdue");
  const unacked = new Map();
  for (const { connections } of state.nodes.values())
    for (const { channels } of connections.values())
      for (const channel of channels.values()) {
        const held = [...channel.unacked.values()];
        equal(channel.delivered, held.filter(({ consumer }) => consumer !== undefined).length);
        for (const { queue } of held) if (!queue.isDeleted) unacked.set(queue, (unacked.get(queue) ?? 0) + 1);
        for (const consumer of channel.consumers.values()) {
          equal(consumer.delivered, held.filter((one) => one.consumer === consumer).length);
          ok(
            consumer.prefetch === 0 || consumer.delivered <= consumer.prefetch,
            "no more than the prefetch count",
          );
        }
      }
  for (const { queues, exchanges } of state.vhosts.values()) {
    for (const queue of queues.values()) {
      const messages = queue.lanes.flatMap((lane) => [...lane.messages()]);
      deepEqual([queue.size, queue.unacked], [messages.length, unacked.get(queue) ?? 0], queue.name);
      equal(
        queue.bytes,
        messages.reduce((sum, { body }) => sum + body.length, 0),
      );
      for (const lane of queue.lanes) {
        const positions = [...lane.messages()].map(({ position }) => position);
        deepEqual(
          positions,
          positions.toSorted((a, b) => a - b),
          "messages keep their order",
        );
      }
      if (queue.settings.deadLetterExchange !== undefined)
        for (const { expiresAt, returns } of messages)
          ok(returns > 0 || expiresAt > state.time, "no expired message waits behind another");
      const { lengthMax, bytesMax, overflow } = queue.settings;
      ok(
        overflow !== "drop-head" || (queue.size <= lengthMax && queue.bytes <= bytesMax),
        "no more than fit",
      );
      if (queue.size > 0)
        for (const consumer of queue.consumers) ok(!mayReceive(consumer), "no consumer waits for a message");
    }
    for (const { bindings } of exchanges.values())
      for (const { target } of bindings)
        ok(queues.get(target.name) === target || exchanges.get(target.name) === target);
  }
}

function mayReceive(consumer) {
  const { queue, channel, noAck, prefetch, delivered } = consumer;
  if (queue.settings.singleActive && queue.active !== consumer) return false;
  if (noAck) return true;
  return (
    (prefetch === 0 || delivered < prefetch) &&
    (channel.prefetchOfAll === 0 || channel.delivered < channel.prefetchOfAll)
  );
}

const queueArguments = {
  limited: [
    ["x-queue-type", "quorum"],
    ["x-delivery-limit", 1],
    ["x-dead-letter-exchange", ""],
    ["x-dead-letter-routing-key", "plain"],
  ],
  urgent: [
    ["x-dead-letter-exchange", "x"],
    ["x-message-ttl", 300],
    ["x-max-priority", 2],
  ],
  single: [
    ["x-single-active-consumer", true],
    ["x-max-length", 4],
  ],
  full: [
    ["x-max-length-bytes", 12],
    ["x-overflow", "reject-publish-dlx"],
    ["x-dead-letter-exchange", "amq.fanout"],
  ],
  brief: [["x-expires", 500]],
  plain: [],
  own: [],
  temporary: [],
};
const queues = Object.keys(queueArguments);
const exchanges = { x: "topic", y: "headers", z: "direct", later: "x-delayed-message" };

const noMethod = { classId: 0, methodId: 0 };

function drawOperation(random, machine, node, at) {
  const chance = (part) => random.float() < part;
  const pick = (items) => items[random.between(0, items.length - 1)];
  const connection = machine.state.nodes.get(node)?.connections.get(at[0]);
  if (connection === undefined) {
    const about = { vhost: "/", user: "guest", name: "", hearsCancel: chance(0.5), salt: `${node}${at[0]}` };
    return operation([at[0], 0], "client.enter", about);
  }
  const channel = connection.channels.get(at[1]);
  if (channel === undefined) return operation(at, "channel.open", {});
  const { vhost } = connection;
  const queue = chance(0.01) ? "" : pick(queues);
  const exchange = pick(Object.keys(exchanges));
  const nowait = chance(0.1);
  const held = [...channel.unacked.keys()];
  const tag = held.length === 0 || chance(0.02) ? 0 : pick(held);
  const multiple = chance(0.2) || tag === 0;
  const binding = {
    key: pick(["a.*", "#", "a", "plain"]),
    nowait,
    arguments: new Map([
      ["x-match", "any"],
      ["a", 1],
    ]),
  };
  const declaring = () => {
    const flags = {
      exclusive: queue === "own",
      autoDelete: queue === "temporary",
      durable: queue !== "temporary",
    };
    return operation(at, "queue.declare", {
      ...declare,
      queue,
      ...flags,
      nowait,
      arguments: new Map(queueArguments[queue]),
    });
  };
  const publishing = () => {
    const replyTo = [...channel.consumers.values()].some((one) => one.queue === undefined)
      ? "amq.rabbitmq.reply-to"
      : undefined;
    const replies = [...machine.state.replyConsumers.keys()];
    const key = replies.length > 0 && chance(0.3) ? pick(replies) : pick([...queues, "a.b", "a"]);
    const properties = {
      priority: random.between(0, 3),
      headers: new Map(
        chance(0.2)
          ? [
              ["CC", ["plain"]],
              ["BCC", ["urgent"]],
            ]
          : [
              ["a", random.between(1, 2)],
              ["x-delay", random.between(-100, 2_000)],
            ],
      ),
      ...(chance(0.2) && { expiration: `${random.between(0, 200)}` }),
      ...(replyTo && chance(0.5) && { replyTo }),
    };
    const about = {
      exchange: chance(0.6) ? "" : pick([exchange, "amq.fanout"]),
      key,
      mandatory: chance(0.3),
      immediate: false,
    };
    return operation(at, "basic.publish", about, { body: "x".repeat(random.between(0, 9)), properties });
  };
  const declaringExchange = () => {
    const settings = { type: exchanges[exchange], autoDelete: exchange === "z", internal: false };
    return operation(at, "exchange.declare", {
      ...declare,
      exchange,
      ...settings,
      arguments: new Map([["x-delayed-type", "fanout"]]),
    });
  };
  const usual = [
    publishing,
    publishing,
    publishing,
    () => operation(at, "basic.ack", { tag, multiple }),
    () => operation(at, "basic.ack", { tag, multiple }),
    () => operation(at, "basic.nack", { tag, multiple, requeue: chance(0.6) }),
    () => operation(at, "basic.get", { queue, noAck: chance(0.2) }),
  ];
  const others = [
    declaring,
    declaringExchange,
    () => operation(at, "queue.bind", { ...binding, queue, exchange: pick([exchange, "amq.fanout"]) }),
    () => operation(at, "queue.unbind", { ...binding, queue, exchange }),
    () =>
      operation(at, "exchange.bind", {
        ...binding,
        source: exchange,
        destination: pick(Object.keys(exchanges)),
      }),
    () =>
      operation(at, "exchange.unbind", {
        ...binding,
        source: exchange,
        destination: pick(Object.keys(exchanges)),
      }),
    () => operation(at, "basic.qos", { size: 0, count: random.between(0, 3), global: chance(0.3) }),
    ...Array(3).fill(() => {
      const priority = new Map(chance(0.3) ? [["x-priority", random.between(-1, 2)]] : []);
      return operation(at, "basic.consume", {
        ...subscribe,
        queue,
        tag: "",
        noAck: chance(0.1),
        nowait,
        arguments: priority,
      });
    }),
    () =>
      operation(at, "basic.consume", { ...subscribe, queue: "amq.rabbitmq.reply-to", tag: "", noAck: true }),
    () => operation(at, "basic.cancel", { tag: pick([...channel.consumers.keys(), "none"]), nowait }),
    () => operation(at, "basic.recover", { requeue: true }),
    () => operation(at, "confirm.select", { nowait }),
    () => operation([at[0], 0], "client.drain", { bytes: connection.unsent }),
  ];
  const rare = [
    () => operation([at[0], 0], "client.leave", {}),
    () => operation(at, "channel.close", { code: 200, text: "", classId: 0, methodId: 0 }),
    () => operation(at, "queue.delete", { queue, ifUnused: chance(0.3), ifEmpty: chance(0.3), nowait }),
    () => operation(at, "queue.purge", { queue, nowait }),
    () => operation(at, "queue.move", { queue, target: pick(queues) }),
    () => operation(at, "exchange.delete", { exchange, ifUnused: chance(0.5), nowait }),
    () => operation(at, "tx.select", {}),
    () => operation(at, "client.refuse", { code: 406, text: "PRECONDITION_FAILED - no", ...noMethod }),
  ];
  const isMissing = chance(0.95) && !(vhost.queues.has(queue) && vhost.exchanges.has(exchange));
  if (isMissing) return vhost.queues.has(queue) ? declaringExchange() : declaring();
  const kind = random.float();
  return pick(kind < 0.6 ? usual : kind < 0.96 ? others : rare)();
}

test("whatever clients do, queues count their messages, and restored members send the same", async (t) => {
  let delivered = 0;
  const most = { delayed: 0, early: 0 };
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: 3,
      commands: 100,
      create: (emit) =>
        new Machine((line) => {
          if (line.includes("basic.deliver")) delivered++;
          emit(line);
        }),
      draw: (random, machine, { time }) => {
        const node = random.float() < 0.6 ? "a" : "b";
        const known = machine.state.nodes.get(node) ?? { life: 1, number: 0 };
        const isNew = known.isOver || random.float() < 0.01;
        const about = {
          node,
          life: known.life + (isNew ? 1 : 0),
          number: isNew ? 1 : known.number + 1,
          wall: time,
        };
        const channels = [1, 2, 3].flatMap((connection) => [1, 2].map((channel) => [connection, channel]));
        const busy = isNew ? [] : channels.filter(() => random.float() < 0.5);
        // A client sends its next request when it knows the result of the last one.
        const isKnown = ([connection]) => known.connections?.has(connection);
        const asking = busy.filter((at, i) => isKnown(at) || busy[i - 1]?.[0] !== at[0]);
        // Clients do not wait for responses, so the second request may follow one that closes the channel.
        const operations = asking.flatMap((at) =>
          Array.from({ length: random.float() < 0.2 ? 2 : 1 }, () =>
            drawOperation(random, machine, node, at),
          ),
        );
        return { ...about, operations };
      },
      inspect: (machine) => {
        checkState(machine);
        for (const record of timedRecords(machine.state)) most["early" in record ? "early" : "delayed"]++;
      },
    }),
  );
  t.true(delivered > 200);
  t.true(most.delayed > 0 && most.early > 0, JSON.stringify(most));
});

const at = [1, 1];
const replies = (tag) =>
  operation(at, "basic.consume", { ...subscribe, queue: "amq.rabbitmq.reply-to", tag, noAck: true });
const sizeOf = ({ machine }) => [...machine.snapshot()].reduce((sum, { length }) => sum + length, 0);

test("if a channel has several consumers for replies, the last one that is left gets them, also at a restored member", async (t) => {
  const harness = new Harness();
  harness.enter(1);
  harness.apply([replies("1"), replies("2"), replies("3")]);
  const [address] = harness.machine.state.replyConsumers.keys();
  const cancel = (tag) => operation(at, "basic.cancel", { tag, nowait: true });
  const reply = () => {
    const about = { exchange: "", key: address, mandatory: true, immediate: false };
    const [line] = harness.apply([operation(at, "basic.publish", about, { body: "reply" })]);
    return /"consumer":"(\d)"/.exec(line)?.[1];
  };
  harness.apply([cancel("1")]);
  t.is(reply(), "3");
  harness.apply([cancel("3")]);
  t.is(reply(), "2");
  const snapshot = [...harness.machine.snapshot()];
  await harness.machine.restore(
    (async function* () {
      yield* snapshot;
    })(),
  );
  t.is(reply(), "2");
  harness.apply([cancel("2")]);
  t.is(reply(), undefined);
});

test("a thousand clients leave nothing behind", (t) => {
  const harness = new Harness();
  harness.enter(1);
  harness.apply([
    operation(at, "exchange.declare", { ...declare, exchange: "x", type: "topic", internal: false }),
  ]);
  let before = 0;
  for (let client = 1_000; client < 2_000; client++) {
    harness.enter(client);
    const on = [client, 1];
    const about = { exchange: "x", key: "a.b", mandatory: false, immediate: false };
    harness.apply([
      operation(on, "queue.declare", {
        ...declare,
        queue: "",
        exclusive: true,
        arguments: new Map([["x-expires", 1_000]]),
      }),
      operation(on, "queue.bind", {
        queue: "",
        exchange: "x",
        key: "a.*",
        nowait: true,
        arguments: new Map(),
      }),
      operation(on, "basic.publish", about, { body: "1" }),
      operation(on, "basic.publish", about, { body: "2" }),
      operation(on, "basic.consume", { ...subscribe, queue: "", tag: "" }),
      operation(on, "basic.consume", { ...subscribe, queue: "amq.rabbitmq.reply-to", tag: "", noAck: true }),
      operation(on, "basic.ack", { tag: 1, multiple: false }),
      operation([client, 0], "client.leave", {}),
    ]);
    before ||= sizeOf(harness);
  }
  // Counters take a few more bytes.
  t.true(sizeOf(harness) < before + 20);
  const { state } = harness.machine;
  t.deepEqual(
    [state.nextDue, state.changedQueues.size, state.replyConsumers.size],
    [Number.POSITIVE_INFINITY, 0, 0],
  );
});
