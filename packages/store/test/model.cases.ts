import { checkStateMachine } from "@coterie/log-engine/testing";
import test from "ava";
import { allKeys, keysWithPrefix, oneKey } from "../src/core/key-range.ts";
import { plain, sizeOf } from "../src/core/keyspace.ts";
import { Machine } from "../src/core/machine.ts";
import { stateLimits } from "../src/core/state.ts";
import { Shards, StoreModel } from "./model.ts";

const keys = ["a", "a\xff", "ab", "b", "c", "\xff"];
/** Where drawn ranges begin and end. */
const bounds = ["", ...keys, ...keys.map((key) => `${key}\0`), "b\xff"].sort();

const tools = (random) => {
  const pick = (items) => items[random.between(0, items.length - 1)];
  const isLikely = (probability) => random.float() < probability;
  const several = (draw, min, max) => Array.from({ length: random.between(min, max) }, draw);
  return { pick, isLikely, several };
};

function drawRange(random) {
  const { pick } = tools(random);
  const [from, to] = [pick(bounds), pick([...bounds, null])];
  const ordered = to === null || from < to ? { from, to } : from > to ? { from: to, to: from } : oneKey(from);
  return pick([
    oneKey(pick(keys)),
    oneKey(pick(keys)),
    oneKey(pick(keys)),
    keysWithPrefix("a"),
    ordered,
    allKeys,
  ]);
}

function drawTransaction(random, { state }, isNested = false) {
  const { pick, isLikely, several } = tools(random);
  const leases = [...state.leases].map(({ id }) => id);
  const put = () => ({
    type: "put",
    key: pick(keys),
    value: "x".repeat(random.between(0, 3)),
    lease: isLikely(0.6) ? 0 : isLikely(0.95) ? (pick(leases) ?? 0) : 99,
  });
  const steps = () => {
    const drawn = several(
      () =>
        pick([
          put,
          put,
          put,
          () => ({ type: "delete", keys: drawRange(random) }),
          () => ({ type: "get", keys: drawRange(random), limit: random.between(1, 5) }),
        ])(),
      0,
      4,
    );
    // The store refuses transactions that put a key twice.
    return drawn.filter(
      (one, i) => one.type !== "put" || drawn.findIndex(({ key }) => key === one.key) === i,
    );
  };
  const condition = () => ({
    keys: drawRange(random),
    ...pick([
      { target: "value", operand: pick(["", "x", "xx"]) },
      { target: pick(["version", "lease"]), operand: random.between(0, 3) },
      {
        target: pick(["created", "revision"]),
        operand: pick([0, state.revision, random.between(0, state.revision)]),
      },
    ]),
    relation: pick(["=", "!=", "<", ">"]),
  });
  const transaction = { if: several(condition, 0, 1), do: steps(), else: steps() };
  if (isNested || isLikely(0.8)) return transaction;
  return { ...transaction, else: [{ type: "nested", ...drawTransaction(random, { state }, true) }] };
}

function drawLease(random, { state }, index) {
  const { pick, isLikely } = tools(random);
  const lease = isLikely(0.9) ? (pick([...state.leases])?.id ?? 1) : random.between(1, index);
  return pick([
    { type: "grant", ttlMs: random.between(50, 1_000) },
    // Clients of etcd may choose any number.
    { type: "grant", ttlMs: random.between(50, 1_000), lease: isLikely(0.9) ? pick([index, -index]) : lease },
    { type: "renew", lease },
    { type: isLikely(0.7) ? "renew" : "revoke", lease },
  ]);
}

