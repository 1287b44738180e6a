// Names, properties, bodies and messages keep their meaning when the broker encodes or translates them.
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import test from "ava";
import rhea from "rhea";
import { DecodeCache } from "../../src/amqp/decode-cache.ts";
import { methodBytes, methods, readMethod } from "../../src/amqp/methods.ts";
import { readProperties, writeProperties } from "../../src/amqp/properties.ts";
import { Reader } from "../../src/amqp/reader.ts";
import { FloatValue } from "../../src/amqp/table.ts";
import { Writer } from "../../src/amqp/writer.ts";
import { StreamFilters } from "../../src/amqp1/stream-filters.ts";
import { fromAmqp1, toAmqp1 } from "../../src/amqp1/translation.ts";
import { packMessages, unpackMessages } from "../../src/core/message.ts";
import { TestChannel, table } from "../support/channel.ts";
import { declare, operation } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

test("the cache of decoded values tells equal hashes apart, and keeps nothing of its caller's buffer", (t) => {
  const cache = new DecodeCache((bytes) => bytes);
  const buffer = Buffer.alloc(80);
  // The first two have the same hash, and the third has the hash of a longer text that begins with it.
  const texts = ["Aa", "BB", "\x01", "\x01\xc3", "x".repeat(64), "y".repeat(65), "Aa", "Aa", ""];
  const values = texts.map((text) =>
    cache.get(buffer.fill(0).fill(text, 3, 3 + text.length, "latin1"), 3, text.length),
  );
  t.deepEqual(
    values.map((value) => Buffer.from(value).toString("latin1")),
    texts,
  );
  t.is(values[6], values[7]);
});

test("a short string is cut at 255 bytes between characters, and a number keeps 53 bits", (t) => {
  for (const [text, expected = text] of [
    ["x".repeat(255)],
    ["aü\x80"],
    ["x".repeat(256), "x".repeat(255)],
    ["ü".repeat(128), "ü".repeat(127)],
  ]) {
    const writer = new Writer(1);
    writer.shortString(text);
    writer.u64(Number.MAX_SAFE_INTEGER);
    const reader = new Reader(writer.finish());
    t.deepEqual(
      [reader.shortString(), reader.u64(), reader.isAtEnd],
      [expected, Number.MAX_SAFE_INTEGER, true],
    );
  }
});

test("each field of each method and of a stored message is read as it was written", (t) => {
  const values = {
    o: 255,
    s: 65_535,
    l: 2 ** 32 - 1,
    L: 2 ** 52 + 1,
    S: "ü",
    X: Buffer.of(1),
    T: table({ a: [2n ** 40n, null] }),
  };
  for (const [name, text] of Object.entries(methods)) {
    const fields = text
      .split(" ")
      .filter((field) => field.includes(":"))
      .map((field) => field.split(":"));
    for (const [chosen] of fields) {
      const args = Object.fromEntries(
        fields.map(([field, type]) => [field, values[type] ?? field === chosen]),
      );
      t.deepEqual(readMethod(methodBytes(name, args)), { name, args });
    }
  }
  const message = {
    exchange: "e",
    key: "k",
    properties: Buffer.of(0, 0),
    body: Buffer.of(1),
    position: 2 ** 40,
    priority: 255,
    returns: 3,
    failures: 2,
  };
  const [blindKeys, appended] = [["k".repeat(300), ""], { time: 2 ** 33, wall: 2 ** 41 }];
  const messages = [
    { expiresAt: 0 },
    { expiresAt: Infinity, blindKeys },
    { expiresAt: 2 ** 42, appended },
    { expiresAt: 1, blindKeys: [], appended },
  ].map((more) => ({ ...message, ...more }));
  t.deepEqual(unpackMessages(packMessages(messages)), messages);
});

test("tables may be nested 64 deep", (t) => {
  const nested = (depth) =>
    writeProperties({ headers: table({ a: JSON.parse(`${"[".repeat(depth)}1${"]".repeat(depth)}`) }) });
  t.notThrows(() => readProperties(nested(64)));
  t.throws(() => readProperties(nested(65)), { code: 501 });
});

test("a queue keeps its own copy of a message, because the log may reuse an entry's bytes", (t) => {
  const client = new TestChannel();
  client.declare("q");
  const { machine } = client.harness;
  const about = { clientId: "c", willKey: "will", willRetain: true, expirySeconds: 0, willDelaySeconds: 0 };
  const content = { body: "body", properties: { messageId: "m".repeat(80) } };
  const operations = [
    client.publishing("", "q", "body", content.properties),
    operation([1, 1], "mqtt.connect", about, content),
    operation([1, 1], "mqtt.retain", { key: "kept" }, content),
  ];
  const bytes = machine.commands.encode({ node: "a", life: 1, number: 3, wall: 0, operations });
  machine.apply(machine.commands.decode(bytes), { index: 3, time: 0 });
  bytes.fill(0);
  const { sessions, retained } = machine.state.mqtt;
  const { vhost } = client.queue("q");
  for (const { body, properties } of [
    client.queue("q").first,
    sessions.get(vhost).get("c").will,
    retained.get(vhost).get("kept"),
  ])
    t.deepEqual(
      [`${Buffer.from(body)}`, readProperties(properties).messageId],
      ["body", content.properties.messageId],
    );
});

const about = { exchange: "e", key: "k", returns: 0 };

