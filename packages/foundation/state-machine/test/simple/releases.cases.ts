import test from "ava";
import { stateMachine, values } from "../../src/index.ts";

/** Its commands are functions, or objects with a function `change`. */
const release = (initial, version = 0) =>
  stateMachine({
    initial,
    version,
    apply: (state, command) => void (command.change ?? command)(state),
    query: (state) => state,
  });
const at = { index: 7, time: 0 };
const saved = (machine) => Buffer.concat(machine.snapshot());

async function restored(bytes, initial, version) {
  const machine = release(initial, version);
  await machine.restore([bytes]);
  return machine;
}

function digestOf(machine, sampleAt) {
  const iterator = machine.defaultDigest(sampleAt);
  for (let steps = 1; ; steps++) {
    const { done, value } = iterator.next();
    if (done) return { ...value, steps };
  }
}

test("a later release has the same state from a snapshot as from the log, with its keys in the same order", async (t) => {
  const first = { lock: 1, accounts: { alice: 0, bob: 5 }, limits: { a: 1 } };
  const second = { notes: [], lock: 1, accounts: { alice: 0, bob: 5 }, limits: { a: 1, b: { c: 2 } }, z: 3 };
  for (const command of [
    () => {},
    (state) => delete state.lock && delete state.accounts.alice,
    (state) => Object.assign(state.limits, { later: 1 }) && Object.assign(state, { more: 1 }),
    (state) => Object.keys(first).map((name) => delete state[name]),
  ]) {
    const [old, replayed] = [release(first), release(second)];
    for (const machine of [old, replayed]) machine.apply(command, at);
    const upgraded = await restored(saved(old), second);
    t.is(JSON.stringify(upgraded.query()), JSON.stringify(replayed.query()));
    t.deepEqual([saved(upgraded), digestOf(upgraded)], [saved(replayed), digestOf(replayed)]);
    t.deepEqual(values().decode(saved(old)), old.query(), "release 0.3.0 reads it in this way");
  }
});

test("a rollback keeps a later release's fields and deletions, and its digest ignores them", async (t) => {
  const second = { a: 1, kept: 1, deleted: 1 };
  const upgraded = release(second);
  upgraded.apply((state) => state.kept++ && delete state.deleted, at);
  const back = await restored(saved(upgraded), { a: 1 });
  const { scheme, hashes } = digestOf(release({ a: 1 }));
  t.like(digestOf(back), { scheme, hashes });
  t.not(digestOf(upgraded).scheme, scheme);
  t.deepEqual((await restored(saved(back), { ...second, a: 9 })).query(), { a: 1, kept: 2 });
});

test("a restore names the fields that it adds, and adds none to a snapshot of release 0.3.0", async (t) => {
  const old = { accounts: {} };
  const initial = { accounts: { alice: 0 }, count: 0, owner: "a" };
  const paths = ["accounts.alice", "count", "owner"];
  for (const version of [0, 1])
    for (const [bytes, state, areAdded] of [
      [values().encode(old), old, false],
      [saved(release(old)), initial, true],
    ]) {
      const [machine, said] = [release(initial, version), []];
      machine.watchFields((names, ...rest) => said.push([names.toSorted(), ...rest]));
      await machine.restore([bytes]);
      await machine.restore([saved(machine)]);
      t.deepEqual([machine.query(), said], [state, [[paths, areAdded]]]);
    }
});

test("digests are equal after a restore, also with cycles and shared objects", async (t) => {
  const constant = { list: Array.from({ length: 100 }, (_, i) => i) };
  const one = release({ items: [] });
  one.apply((state) => {
    let shared = [Number.NaN, new Date(5), 1n, new Set("ab"), new Uint8Array(999), "x".repeat(999)];
    for (let i = 0; i < 60; i++) shared = [shared, shared];
    state.items.push(state, shared, constant);
  }, at);
  const other = await restored(saved(one), { items: [] });
  for (const machine of [one, other]) machine.apply(({ items }) => items.push(constant), at);
  for (const index of [undefined, 7]) t.deepEqual(digestOf(one, index), digestOf(other, index));
});

test("a sample of a large state takes one step and finds the last change, and the whole hash takes short steps [slow]", (t) => {
  const entries = Array.from({ length: 20_000 }, (_, i) => [`k${i}`, { at: 0 }]);
  for (const [items, find] of [
    [new Map(entries), (items) => items.get("k777")],
    [Object.fromEntries(entries), (items) => items.k777],
    [entries, (items) => items.at(-1)[1]],
  ]) {
    const machines = [1, 2].map((now) => {
      const machine = release({});
      const change = (state) => {
        state.items = structuredClone(items);
        find(state.items).at = now;
      };
      machine.apply({ key: "k777", change }, at);
      return machine;
    });
    for (const index of [7, undefined]) {
      const [one, other] = machines.map((machine) => digestOf(machine, index));
      t.is(one.scheme, other.scheme);
      t.notDeepEqual(one.hashes, other.hashes);
      t.true(index ? one.steps === 1 : one.steps > 8);
    }
  }
});
