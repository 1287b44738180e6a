// Messages keep every field, are checked against their limits, and share no memory with their frame.
import { jsonCodec } from "@coterie/host";
import test from "ava";
import { News } from "../src/gen/dissemination.ts";
import { floodCodec, mapCodec, rumorsCodec, treeCodec } from "../src/node/codecs.ts";

/** Encodes and decodes a message, and then overwrites the frame. */
function carried(codec, message) {
  const frame = Buffer.from(codec.encode(message).finish());
  const arrived = codec.decode(frame);
  frame.fill(0xff);
  return JSON.stringify(arrived, (_, value) => value?.data ?? value);
}

const textOf = (message) =>
  JSON.stringify(message, (_, value) => (value instanceof Uint8Array ? [...value] : value));
const malformed = { code: "GOSSIP_MALFORMED" };

test("an item keeps its id, content and hops up to the limits, in each protocol", (t) => {
  const json = jsonCodec();
  const itemOf = (id, message) => ({ id, payload: json.encode(message).finish(), message });
  const messages = [
    [rumorsCodec, (item) => ({ rumors: [item], known: ["k"] })],
    [floodCodec, (item) => ({ item, hops: 3, degree: 7 })],
    [treeCodec, (item) => ({ $case: "gossip", value: { item, hops: 3 } })],
  ];
  for (const [create, around] of messages) {
    const codec = create(json, 10);
    const longest = around(itemOf("i".repeat(96), "123456"));
    t.is(carried(codec, longest), textOf(longest));
    for (const item of [itemOf("", 1), itemOf("i".repeat(97), 1), itemOf("i", "1234567")])
      t.throws(() => carried(codec, around(item)), malformed);
  }
  const mixed = { rumors: [itemOf("large", "1234567"), itemOf("good", 1)], known: [] };
  t.is(
    carried(rumorsCodec(json, 10), mixed),
    textOf({ rumors: mixed.rumors.slice(1), known: [], unreadable: 1 }),
  );
  const announcement = { $case: "iHave", value: { announcements: [{ id: "i".repeat(97), hops: 1 }] } };
  t.throws(() => carried(treeCodec(json, 10), announcement), malformed);
});

test("entries are checked in every message of a map", (t) => {
  const codec = mapCodec;
  const entry = { key: "abc", wallMs: 2 ** 48 - 1, logical: 0xffff, writer: "w".repeat(96), deleted: false };
  Object.assign(entry, { value: Uint8Array.of(1, 2), ageMs: 5, opening: 2 ** 53 - 1, count: 2 ** 40 });
  const request = {
    session: 1,
    step: 0,
    push: true,
    pull: true,
    compare: [],
    want: [],
    ask: [],
    contexts: [],
  };
  const answer = {
    session: 1,
    step: 0,
    children: [],
    leaves: [],
    same: [],
    wantsServed: 0,
    unable: false,
    contexts: [],
    knownCount: 0,
  };
  const messages = [
    (one) => ({ $case: "rumors", value: { rumors: [entry, one], known: ["k"] } }),
    (one) => ({ $case: "request", value: { ...request, give: [entry, one] } }),
    (one) => ({ $case: "request", value: { ...request, give: [], ask: [entry, one] } }),
    (one) => ({ $case: "answer", value: { ...answer, entries: [entry, one] } }),
  ];
  const times = [{ wallMs: 2 ** 48 }, { logical: 2 ** 16 }, { opening: 0.5 }];
  const others = [{ key: "" }, { writer: "w".repeat(97) }];
  for (const around of messages) {
    t.like(JSON.parse(carried(codec, around(entry))), JSON.parse(textOf(around(entry))));
    for (const change of [...times, ...others, { deleted: true }])
      t.throws(() => carried(codec, around({ ...entry, ...change })), malformed);
  }
  for (const change of times) {
    const leaves = [{ node: 1, versions: [{ ...entry, ...change }] }];
    t.throws(() => carried(codec, { $case: "answer", value: { ...answer, entries: [], leaves } }), malformed);
  }
  for (const runs of [
    { openings: [1], after: [], upTo: [1] },
    { openings: [Number.NaN], after: [0], upTo: [1] },
  ]) {
    const contexts = [{ node: 0, digests: [], runs, hasMore: false }];
    t.throws(
      () => carried(codec, { $case: "answer", value: { ...answer, entries: [], contexts } }),
      malformed,
    );
    t.throws(
      () => carried(codec, { $case: "request", value: { ...request, give: [], grant: { to: 1, runs } } }),
      malformed,
    );
  }
});

test("changing the bytes of a received message does not change what is forwarded", (t) => {
  const codec = floodCodec(News, 100);
  const forward = (flooded) => codec.decode(codec.encode(flooded).finish());
  const payload = News.encode({ id: "", hops: 0, payload: Uint8Array.of(1, 2, 3) }).finish();
  const received = forward({ item: { id: "i", payload }, hops: 0 });
  received.item.message.payload.fill(0);
  t.deepEqual([...forward(received).item.message.payload], [1, 2, 3]);
});
