import { placeReplicas } from "@coterie/hashing";
import test from "ava";
import { compact } from "../../src/core/encoding/codec.ts";
import { headOf } from "../../src/core/encoding/snapshot.ts";
import { allKeys, contains, oneKey, overlaps } from "../../src/core/key-range.ts";
import { MemoryVersionStore } from "../../src/core/keyspace/version-store.ts";
import { Machine } from "../../src/core/machine.ts";
import { extentOf, moveOffHotShard, nextMove } from "../../src/core/shards/balance.ts";
import { OwnedRanges } from "../../src/core/shards/owned-ranges.ts";
import { State, stateLimits } from "../../src/core/state.ts";

const put = (keys, value = "", lease = 0) => ({
  type: "transaction",
  if: [],
  do: keys.map((key) => ({ type: "put", key, value, lease })),
  else: [],
});
const run = (machine, command, time = 0, index = 1) => machine.apply(command, { index, time });
const names = (count) => Array.from({ length: count }, (_, i) => `${i}`.padStart(4, "0"));
const letters = ["", "b", "c", "d"];
const ranges = letters.flatMap((from, i) => [...letters.slice(i + 1), null].map((to) => ({ from, to })));

async function* streamOf(chunks) {
  yield* chunks;
}

test("two ranges overlap exactly if they have a key in common", (t) => {
  for (const a of ranges)
    for (const b of ranges)
      t.is(
        overlaps(a, b),
        letters.some((key) => contains(a, key) && contains(b, key)),
      );
});

test("a range that leaves and returns is readable at the revisions of its owner, and merges after compaction", (t) => {
  const all = new OwnedRanges([{ ...allKeys, since: 0, until: null }]);
  for (const first of ranges) {
    const without = all.remove(first, 10);
    const back = without.add(first, 20);
    for (const key of letters) {
      const hasLeft = contains(first, key);
      const owned = [10, 11, 19, 20].map((revision) => back.has(oneKey(key), revision));
      t.deepEqual(owned, [true, !hasLeft, !hasLeft, true]);
    }
    t.deepEqual([back.compact(10).past.length, back.compact(11).past.length], [1, 0]);
    t.deepEqual(back.compact(19).now, back.now);
    t.deepEqual(back.compact(20).now, all.now);
    for (const second of ranges) {
      const { now, past } = back.remove(second, 30);
      t.true([...now, ...past].every(({ from, to }) => to === null || from < to));
      for (const key of letters)
        t.is(now.filter((held) => contains(held, key)).length, contains(second, key) ? 0 : 1);
    }
  }
});

test("no node gets much more than its share of replicas, and zones come first", (t) => {
  const groups = names(24);
  const loads = (placed, nodes) => nodes.map(({ id }) => placed.filter((ids) => ids.includes(id)).length);
  const even = names(6).map((id) => ({ id }));
  t.deepEqual(loads(placeReplicas(groups, even, 1), even), [4, 4, 4, 4, 4, 4]);
  const oneZone = even.map(({ id }) => ({ id, zone: "a" }));
  const placed = placeReplicas(groups, oneZone, 3);
  t.true(placed.every((ids) => new Set(ids).size === 3));
  t.true(Math.max(...loads(placed, even)) <= 14);
  const uneven = [...oneZone, { id: "alone", zone: "b" }];
  t.true(placeReplicas(groups, uneven, 2).every((ids) => ids.length === 2 && ids.includes("alone")));
});

test("a lease id that is in use is refused or skipped, and a refused grant changes nothing", (t) => {
  const machine = new Machine({ ...stateLimits, leasesMax: 3 });
  const grant = (more) => run(machine, { type: "grant", ttlMs: 100, ...more }, 0, 7);
  t.deepEqual([grant({ lease: 7 }).lease, grant({ lease: 8 }).lease], [7, 8]);
  t.deepEqual(grant({ lease: 7, ttlMs: 9_000 }), { refused: "exists", lease: 7 });
  t.is(grant().lease, 9);
  t.deepEqual(grant(), { refused: "leases", limit: 3 });
  run(machine, { type: "revoke", lease: 8 });
  t.is(grant().lease, 8);
  run(machine, { type: "tick" }, 100);
  t.is(machine.state.leases.size, 0);
});

test("more leases than fit into a record are restored, and both members end them in the same steps", async (t) => {
  const [first, second] = [new Machine(), new Machine()];
  for (let lease = 1; lease <= 5_001; lease++) run(first, { type: "grant", ttlMs: 100 + (lease % 3), lease });
  for (const lease of [1, 2, 3, 2_500, 5_000, 5_001]) run(first, put([`${lease}`], "", lease));
  await second.restore(streamOf(first.snapshot()));
  for (const left of [4_001, 3_001, 2_001, 1_001, 1, 0]) {
    t.deepEqual(run(second, { type: "tick" }, 200), run(first, { type: "tick" }, 200));
    t.deepEqual([first.state.leases.size, second.state.leases.size], [left, left]);
    t.is(second.digest(), first.digest());
  }
  t.is(second.state.keyspace.size, 0);
});

