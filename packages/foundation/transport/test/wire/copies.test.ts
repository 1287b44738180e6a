// Codecs generated against another copy of @bufbuild/protobuf than the transport's.

import { channelId } from "@coterie/node-kit/wire";
import type { ChannelOptions, Codec } from "@coterie/ports";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { envelope, envelopeCodec, kinds, readBody } from "../../../node-kit/src/rpc/envelope.ts";
import { Channels } from "../../src/channels.ts";
import { Counters } from "../../src/metrics.ts";
import { Outbox, outboxLimits } from "../../src/outbox/outbox.ts";
import { lentBytesMin } from "../../src/wire/lent.ts";

// Another URL loads another instance of the module, with its own classes.
const wire = import.meta.resolve("@bufbuild/protobuf/wire");
const other = (await import(
  new URL("binary-encoding.js?copy", wire).href
)) as typeof import("@bufbuild/protobuf/wire");

interface Tree {
  readonly name: string;
  readonly leaf: Uint8Array;
  readonly inner?: Tree | undefined;
}

/** As ts-proto generates it from `message Tree { string name = 1; bytes leaf = 2; Tree inner = 3; }`. */
const trees: Codec<Tree> = {
  encode(message, writer = new other.BinaryWriter()) {
    if (message.name !== "") writer.uint32(10).string(message.name);
    if (message.leaf.length !== 0) writer.uint32(18).bytes(message.leaf);
    if (message.inner !== undefined) trees.encode(message.inner, writer.uint32(26).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof other.BinaryReader ? input : new other.BinaryReader(input);
    const end = length === undefined ? reader.len : reader.pos + length;
    let message: Tree = { name: "", leaf: new Uint8Array(0) };
    while (reader.pos < end) {
      const tag = reader.uint32();
      if (tag === 10) message = { ...message, name: reader.string() };
      else if (tag === 18) message = { ...message, leaf: reader.bytes() };
      else if (tag === 26) message = { ...message, inner: trees.decode(reader, reader.uint32()) };
      else reader.skip(tag & 7);
    }
    return message;
  },
};

function channelOver<Message>(codec: Codec<Message>, options: ChannelOptions = {}) {
  const counters = new Counters();
  const channels = new Channels({ send: () => true, drained: () => Promise.resolve() }, counters);
  const heard: Message[] = [];
  channels.open("c", codec, options).receive((_, message) => heard.push(message));
  const outbox = new Outbox(outboxLimits({}));
  const channel = { name: "c", id: channelId("c"), codec, lane: "bulk", droppable: false } as const;
  const carry = (...messages: Message[]): Message[] => {
    for (const message of messages)
      outbox.push({ ...channel, lend: options.lend ?? false }, message, counters);
    for (let frame = outbox.take(); frame !== undefined; frame = outbox.take())
      channels.deliver("a", frame.bytes, frame.lent);
    return heard.splice(0);
  };
  return { channels, counters, carry };
}

const leaf = fc
  .oneof(fc.nat(200), fc.integer({ min: lentBytesMin - 1, max: lentBytesMin + 1 }))
  .map((length) => new Uint8Array(length).fill(length));
const { tree } = fc.letrec<{ tree: Tree }>((tie) => ({
  tree: fc.record({
    name: fc.string(),
    leaf,
    inner: fc.option(tie("tree"), { nil: undefined, depthSize: "small" }),
  }),
}));
/** Bytes as text, which is faster to compare. */
const plain = ({ name, leaf, inner }: Tree): unknown => ({
  name,
  leaf: Buffer.from(leaf).toString("latin1"),
  inner: inner && plain(inner),
});

for (const lend of [false, true])
  test(`every message arrives as it was sent${lend ? ", with what was lent in its place" : ""}`, async (t) => {
    await fc.assert(
      fc.property(fc.array(tree, { maxLength: 5 }), (messages) => {
        const { carry, counters } = channelOver(trees, { lend });
        t.deepEqual(carry(...messages).map(plain), messages.map(plain));
        t.is(counters.malformed, 0);
      }),
      { numRuns: depth(30) },
    );
  });

test("an invalid message is counted, and the next ones arrive", (t) => {
  const { channels, carry, counters } = channelOver(trees);
  const frame = () => {
    const outbox = new Outbox(outboxLimits({}));
    const raw: Codec<string> = { encode: (_, writer) => writer.uint32(26).uint32(77), decode: () => "" };
    const channel = { name: "c", id: channelId("c"), codec: raw, lane: "bulk", droppable: false } as const;
    outbox.push({ ...channel, lend: false }, "", new Counters());
    return outbox.take()!.bytes;
  };
  const message = { name: "x", leaf: new Uint8Array(3) };
  channels.deliver("a", frame());
  t.deepEqual(carry(message).map(plain), [plain(message)]);
  channels.deliver("a", frame());
  t.is(counters.malformed, 2);
  t.deepEqual(carry(message).map(plain), [plain(message)]);
});

test("messages inside calls arrive too, including empty ones", (t) => {
  const { carry } = channelOver(envelopeCodec);
  for (const message of [
    { name: "asked", leaf: new Uint8Array(70) },
    { name: "", leaf: new Uint8Array(0) },
  ]) {
    const [arrived] = carry(
      envelope(kinds.request, 1, 2, { method: 3, body: { codec: trees as Codec<unknown>, message } }),
    );
    t.deepEqual(plain(readBody(arrived!, trees)), plain(message));
  }
});
