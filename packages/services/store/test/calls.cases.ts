// The calls of one node: their limits, leases, the API for servers, and the id of the history.
import { inspect } from "node:util";
import { seededRandom, TimeoutError } from "@coterie/host";
import { sleep } from "@coterie/simulation/test/waiting";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { allKeys, oneKey } from "../src/core/key-range.ts";
import { Entry } from "../src/entry.ts";
import { apiOf, leaseFields } from "../src/face.ts";
import { historyId } from "../src/history-id.ts";
import { createStore, LeaseLostError } from "../src/index.ts";
import { LeaseKeeper } from "../src/node/lease.ts";
import { laggingStores } from "./support/lagging-stores.ts";

const puts = (count) => Array.from({ length: count }, (_, i) => ({ put: `${i}`, value: "" }));

test("each argument is accepted at its limit, and refused beyond it without a command", async (t) => {
  const { store, until, logs } = laggingStores();
  const exists = ["a", "version", ">", 0];
  for (const [call, valid, invalid] of [
    [
      (key) => store.put(key, ""),
      ["x".repeat(65_536), Uint8Array.of(0)],
      ["ä".repeat(32_769), new Uint8Array(), null],
    ],
    [(key) => store.get(key), ["a"], [{ prefix: "a" }, {}]],
    [
      (keys) => store.delete(keys),
      [{ from: undefined, to: "" }],
      [{ prefix: undefined }, { prefx: "a" }, { to: null }, null, undefined, ""],
    ],
    [(lease) => store.put("a", "", { lease }), [undefined], [null, { id: 0 }, { id: 1.5 }, 7]],
    [(limit) => store.range({}, { limit }), [1, 1_000], [0, 1_001, 1.5]],
    [(limit) => store.txn({ do: [{ range: {}, limit }] }), [1_000], [1_001]],
    [(revision) => store.get("a", { revision }), [1], [0, -1, "1"]],
    [(revision) => store.compact(revision), [1], [undefined, 0]],
    [(from) => store.watch("a", { from }), [2], [0, 1.5]],
    [
      (ttlMs) => store.lease({ ttlMs }).then((lease) => lease.stop()),
      [100, 2_592_000_000],
      [99, 2_592_000_001, 100.5, undefined],
    ],
    [(count) => store.txn({ if: Array(count).fill(exists) }), [4_096], [4_097]],
    [(count) => store.txn({ if: [exists], else: puts(count) }), [4_096], [4_097]],
    [
      (txn) => store.txn(txn),
      [{}],
      [
        null,
        [],
        { do: {} },
        { if: ["a"] },
        { if: [["a", "size", "=", 0]] },
        { do: [null] },
        { do: [{ get: {} }] },
      ],
    ],
    [
      (keys) => store.txn({ else: [{ delete: keys }, { put: "b", value: "" }] }),
      ["a", { to: "b" }],
      ["b", { from: "b" }],
    ],
    [
      (options) => store.get("a", options),
      [{ signal: undefined }],
      [null, 5, { signal: null }, { signal: {} }],
    ],
  ]) {
    for (const value of valid) await t.notThrowsAsync(until((async () => call(value))()), String(call));
    const { length } = logs[0].entries;
    for (const value of invalid)
      await t.throwsAsync(async () => call(value), { name: "StoreOptionError" }, String(call));
    t.is(logs[0].entries.length, length);
  }
});

test("a call beyond a limit of the state fails with an error that names the limit", async (t) => {
  const { store, until } = laggingStores({ limits: { bytesMax: 400, changesMax: 2 } });
  await t.throwsAsync(until(store.txn({ do: puts(3) })), {
    name: "StoreLimitError",
    message: /at most 2 keys/,
  });
  await t.throwsAsync(until(store.put("a", "x".repeat(250))), {
    name: "StoreLimitError",
    message: /400 bytes/,
  });
});

test("delete() divides a range that is too large for one transaction", async (t) => {
  const { store, until } = laggingStores({ limits: { changesMax: 2 } });
  for (const key of ["a", "b/1", "b/2", "b/3", "b/4", "b/5", "c"])
    await until(store.put(key, "x".repeat(400_000)));
  await t.throwsAsync(until(store.txn({ do: [{ delete: { prefix: "b/" } }] })), { code: "STORE_LIMIT" });
  t.is(await until(store.delete({ prefix: "b/" }, { timeoutMs: 60_000 })), 5);
  t.is(await until(store.delete({})), 2);
});

