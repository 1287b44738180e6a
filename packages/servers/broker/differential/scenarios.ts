import { setTimeout as sleep } from "node:timers/promises";
import type { Message } from "amqplib";
import { plain, Session, type Subject } from "./session.ts";

/** Returns what a client observes. `name` is a name that no other scenario uses. */
export type Scenario = (session: Session, name: string, subject: Subject) => Promise<unknown>;

export const stream = { "x-queue-type": "stream" };
export const quorum = { "x-queue-type": "quorum" };
const hash = "x-consistent-hash";
const replyTo = "amq.rabbitmq.reply-to";
export const to = (queue: string): object => ({
  "x-dead-letter-exchange": "",
  "x-dead-letter-routing-key": queue,
});
const texts = (messages: readonly Message[]): string[] => messages.map(({ content }) => `${content}`);

function each<Item>(
  title: string,
  items: readonly Item[],
  make: (item: Item) => Scenario,
): Readonly<Record<string, Scenario>> {
  return Object.fromEntries(items.map((item) => [`${title} ${JSON.stringify(item)}`, make(item)]));
}

const types = [
  "int8",
  "uint8",
  "int16",
  "uint16",
  "int32",
  "uint32",
  "int64",
  "float",
  "double",
  "timestamp",
];
const typed = Object.fromEntries(types.map((type) => [`my-${type}`, { "!": type, value: 7 }]));

const queues: Readonly<Record<string, Scenario>> = {
  ...each("types of headers", [{}, { "x-message-ttl": 0 }], (table) => async (s, q) => {
    await s.declare(`${q}.dead`);
    await s.declare(q, { ...table, ...to(`${q}.dead`) });
    await s.publish("", q, "a", { headers: typed });
    const messages = [...(await s.drain(q)), ...(await s.drain(`${q}.dead`))];
    return [messages.map(plain), [...Object.keys(typed), "count"].map((name) => s.typeOf(name))];
  }),
  ...each(
    "a dead letter with CC and BCC",
    [{}, { "x-dead-letter-routing-key": "cc" }],
    (table) => async (s, q) => {
      await s.channel.assertExchange(q, "direct");
      await s.declare(q, { ...table, "x-dead-letter-exchange": q, "x-max-length": 0 });
      for (const key of ["cc", "bcc"]) {
        await s.declare(`${q}.${key}`);
        await s.channel.bindQueue(`${q}.${key}`, q, key);
      }
      await s.publish("", q, "a", { CC: "cc", BCC: "bcc" });
      return [(await s.drain(`${q}.cc`)).map(plain), (await s.drain(`${q}.bcc`)).map(plain)];
    },
  ),
  async "reject-publish-dlx"(s, q) {
    await s.declare(`${q}.dead`);
    await s.declare(q, { ...to(`${q}.dead`), "x-max-length": 1, "x-overflow": "reject-publish-dlx" });
    return [await s.put(q, "a", "b"), (await s.drain(`${q}.dead`)).map(plain)];
  },
  ...each("consumers that die, with the limit", [2, -1], (limit) => async (s, q, { address }) => {
    await s.declare(`${q}.dead`);
    await s.declare(q, { ...quorum, ...to(`${q}.dead`), "x-delivery-limit": limit });
    await s.put(q, "poison");
    const seen = [];
    for (let i = 0; i < 4; i++) {
      await using worker = await Session.open(address);
      seen.push((await worker.consume(q)).map(plain), worker.typeOf("x-delivery-count"));
    }
    return [seen, (await s.drain(`${q}.dead`)).map(plain)];
  }),
  "declare the reply-to queue": (s) => s.channel.checkQueue(replyTo),
  async "ask for a caller that waits, and one that has left"(s, q, { address }) {
    await s.declare(q);
    await using caller = await Session.open(address);
    await caller.channel.consume(replyTo, () => {}, { noAck: true });
    await caller.publish("", q, "a", { replyTo });
    const name = (await s.drain(q))[0]!.properties.replyTo;
    const { messageCount, consumerCount } = await s.channel.checkQueue(name);
    await caller.channel.close();
    await sleep(300);
    await s.channel.checkQueue(name).catch(() => {});
    return [messageCount, consumerCount];
  },
  async "a consumer's prefetch lifts the channel's"(s, q) {
    await s.declare(q);
    await s.put(q, "a", "b", "c", "d");
    await s.channel.prefetch(1, true);
    await s.channel.prefetch(3, false);
    return texts(await s.consume(q));
  },
  "declare a queue again as exclusive": (s, q) =>
    s.declare(q).then(() => s.channel.assertQueue(q, { exclusive: true })),
  async "declare an exclusive queue as durable and as transient"(s, q) {
    await s.channel.assertQueue(q, { exclusive: true });
    return s.channel.assertQueue(q, { exclusive: true, durable: false });
  },
  "an unknown exchange type": (s, x) => s.channel.assertExchange(x, "x-unknown"),
};

