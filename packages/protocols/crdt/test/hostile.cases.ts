import { depth } from "@coterie/test-support";
import test from "ava";
import {
  CrdtError,
  createDocument,
  createMovableList,
  decode,
  decodeDocument,
  decodeMovableList,
  encode,
  json,
  mvRegister,
  orSet,
  schema,
  text,
} from "../src/index.ts";
import { kinds, sample } from "./support/hostile/sequences.ts";
import { attack } from "./support/hostile/target.ts";
import { targets } from "./support/hostile/targets.ts";
import { resealed } from "./support/mutations.ts";

// Mutated bytes with a correct checksum, for every function that accepts bytes: they must be rejected or
// applied completely.

/** For each kind of bytes; `crdt:fuzz` runs more. */
const runs = depth(40);

for (const target of targets)
  test(`${target.name}: mutated bytes are rejected completely or are valid`, async (t) => {
    const { refused, equal, other } = await attack(target, runs, 1);
    t.is(refused + equal + other, runs);
  });

test("a document whose history does not match its content is rejected", (t) => {
  const shape = schema.map({ votes: schema.counter() });
  const source = createDocument(shape, { replica: "a", history: true });
  source.root.votes.add(3);
  const bytes = source.encode({ history: true });
  const refused: number[] = [];
  for (let at = 0; at < bytes.length - 4; at++) {
    try {
      const document = decodeDocument(shape, resealed(bytes, [[at, 8, "set"]]), {
        replica: "b",
        history: true,
      });
      t.deepEqual(document.at(document.version()), document.value());
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      if (error.message.includes("does not match its content")) refused.push(bytes[at]!);
    }
  }
  // The value is encoded once in the state and once in the change, as twice its amount. Both also have their own ids and paths.
  t.is(refused.filter((byte) => byte === 6).length, 2);
});

const set = orSet(text);
const many = mvRegister(json);

test("every flipped bit and every truncation of an encoded state is detected", (t) => {
  const state = set.bottom();
  set.add(state, "a", "x");
  const bytes = encode(set, state);
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const flipped = bytes.slice();
    flipped[bit >> 3]! ^= 1 << (bit & 7);
    t.throws(() => decode(set, flipped), { code: "CRDT_CORRUPT_BYTES" });
  }
  for (let end = 0; end < bytes.length; end++)
    t.throws(() => decode(set, bytes.subarray(0, end)), { code: "CRDT_CORRUPT_BYTES" });
  t.throws(() => decode(many, bytes), { code: "CRDT_CORRUPT_BYTES" }, "the bytes of another type");
});

// Corrupted bytes, and updates that no correct replica writes. Random mutations are in hostile.cases.ts.

for (const type of kinds) {
  test(`${type.name}: every flipped bit and every truncation is detected`, (t) => {
    const [source] = sample(type);
    for (const bytes of [source.encode(), source.updateSince(new Map())]) {
      const peer = type.create("peer");
      const decode = bytes[0] === 0xc2 ? type.decode : (update: Uint8Array) => peer.apply(update);
      for (let bit = 0; bit < 8 * bytes.length; bit++) {
        const flipped = bytes.slice();
        flipped[bit >> 3]! ^= 1 << (bit & 7);
        t.throws(() => decode(flipped), { code: "CRDT_CORRUPT_BYTES" });
      }
      for (let end = 0; end < bytes.length; end++)
        t.throws(() => decode(bytes.subarray(0, end)), { code: "CRDT_CORRUPT_BYTES" });
    }
  });
}

test("an update that removes an item's place instead of the item is rejected", (t) => {
  const list = createMovableList(json, { replica: "a" });
  list.push("x", "y");
  list.move(0, 1);
  const bytes = list.takeUpdate()!;
  list.remove(1, 1);
  const removal = list.takeUpdate()!;
  let refused = 0;
  // One of the bytes identifies the removed element.
  for (let n = 0; n < 8 * (removal.length - 4); n++) {
    const peer = createMovableList(json, { replica: "b" });
    peer.apply(bytes);
    try {
      peer.apply(resealed(removal, [[n >> 3, n & 7, "set"]]));
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      if (error.message.includes("removes an element that cannot be removed")) refused++;
    }
    t.deepEqual(decodeMovableList(json, peer.encode(), { replica: "c" }).toArray(), peer.toArray());
  }
  t.true(refused > 0);
});

test("a movable list with a hidden item is rejected", (t) => {
  const list = createMovableList(json, { replica: "a" });
  list.push("x", "y", "z");
  list.move(0, 2);
  list.move(0, 1);
  const bytes = list.encode();
  let refused = 0;
  for (let n = 0; n < 8 * (bytes.length - 4); n++) {
    try {
      const stored = decodeMovableList(json, resealed(bytes, [[n >> 3, n & 7, "set"]]), { replica: "b" });
      const peer = createMovableList(json, { replica: "c" });
      peer.apply(stored.updateSince(new Map()));
      t.deepEqual(peer.toArray(), stored.toArray(), "what is stored is what updates tell");
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      if (error.message.includes("is hidden")) refused++;
    }
  }
  t.true(refused > 0);
});
