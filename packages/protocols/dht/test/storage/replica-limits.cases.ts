import test from "ava";
import { placeAmong, RingFounding } from "../../src/core/chord/ring-founding.ts";
import { RangeSet } from "../../src/core/placement/range-set.ts";
import { differencesFrom } from "../../src/core/rebalancing/differences.ts";
import { combine, isNewer } from "../../src/core/storage/entry.ts";
import { mergeUndeleted } from "../../src/core/storage/merged-values.ts";
import { contextOf } from "../../src/core/storage/siblings.ts";
import { entryOf, kademliaReplicaOf, keysIn, replicaOf } from "../support/replicas.ts";

const tombstone = (key, wallMs) => entryOf(key, wallMs, { deleted: true });
const recordsOf = (replica) => replica.persist([]).flatMap(({ records }) => records);

test("a replica read from its records, or from its compacted journal, equals the one that wrote them", (t) => {
  const replica = replicaOf([], { bytesMax: 2 ** 22 });
  const large = (key) => entryOf(key, 1, { value: new Uint8Array(2 ** 19) });
  replica.copy([large("a"), large("b"), large("c"), entryOf("d")]);
  replica.updateRanges({ complete: new RangeSet().with(1, 9) });
  for (const key of ["d", "unknown"]) replica.drop(key);
  const records = recordsOf(replica);
  t.deepEqual([records.length, replica.persist([]), replica.persist(["reply"]).length], [6, [], 1]);
  const parts = [...replica.journalParts()];
  t.deepEqual(
    parts.map(({ length }) => length),
    [3, 1],
  );
  const all = (one) => [keysIn(one), one.store.bytes, one.store.sum(0, 0), one.state, one.complete.spans];
  for (const found of [records, parts.flat()]) t.deepEqual(all(replicaOf([], {}, found)), all(replica));
});

test("a full replica refuses a batch as a whole, but stores deletions and smaller values", (t) => {
  const replica = replicaOf([], { bytesMax: 200 });
  t.false(replica.copy([entryOf("a"), entryOf("b")]).full);
  t.true(
    replica.copy([entryOf("a", 2), entryOf("c"), { ...tombstone("b", 9_999), value: new Uint8Array() }]).full,
  );
  t.deepEqual(
    [replica.store.get("a").stamp.wallMs, replica.store.get("b").deleted, replica.store.bytes],
    [1, true, 165],
  );
  t.false(replica.copy([tombstone("d", 9_999)]).full);
  t.deepEqual(
    [replica.copy([entryOf("a", 3)]), replica.copy([entryOf("a", 2)]).newer.length],
    [{ newer: [], full: false }, 1],
  );
});

test("old tombstones are kept until they exceed their share, and then the older half may go", (t) => {
  const replica = kademliaReplicaOf(
    [tombstone("c", 30), tombstone("a", 10), entryOf("v"), tombstone("y", 9_000)],
    {
      bytesMax: 200 * 32,
    },
  );
  replica.updateState({ forgottenMs: 0 });
  const droppable = () => {
    replica.limitTombstones();
    return keysIn(replica)
      .filter((key) => replica.isDroppable(replica.store.get(key)))
      .join("");
  };
  t.is(droppable(), "");
  replica.copy([tombstone("b", 20)]);
  t.is(droppable(), "ab");
  for (const key of "de") replica.store.put(tombstone(key, 1));
  t.is(droppable(), "abde");
});

test("a difference lists up to 128 versions, else parts, and an answer ends after about a thousand versions", (t) => {
  const replica = replicaOf(Array.from({ length: 128 }, (_, i) => entryOf(`${i}`)));
  const compare = (count) =>
    differencesFrom(replica, Array(count).fill({ after: 0, upTo: 0, sum: 1 }), new RangeSet());
  t.deepEqual(
    compare(9).map(({ versions }) => versions.length),
    Array(8).fill(128),
  );
  replica.copy([entryOf("one more")]);
  const [{ parts, versions }] = compare(1);
  t.deepEqual(
    [
      parts.length,
      versions.length,
      parts.reduce((sum, { after, upTo }) => sum + replica.store.sum(after, upTo).count, 0),
    ],
    [16, 0, 129],
  );
});

