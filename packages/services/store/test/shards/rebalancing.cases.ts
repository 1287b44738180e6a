import { seededRandom } from "@coterie/host";
import test from "ava";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { Keyspace } from "../../src/core/keyspace/keyspace.ts";
import { MemoryVersionStore } from "../../src/core/keyspace/version-store.ts";
import { sizeOf } from "../../src/core/keyspace/versions.ts";
import { Machine } from "../../src/core/machine.ts";
import { extentOf, moveOffHotShard, nextMove } from "../../src/core/shards/balance.ts";
import { partsOf } from "../../src/core/shards/owned-ranges.ts";
import { historyOf, sendable } from "../../src/core/shards/shard-summary.ts";
import { stateLimits } from "../../src/core/state.ts";

const limits = { ...stateLimits, givenKeysMax: 80, givenBytesMax: 40_000, rangesMax: 1_000, hotWrites: 10 };
const pieceBytes = 5_000;

/** Three shards, between which each migration is completed at once. */
class Shards {
  machines = [0, 1, 2].map((shard) => new Machine(limits, shard));
  index = 0;

  get states() {
    return this.machines.map(({ state }) => state);
  }

  get sizes() {
    return this.states.map(({ bytes }) => bytes);
  }

  /** The number of ranges, without those that will be merged once their history is compacted. */
  get ranges() {
    const owned = this.states.map((state) => state.owned);
    const { parts } = partsOf(owned, allKeys);
    return parts.filter(({ shard }, i) => shard !== parts[i - 1]?.shard).length;
  }

  apply(shard, command) {
    return this.machines[shard].apply(command, { index: ++this.index, time: 0 });
  }

  put(key, value) {
    const [{ shard }] = partsOf(
      this.states.map(({ owned }) => owned),
      oneKey(key),
    ).parts;
    return this.apply(shard, {
      type: "transaction",
      if: [],
      do: [{ type: "put", key, value, lease: 0 }],
      else: [],
    });
  }

  /** Returns why the shard has refused to give the keys, if it has. */
  move(from, { keys, to }) {
    const { refused } = this.apply(from, { type: "give", keys, to, pieceBytes });
    if (refused) return refused;
    const { migration, keyspace } = this.states[from];
    const { until } = migration;
    const { entries } = keyspace.page(keys, 1_000);
    this.apply(to, { type: "take", keys, from, until, entries });
    this.apply(from, { type: "forget", until });
  }

  /** Rebalances until no shard has anything to move. Returns the number of migrations. */
  balance(moveOf) {
    for (let moves = 0; ;) {
      const before = moves;
      for (const [shard, state] of this.states.entries()) {
        const move = moveOf(state);
        if (move === undefined) continue;
        if (move.to === shard) throw new Error("A shard moves keys to itself.");
        const refused = this.move(shard, move);
        if (refused) throw new Error(`The migration was refused: ${refused}`);
        moves++;
      }
      if (moves === before) return moves;
      if (moves > 1_000) throw new Error("Rebalancing does not end.");
    }
  }
}

test("rebalancing ends with shards of similar sizes and few ranges, whatever the keys", (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const random = seededRandom(seed);
    const shards = new Shards();
    const names = Array.from({ length: 400 }, () => `${random.between(1_000, 9_999)}`);
    for (const name of names) shards.put(name, "x".repeat(random.between(0, seed % 3 ? 100 : 1_500)));
    // Some keys have already migrated for transactions.
    for (let i = 0; i < 3 * (seed % 4); i++) {
      const key = names[random.between(0, 399)];
      const from = shards.states.findIndex(({ owned }) => owned.find(key));
      const to = random.between(0, 2);
      if (to !== from) shards.move(from, { keys: oneKey(key), to });
    }
    const [keys, ranges] = [new Set(names).size, shards.ranges];
    const moves = shards.balance((state) => nextMove(shards.states, state, pieceBytes));
    t.true(moves > 5, `seed ${seed}: ${moves} moves`);
    const mean = shards.sizes.reduce((sum, size) => sum + size, 0) / 3;
    t.true(Math.max(...shards.sizes) <= mean + limits.givenBytesMax / 4, `seed ${seed}: ${shards.sizes}`);
    t.true(shards.ranges <= ranges + 4, `seed ${seed}: ${ranges} ranges became ${shards.ranges}`);
    t.is(
      shards.states.reduce((sum, { keyspace }) => sum + keyspace.size, 0),
      keys,
    );
  }
});

test("small ranges return to the owners of their neighbours once their history is compacted", (t) => {
  const shards = new Shards();
  const names = Array.from({ length: 100 }, (_, i) => `${1_000 + i}`);
  for (const name of names) shards.put(name, "");
  for (let i = 1; i < 80; i += 4) shards.move(0, { keys: oneKey(names[i]), to: 1 });
  t.is(shards.ranges, 41);
  const { states } = shards;
  t.is(nextMove(states, states[1], pieceBytes), undefined, "their earlier values can still be read there");
  let moves = 0;
  for (let i = 0; i < 5; i++) {
    const revision = Math.max(...shards.states.map((state) => state.revision));
    for (const shard of [0, 1, 2]) {
      shards.apply(shard, { type: "advance", revision });
      shards.apply(shard, { type: "compact", revision });
    }
    moves += shards.balance((state) => nextMove(shards.states, state, pieceBytes));
  }
  t.true(moves > 5, `${moves} moves`);
  // A shard may have ten ranges.
  t.true(
    shards.ranges <= 20,
    `${shards.ranges} ranges: ${shards.states.map(({ owned }) => owned.now.length)}`,
  );
  t.is(shards.states[0].keyspace.size + shards.states[1].keyspace.size, 100);
});