const hashing: Readonly<Record<string, Scenario>> = {
  ...each("a hash with the weight", ["1", "+2", "0", "-1", "1.5", "a", ""], (key) => async (s, q) => {
    await s.channel.assertExchange(q, hash);
    await s.declare(q);
    return s.channel.bindQueue(q, q, key);
  }),
  ...each(
    "a hash by",
    [
      {},
      { "hash-header": "h" },
      { "hash-header": "missing" },
      { "hash-property": "message_id" },
      { "hash-property": "correlation_id" },
      { "hash-property": "timestamp" },
      { "hash-property": "type" },
      { "hash-property": "message_id", "hash-header": "h" },
    ],
    (table) => async (s, x) => {
      await s.channel.assertExchange(x, hash, { arguments: table });
      for (const q of [`${x}.1`, `${x}.2`]) {
        await s.declare(q);
        await s.channel.bindQueue(q, x, "5");
      }
      // Each field has its own 17 values. The result says which fields never occur in both queues.
      const fields = (i: number): number[] =>
        [0, 1, 2, 3, 4].map((field) => (i + field * Math.floor(i / 17)) % 17);
      for (let i = 0; i < 85; i++) {
        const [key, h, id, correlation, timestamp = 0] = fields(i);
        const options = {
          headers: { h: `${h}` },
          messageId: `${id}`,
          correlationId: `${correlation}`,
          timestamp,
        };
        await s.publish(x, `${key}`, `${i}`, options);
      }
      const [one, two] = [await s.texts(`${x}.1`), await s.texts(`${x}.2`)];
      const isSplit = (field: number): boolean =>
        one.every((a) => two.every((b) => fields(+a)[field] !== fields(+b)[field]));
      return [one.length + two.length, [0, 1, 2, 3, 4].filter(isSplit)];
    },
  ),
};

async function filled(s: Session, q: string): Promise<void> {
  await s.declare(q, stream);
  await s.put(q, "a", "b", "c");
  await s.channel.prefetch(10);
}

const refusals: Readonly<Record<string, Scenario>> = {
  "basic.get": (s, q) => s.channel.get(q),
  "queue.purge": (s, q) => s.channel.purgeQueue(q),
  "no prefetch": (s, q) => s.channel.prefetch(0).then(() => s.consume(q)),
  "a prefetch of the channel": (s, q) => s.channel.prefetch(5, true).then(() => s.consume(q)),
  "no acknowledgements": (s, q) => s.channel.consume(q, () => {}, { noAck: true }),
  "a priority": (s, q) => s.consume(q, { "x-priority": 1 }),
  "another type": (s, q) => s.declare(q),
  "another age": (s, q) => s.declare(q, { ...stream, "x-max-age": "1h" }),
  "delete if empty": (s, q) => s.channel.deleteQueue(q, { ifEmpty: true }).then(() => "deleted"),
  "two exclusive consumers": async (s, q) => {
    for (const _ of [1, 2]) await s.channel.consume(q, () => {}, { exclusive: true });
  },
};