test("each call passes its signal, its timeout and its consistency to the log", async (t) => {
  for (const shards of [undefined, 2]) {
    const { store, until, logs } = laggingStores({ shards });
    const seen = [];
    for (const member of logs.map(({ members }) => members.get("n0")))
      for (const name of ["propose", "read"]) {
        const call = member[name].bind(member);
        member[name] = (asked, options) => seen.push(options) && call(asked, options);
      }
    const wait = { signal: new AbortController().signal, timeoutMs: 777 };
    const stale = { ...wait, consistency: "stale", maxStalenessMs: 5 };
    for (const [call, options] of [
      [() => store.put("a", "", wait), wait],
      [() => store.delete("a", wait), wait],
      [() => store.txn({ do: [{ get: "a" }, { get: "b" }] }, wait), wait],
      [() => store.compact(2, wait), wait],
      [() => store.lease({ ttlMs: 60_000, ...wait }), wait],
      [() => store.get("a", stale), stale],
      [() => Array.fromAsync(store.entries({}, stale)), stale],
    ]) {
      await until(call());
      t.true(seen.length > 0);
      for (const given of seen.splice(0)) t.like(given, options, String(call));
    }
  }
});

test("a transaction that writes only in else is a command, and one that only reads is none", async (t) => {
  const { store, until, logs } = laggingStores();
  const txn = { if: [["a", "value", "=", "ä"]], do: [{ range: {} }], else: [{ put: "a", value: "ä" }] };
  t.like(await until(store.txn(txn)), { succeeded: false, revision: 2, results: [null] });
  t.like(await until(store.txn({ ...txn, else: [] })), { succeeded: true, results: [[{ value: "ä" }]] });
  t.is(logs[0].entries.length, 1);
});

test("the pages of binary keys continue after the last key, and end where their range ends", async (t) => {
  const { store, until } = laggingStores();
  const keys = [[200], [200, 0], [200, 0, 0], [200, 255], [201], [255, 255]].map((bytes) =>
    Uint8Array.from(bytes),
  );
  await until(store.txn({ do: keys.map((put) => ({ put, value: put })) }));
  for (const [range, wanted] of [
    [{ prefix: keys[0] }, keys.slice(0, 4)],
    [{ from: keys[1], to: keys[5] }, keys.slice(1, 5)],
    [{ from: keys[3] }, keys.slice(3)],
  ]) {
    const entries = await until(Array.fromAsync(store.entries(range, { limit: 1 })));
    t.deepEqual(
      entries.map(({ keyBytes, valueBytes }) => [keyBytes, valueBytes]),
      wanted.map((key) => [key, key]),
    );
  }
});

test("watches of different keys share no wrong changes, and a reader that is aborted gets no more", async (t) => {
  const { store, until } = laggingStores();
  const { revision: from } = await until(store.txn({ do: puts(3) }));
  const stop = new AbortController();
  const watches = [{}, { to: "2" }, "0"].map((keys) => store.watch(keys, { from, signal: stop.signal }));
  const firsts = await Promise.all(watches.map(async (watch) => (await watch.next()).value));
  firsts[0].keyBytes.fill(0);
  t.deepEqual(
    firsts.map(({ more, keyBytes }) => [more, keyBytes[0]]),
    [
      [true, 48],
      [true, 48],
      [false, 48],
    ],
  );
  await watches[1].return();
  t.true((await watches[1].next()).done);
  stop.abort();
  await t.throwsAsync(watches[0].next(), { name: "AbortError" });
});

test("a call for the next change does not overtake one that is waiting", async (t) => {
  const { store, until } = laggingStores();
  const watch = store.watch({});
  const [first, second] = [watch.next(), watch.next()];
  const third = first.then(() => watch.next());
  await until(store.txn({ do: puts(3) }));
  t.deepEqual(
    (await Promise.all([first, second, third])).map(({ value }) => value.key),
    ["0", "1", "2"],
  );
});