test("each property of AMQP 1.0 has its property in AMQP 0-9-1, in both directions", (t) => {
  const same = {
    content_type: "a/b",
    content_encoding: "gzip",
    correlation_id: "c",
    reply_to: "r",
    message_id: "m",
    subject: "s",
  };
  const message = { ...same, durable: true, priority: 7, ttl: 0, creation_time: new Date(5_000) };
  const known = {
    contentType: "a/b",
    contentEncoding: "gzip",
    deliveryMode: 2,
    priority: 7,
    correlationId: "c",
    replyTo: "r",
    expiration: "0",
    messageId: "m",
    timestamp: 5,
    type: "s",
  };
  const headers = table({ "x-note": [1, new FloatValue(1.5)], text: "a" });
  const others = { message_annotations: { "x-note": [1, 1.5] }, application_properties: { text: "a" } };
  const bytes = rhea.message.encode({
    ...message,
    ...others,
    body: rhea.message.data_sections([Buffer.of(1), Buffer.of(2)]),
  });
  const stored = fromAmqp1(rhea.message.decode(bytes), bytes);
  const read = readProperties(stored.properties);
  read.headers.delete("x-amqp-1.0-exact");
  t.deepEqual([read, stored.body], [{ ...known, headers }, Buffer.of(1, 2)]);
  headers.set("long", 2n ** 60n).set("inner", table({ n: 2n }));
  t.like(
    rhea.message.decode(
      toAmqp1({ properties: writeProperties({ ...known, headers }), body: stored.body }, about),
    ),
    {
      ...message,
      message_annotations: {
        ...others.message_annotations,
        "x-exchange": "e",
        "x-routing-key": "k",
        inner: { n: 2 },
      },
      application_properties: { text: "a", long: `${2n ** 60n}` },
    },
  );
});

test("sections of AMQP 1.0 in a header are ignored if they are invalid, or if the message was converted", (t) => {
  const exact = rhea.message.encode({ content_type: "old/type", body: "hidden" });
  for (const [headers, contentType] of [
    [{ "x-amqp-1.0-exact": exact }, "old/type"],
    [{ "x-amqp-1.0-exact": exact, "x-original-content-type": "old/type" }, "new/type"],
    [{ "x-amqp-1.0-exact": Buffer.of(1), "x-amqp-1.0-body": "message" }, "new/type"],
  ]) {
    const properties = writeProperties({ contentType: "new/type", headers: table(headers) });
    const message = rhea.message.decode(toAmqp1({ properties, body: Buffer.of(1) }, about));
    t.like(message, { content_type: contentType, body: { content: Buffer.of(1) } });
  }
});

test("a property filter matches a whole value, a prefix, a suffix or anything", (t) => {
  for (const [wanted, yes, no] of [
    ["ab", "ab", "abc"],
    ["&p:ab", "abc", "cab"],
    ["&s:ab", "cab", "abc"],
    ["&&p:a", "&p:a", "a"],
  ]) {
    const filters = new StreamFilters({
      "amqp:properties-filter": { "reply-to": wanted, subject: null },
      unknown: 1,
    });
    const matches = [yes, no].map((value) => filters.matches(rhea.message.encode({ reply_to: value })));
    t.deepEqual([matches, Object.keys(filters.applied)], [[true, false], ["amqp:properties-filter"]], wanted);
  }
});

test("a body is unpacked within the size limit and converted, also in a transaction and for a copy", async (t) => {
  const form = "application/x-www-form-urlencoded";
  const formats = {
    "X/Text": { read: String, write: () => "no bytes" },
    "x/async": { read: async () => ({ a: 1 }), write: async () => new Uint8Array() },
  };
  const node = await HeldNode.start({ messageBytesMax: 1_024, formats });
  const client = await node.amqp();
  const dead = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "q" };
  for (const queue of [form, "x/text", "x/async"])
    await client.ask([
      1,
      "queue.declare",
      { ...declare, queue, arguments: table({ "x-content-type": queue, ...dead }) },
    ]);
  await client.ask([1, "tx.select"]);
  const json = '{"a":[1,true],"b":"x y"}';
  for (const [expected, body, contentEncoding, queue = form, contentType = "Application/JSON"] of [
    ...Object.entries({ GZIP: gzipSync, deflate: deflateSync, br: brotliCompressSync, "UTF-8": String }).map(
      ([name, pack]) => [/^a=1&a=true&b=x\+y$/, pack(json), name],
    ),
    [/cannot be read/, gzipSync(json.padEnd(1_025)), "gzip"],
    [/encoding constructor is not supported/, json, "constructor"],
    [/cannot be read/, Buffer.from('{"a":"\xff"}', "latin1")],
    [/must be an object/, "[1]"],
    [/must be a string/, '{"a":{}}'],
    [/did not return a Uint8Array/, json, undefined, "x/text"],
    [/write must return its result at once/, json, undefined, "x/async"],
    [/read must return its result at once/, json, undefined, form, "x/async"],
  ]) {
    const properties = writeProperties({
      contentType,
      contentEncoding,
      headers: table({ BCC: [queue] }),
    });
    await client.ask(
      [1, "basic.publish", { exchange: "", key: "none" }, Buffer.from(body), properties],
      [1, "tx.commit"],
    );
    const [converted] = node.server.messages(queue);
    t.regex(
      `${converted?.body ?? node.server.messages("q").at(-1).properties.headers["x-problem"]}`,
      expected,
    );
    await node.run(node.server.purge(queue));
  }
  const invalid = writeProperties({ headers: table({ CC: 1 }) });
  t.is(
    await client.ask(
      [1, "basic.publish", { exchange: "", key: form }, Buffer.of(1), invalid],
      [1, "tx.commit"],
    ),
    "channel.close 406",
  );
});