test("merging gives the same version in any order, and a new one only for a new value", (t) => {
  const union = mergeUndeleted((later, earlier) => Uint8Array.from(new Set([...later, ...earlier])).sort());
  const version = (wallMs, bytes, more) =>
    entryOf("k", wallMs, { value: Uint8Array.from(bytes), since: entryOf("k", wallMs).stamp, ...more });
  const merged = (one, other) => {
    t.deepEqual(combine(one, other, union), combine(other, one, union));
    return combine(one, other, union);
  };
  const [first, second] = [version(1, [1]), version(2, [1, 2], { since: entryOf("k").stamp })];
  t.is(merged(first, second), second);
  t.like(merged(first, version(2, [1, 2])), { value: second.value, since: first.stamp });
  const [both, others] = [merged(first, version(2, [2])), merged(version(1, [3]), version(2, [2]))];
  t.like(both, { value: Uint8Array.of(1, 2), stamp: { wallMs: 2, logical: 0 } });
  t.not(both.stamp.writer, others.stamp.writer);
  const rewritten = version(3, [5], { after: first.stamp });
  t.is(merged(first, rewritten), rewritten);
  const [known, knownLater] = [1, 2].map((wallMs) =>
    merged(version(3, [5], { after: { ...first.stamp, wallMs } }), version(4, [5])),
  );
  t.deepEqual([known.after.wallMs, known.stamp.writer === knownLater.stamp.writer], [1, false]);
  // Each merge gives a later version, which stays before the next possible write.
  let grown = both;
  for (let byte = 3; byte < 50; byte++) {
    const next = merged(grown, version(1, [byte]));
    t.true(isNewer(next.stamp, grown.stamp) && isNewer({ ...second.stamp, writer: "w#" }, next.stamp));
    grown = next;
  }
  t.is(
    combine(first, second, () => undefined),
    undefined,
  );
});

test("a context has the writers of all values, and of the others the latest up to 256", (t) => {
  const seen = Array.from({ length: 300 }, (_, number) => ({ writer: `w${number}`, number }));
  const numbers = (values) =>
    contextOf({ seen, values })
      .seen.map(({ number }) => number)
      .sort((a, b) => a - b);
  const kept = numbers([seen[0]]);
  t.deepEqual([kept.length, kept[0], kept[1]], [256, 0, 45]);
  t.is(numbers(seen).length, 300);
});

test("a founder's place is between its neighbours among the founders", (t) => {
  const founders = [40, 10, 30, 20, 50].map((id) => ({ id, node: `${id}` }));
  const { pointers, behind } = placeAmong(founders, founders[0], 3);
  const ids = (contacts) => contacts.map(({ id }) => id);
  t.deepEqual([pointers.predecessor.id, ids(pointers.successors), ids(behind)], [30, [50, 10, 20], [20, 10]]);
  t.deepEqual(ids(placeAmong(founders, founders[0], 9).pointers.successors), [50, 10, 20, 30]);
});

test("a founder starts only after it has twice heard all others in time, and they are ready", (t) => {
  const [up, ready, member] = [{}, { ready: true }, { member: true }];
  const starts = (...rounds) => {
    const founding = new RingFounding(100);
    return rounds.map(([remote, since, now]) => founding.heard(remote, since, now)).at(-1);
  };
  const first = [[up, ready], 0, 100];
  t.deepEqual([starts(first, [[ready, member], 100, 200]), starts([[ready, ready], 0, 0])], [true, false]);
  for (const second of [
    [[ready, up], 100, 100],
    [[ready, undefined], 100, 100],
    [[ready, ready], 150, 201],
    [[ready, ready], 0, 101],
  ])
    t.false(starts(first, second));
  for (const earlier of [
    [up, member],
    [up, undefined],
  ])
    t.false(starts([earlier, 0, 0], [[ready, ready], 0, 0]));
});

test("with Infinity, the memory of old tombstones may fill the free room, and at least 1/32 of a full replica", (t) => {
  for (const [values, fitting] of [
    [0, 8],
    [40, 3],
    [64, 2],
  ]) {
    const options = { bytesMax: 6_400, keepDeletedMs: Number.POSITIVE_INFINITY, repairIntervalMs: 100 };
    const keyOf = (i) => String.fromCharCode(i);
    const replica = kademliaReplicaOf([], options);
    replica.updateState({ forgottenMs: 0 });
    for (let i = 0; i < fitting; i++) replica.copy([tombstone(keyOf(i), 1 + i)]);
    for (let i = 0; i < values; i++) t.false(replica.copy([entryOf(keyOf(100 + i))]).full);
    // This one is not yet four rounds old.
    replica.copy([tombstone("€", 9_600)]);
    t.false(replica.limitTombstones());
    replica.clock.wallMs++;
    t.deepEqual([replica.limitTombstones(), replica.limitTombstones()], [true, false]);
  }
});
