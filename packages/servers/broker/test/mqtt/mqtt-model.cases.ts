// Compares the state machine with a model of MQTT 5's sessions, wills and retained messages, at times around each limit.
import { deepEqual, equal, ok } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { depth, isShort } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { leaseMs } from "../../src/core/machine.ts";
import { subscriptionQueue } from "../../src/core/mqtt/names.ts";
import { declare, empty, Harness, operation, subscribe } from "../support/harness.ts";

const never = Number.POSITIVE_INFINITY;
const situations = new Situations(
  ...["will after its delay", "will at the session's end", "will at a clean start", "will cancelled"],
  ...["taken over", "resumed just in time", "connected when overdue", "node lost", "several due"],
  ...["queued while away", "redelivered", "queued and expired", "retained will", "retained and expired"],
);

/** Node a hosts a watcher of all topics. `seen` is what the watcher receives, `answers` what other clients receive. */
class Model {
  sessions = new Map();
  retained = new Map();
  seen = [];
  answers = [];
  now = 0;
  /** The second node, which is replaced when it has been silent for too long. */
  other = { id: "b", heardAt: never };

  /** The times at which something changes. */
  get limits() {
    const away = [...this.sessions.values()].filter(({ link }) => !link);
    const messages = [...this.retained.values(), ...away.flatMap(({ queue }) => queue)];
    return [
      ...away.flatMap(({ leftAt, expiryMs, will }) => [leftAt + expiryMs, leftAt + (will?.delayMs ?? never)]),
      ...messages.map(({ until }) => until),
      this.other.heardAt + leaseMs,
    ]
      .filter((at) => at > this.now && at < never)
      .sort((a, b) => a - b);
  }

  /** One log entry: lost nodes come first, then the request, then the timers of sessions. */
  entry(node, act) {
    [this.seen, this.answers] = [[], []];
    if (node === this.other.id) this.other.heardAt = this.now;
    if (this.other.heardAt + leaseMs <= this.now) {
      const lost = [...this.sessions.values()].filter(({ link }) => link?.node === this.other.id);
      situations.reach("node lost", lost.length > 0);
      for (const session of lost) this.leave(session);
      this.other = { id: `${this.other.id}b`, heardAt: never };
    }
    act();
    const due = [...this.sessions.values()].filter((session) => dueAt(session) <= this.now);
    situations.reach("several due", due.length > 1);
    for (const session of due.sort((a, b) => dueAt(a) - dueAt(b) || a.id.localeCompare(b.id)))
      this.#settle(session, false);
  }

  #settle(session, isClean) {
    const { will, leftAt, expiryMs } = session;
    const isOver = this.now >= leftAt + expiryMs;
    const hasWaited = will && this.now >= leftAt + will.delayMs;
    if (will && (hasWaited || isOver || isClean)) {
      situations.reach(
        `will ${hasWaited ? "after its delay" : isOver ? "at the session's end" : "at a clean start"}`,
      );
      session.will = undefined;
      if (will.isRetained) this.retain({ ...will, isWill: true });
      this.publish(will);
    }
    if (isOver || isClean) this.sessions.delete(session.id);
  }

  connect(id, link, { isClean, expiryMs, will }) {
    const earlier = this.sessions.get(id);
    if (earlier) {
      situations.reach("taken over", earlier.link);
      situations.reach("connected when overdue", dueAt(earlier) < this.now);
      situations.reach("resumed just in time", !isClean && dueAt(earlier) === this.now + 1);
      if (earlier.link) this.answers.push(`${earlier.link.number} taken over`);
      if (earlier.link) this.leave(earlier);
      this.#settle(earlier, isClean);
    }
    const resumed = this.sessions.get(id);
    situations.reach("will cancelled", resumed?.will);
    this.sessions.set(id, { id, link, expiryMs, will, queue: resumed?.queue ?? [] });
    this.answers.push(`${link.number} resumed ${resumed !== undefined}`);
  }

  leave(session) {
    Object.assign(session, { link: undefined, leftAt: this.now });
    for (const message of session.queue) message.isHeld = false;
  }

  publish({ body, lifeMs }) {
    this.seen.push(body);
    for (const { queue, link } of this.sessions.values())
      queue.push({ body, until: this.now + lifeMs, wasAway: !link, wasSent: false });
  }

  retain({ key, body, lifeMs, isWill }) {
    if (body === "") this.retained.delete(key);
    else this.retained.set(key, { body, until: this.now + lifeMs, isWill });
  }

  getRetained(matches) {
    for (const key of matches.filter((one) => this.retained.has(one))) {
      const { body, until, isWill } = this.retained.get(key);
      situations.reach("retained and expired", until === this.now);
      situations.reach("retained will", isWill && until > this.now);
      if (until > this.now) this.seen.push(body);
    }
  }

  take({ queue, link }, noAck) {
    situations.reach(
      "queued and expired",
      queue.some(({ until }) => until <= this.now),
    );
    const message = queue.find(({ until, isHeld }) => !isHeld && until > this.now);
    if (!message) return;
    situations.reach("queued while away", message.wasAway);
    situations.reach("redelivered", message.wasSent);
    this.answers.push(`${link.number} got ${message.body} ${message.wasSent}`);
    if (noAck) queue.splice(queue.indexOf(message), 1);
    else Object.assign(message, { isHeld: true, wasSent: true });
  }
}

