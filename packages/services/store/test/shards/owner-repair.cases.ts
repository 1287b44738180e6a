import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { allKeys } from "../../src/core/key-range.ts";
import { nextRepair } from "../../src/core/shards/owner-repair.ts";
import { pieceOf } from "../../src/core/shards/pieces.ts";
import { State, stateLimits } from "../../src/core/state.ts";

const keys = [..."abcdef"];
const at = { index: 1, term: 1, time: 0 };
const newShards = () => [0, 1, 2].map((shard) => new State(stateLimits, shard));
const ownersOf = (states, key) => states.filter(({ owned }) => owned.find(key));
const put = (key, value) => ({
  type: "transaction",
  if: [],
  do: [{ type: "put", key, value, lease: 0 }],
  else: [],
});

/** Moves keys one at a time, and then writes the first of them. Does nothing unless one other shard owns them all. */
function move(states, apply, [first, count, to], value) {
  const range = { from: keys[first], to: keys[first + count] ?? null };
  const source = states.find(({ owned }) => owned.has(range));
  if (!source || source.shard === to) return;
  apply(source.shard, { type: "give", keys: range, to, pieceBytes: 1_000 });
  const { until } = source.migration;
  for (let from = range.from; from !== null;) {
    const { entries, end } = pieceOf(source.keyspace.in({ from, to: range.to }), 1);
    apply(to, { type: "take", keys: { from, to: end ?? range.to }, from: source.shard, until, entries });
    from = end;
  }
  apply(source.shard, { type: "forget", until });
  apply(to, put(range.from, value));
}

function repair(states) {
  const repairs = [];
  for (let next = nextRepair(states, 1); next && repairs.length < 500; next = nextRepair(states, 1)) {
    repairs.push(next);
    states[next.shard].apply(next.command, at);
  }
  return repairs;
}

test("wherever the logs of the shards end, the repair gives each key one owner, and keys move again", async (t) => {
  const moves = fc.array(fc.tuple(fc.nat(5), fc.integer({ min: 1, max: 3 }), fc.nat(2)), { minLength: 4 });
  const ownerCounts = new Set();
  const check = (planned, lostCounts) => {
    const [live, states, logs] = [newShards(), newShards(), [[], [], []]];
    for (const key of keys) for (const all of [live, states]) all[0].apply(put(key, "0"), at);
    const record = (shard, command) => logs[shard].push(command) && live[shard].apply(command, at);
    for (const [i, one] of planned.entries()) move(live, record, one, String(i + 1));
    for (const [shard, log] of logs.entries())
      for (const command of log.slice(0, Math.max(0, log.length - lostCounts[shard])))
        states[shard].apply(command, at);
    const valuesOf = (key) => ownersOf(states, key).map(({ keyspace }) => Number(keyspace.get(key).value));
    const before = keys.map(valuesOf);
    for (const { length } of before) ownerCounts.add(length);

    t.false(repair(states).some(({ lost }) => lost));
    t.is(nextRepair(states, 1), undefined);
    for (const [i, key] of keys.entries())
      if (before[i].length > 0) t.deepEqual(valuesOf(key), [Math.max(...before[i])]);
    for (const one of planned) move(states, (shard, command) => states[shard].apply(command, at), one, "99");
    const stored = states.flatMap(({ keyspace }) => [...keyspace.in(allKeys)].map(({ key }) => key));
    t.deepEqual(stored.sort(), keys);
    for (const key of ["", ...keys, "z"]) t.is(ownersOf(states, key).length, 1);
  };
  await fc.assert(fc.property(moves, fc.tuple(fc.nat(9), fc.nat(9), fc.nat(9)), check), {
    numRuns: depth(300),
  });
  t.true([0, 1, 2].every((count) => ownerCounts.has(count)));
});

test("the repair names the keys that no shard can read any more", (t) => {
  const states = newShards();
  for (const key of keys) states[0].apply(put(key, "0"), at);
  move(states, (shard, command) => shard === 0 && states[0].apply(command, at), [1, 2, 1], "1");
  states[0].apply({ type: "compact", revision: states[0].revision }, at);
  t.deepEqual(
    repair(states).flatMap(({ lost }) => lost ?? []),
    [{ from: "b", to: "d" }],
  );
  t.is(ownersOf(states, "c").length, 1);
});