test("after thousands of revisions, the history has exactly the latest ones", (t) => {
  const machine = new Machine({ ...stateLimits, history: { revisionsMax: 3, bytesMax: 2 ** 20 } });
  const { keyspace } = machine.state;
  const keys = names(2_100);
  const wrong = keys.filter((key, i) => {
    run(machine, put([key]));
    const latest = keys.slice(Math.max(0, i - 2), i + 1);
    const oldest = keyspace.changesAfter(keyspace.compacted).changes[0].key;
    return oldest !== latest[0] || keyspace.lastChanged(9).reverse().join() !== latest.join();
  });
  t.deepEqual(wrong, []);
  t.deepEqual(keyspace.lastChanged(2), ["2099", "2098"]);
});

test("a snapshot of a later format, or without a head, is refused and leaves the state as it was", async (t) => {
  const machine = new Machine();
  run(machine, put(["a"]));
  const framed = (record) => {
    const bytes = compact().encode(record);
    return [Uint8Array.of(bytes.length, 0, 0, 0), bytes];
  };
  const later = framed({ format: 5, time: 0, compacted: 1, digest: 0 });
  await t.throwsAsync(machine.restore(streamOf(later)), { message: /format 5/ });
  await t.throwsAsync(machine.restore(streamOf(framed({ leases: [] }))), { message: /no head/ });
  await t.throwsAsync(machine.restore(streamOf([])), { message: /empty/ });
  t.is(run(machine, put(["a"])).answers[0].previous.version, 1);
});

test("commands of shards need version 1, and others do not", (t) => {
  const machine = new Machine(stateLimits, 0);
  const types = (...all) => all.map((type) => ({ type }));
  const sharded = [
    { ...put([]), after: 0 },
    { type: "grant", lease: 1 },
    ...types("advance", "give", "take", "forget"),
  ];
  const plain = [put([]), ...types("grant", "renew", "revoke", "tick", "compact", "keep")];
  t.true(sharded.every((command) => machine.versionOf(command) === 1));
  t.true(plain.every((command) => machine.versionOf(command) === 0));
  t.deepEqual([machine.version, new Machine().version], [7, 6]);
});

test("the size of a range is counted until it exceeds a limit of migrations", (t) => {
  const extent = (limits) => {
    const machine = new Machine({ ...stateLimits, ...limits }, 0);
    run(machine, put(names(10), "x".repeat(46)));
    const { count, bytes } = extentOf(machine.state, allKeys, allKeys, 1_000);
    const { refused } = run(machine, { type: "give", keys: allKeys, to: 1, pieceBytes: 1_000 });
    return [count, bytes, refused];
  };
  t.deepEqual(extent({ givenKeysMax: 10, givenBytesMax: 2_000 }), [10, 2_000, undefined]);
  t.deepEqual(extent({ givenKeysMax: 9 }), [10, 2_000, "size"]);
  t.deepEqual(extent({ givenBytesMax: 1_999 }), [10, 2_000, "size"]);
  t.deepEqual(extent({ givenKeysMax: 4 }), [5, 1_000, "size"]);
  t.deepEqual(extent({ givenBytesMax: 400 }), [3, 600, "size"]);
});

test("a shard gives nothing away if it has no history, or only keys that are too large", (t) => {
  const machine = new Machine({ ...stateLimits, givenBytesMax: 800 }, 0);
  const all = [machine.state, new Machine(stateLimits, 1).state];
  t.is(moveOffHotShard([9_000, 0], machine.state, 1_000), undefined);
  run(machine, put(["a", "b"], "x".repeat(1_000)));
  t.is(nextMove(all, machine.state, 1_000), undefined);
  run(machine, put(["c"]));
  t.deepEqual(nextMove(all, machine.state, 1_000), { keys: { from: "b\0", to: null }, to: 1 });
});

test("a snapshot has the earliest format that holds the state", (t) => {
  const machine = new Machine();
  const formats = [put(["a"]), { type: "advance", revision: 9 }, { type: "keep", kept: "" }].map(
    (command) => {
      run(machine, command);
      return headOf(machine.state).format;
    },
  );
  t.deepEqual(formats, [1, 2, 3]);
});

test("compaction discards deleted keys, and may end at a revision that another shard made", (t) => {
  const versions = new MemoryVersionStore();
  const machine = new State(stateLimits, 0, { versions });
  const remove = (key) => ({ ...put([]), do: [{ type: "delete", keys: oneKey(key) }] });
  for (const command of [
    put(["a", "b", "c"]),
    remove("a"),
    remove("b"),
    { type: "advance", revision: 50 },
    put(["b"]),
  ])
    run(machine, command);
  run(machine, { type: "compact", revision: 40 });
  t.deepEqual(
    [...versions.in(allKeys, 0)].map(({ key }) => key),
    ["b", "c"],
  );
  t.is(versions.get("a"), undefined);
  t.deepEqual(machine.read({ ...put([]), revision: 39 }), {
    refused: "compacted",
    revision: 39,
    compacted: 40,
  });
});

test("a key whose lease has ended while the key migrated is deleted on arrival, and others keep their lease", (t) => {
  const machine = new Machine(stateLimits, 1);
  run(machine, { type: "grant", ttlMs: 100, lease: 7 });
  const entries = [0, 7, 8].map((lease) => ({
    key: `${lease}`,
    value: "",
    created: 2,
    revision: 2,
    version: 1,
    lease,
  }));
  run(machine, { type: "take", keys: allKeys, from: 0, until: 64, entries });
  const keys = () => [...machine.state.keyspace.in(allKeys)].map(({ key }) => key);
  t.deepEqual(keys(), ["0", "7"]);
  run(machine, { type: "tick" }, 100);
  t.deepEqual(keys(), ["0"]);
});