const dueAt = ({ link, leftAt, expiryMs, will }) =>
  link ? never : leftAt + Math.min(expiryMs, will?.delayMs ?? never);

const keys = ["a", "a.b", "ab", "b"];
const filters = { "#": keys, "a.#": ["a", "a.b"], "a.*": ["a.b"], "*": ["a", "ab", "b"], a: ["a"], b: ["b"] };

/** Draws the time of the start, and the steps. Each run prefers other kinds of steps. */
function draw(seed) {
  const random = seededRandom(`mqtt ${seed}`);
  const oneOf = (...values) => values[random.between(0, values.length - 1)];
  const [flag, rarely] = [() => oneOf(false, true), () => oneOf(false, false, true)];
  // The last one is MQTT's largest interval.
  const span = () => oneOf(0, 1_000, 2_000, 3_000, (2 ** 32 - 1) * 1_000);
  const message = () => ({ key: oneOf(...keys), lifeMs: oneOf(never, 1_000, 2_000) });
  const kinds = {
    connect: () => ({
      isClean: rarely(),
      isOnOther: rarely(),
      expiryMs: span(),
      will: rarely() ? undefined : { ...message(), delayMs: span(), isRetained: flag() },
    }),
    leave: () => ({}),
    disconnect: () => ({ expiryMs: span(), keepsWill: flag() }),
    take: () => ({ noAck: flag() }),
    publish: message,
    retain: () => ({ ...message(), isEmpty: rarely() }),
    getRetained: () => ({ filter: oneOf(...Object.keys(filters)) }),
    wait: () => ({ limit: oneOf(0, 0, 1, 2), offset: oneOf(-1, 0, 1), isNoticed: flag() }),
    restore: () => ({}),
  };
  const types = Object.keys(kinds).flatMap((type) => Array(oneOf(0, 1, 1, 2, 4)).fill(type));
  const steps = Array.from({ length: 50 }, () => {
    const type = oneOf("connect", "wait", ...types);
    return { type, id: oneOf("x", "y", "z"), ...kinds[type]() };
  });
  return { origin: oneOf(0, 1_000_003, 2 ** 32 - 20), steps };
}

const contentOf = ({ body, lifeMs }) => ({
  body,
  properties: lifeMs < never ? { expiration: `${lifeMs}` } : {},
});
const subscription = (at, queue) => [
  operation(at, "queue.declare", { ...declare, queue }),
  operation(at, "queue.bind", { queue, exchange: "amq.topic", key: "#", arguments: empty }),
];
const connectOf = (at, clientId, { isClean = false, expiryMs = 0, will }) => {
  const about = { willKey: will?.key ?? "", willRetain: will?.isRetained ?? false };
  const times = { expirySeconds: expiryMs / 1_000, willDelaySeconds: (will?.delayMs ?? 0) / 1_000 };
  return operation(at, "mqtt.connect", { clientId, isClean, ...about, ...times }, will && contentOf(will));
};

/** What clients have received, in the words of the model. */
function received(lines) {
  const [seen, answers] = [[], []];
  for (const line of lines) {
    const [, number, name, json = "{}", body] = /(\d+)\.\d (\S+) (\{.*\}) ?(.*)/.exec(line) ?? [];
    const { isResumed, redelivered } = JSON.parse(json);
    if (name === "basic.deliver") seen.push(body);
    else if (name === "basic.get-ok") answers.push(`${number} got ${body} ${redelivered}`);
    else if (name === "mqtt.connect-ok") answers.push(`${number} resumed ${isResumed}`);
    else if (name === "mqtt.taken-over") answers.push(`${number} taken over`);
    else if (name?.endsWith(".close")) answers.push(line);
  }
  return { seen, answers };
}

