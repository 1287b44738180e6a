// Whole nodes of a sharded store, whose replicas are behind by different amounts while keys migrate.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { sleep } from "@coterie/simulation/test/waiting";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { sizeOf } from "../../src/core/keyspace/versions.ts";
import { CompactedError } from "../../src/index.ts";
import { laggingStores } from "../support/lagging-stores.ts";

const names = [..."abcdef"];
const isIn = ({ from, to }, key) => key >= from && key < to;
const pieceBytes = 400;

const situations = new Situations(
  "a read finds its revision compacted",
  "a watch finds its revision compacted",
  "a node is asked for a revision that it lacks",
  "a page ends before the end of its range",
  "a migration has several pieces",
  "two nodes send the same piece",
  "a command between shards is lost",
);

/** Clients that use a store at the same time. `check` compares all that they were told with the acknowledged changes. */
class Clients {
  /** Each change with its revision, in the order of the acknowledgements. */
  changes = [];
  reads = [];
  watches = [];
  compacted = 0;
  #count = 0;

  constructor(run) {
    this.run = run;
  }

  #range() {
    const from = this.run.between(0, 5);
    return { from: names[from], to: names[this.run.between(from + 1, 8)] ?? "z" };
  }

  #revision() {
    return this.run.pick(this.changes.slice(-12))?.revision;
  }

  async write(store) {
    const { pick, isLikely } = this.run;
    const keys = [...new Set([pick(names), ...(isLikely(0.3) ? [pick(names)] : [])])];
    const drawValue = () => (isLikely(0.3) ? undefined : `${++this.#count}`.padEnd(pick([1, 100, 240])));
    const steps = keys.map((key) => ({ key, value: drawValue(), began: this.watches.length }));
    const before = store.revision;
    const { revision, results } = await store.txn({
      do: steps.map(({ key, value }) => (value ? { put: key, value } : { delete: key })),
    });
    const made = steps.filter(({ value }, i) => value || results[i] > 0);
    ok(made.length === 0 || revision > before, "a change is older than what its node has seen");
    this.changes.push(...made.map((change) => ({ ...change, revision })));
  }

  async read(store) {
    const { between, isLikely } = this.run;
    const [keys, limit, known] = [this.#range(), between(1, 6), this.changes.length];
    const revision = isLikely(0.6) ? this.#revision() : undefined;
    situations.reach("a node is asked for a revision that it lacks", revision > store.revision);
    try {
      const page = await store.range(keys, { limit, revision });
      equal(page.revision, revision ?? page.revision);
      this.reads.push({ keys, limit, page, known: revision ? 0 : known });
    } catch (error) {
      if (!(error instanceof CompactedError && (revision ?? 0) < this.compacted)) throw error;
      situations.reach("a read finds its revision compacted");
    }
  }

  watch(store) {
    const [keys, from] = [this.#range(), this.run.isLikely(0.7) ? this.#revision() : undefined];
    const watch = { keys, from, seen: [], changes: store.watch(keys, { from }) };
    this.watches.push(watch);
    (async () => {
      for await (const { revision, key, entry } of watch.changes)
        watch.seen.push([revision, key, entry?.value]);
    })().catch((error) => Object.assign(watch, { error }));
  }

  async migrate({ base }) {
    const keys = this.#range();
    const from = base.all.findIndex(({ owned }) => owned.has(keys));
    if (from >= 0) await base.migrate(from, keys, this.run.between(0, 2)).catch(() => {});
  }

  async compact(store) {
    const revision = this.#revision() ?? 1;
    const before = this.compacted;
    this.compacted = Math.max(before, revision);
    await store.compact(revision).catch((error) => ok(revision < this.compacted, error));
  }

  check() {
    const ordered = this.changes.toSorted((a, b) => a.revision - b.revision);
    for (const { keys, limit, page, known } of this.reads) {
      const all = names
        .filter((key) => isIn(keys, key))
        .map((name) => ordered.findLast(({ key, revision }) => key === name && revision <= page.revision))
        .filter((change) => change?.value);
      const shown = (entries) => entries.map(({ key, value, revision }) => [key, value, revision]);
      deepEqual([shown(page.entries), page.rest !== null], [shown(all.slice(0, limit)), all.length > limit]);
      situations.reach("a page ends before the end of its range", page.rest);
      for (const { key, revision } of this.changes.slice(0, known))
        ok(!isIn(keys, key) || revision <= page.revision, "a read lacks an acknowledged change");
    }
    for (const [i, { keys, from, seen, error, changes }] of this.watches.entries()) {
      // Without `from`, a watch may also return changes that had begun before it.
      const isSeen = ({ revision, key }) => seen.some((one) => one[0] === revision && one[1] === key);
      const isWanted = (change) => (from ? change.revision >= from : change.began > i || isSeen(change));
      const wanted = ordered
        .filter((change) => isIn(keys, change.key) && isWanted(change))
        .filter(({ revision }) => !error || revision <= changes.revision);
      deepEqual(
        seen,
        wanted.map(({ revision, key, value }) => [revision, key, value]),
      );
      if (error && !(error instanceof CompactedError && changes.revision < this.compacted)) throw error;
      situations.reach("a watch finds its revision compacted", error);
    }
  }
}

function checkPieces(logs) {
  const pieces = logs.flatMap(({ entries }) => entries).filter(({ command }) => command.type === "take");
  for (const { command, from } of pieces) {
    ok(command.entries.reduce((sum, entry) => sum + sizeOf(entry), 0) <= pieceBytes, "a piece is too large");
    for (const other of pieces.filter((one) => one.command.until === command.until)) {
      const isSame = other.command.keys.from === command.keys.from;
      situations.reach("a migration has several pieces", !isSame);
      situations.reach("two nodes send the same piece", isSame && other.from !== from);
    }
  }
}

test("reads and watches at any revision agree with the acknowledged changes, however keys migrate [slow]", async (t) => {
  await forEachSeed(24, async (run) => {
    const { clock, logs, hosts, stores, until } = laggingStores({
      nodes: 2,
      shards: 3,
      commandBytesMax: 2 * pieceBytes,
    });
    const [delays, compacts] = [run.pick([[1], [0, 1, 40], [0, 0, 5, 400]]), run.isLikely(0.4)];
    for (const log of logs) {
      log.delayMs = () => run.pick(delays);
      log.fails = ({ type }) => {
        const fails = ["give", "take", "forget"].includes(type) && run.isLikely(0.05);
        situations.reach("a command between shards is lost", fails);
        return fails;
      };
    }
    const clients = new Clients(run);
    const calls = ["write", "write", "write", "read", "read", "read", "migrate", "migrate", "watch"];
    const use = async (store) => {
      for (let i = 0; i < 20; i++) {
        await clients[run.pick(compacts ? [...calls, "compact"] : calls)](store);
        await sleep(hosts[0], run.pick([0, 0, 10]));
      }
    };
    await until(Promise.all([...stores, ...stores].map(use)));
    await clock.pass(10_000);
    clients.check();
    checkPieces(logs);
    const kept = names.filter((name) => stores[0].base.all.some(({ state }) => state.keyspace.get(name)));
    for (const store of stores) {
      equal(store.metrics().store_keys_held, kept.length, "a migration has left keys behind");
      ok(store.base.all.every(({ state }) => !state.migration));
      await store[Symbol.asyncDispose]();
    }
    await clock.pass(1_000);
    equal(clock.alarms.size, 0);
  });
  t.deepEqual(situations.missed, []);
});

/** One node with two shards. The second one owns the keys from `m` on. */
async function split(options) {
  const scene = laggingStores({ shards: 2, ...options });
  await scene.until(scene.store.base.migrate(0, { from: "m", to: null }, 1));
  await scene.clock.pass(1_100);
  return scene;
}

const putAll = (store, keys, value = "") => store.txn({ do: keys.map((put) => ({ put, value })) });

test("a key that was deleted in another shard stays deleted at the revisions after its return", async (t) => {
  const { store, until, clock } = await split();
  const move = async (from, to) => {
    await until(store.base.migrate(from, oneKey("a"), to));
    await clock.pass(10);
  };
  const first = await until(store.put("a", "first"));
  // The first shard is far ahead when it discards its copy.
  await until(
    store.base
      .migrate(0, oneKey("a"), 1)
      .then(() => store.base.all[0].propose({ type: "advance", revision: 9_000 })),
  );
  await clock.pass(10);
  const [, second] = store.base.all;
  await until(
    second.propose({ type: "transaction", if: [], do: [{ type: "delete", keys: oneKey("a") }], else: [] }),
  );
  await move(1, 0);
  const valueAt = async (revision) => (await until(store.get("a", { revision })))?.value;
  t.deepEqual([await valueAt(first), await valueAt(8_000)], ["first", undefined]);
  const again = await until(store.put("a", "again"));
  await move(0, 1);
  t.deepEqual(
    [await valueAt(first), await valueAt(8_000), await valueAt(again)],
    ["first", undefined, "again"],
  );
});

test("a transaction moves its keys to the first shard that can get them, or fails at once", async (t) => {
  for (const [limits, value] of [
    [{ givenKeysMax: 2 }, ""],
    [{ givenBytesMax: 20_000 }, "x".repeat(9_000)],
  ])
    for (const [low, high, owner] of [
      ["abc", "xy", 0],
      ["ab", "xyz", 1],
      ["abc", "xyz", undefined],
    ]) {
      const { store, until } = await split({ limits });
      for (const keys of [low, high]) await until(putAll(store, [...keys], value));
      const ending = await until(
        store.txn({ do: [{ delete: {} }] }).then(
          ({ results }) => results[0],
          ({ name }) => name,
        ),
      );
      t.is(ending, owner === undefined ? "StoreLimitError" : 5);
      t.is(
        store.base.all.findIndex(({ owned }) => owned.has(allKeys)),
        owner ?? -1,
      );
      t.is(await until(store.delete({})), owner === undefined ? 6 : 0, "delete() works in parts");
    }
  for (const [options, value, message, gives] of [
    [{ commandBytesMax: 1_000 }, "x".repeat(600), /too many to migrate.*512 KiB/, 0],
    [{ limits: { rangesMax: 1 } }, "", /limit of 1 ranges/, 1],
  ]) {
    const { store, until, logs } = laggingStores({ shards: 2, ...options });
    const owned = [
      { from: "", to: "m" },
      { from: "m", to: null },
    ];
    const give = { type: "take", keys: owned[1], from: 0, until: 64, entries: [] };
    store.base.all[0].state.owned = store.base.all[0].owned.remove(owned[1], 64);
    await until(
      Promise.all([
        store.base.all[1].propose(give),
        store.base.all[0].propose({ type: "advance", revision: 64 }),
      ]),
    );
    for (const key of ["a", "x"]) await until(store.put(key, value));
    await t.throwsAsync(until(putAll(store, ["a", "x"])), { message });
    t.is(logs[1].entries.filter(({ command }) => command.type === "give").length, gives);
  }
});

test("a transaction runs in the shard of a value that is too large to migrate", async (t) => {
  const { store, until } = await split({ commandBytesMax: 1_000 });
  await until(store.put("x", "x".repeat(600)));
  t.true((await until(putAll(store, ["a", "x"]))).succeeded);
});

test("a watch from another shard's revision reports an expiry, also if its reader or its node is late", async (t) => {
  for (const late of ["reader", "node"]) {
    const { stores, until, logs, clock } = await split({ nodes: 2 });
    const lease = await until(stores[0].lease({ ttlMs: 60_000 }));
    await until(stores[0].put("x", "", { lease }));
    const member = logs[0].members.get("n1");
    member.isHeld = late === "node";
    for (let i = 0; i < 5; i++) await until(stores[0].put("a", ""));
    const { revision } = stores[0];
    // Like a gateway, this follows the keys without a read of the first revision.
    const position = stores[1].base.follow(oneKey("x"), revision);
    if (late === "node") {
      t.deepEqual([position.next(), position.canSleep], [undefined, false]);
      member.isHeld = false;
      member.learn();
      await clock.pass(10);
      position.next();
    }
    await clock.pass(10);
    await until(lease[Symbol.asyncDispose]());
    await clock.pass(10);
    t.is(position.next()?.changes[0].key, "x", late);
  }
});

test("a node that is behind lists a key that was written after its range had left the listed shards", async (t) => {
  const { stores, store, until, logs, clock } = await split({ shards: 3, nodes: 2 });
  await until(store.base.migrate(1, { from: "t", to: null }, 2));
  await clock.pass(10);
  await until(store.put("m", ""));
  const behind = [1, 0].map((shard) => Object.assign(logs[shard].members.get("n1"), { isHeld: true }));
  await until(store.base.migrate(1, oneKey("n"), 0));
  await until(store.put("n", "new"));
  const page = stores[1].range({ from: "n" });
  for (const member of behind) {
    member.isHeld = false;
    member.learn();
    await clock.pass(10);
  }
  t.is((await until(page)).entries[0]?.value, "new");
});

test("calls on keys that never arrive end with their timeout, their signal or the store, and have no effect", async (t) => {
  const { store, until, logs, clock } = await split();
  logs[1].fails = () => true;
  await until(store.base.migrate(0, oneKey("a"), 1));
  const since = clock.now();
  const late = store
    .put("a", "", { timeoutMs: 130 })
    .catch((error) => [error.name, error.mayCommit, clock.now() - since]);
  t.deepEqual(await until(late), ["TimeoutError", false, 130]);
  const stop = new AbortController();
  const calls = [store.get("a", { signal: stop.signal }), store.range({})].map((call) =>
    call.catch(({ name }) => name),
  );
  await clock.pass(5);
  stop.abort();
  await store[Symbol.asyncDispose]();
  t.deepEqual(await Promise.all(calls), ["AbortError", "StoppedError"]);
});

test("a lease that any shard has lost is lost, and a failed grant leaves no lease", async (t) => {
  const { store, until, logs, clock } = await split();
  const lease = await until(store.lease({ ttlMs: 3_000 }));
  await until(store.base.all[1].propose({ type: "revoke", lease: lease.id }));
  await clock.pass(1_000);
  t.true(lease.lost.aborted);
  await clock.pass(5_000);
  logs[1].fails = ({ type }) => type === "grant";
  await t.throwsAsync(until(store.lease({ ttlMs: 60_000 })), { name: "TimeoutError" });
  await clock.pass(0);
  t.is(store.metrics().store_leases, 0);
  for (const refusing of logs) {
    for (const log of logs) {
      log.fails = () => false;
      log.before = ({ type }) => type === "grant" && log === refusing && { refused: "leases", limit: 1 };
    }
    await t.throwsAsync(until(store.lease({ ttlMs: 60_000 })), { name: "StoreLimitError" });
    await clock.pass(0);
    t.like(store.metrics(), { store_leases: 0, store_leases_1: 0 });
  }
});

test("a compaction succeeds if any shard has that history, and a future revision changes no shard", async (t) => {
  const { store, until } = await split();
  const revisions = [];
  for (const key of "aaxx") revisions.push(await until(store.put(key, "")));
  const compacted = () => store.base.all.map(({ state }) => state.keyspace.compacted);
  await t.throwsAsync(until(store.compact(revisions[3] + 1)), { name: "FutureRevisionError" });
  t.deepEqual([store.revision, compacted()], [revisions[3], [1, 1]]);
  await until(store.base.all[0].propose({ type: "compact", revision: revisions[1] }));
  await until(store.compact(revisions[0]));
  t.deepEqual(compacted(), [revisions[1], revisions[0]]);
  await until(store.compact(revisions[3]));
  t.deepEqual(compacted(), [revisions[3], revisions[3]]);
  await t.throwsAsync(until(store.compact(revisions[2])), { name: "CompactedError" });
});

test("a read or a watch from before a migration that no shard remembers fails instead of waiting", async (t) => {
  const { store, until, clock } = await split();
  const revision = await until(store.put("a", ""));
  for (const key of "ab") {
    await until(store.base.migrate(0, oneKey(key), 1));
    await clock.pass(10);
    await until(
      store.put("c", "").then((last) => store.base.all[0].propose({ type: "compact", revision: last })),
    );
  }
  await t.throwsAsync(until(store.get("a", { revision })), { name: "CompactedError" });
  await t.throwsAsync(until(store.watch("a", { from: revision }).next()), { name: "CompactedError" });
});

test("the revision of a quiet watch follows the store once its shard is far behind", async (t) => {
  const { store, until, clock } = await split();
  const watch = store.watch("a");
  void watch.next();
  const revisions = [];
  for (const revision of [90_000, 200_000]) {
    await until(store.base.all[1].propose({ type: "advance", revision }));
    await clock.pass(10);
    revisions.push(watch.revision);
  }
  t.deepEqual(revisions, [64, 200_000]);
});

test("a watch waits for a replica that has not seen the migrations of its keys yet", async (t) => {
  const { stores, logs, until, clock } = laggingStores({ nodes: 2, shards: 3 });
  const [[writer, reader], behind] = [stores, logs[1].members.get("n1")];
  behind.isHeld = true;
  const from = await until(writer.put("a", "0"));
  for (const shard of [0, 1]) {
    await until(writer.base.migrate(shard, oneKey("a"), shard + 1));
    await until(writer.put("a", `${shard + 1}`));
  }
  const watch = reader.watch("a", { from });
  const changes = Promise.all([1, 2, 3].map(async () => (await watch.next()).value.entry.value));
  await clock.pass(100);
  behind.isHeld = false;
  behind.learn();
  t.deepEqual(await until(changes), ["0", "1", "2"]);
});

test("a watch returns a later change even if that gets a lower revision than the watch's node has seen", async (t) => {
  const { stores, logs, until } = await split({ nodes: 2 });
  logs[1].members.get("n1").isHeld = true;
  await until(stores[0].base.all[1].propose({ type: "advance", revision: 9_000 }));
  const watch = stores[0].watch({});
  const revision = await until(stores[1].put("a", ""));
  t.deepEqual([revision < 9_000, (await until(watch.next())).value.revision], [true, revision]);
});

test("a change that is compacted while a watch waits for another shard is not returned without its previous entry", async (t) => {
  const { store, logs, until, clock } = await split();
  await until(store.put("a", "old"));
  const revision = await until(store.put("a", "new"));
  const watch = store.watch({}, { from: revision });
  const member = logs[1].members.get("n0");
  member.isHeld = true;
  const ending = watch.next().catch(({ name }) => name);
  await until(store.base.all[0].propose({ type: "compact", revision }));
  member.isHeld = false;
  member.learn();
  await clock.pass(0);
  t.is(await ending, "CompactedError");
});

test("a node that starts during a migration completes it without another command", async (t) => {
  const stored = [{ type: "give", keys: oneKey("a"), to: 1, pieceBytes }];
  const { store, until } = laggingStores({ shards: 2, stored });
  t.is(await until(store.get("a")), null);
});

test("a node that is behind compacts up to a revision that another node has made", async (t) => {
  const { stores, logs, until, clock } = await split({ nodes: 2 });
  const behind = logs[1].members.get("n1");
  behind.isHeld = true;
  const compacted = stores[1].compact(await until(stores[0].put("x", "")));
  await clock.pass(10);
  behind.isHeld = false;
  behind.learn();
  await t.notThrowsAsync(until(compacted));
});

test("a watch sleeps through changes of other keys and their compaction, and follows its key to another shard", async (t) => {
  const { store, until, clock } = await split();
  const position = store.base.follow(oneKey("a"));
  store.base.follow = () => position;
  const watch = store.watch("a");
  const change = watch.next();
  await clock.pass(100);
  const next = position.next.bind(position);
  let [reads, revision] = [0, 0];
  position.next = () => ++reads && next();
  for (const key of ["a2", "z", "a3"]) revision = await until(store.put(key, ""));
  await until(store.compact(revision));
  t.deepEqual([reads, watch.revision], [0, revision]);
  await until(store.base.migrate(0, oneKey("a"), 1));
  await until(store.put("a", "moved"));
  t.is((await until(change)).value.entry.value, "moved");
});

test("a page's revision is one moment for the keys of all shards", async (t) => {
  for (const keys of [{ prefix: "a" }, "a", { from: "a", to: "a" }]) {
    const { store, until, logs } = await split();
    for (const key of ["x", "y"]) await until(store.put(key, "before"));
    const behind = await until(store.range(keys));
    const at = ({ revision }) => until(store.range({ from: "x" }, { revision }));
    t.is((await at(behind)).entries.length, 2);

    for (const value of "123") await until(store.put("a", value));
    const ahead = await until(store.range(keys));
    // Another node, which has not seen the page's revision, writes to the other shard.
    const put = { type: "put", key: "z", value: "after", lease: 0 };
    await until(store.base.all[1].propose({ type: "transaction", if: [], do: [put], else: [] }));
    t.is((await at(ahead)).entries.length, 2);
    t.is((await until(store.watch({ from: "x" }, { from: ahead.revision + 1 }).next())).value.key, "z");

    const entries = logs[0].entries.length;
    await until(store.range({ prefix: "$objects/due/" }));
    await until(store.range(keys, { consistency: "stale" }));
    await until(store.get("a"));
    t.is(logs[0].entries.length, entries, "other reads advance no shard");
  }
});