test("drawn commands: the store returns what was written, at every revision, and watches miss nothing", async (t) => {
  const limits = {
    ...stateLimits,
    bytesMax: 800,
    changesMax: 6,
    leasesMax: 4,
    history: { revisionsMax: 20, bytesMax: 4_000 },
  };
  await t.notThrowsAsync(
    checkStateMachine({
      create: () => Object.assign(new Shards(limits), { model: new StoreModel(limits, bounds) }),
      isRefused: (result) => result.refused !== undefined,
      seeds: 5,
      commands: 150,
      inspect: (store, command, result) => store.model.follow(store, command, result),
      draw(random, { machines: [machine] }, { index }) {
        const { pick, isLikely } = tools(random);
        const { revision, kept } = machine.state;
        const transaction = () => ({ type: "transaction", ...drawTransaction(random, machine) });
        const command = pick([
          ...Array(6).fill(transaction),
          () => drawLease(random, machine, index),
          () => drawLease(random, machine, index),
          () =>
            pick([
              {
                type: "compact",
                revision: isLikely(0.1) ? revision + 50 : random.between(Math.max(0, revision - 8), revision),
              },
              { type: "keep", kept: "x".repeat(random.between(0, 3)) },
              { type: "tick" },
            ]),
        ])();
        return {
          shard: 0,
          command: isLikely(0.1) ? { ...command, guard: random.between(0, kept.changes) } : command,
        };
      },
    }),
  );
});

/** The next command of a migration, or an earlier one again. */
function drawStep(random, machines, from) {
  const { migration, keyspace } = machines[from].state;
  const { keys, to, until, pieceBytes } = migration;
  const pieces = [];
  for (let start = keys.from; start !== undefined; ) {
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
  const at = random.float() < 0.8 ? last : random.between(0, last);
  return at < pieces.length
    ? { shard: to, command: pieces[at] }
    : { shard: from, command: { type: "forget", until } };
}

test("drawn commands: keys migrate between shards, and none is lost or has two owners", async (t) => {
  const limits = { ...stateLimits, givenKeysMax: 4 };
  let sent = [];
  await t.notThrowsAsync(
    checkStateMachine({
      create: () => Object.assign(new Shards(limits, 3), { model: new StoreModel(limits, bounds, 3) }),
      isRefused: (result) => result.refused !== undefined,
      seeds: 5,
      commands: 150,
      inspect: (store, command, result) => store.model.follow(store, command, result),
      draw(random, { machines }, { index }) {
        const { pick, isLikely } = tools(random);
        if (index === 1) sent = [];
        const shard = random.between(0, 2);
        const machine = machines[shard];
        const migrating = [0, 1, 2].filter((one) => machines[one].state.migration);
        if (migrating.length > 0 && isLikely(0.3)) {
          const step = drawStep(random, machines, pick(migrating));
          sent.push(step);
          return step;
        }
        // Messages may arrive late.
        if (sent.length > 0 && isLikely(0.05)) return pick(sent);
        const owned = pick(machine.state.owned.now);
        if (owned && isLikely(0.15)) {
          const inside = [...bounds, null].filter((one) =>
            one === null ? owned.to === null : one >= owned.from && (owned.to === null || one <= owned.to),
          );
          const [a, b] = [pick(inside), pick(inside)];
          const [from, to] = a === null || (b !== null && b < a) ? [b, a] : [a, b];
          if (from !== null && from !== to)
            return {
              shard,
              command: {
                type: "give",
                keys: { from, to },
                to: random.between(0, 2),
                pieceBytes: pick([330, 700]),
              },
            };
        }
        if (isLikely(0.15)) {
          const command = drawLease(random, machine, index);
          return { command: command.type === "grant" ? { ...command, lease: index } : command };
        }
        if (isLikely(0.05))
          return {
            shard,
            command: { type: "advance", revision: machine.state.revision + random.between(0, 200) },
          };
        const key = pick(keys);
        const owner = [0, 1, 2].find((one) => machines[one].state.owned.find(key)) ?? shard;
        const lease = isLikely(0.5) ? 0 : (pick([...machine.state.leases])?.id ?? 0);
        return pick([
          { shard, command: { type: "transaction", ...drawTransaction(random, machine) } },
          ...Array(3).fill({
            shard: owner,
            command: {
              type: "transaction",
              if: [],
              do: [{ type: "put", key, value: `${index}`, lease }],
              else: [],
            },
          }),
        ]);
      },
    }),
  );
});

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