test("a hot shard gives half of its frequently written keys to the shard with the fewest writes", (t) => {
  const shards = new Shards();
  for (let i = 0; i < 200; i++) shards.put(`${1_000 + i}`, "");
  // Thirty-two keys are written all the time.
  const hot = Array.from({ length: 32 }, (_, i) => `${1_000 + 5 * i}`);
  for (let i = 0; i < 1_000; i++) shards.put(hot[i % 32], `${i}`);
  t.is(shards.states[0].written, 1_200);
  const writes = () =>
    shards.states.map(({ owned }) => (100 * hot.filter((key) => owned.find(key)).length) / 32);
  for (let i = 0; i < 20; i++) {
    const [first] = shards.states;
    const move = moveOffHotShard(writes(), first, pieceBytes);
    if (move === undefined) break;
    t.is(move.to, writes().indexOf(Math.min(...writes())));
    t.is(shards.move(0, move), undefined);
    for (let j = 0; j < 100; j++) shards.put(hot[j % 32], `${j}`);
  }
  t.true(writes()[0] < 70 && writes()[0] >= 30, `${writes()}`);
});

test("an extent counts the keys of a range, up to the limits of a migration", (t) => {
  const shards = new Shards();
  for (let i = 0; i < 200; i++) shards.put(`${1_000 + i}`, "");
  const [state] = shards.states;
  const extent = (from, to) => extentOf(state, { from, to }, allKeys, pieceBytes);
  t.like(extent("1005", "1010"), { count: 5, bytes: 5 * sizeOf({ key: "1000", value: "" }) });
  t.is(extent("", null).count, limits.givenKeysMax + 1);
  t.deepEqual(extent("1005", "1010").around, { from: "1005", to: "1010" });
  t.true(extentOf(state, oneKey("1005"), allKeys, pieceBytes).around.to > "1005\0");
});

test("a shard with too many ranges gives no more keys away, and still accepts some", (t) => {
  const machine = new Machine({ ...limits, rangesMax: 2 }, 0);
  let index = 0;
  const run = (command) => machine.apply(command, { index: ++index, time: 0 });
  const give = (key) => run({ type: "give", keys: oneKey(key), to: 1, pieceBytes });
  t.is(give("b").refused, undefined);
  t.is(give("b").refused, "giving");
  const { until } = machine.state.migration;
  run({ type: "forget", until });
  t.deepEqual(give("d"), { refused: "ranges", limit: 2 });
  run({ type: "take", keys: oneKey("b"), from: 1, until: until + 1, entries: [] });
  t.true(machine.state.owned.has(allKeys));
});

test("commands between shards need members that support shards", (t) => {
  const machine = new Machine(limits, 0);
  const version = (command) => machine.versionOf(command);
  const transaction = { type: "transaction", if: [], do: [], else: [] };
  t.is(version(transaction), 0);
  t.is(version({ ...transaction, after: 5 }), 1);
  t.is(version({ type: "grant", ttlMs: 5 }), 0);
  t.is(version({ type: "grant", ttlMs: 5, lease: 7 }), 1);
  for (const type of ["advance", "give", "take", "forget"]) t.is(version({ type }), 1);
  for (const type of ["renew", "revoke", "tick", "compact", "keep"]) t.is(version({ type }), 0);
  t.deepEqual([machine.version, new Machine().version], [7, 6]);
});

test("a history has the changes to some keys, in parts, each with the version directly before it", (t) => {
  const machine = new Machine();
  let index = 0;
  const put = (...names) =>
    machine.apply(
      {
        type: "transaction",
        if: [],
        do: names.map((key) => ({ type: "put", key, value: `${index}`, lease: 0 })),
        else: [],
      },
      { index: ++index, time: 0 },
    );
  for (let i = 0; i < 4; i++) put("a", "b");
  put("c");
  const { keyspace } = machine.state;
  const read = (key, after, limit) => {
    const { done, ...rest } = sendable(historyOf(keyspace, oneKey(key), after, limit));
    return { ...rest, revisions: done.map(({ revision }) => revision), done };
  };
  const { done, ...part } = read("a", 2, 2);
  t.deepEqual(part, { revisions: [3, 4], upTo: 4 });
  t.deepEqual(
    done.map(({ changes: [change, ...others] }) => [
      change.previous.revision,
      change.previous.previous,
      others,
    ]),
    [
      [2, null, []],
      [3, null, []],
    ],
  );
  t.like(read("a", 4, 9), { revisions: [5], upTo: 6 });
  t.like(read("none", 1, 9), { revisions: [], upTo: 6 });
  keyspace.compact(4);
  t.like(read("a", 3, 9), { revisions: [], upTo: 3, compacted: 4 });
  t.like(read("a", 4, 9), { revisions: [5] });
});

test("the digest depends on each key, value and revision", (t) => {
  const digest = (revision, key, value) => {
    const keyspace = new Keyspace(limits.history, new MemoryVersionStore());
    keyspace.begin(revision, 0);
    keyspace.put(key, value, 0);
    return keyspace.digest;
  };
  const digests = [digest(5, "a", "b"), digest(6, "a", "b"), digest(5, "b", "b"), digest(5, "a", "c")];
  t.is(new Set([...digests, digest(5, "a", "b")]).size, 4);
});

test("a key that occurs twice in a snapshot counts once", (t) => {
  const keyspace = new Keyspace(limits.history, new MemoryVersionStore());
  keyspace.begin(9, 0);
  const version = (revision, value) => ({ key: "a", value, created: 1, revision, version: 1, lease: 0 });
  for (const one of [version(3, "old value"), version(5, "new")]) keyspace.add(one);
  t.deepEqual([keyspace.size, keyspace.bytes], [1, sizeOf(version(5, "new"))]);
  t.is(keyspace.get("a").value, "new");
});