const streams: Readonly<Record<string, Scenario>> = {
  "an offset in a classic queue": (s, q) => s.declare(q).then(() => s.consume(q, { "x-stream-offset": 0 })),
  ...each(
    "a stream from",
    [
      undefined,
      "first",
      "last",
      "next",
      0,
      1,
      3,
      4,
      99,
      "1h",
      "1x",
      { "!": "timestamp", value: 1 },
      { "!": "timestamp", value: 2 ** 32 },
    ],
    (offset) => async (s, q) => {
      await filled(s, q);
      const messages = await s.consume(q, { "x-stream-offset": offset });
      await s.put(q, "d", "e");
      await sleep(300);
      return [messages.map(plain), messages.length > 0 && s.typeOf("x-stream-offset")];
    },
  ),
  ...each("a stream, and", Object.keys(refusals), (name) => async (s, q, subject) => {
    await filled(s, q);
    return refusals[name]!(s, q, subject);
  }),
  ...each(
    "declare a stream with",
    [
      { durable: false },
      { exclusive: true },
      { autoDelete: true },
      ...[
        { "x-max-age": "7D", "x-max-length-bytes": 1e9, "x-stream-max-segment-size-bytes": 1e6 },
        { "x-max-age": "7d" },
        { "x-max-age": 7 },
        { "x-max-length": 1 },
        { "x-message-ttl": 1 },
        { "x-expires": 1_000 },
        { "x-dead-letter-exchange": "" },
        { "x-single-active-consumer": true },
        { "x-max-priority": 1 },
        { "x-delivery-limit": 1 },
        { "x-own": 1 },
      ].map((table) => ({ arguments: { ...stream, ...table } })),
    ],
    (options) => (s, q) => s.channel.assertQueue(q, { arguments: stream, ...options }),
  ),
  "a stream without a name": (s) => s.declare("", stream),
  async "settling in a stream only gives credit"(s, q) {
    await filled(s, q);
    await s.put(q, "d");
    await s.channel.prefetch(1);
    const messages = await s.consume(q, { "x-stream-offset": "first" });
    const counts = [];
    for (const requeue of [true, false, true]) {
      s.channel.nack(messages.at(-1)!, false, requeue);
      await sleep(300);
      counts.push(messages.length);
    }
    return [counts, texts(messages)];
  },
  ...each("a stream with a filter", [false, true], (isUnfiltered) => async (s, q) => {
    await filled(s, q);
    for (const value of ["red", "green", "blue"])
      await s.publish("", q, value, { headers: { "x-stream-filter-value": value } });
    const filter = { "x-stream-filter": ["red", "blue"], "x-stream-match-unfiltered": isUnfiltered };
    return texts(await s.consume(q, { "x-stream-offset": "first", ...filter }));
  }),
  async "a super stream"(s, x) {
    await s.channel.assertExchange(x, "direct", { arguments: { "x-super-stream": true } });
    for (const i of [0, 1]) {
      await s.declare(`${x}-${i}`, stream);
      await s.channel.bindQueue(`${x}-${i}`, x, `${i}`, { "x-stream-partition-order": i });
    }
    for (const key of ["0", "1", "1"]) await s.publish(x, key, key, { expiration: "0", messageId: "m" });
    await s.channel.prefetch(10);
    return (await s.consume(`${x}-1`, { "x-stream-offset": "first" })).map(plain);
  },
};

const policies: Readonly<Record<string, Scenario>> = {
  ...each<readonly [table: object, definition: Record<string, string | number>]>(
    "arguments and a policy",
    [
      [{}, { "max-length": 1 }],
      [{ "x-max-length": 2 }, { "max-length": 3 }],
      [{ "x-max-length": 3 }, { "max-length": 2 }],
      [{}, { "max-length-bytes": 2 }],
      [{}, { "message-ttl": 0 }],
      [{}, { expires: 100 }],
      [{}, { "max-length": 3, overflow: "reject-publish" }],
      [{ "x-overflow": "drop-head" }, { "max-length": 3, overflow: "reject-publish" }],
      [
        { ...quorum, "x-overflow": "reject-publish" },
        { "max-length": 3, overflow: "drop-head" },
      ],
      [{ "x-dead-letter-exchange": "nowhere" }, { "max-length": 1 }],
      [{}, { "max-length": 1, "delivery-limit": 1 }],
    ],
    ([table, definition]) =>
      async (s, q, subject) => {
        await s.channel.assertExchange(`${q}.dead`, "fanout");
        await s.declare(`${q}.dead`);
        await s.channel.bindQueue(`${q}.dead`, `${q}.dead`, "");
        await s.declare(q, table);
        await s.put(q, "a", "b");
        await subject.putPolicy({
          name: q,
          pattern: `^${q}$`,
          definition: { ...definition, "dead-letter-exchange": `${q}.dead` },
        });
        await sleep(500);
        const accepted = await s.put(q, "c", "d");
        const observed = [accepted, await s.texts(q), await s.texts(`${q}.dead`)];
        await s.declare(q, table);
        await subject.deletePolicy(q);
        await sleep(500);
        return [observed, await s.put(q, "e", "f"), await s.texts(q)];
      },
  ),
  ...each(
    "an alternate exchange by policy",
    [{}, { "alternate-exchange": "nowhere" }],
    (table) => async (s, x, subject) => {
      await subject.putPolicy({
        name: x,
        pattern: `^${x}$`,
        definition: { "alternate-exchange": `${x}.other` },
      });
      for (const _ of [1, 2]) await s.channel.assertExchange(x, "direct", { arguments: table });
      await s.channel.assertExchange(`${x}.other`, "fanout");
      await s.declare(`${x}.other`);
      await s.channel.bindQueue(`${x}.other`, `${x}.other`, "");
      await s.publish(x, "key", "a");
      return s.texts(`${x}.other`);
    },
  ),
};

export const scenarios: Readonly<Record<string, Scenario>> = {
  ...queues,
  ...hashing,
  ...streams,
  ...policies,
};
