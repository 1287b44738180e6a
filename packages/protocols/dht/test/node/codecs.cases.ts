// Received messages are checked against their limits, and share no memory with their frame.
import test from "ava";
import { identifierOf } from "../../src/core/identifiers.ts";
import { chordCodec, dhtCodec, kademliaCodec, multicastCodec } from "../../src/node/codecs.ts";
import { withLocalExpiries } from "../../src/node/local-expiries.ts";
import { entryOf } from "../support/replicas.ts";

/** Encodes and decodes a message, and then overwrites the frame. */
function carried(codec, [$case, value, more], receiver = codec) {
  const message = { number: 1, address: "", group: "g", kind: $case && { $case, value }, ...more };
  const frame = Buffer.from(codec.encode(message).finish());
  const arrived = receiver.decode(frame);
  frame.fill(0xff);
  return arrived.kind.value;
}

const malformed = { name: "MalformedMessageError" };
const limits = { keyLengthMax: 3, valueBytesMax: 35, contacts: 1 };
const [dht, kademlia, chord, multicast] = [
  dhtCodec(limits),
  kademliaCodec(limits),
  chordCodec(4),
  multicastCodec(3, 2),
];
const stamp = { wallMs: 2 ** 48 - 1, logical: 0xffff, writer: "w" };
const wrongStamps = [
  { ...stamp, wallMs: 2 ** 48 },
  { ...stamp, logical: 2 ** 16 },
];
const withEntry = [
  [dht, (entry) => ["write", { entries: [entryOf("k"), entry] }]],
  [dht, (entry) => ["held", { entries: [entryOf("k"), entry] }]],
  [kademlia, (entry) => ["store", { entries: [entryOf("k"), entry] }]],
  [kademlia, (entry) => ["nearby", { entry, contacts: [], unverified: false }]],
];
const entryIn = ({ entries, entry = entries.at(-1) }) => entry;

test("entries are checked and copied in every message that has them", (t) => {
  const entry = entryOf("abc", 1, { stamp, after: stamp });
  const stamps = wrongStamps.flatMap((wrong) => [{ stamp: wrong }, { after: wrong }]);
  for (const [codec, around] of withEntry) {
    t.like(entryIn(carried(codec, around(entry))), entry);
    for (const change of [
      ...stamps,
      { stamp: undefined },
      { key: "" },
      { key: "abcd" },
      { value: new Uint8Array(36) },
    ])
      t.throws(() => carried(codec, around({ ...entry, ...change })), malformed);
  }
});

test("an expiry is converted to the receiver's clock in every message that has entries", (t) => {
  const century = 100 * 365 * 86_400_000;
  for (const [codec, around] of withEntry) {
    const [sender, receiver] = [50_000.5, 2_000.5].map((wallMs) => withLocalExpiries(codec, () => wallMs));
    const converted = (expiresAtMs) =>
      entryIn(carried(sender, around(entryOf("k", 1, { expiresAtMs })), receiver)).expiresAtMs;
    t.deepEqual([50_100, 10, 0, 2 * century, undefined].map(converted), [
      2_100,
      1,
      0,
      2_000 + century,
      undefined,
    ]);
    const withoutClock = carried(codec, around(entryOf("k", 1, { expiresAtMs: 7 })), receiver);
    t.is(entryIn(withoutClock).expiresAtMs, 7);
  }
});

test("identifiers, timestamps, contacts and names are accepted up to their limits", (t) => {
  const contact = (node = "n", length = 1) => ({ id: 0, node, address: "a".repeat(length) });
  const contacts = (count) => Array(count).fill(contact());
  const difference = { horizons: [], same: false, parts: [], versions: [] };
  const nearby = { contacts: [], unverified: false };
  const hop = { member: true, found: true };
  const ids = [2 ** 52 - 1, 2 ** 52];
  const stamps = [stamp, ...wrongStamps];
  const ones = [contact("n", 1_024), contact("n", 1_025), contact("a b")];
  const post = { from: "n", hops: 0, root: "r", number: 1 };
  /** The first of the values is accepted, and the others are not. */
  const table = [
    [dht, stamps, (one) => ["written", { newer: [one], full: false }]],
    [dht, ids, (id) => ["compare", { ranges: [{ after: id, upTo: 0, sum: 0 }] }]],
    [
      dht,
      ids,
      (id) => ["compared", { differences: [{ ...difference, parts: [{ after: 0, upTo: id, sum: 0 }] }] }],
    ],
    [
      dht,
      [...stamps, undefined],
      (one) => ["compared", { differences: [{ ...difference, versions: [{ key: "k", stamp: one }] }] }],
    ],
    [kademlia, stamps, (one) => ["stored", { newer: [one], full: false }]],
    [kademlia, ids, (id) => ["search", { id, key: "" }]],
    [kademlia, [1_024, 1_025], (length) => ["nearby", nearby, { address: "a".repeat(length) }]],
    [kademlia, [2 ** 48 - 1, 2 ** 48], (forgottenMs) => ["nearby", { ...nearby, forgottenMs }]],
    [kademlia, [2, 3], (count) => ["nearby", { ...nearby, contacts: contacts(count) }]],
    [kademlia, ones, (one) => ["nearby", { ...nearby, contacts: [one] }]],
    [chord, ids, (id) => ["find", id]],
    [chord, [5, 6], (count) => ["hop", { ...hop, contacts: contacts(count) }]],
    [chord, ids, (id) => ["hop", { ...hop, contacts: [{ ...contact(""), id }] }]],
    [chord, ones, (one) => ["before", { ...one, behind: [] }]],
    [chord, ones, (one) => ["before", { ...contact(), behind: [one] }]],
    [
      chord,
      ones,
      (one) => ["pointers", { member: true, ready: false, predecessor: one, successors: contacts(4) }],
    ],
    [multicast, ["abc", "abcd", ""], (group) => ["leave", {}, { group }]],
    [multicast, [2, 3], (length) => ["post", { ...post, payload: new Uint8Array(length) }]],
    [multicast, [2, 3], (length) => ["parcel", { ...post, payload: new Uint8Array(length) }]],
  ];
  for (const [row, [codec, [good, ...wrong], around]] of table.entries()) {
    t.notThrows(() => carried(codec, around(good)), `row ${row}`);
    for (const one of wrong) t.throws(() => carried(codec, around(one)), malformed, `row ${row}`);
  }
  for (const codec of [dht, kademlia, chord, multicast]) t.throws(() => carried(codec, []), malformed);
  t.is(
    carried(chord, ["before", { ...contact(), behind: [] }]).id,
    identifierOf("n"),
    "a node cannot choose its place",
  );
  t.deepEqual([...carried(multicast, ["post", { ...post, payload: Uint8Array.of(1) }]).payload], [1]);
});
