import { deepEqual, equal, ok } from "node:assert/strict";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { values } from "@coterie/state-machine";
import { allowMissIfShort, depth } from "@coterie/test-support";
import test from "ava";
import { readProperties } from "../src/amqp/properties.ts";
import { MemoryMachine } from "../src/core/machine.ts";
import { packMessages } from "../src/core/message.ts";
import { latestRules } from "../src/core/rules.ts";
import { timedRecords } from "../src/core/snapshots/snapshot.ts";
import { metadataRecords } from "../src/core/snapshots/snapshot-metadata.ts";
import { declare, Harness, operation, subscribe } from "./support/harness.ts";
import { BrokerModel, vhostNames } from "./support/model/broker.ts";
import { drawEntry, drawSettings } from "./support/model/draw.ts";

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
    const send = ({ node, number }, channel, name, { text: _, ...args }, content) => {
      const message = content && {
        body: `${Buffer.from(content.body)}`,
        properties: readProperties(content.properties),
      };
      emit({ to: `${node.id}${number}.${channel}`, name, args, ...message });
    };
    super(overflow, {
      send,
      confirm: ({ connection, number }, published, isAccepted) =>
        send(connection, number, isAccepted ? "ack" : "nack", { published }),
      nodeEnded: ({ id }) => emit({ to: id, name: "over" }),
      stateReplaced() {},
    });
    this.state.rules = latestRules;
    this.#orderVhosts();
  }

  async restore(chunks) {
    await super.restore(chunks);
    this.#orderVhosts();
  }

  /** Members may list their vhosts in different orders, which no client can notice. */
  #orderVhosts() {
    for (const name of vhostNames) {
      const vhost = this.state.vhost(name);
      this.state.vhosts.delete(name);
      this.state.vhosts.set(name, vhost);
    }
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
          ok(returns > 0 || expiresAt > state.expiryTime, "no expired message waits behind another");
      const { lengthMax, bytesMax, overflow } = queue.settings;
      ok(
        overflow !== "drop-head" || queue.isStream || (queue.size <= lengthMax && queue.bytes <= bytesMax),
        "no more than fit",
      );
      if (queue.size > 0 && !queue.isStream)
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

/** Compares the queues, exchanges and bindings with the model. */
function compareState({ state }, model) {
  for (const [name, { queues, exchanges, bindings }] of model.vhosts) {
    const vhost = state.vhosts.get(name);
    const bodies = (messages) => messages.map(({ body }) => `${Buffer.from(body)}`);
    deepEqual(
      new Map([...vhost.queues].map(([name, queue]) => [name, bodies(queue.peek(Number.POSITIVE_INFINITY))])),
      new Map([...queues].map(([name, { messages }]) => [name, bodies(messages)])),
    );
    const own = (names) => [...names].filter((name) => !name.startsWith("amq.")).sort();
    deepEqual(own(vhost.exchanges.keys()), own(exchanges.keys()));
    equal(
      [...vhost.exchanges.values()].flatMap((exchange) => [...exchange.bindings]).length,
      bindings.length,
    );
  }
  const delays = model.delayed.map(({ at }) => at - model.wallOffset);
  equal(
    state.nextDue,
    Math.min(...model.queues.map((queue) => model.dueAt(queue)), ...delays),
    "the next timer",
  );
}

const situations = [
  ...[403, 404, 405, 406, 504, 530, 540].map((code) => `refused with ${code}`),
  ...["classic", "quorum", "stream"].map((type) => `a delivery from a ${type} queue`),
  ...["drop-head", "reject-publish", "reject-publish-dlx"].map((overflow) => `a full queue: ${overflow}`),
  ...["rejected", "expired", "maxlen", "delivery_limit"].map((reason) => `a dead letter: ${reason}`),
  "a cycle of dead letters",
  "a dead letter follows a blind copy",
  "a message dies twice for the same reason",
  "a message expires behind the head",
  "a message is delivered again",
  "a message is returned",
  "a message passes two exchanges",
  "a delayed message arrives",
  "a direct reply",
  "a stream removes a message",
  "consumers take turns",
  "the next single consumer becomes active",
  "several messages are settled at once",
  "an unused queue expires",
  "a queue is deleted with its last consumer",
  "a queue with consumers is deleted",
  "an exchange is deleted with its last binding",
  "a node with clients restarts",
  "a node with clients is lost",
  "an entry is repeated or out of order",
];

test("clients receive exactly what the model promises, also from restored members", async (t) => {
  let model = new BrokerModel();
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: depth(25),
      commands: 120,
      idleMsMax: 40_000,
      situations,
      settings: drawSettings,
      create: (emit) => new Machine(emit),
      model: ({ reach }) => {
        model = new BrokerModel(reach);
        return undefined;
      },
      draw: (_random, _machine, at, run) => drawEntry(model, at, run),
      observe: ({ state }) => [state.nextDue, [...state.replyConsumers.keys()].sort()],
      inspect: (machine, entry, _result, _run, { at, emitted }) => {
        deepEqual(emitted, model.apply(entry, at));
        compareState(machine, model);
        checkState(machine);
      },
    }).catch(allowMissIfShort),
  );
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