test("a lease is lost a tenth before its end, counted from its last request that has succeeded", async (t) => {
  const [fail, lost] = [
    () => Promise.reject(new TimeoutError("late")),
    () => Promise.reject(new LeaseLostError(7)),
  ];
  for (const [name, answers, renewedAt, lostAt] of [
    ["no answer", [], [400, 700], 900],
    ["a slow answer", [(clock) => sleep({ clock }, 200)], [400, 700, 1_000], 1_210],
    ["an answer after the next renewal is due", [(clock) => sleep({ clock }, 450)], [400, 700, 1_000], 1_210],
    ["an answer after the end", [(clock) => sleep({ clock }, 600)], [400, 700], 900],
    ["failures", [fail, fail, async () => {}], [400, 445, 490, 790, 1_090], 1_300],
    ["a refusal", [lost], [400], 400],
    ["a suspended process", [async (clock) => (clock.time += 5_000)], [400], 5_400],
  ]) {
    const [clock, seen, closed] = [new ManualClock(), { renewedAt: [] }, new Set()];
    clock.time = 100;
    const propose = () =>
      seen.renewedAt.push(clock.now()) && (answers.shift()?.(clock) ?? new Promise(() => {}));
    const lease = new LeaseKeeper({
      clock,
      id: 7,
      ttlMs: 900,
      askedAt: 90,
      propose,
      released() {},
      closed: (one) => closed.add(one),
    });
    lease.lost.addEventListener("abort", () => (seen.lostAt = clock.now()));
    await clock.pass(9_000);
    await lease[Symbol.asyncDispose]();
    t.deepEqual([seen, clock.alarms.size, closed.size], [{ renewedAt, lostAt }, 0, 1], name);
  }
});

test("the lease of a closed store sets no timer that keeps a real process running", async (t) => {
  const { store, until, hosts, clock, logs } = laggingStores();
  hosts[0].transport = { sockets: "net" };
  await until(store.lease({ ttlMs: 600_000 }));
  // The store closes just before this grant returns.
  logs[0].after = () => void store[Symbol.asyncDispose]();
  await until(store.lease({ ttlMs: 600_000 }));
  t.is(clock.alarms.size, 0);
});

test("a lease counts from its request, and one that is closed during a renewal leaves no timer", async (t) => {
  const { store, until, logs, clock } = laggingStores();
  logs[0].delayMs = () => 100;
  const slow = await until(store.lease({ ttlMs: 1_000 }));
  logs[0].fails = () => true;
  await clock.pass(900 - clock.now());
  t.true(slow.lost.aborted);
  logs[0].fails = () => false;
  const lease = await until(store.lease({ ttlMs: 3_000 }));
  await clock.pass(1_050);
  await until(Promise.all([lease[Symbol.asyncDispose](), lease[Symbol.asyncDispose]()]));
  await clock.pass(300);
  t.deepEqual(
    logs[0].entries.slice(-2).map(({ command }) => command.type),
    ["renew", "revoke"],
  );
  await store[Symbol.asyncDispose]();
  t.deepEqual([clock.alarms.size, lease.lost.aborted], [0, false]);
});

test("a compaction in steps discards nothing for a future revision, and survives a faster node", async (t) => {
  const { store, until, logs } = laggingStores();
  const { keyspace } = store.base.state;
  // A step ends at each revision.
  keyspace.firstStepTo = (revision) =>
    keyspace.compacted + 1 < revision ? keyspace.compacted + 1 : undefined;
  for (let i = 0; i < 5; i++) await until(store.put("a", ""));
  await t.throwsAsync(until(store.compact(7)), { name: "FutureRevisionError" });
  t.is(keyspace.compacted, 1);
  await until(Promise.all([store.base.log.propose({ type: "compact", revision: 3 }), store.compact(6)]));
  t.deepEqual(
    logs[0].entries.slice(6).map(({ command }) => command.revision),
    [3, 2, 4, 5, 6],
  );
});