async function check({ origin, steps }) {
  const [broker, model, watcher] = [new Harness(), new Model(), [1, 1]];
  broker.time = model.now = origin;
  broker.enter(1);
  broker.apply([
    ...subscription(watcher, "all"),
    operation(watcher, "basic.consume", { ...subscribe, queue: "all", tag: "c", noAck: true }),
    connectOf(watcher, "watcher", {}),
  ]);
  let heardAt = origin;
  const apply = (node, operations, act = () => {}) => {
    if (node === "a") heardAt = model.now;
    model.entry(node, act);
    deepEqual(received(broker.apply(operations, node)), { seen: model.seen, answers: model.answers });
    const { state } = broker.machine;
    const ids = [...model.sessions.keys()].sort();
    const queues = [...state.vhost("/").queues.keys()].sort();
    deepEqual(queues, ["all", ...ids.map((one) => subscriptionQueue(one, 1))]);
    deepEqual([...state.mqtt.sessions.get(state.vhost("/")).keys()].sort(), ["watcher", ...ids]);
    equal(state.mqtt.nextDue, Math.min(...[...model.sessions.values()].map(dueAt)));
    ok(state.nextDue <= state.mqtt.nextDue, "the leader proposes an entry in time");
  };
  for (const [i, { type, ...one }] of steps.entries()) {
    const session = model.sessions.get(one.id);
    const { node, number } = session?.link ?? {};
    const queue = subscriptionQueue(one.id, 1);
    const sent = { ...one, body: one.isEmpty ? "" : `m${i}` };
    if (type === "connect") {
      const link = { node: one.isOnOther ? model.other.id : "a", number: i + 2 };
      const asked = { ...one, will: one.will && { ...one.will, body: `will${i}` } };
      const at = [link.number, 1];
      const about = { vhost: "/", user: "guest", salt: `s${i}`, name: "", hearsCancel: true };
      const entering = [
        operation([link.number, 0], "client.enter", about),
        operation(at, "channel.open", {}),
      ];
      const operations = [...entering, connectOf(at, one.id, asked), ...subscription(at, queue)];
      apply(link.node, operations, () => model.connect(one.id, link, asked));
    } else if (type === "publish") {
      const args = { exchange: "amq.topic", key: one.key, mandatory: false, immediate: false };
      apply("a", [operation(watcher, "basic.publish", args, contentOf(sent))], () => model.publish(sent));
    } else if (type === "retain") {
      const request = operation(watcher, "mqtt.retain", { key: one.key }, contentOf(sent));
      apply("a", [request], () => model.retain(sent));
    } else if (type === "getRetained") {
      const request = operation(watcher, "mqtt.get-retained", { queue: "all", key: one.filter });
      apply("a", [request], () => model.getRetained(filters[one.filter]));
    } else if (type === "wait") {
      broker.time = model.now = (model.limits[one.limit] ?? model.now + 500) + one.offset;
      // The watcher's node must not be lost.
      if (one.isNoticed || model.now >= heardAt + leaseMs) apply("a", []);
    } else if (type === "restore") {
      await broker.machine.restore(ReadableStream.from([...broker.machine.snapshot()]));
    } else if (node && type === "take") {
      const request = operation([number, 1], "basic.get", { queue, noAck: one.noAck });
      apply(node, [request], () => model.take(session, one.noAck));
    } else if (node) {
      const args = { expirySeconds: one.expiryMs / 1_000, keepsWill: one.keepsWill };
      const goodbye = type === "disconnect" ? [operation([number, 1], "mqtt.disconnect", args)] : [];
      apply(node, [...goodbye, operation([number, 0], "client.leave", {})], () => {
        if (type === "disconnect") session.expiryMs = one.expiryMs;
        if (one.keepsWill === false) session.will = undefined;
        model.leave(session);
      });
    }
  }
}

test("drawn MQTT clients: sessions, wills, and queued and retained messages last as long as MQTT says", async (t) => {
  for (let seed = 0; seed < depth(120); seed++)
    await check(draw(seed)).catch((cause) => {
      throw new Error(`Seed ${seed}: ${cause.message}`, { cause });
    });
  t.deepEqual(isShort ? [] : situations.missed, []);
});
