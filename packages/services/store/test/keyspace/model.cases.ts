import { deepStrictEqual } from "node:assert/strict";
import { join } from "node:path";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { allowMissIfShort, depth, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { allKeys, contains, keysWithPrefix, oneKey } from "../../src/core/key-range.ts";
import { plain, sizeOf } from "../../src/core/keyspace/versions.ts";
import { leaseFields, leaseOf } from "../../src/core/lease-id.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { Shards, StoreModel, situations } from "../support/store-model.ts";

const keys = ["a", "a\xff", "ab", "b", "c", "\xff"];
/** Where drawn ranges begin and end. */
const bounds = ["", ...keys, ...keys.map((key) => `${key}\0`), "b\xff"].sort();

const several = ({ between }, draw, min, max) => Array.from({ length: between(min, max) }, draw);

function drawLimits(random) {
  const pick = (items) => items[random.between(0, items.length - 1)];
  const hasLargeValues = random.float() < 0.1;
  return {
    ...stateLimits,
    hasLargeValues,
    // Clients of etcd may choose any 64-bit id. The ids that follow one of these are rounded to the same number.
    firstLargeId: pick([
      undefined,
      undefined,
      undefined,
      2n ** 53n - 1n,
      2n ** 60n,
      2n ** 63n - 3n,
      -(2n ** 63n),
    ]),
    // Most keys take 151 to 155 bytes.
    bytesMax: hasLargeValues ? 100_000 : pick([2, 3, 4, 9]) * 153,
    changesMax: pick([2, 3, 20]),
    leasesMax: random.between(2, 4),
    history: { revisionsMax: pick([1, 4, 12, 99]), bytesMax: pick([700, 2_000, 1e6]) },
    givenKeysMax: random.between(2, 5),
    givenBytesMax: pick([306, 1e6, 1e6]),
    rangesMax: pick([2, 9, 9]),
  };
}

function drawRange({ pick }) {
  const [from, to] = [pick(bounds), pick([...bounds, null])];
  const ordered = to === null || from < to ? { from, to } : from > to ? { from: to, to: from } : allKeys;
  return pick([
    oneKey(pick(keys)),
    oneKey(pick(keys)),
    keysWithPrefix(pick(["a", "a", "a\xff", "\xff"])),
    ordered,
    allKeys,
  ]);
}

const drawLargeId = ({ between, settings: { firstLargeId } }) =>
  firstLargeId && firstLargeId + BigInt(between(0, 2));

/** The fields that name a lease, which usually exists. */
const drawLease = (run, { leases }) =>
  leaseFields((run.isLikely(0.93) && run.pick([...leases])?.exactId) || drawLargeId(run) || 99);

/** A grant whose lease often has the deadline of another one. */
function drawGrant(run, { leases }, time, id) {
  const leftMs = (run.pick([...leases])?.deadline ?? 0) - time;
  const ttlMs = leftMs > 0 && run.isLikely(0.4) ? leftMs : run.between(1, 30);
  return { type: "grant", ttlMs, ...(id !== undefined && leaseFields(id)) };
}

const drawPut = (run, state, key = run.pick(keys)) => ({
  type: "put",
  key,
  // A large value fills a chunk of a snapshot.
  value:
    run.settings.hasLargeValues && run.isLikely(0.05)
      ? "y".repeat(66_000)
      : run.pick(["", "x", "xx", "\xfe", "xxx", run.isLikely(0.4) ? "z".repeat(160) : "x"]),
  ...(state.leases.size > 0 && run.isLikely(0.6) ? drawLease(run, state) : { lease: 0 }),
});

/** `kinds` are the types of operations. With `dated`, reads may have their own revision. */
function drawTransaction(run, state, kinds, isNested = false) {
  const { pick, isLikely, between } = run;
  const revision = () => Math.max(1, between(state.keyspace.compacted - 1, state.revision + 1));
  const get = () => ({ type: "get", keys: drawRange(run), limit: between(1, 5) });
  const operations = {
    put: () => drawPut(run, state),
    delete: () => ({ type: "delete", keys: drawRange(run) }),
    get,
    dated: () => ({ ...get(), revision: revision() }),
  };
  const steps = () =>
    several(run, () => operations[pick(kinds)](), 0, 4)
      // The store refuses transactions that put a key twice.
      .filter((one, i, all) => one.type !== "put" || all.findIndex(({ key }) => key === one.key) === i);
  const { lease: operand, ...exact } = isLikely(0.3) ? { lease: 0 } : drawLease(run, state);
  const leased = pick([...state.leases].flatMap((lease) => [...lease.keys]));
  const condition = () => ({
    keys: drawRange(run),
    ...pick([
      { target: "value", operand: pick(["", "x", "xx"]) },
      { target: "version", operand: between(0, 3) },
      { target: "lease", operand, ...exact },
      { target: "lease", operand, ...exact, ...(leased && { keys: oneKey(leased) }) },
      { target: pick(["created", "revision"]), operand: pick([0, state.revision, revision()]) },
    ]),
    relation: pick(["=", "!=", "<", ">"]),
  });
  const transaction = { if: several(run, condition, 0, pick([0, 1, 2])), do: steps(), else: steps() };
  if (isNested || isLikely(0.8)) return transaction;
  const nested = { type: "nested", ...drawTransaction(run, state, kinds, true) };
  return { ...transaction, [pick(["do", "else"])]: isLikely(0.5) ? [nested] : [get(), nested, get()] };
}

const writes = ["put", "put", "put", "put", "delete", "get"];
const only = (step) => ({ if: [], do: [step], else: [] });

/** Checks the store in memory, and repeats some of the sequences on disk. */
async function checkStore(t, shards, seeds, draw) {
  const sequences = [];
  const compare = (model, store, run) =>
    model.compare(store, {
      range: () => drawRange(run),
      transaction: () =>
        run.isLikely(0.6)
          ? only({ type: "get", keys: shards ? oneKey(run.pick(keys)) : allKeys, limit: 9 })
          : drawTransaction(run, store.machines[0].state, ["get"]),
    });
  await checkStateMachine({
    seeds: depth(seeds),
    commands: 70,
    // Short times, so that commands arrive just before and just when leases end.
    pauseMsMax: 3,
    situations: situations[shards ? "sharded" : "plain"],
    settings: drawLimits,
    create: (_emit, { settings }) => Object.assign(new Shards(settings, shards), { sent: [] }),
    model(run) {
      sequences.unshift({ run, model: new StoreModel(run, bounds, shards), steps: [] });
      return sequences[0].model;
    },
    draw: (_random, store, at, run) => draw(store, at, run),
    isRefused: (result) => result.refused !== undefined,
    inspect(store, command, _result, run, { at }) {
      const [{ model, steps }] = sequences;
      steps.push([command, at]);
      deepStrictEqual(
        store.machines[0].versionOf(command.command),
        model.version,
        "the version of the command",
      );
      compare(model, store, run);
    },
  }).catch(allowMissIfShort);
  const folder = temporaryFolder(t);
  for (const [i, { run, steps }] of sequences.slice(0, shards ? 3 : 8).entries()) {
    const [model, store] = [new StoreModel(run, bounds, shards), new Shards(run.settings, shards)];
    const open = async (shard) => {
      store.machines[shard] = new DiskMachine(join(folder, `${i}-${shard}`), run.settings, shard);
      await store.machines[shard].open();
    };
    for (const shard of store.machines.keys()) await open(shard);
    for (const [command, at] of steps) {
      deepStrictEqual(store.apply(command, at), model.apply(command, at), "the result on disk");
      const shard = command.shard ?? 0;
      const machine = store.machines[shard];
      const next = run.between(1, 40);
      if (next <= 12) await machine.store(new Map());
      if (next === 1) await machine.close().then(() => open(shard));
      if (next === 2) await machine.restore([...machine.snapshot()], new Map());
      if (next <= 2) model.shards[shard].written = store.machines[shard].state.written;
      compare(model, store, run);
    }
    for (const machine of store.machines) await machine.close();
  }
}

const drawCompaction = ({ between }, { keyspace }) => ({
  type: "compact",
  revision: Math.max(0, between(keyspace.compacted - 1, keyspace.revision + 1)),
});

test("drawn commands: the store returns what was written, at every revision, and watches miss nothing [slow]", (t) =>
  t.notThrowsAsync(
    checkStore(t, undefined, 60, ({ machines: [{ state }] }, { index, time }, run) => {
      const { pick, isLikely, between, oneOf, uses } = run;
      const isVersion2 = uses("version 2") && isLikely(0.3);
      const imported = (key) => {
        const { type: _, ...put } = drawPut(run, state, key);
        const revision = Math.max(1, state.revision + between(-3, 2));
        return { ...put, created: between(1, revision), revision, version: between(1, 3) };
      };
      const command = oneOf({
        put: [4, () => ({ type: "transaction", ...only(drawPut(run, state)) })],
        transaction: [
          6,
          () => ({
            type: "transaction",
            ...drawTransaction(run, state, isVersion2 ? [...writes, "dated"] : writes),
          }),
        ],
        grant: [3, () => drawGrant(run, state, time, drawLargeId(run))],
        "chosen grant": () => drawGrant(run, state, time, pick([index + 1, index + 2, -index, 7])),
        renew: () => ({ type: "renew", ...drawLease(run, state) }),
        revoke: [0.5, () => ({ type: "revoke", ...drawLease(run, state) })],
        compact: () => drawCompaction(run, state),
        keep: [0.5, () => ({ type: "keep", kept: `${index}\xff` })],
        tick: [0.5, () => ({ type: "tick" })],
        limit: [0.3, () => ({ type: "limit", bytesMax: between(1, 5) * 153 })],
        load: [
          0.7,
          () => ({
            type: "load",
            revision: Math.max(1, state.revision + between(-3, 3)),
            entries: keys.filter(() => isLikely(0.25)).map(imported),
          }),
        ],
      });
      const guard = isLikely(0.1) && { guard: between(0, state.kept.changes) };
      return { shard: 0, command: { ...command, ...guard, ...(isVersion2 && { version: 2 }) } };
    }),
  ));

/** The next command of a migration, or an earlier one again. */
function drawStep({ isLikely, between }, machines, from) {
  const { migration, keyspace } = machines[from].state;
  const { keys, to, until, pieceBytes } = migration;
  const pieces = [];
  for (let start = keys.from; start !== undefined;) {
    const entries = [];
    let [bytes, end] = [0, undefined];
    for (const found of keyspace.in({ from: start, to: keys.to })) {
      bytes += sizeOf(found);
      if (bytes > pieceBytes && entries.length > 0) {
        end = `${entries.at(-1).key}\0`;
        break;
      }
      entries.push(plain(found));
    }
    pieces.push({ type: "take", keys: { from: start, to: end ?? keys.to }, from, until, entries });
    start = end;
  }
  const [, lastUntil, lastKey] = machines[to].state.received.get(from) ?? [];
  const next = lastUntil === until ? pieces.findIndex((one) => one.keys.from > lastKey) : 0;
  const last = next < 0 ? pieces.length : next;
  const at = isLikely(0.8) ? last : between(0, last);
  return at < pieces.length
    ? { shard: to, command: pieces[at] }
    : { shard: from, command: { type: "forget", until } };
}

test("drawn commands: keys migrate between shards, and none is lost or has two owners [slow]", (t) =>
  t.notThrowsAsync(
    checkStore(t, 3, 40, ({ machines, sent }, { index, time }, run) => {
      const { pick, isLikely, between, oneOf } = run;
      const key = pick(keys);
      const owner = machines.findIndex(({ state }) => state.owned.find(key));
      const shard = owner >= 0 && isLikely(0.9) ? owner : between(0, 2);
      const { state } = machines[shard];
      const migrating = [0, 1, 2].filter((one) => machines[one].state.migration);
      const leaving = migrating.flatMap((one) => [
        ...machines[one].state.keyspace.in(machines[one].state.migration.keys),
      ]);
      const leased = leaving.find((entry) => entry.lease !== 0);
      if (leased && isLikely(0.15)) return { command: { type: "revoke", ...leaseFields(leaseOf(leased)) } };
      if (migrating.length > 0 && isLikely(0.35)) {
        sent.push(drawStep(run, machines, pick(migrating)));
        return sent.at(-1);
      }
      const give = () => {
        const owned = state.owned.find(key) ?? allKeys;
        const from = pick(bounds.filter((one) => one >= owned.from && one <= key));
        const to = pick([
          ...bounds.filter((one) => one > key && (owned.to === null || one < owned.to)),
          owned.to,
        ]);
        return {
          shard,
          command: {
            type: "give",
            keys: { from, to },
            // Keys may return to a shard that has not yet ended their migration.
            to: (isLikely(0.5) ? pick(migrating) : undefined) ?? between(0, 2),
            pieceBytes: pick([153, 200, 330, 700]),
          },
        };
      };
      const hasArrived = migrating.some(
        (one) => one !== shard && contains(machines[one].state.migration.keys, key),
      );
      if (isLikely(hasArrived && shard === owner ? 0.6 : 0.1)) return give();
      // A sharded store never uses the id of a lease again.
      const lease = run.settings.firstLargeId ? 2n ** 60n + BigInt(index) : index;
      const later = () => state.revision + between(0, 200);
      const after = isLikely(0.2) && { after: later() };
      return oneOf({
        put: [
          6,
          () => ({ shard, command: { type: "transaction", ...only(drawPut(run, state, key)), ...after } }),
        ],
        delete: () => ({
          shard,
          command: { type: "transaction", ...only({ type: "delete", keys: oneKey(key) }) },
        }),
        transaction: [
          2,
          () => ({ shard, command: { type: "transaction", ...drawTransaction(run, state, writes) } }),
        ],
        give,
        // Messages may arrive late.
        late: () => pick(sent),
        advance: [0.5, () => ({ shard, command: { type: "advance", revision: later() } })],
        compact: [0.5, () => ({ shard, command: drawCompaction(run, state) })],
        grant: [4, () => ({ command: drawGrant(run, state, time, lease) })],
        lease: () => ({ command: { type: pick(["renew", "revoke"]), ...drawLease(run, state) } }),
      });
    }),
  ));

test("hundreds of keys and leases leave nothing behind", (t) => {
  const machine = new Machine({ ...stateLimits, history: { revisionsMax: 10, bytesMax: 1e6 } });
  let index = 0;
  const run = (command) => machine.apply(command, { index: ++index, time: 10 * index });
  const cycle = () => {
    const { lease } = run({ type: "grant", ttlMs: 35 });
    const put = (key, id) => ({ type: "put", key, value: "x", lease: id });
    run({ type: "transaction", if: [], do: [put(`leased ${lease}`, lease), put(`${lease}`, 0)], else: [] });
    run({ type: "transaction", if: [], do: [{ type: "delete", keys: oneKey(`${lease}`) }], else: [] });
    for (let i = 0; i < 3; i++) run({ type: "tick" });
  };
  const size = () => Buffer.concat([...machine.snapshot()]).length;
  for (let i = 0; i < 100; i++) cycle();
  const before = size();
  for (let i = 0; i < 300; i++) cycle();
  t.true(size() < before + 200, "only numbers have grown");
  t.is(machine.state.keyspace.bytes, 0);
});

test("a history that has discarded thousands of revisions still has the latest ones", (t) => {
  const machine = new Machine({ ...stateLimits, history: { revisionsMax: 5, bytesMax: 1e6 } });
  for (let revision = 2; revision < 2_200; revision++) {
    machine.apply(putAll([`${revision}`]), { index: revision, time: 0 });
    const { keyspace } = machine.state;
    const oldest = Math.max(2, revision - 4);
    deepStrictEqual(
      [keyspace.compacted, keyspace.changesAfter(oldest - 1).revision, keyspace.lastChanged(9).length],
      [oldest - 1, oldest, revision - oldest + 1],
    );
  }
  t.is(machine.state.keyspace.size, 2_198);
});

const putAll = (names, lease = 0) => ({
  type: "transaction",
  if: [],
  do: names.map((key) => ({ type: "put", key, value: "", lease })),
  else: [],
});

test("a lease has a limited number of keys, which can still be changed", (t) => {
  const machine = new Machine({ ...stateLimits, changesMax: 2 });
  const run = (command) => machine.apply(command, { index: 1, time: 0 });
  run({ type: "grant", ttlMs: 100, lease: 7 });
  t.is(run(putAll(["a", "b"], 7)).refused, undefined);
  t.is(run(putAll(["c"], 7)).refused, "changes");
  t.is(run(putAll(["a"], 7)).refused, undefined);
  t.is(run(putAll(["a"])).refused, undefined);
  t.is(run(putAll(["c"], 7)).refused, undefined, "the lease has room for another one");
});

test("a store of one group takes part in sharding from the first command of another shard on", (t) => {
  const machine = new Machine();
  const run = (command) => machine.apply(command, { index: 1, time: 0 });
  t.is(run(putAll(["a"])).revision, 2);
  const digest = machine.digest();
  t.is(run({ type: "advance", revision: 100 }).revision, 100);
  t.is(run(putAll(["a"])).revision, 128, "every shard has revisions of its own");
  t.not(machine.digest(), digest);
});

test("a long history is compacted in steps", (t) => {
  const machine = new Machine();
  const names = Array.from({ length: 1_000 }, (_, i) => `${i}`);
  for (let i = 0; i < 25; i++) machine.apply(putAll(names), { index: i, time: 0 });
  const { keyspace } = machine.state;
  const steps = [];
  for (let next = keyspace.firstStepTo(26); next !== undefined; next = keyspace.firstStepTo(26)) {
    steps.push(next);
    keyspace.compact(next);
  }
  t.deepEqual(steps, [11, 21]);
});

test("leases that end together end in steps, and none can be renewed in the meantime", (t) => {
  const machine = new Machine();
  const run = (time, command) => machine.apply(command, { index: 1, time });
  const count = 1_500;
  for (let lease = 1; lease <= count; lease++) run(0, { type: "grant", ttlMs: 100, lease });
  t.is(run(100, { type: "renew", lease: count }).refused, "lost");
  t.is(run(100, putAll(["a"], count)).refused, "lost");
  t.is(machine.state.leases.size, 0);
});