test("a server follows the changes from the compacted revision on, and sees the leases and limits", async (t) => {
  for (const shards of [undefined, 1]) {
    const { store, until, clock } = laggingStores({ shards });
    const api = apiOf(store);
    const id = 2n ** 60n + 1n;
    await until(api.propose({ type: "grant", ttlMs: 1_000, ...leaseFields(id) }));
    await clock.pass(300);
    const put = (key) => ({ type: "put", key, value: "", ...leaseFields(id) });
    for (const keys of ["a", "ab", "b", "a"])
      await until(api.propose({ type: "transaction", if: [], do: [...keys].map(put), else: [] }));
    for (const command of [
      { type: "compact", revision: 3 },
      { type: "keep", kept: "users" },
      { type: "limit", bytesMax: 999 },
    ])
      await until(api.propose(command));
    t.like(api, { revision: 5, compacted: 3, oldestFollowed: 3, bytesMax: 999, kept: { text: "users" } });
    t.deepEqual(
      [api.lease(id), api.lease(id + 1n)],
      [{ ttlMs: 1_000, leftMs: 700, keys: new Set("ab") }, undefined],
    );
    t.is((await store.get("a")).exactLease, id);
    const stepsAfter = (keys, after) => {
      const [position, steps] = [api.follow(keys, after), []];
      for (let step = position.next(); step; step = position.next())
        steps.push(
          [
            position.revision,
            ...step.changes.map(({ key, previous }) => key + (previous?.revision ?? "")),
          ].join(" "),
        );
      return steps;
    };
    t.deepEqual(stepsAfter(allKeys, 2), ["3 a b", "4 b3", "5 a3"]);
    t.deepEqual(stepsAfter(oneKey("b"), 2), ["3 b", "4 b3", "5"]);
    t.deepEqual(stepsAfter(allKeys, 3), ["4 b3", "5 a3"]);
    t.throws(() => stepsAfter(allKeys, 1), { name: "CompactedError" });
    // A stored snapshot may lack these changes.
    (store.base.only ?? store.base).state.keyspace.atCompacted = undefined;
    t.is(api.oldestFollowed, 4);
    t.throws(() => stepsAfter(allKeys, 2), { name: "CompactedError" });
  }
  t.throws(() => apiOf(laggingStores({ shards: 2 }).store), { name: "StoreOptionError" });
});

test("the id of the history changes only when all founders have changed, and all callers get the same one", async (t) => {
  const { stores, until, clock } = laggingStores({ nodes: 2 });
  const ask = (founders, i = 0, prefix = undefined) => {
    // A node learns of its founders only once it has reached its cluster.
    let marks = [];
    const host = { clock, random: seededRandom(i), founderMarks: () => marks };
    const id = historyId({ host, store: stores[i], prefix });
    marks = founders;
    return id;
  };
  const ids = [];
  for (const founders of [["a", "b"], ["b", "c"], [], ["x"], ["x"], ["a"]]) {
    const [first, second] = await until(Promise.all([ask(founders, 0), ask(founders, 1)]));
    t.is(first, second);
    t.regex(first, /^\w+-\w+$/);
    ids.push(first);
    await clock.pass(1);
  }
  t.deepEqual(
    ids.map((id) => ids.indexOf(id)),
    [0, 0, 0, 3, 3, 5],
  );
  const stored = await until(stores[0].get("$history"));
  t.false(
    stored.value.split("\n").includes("a"),
    "gateways sign with the marks, so clients must not read them",
  );
  t.not(await until(ask(["a"], 0, "other/")), ids[5]);
  await t.throwsAsync(historyId({ store: stores[0] }), { name: "StoreOptionError" });
});

test("invalid options of a store are refused before a log is opened", async (t) => {
  const valid = { log: () => t.fail(), voters: ["a", "b"] };
  for (const invalid of [
    { log: undefined },
    { voters: "a" },
    { replicas: 3 },
    { folder: "" },
    { folder: 1 },
    { members: [] },
  ])
    await t.throwsAsync(createStore({}, { ...valid, ...invalid }), { name: "StoreOptionError" });
});

test("a printed entry shows its key and value", (t) => {
  const entry = new Entry({ key: "colour", value: "red", revision: 2, created: 2, version: 1, lease: 0 });
  t.regex(inspect(entry), /key: 'colour',\s+value: 'red',\s+revision: 2/);
});
