import test from "ava";
import { stateMachine, values } from "../../src/index.ts";
import { differingParts, digestsAgree, namesOf } from "../../src/internal.ts";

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

function digestOf(machine, sampleAt, like) {
  const iterator = machine.defaultDigest({ sampleAt, like });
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
    t.deepEqual(saved(upgraded), saved(replayed));
    t.true(digestsAgree(digestOf(upgraded), digestOf(replayed)));
    t.deepEqual(values().decode(saved(old)), old.query(), "release 0.3.0 reads it in this way");
  }
});

test("a rollback keeps a later release's fields and deletions, and its digest ignores them", async (t) => {
  const second = { a: 1, kept: 1, deleted: 1 };
  const upgraded = release(second);
  upgraded.apply((state) => state.kept++ && delete state.deleted, at);
  const back = await restored(saved(upgraded), { a: 1 });
  const first = digestOf(release({ a: 1 }));
  t.deepEqual([digestOf(back).release, digestsAgree(digestOf(back), first)], [first.release, true]);
  t.not(digestOf(upgraded).release, first.release);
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

test("a replay by another release agrees if it only adds fields, and names the data that it changes", async (t) => {
  const rows = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`row${i}`, i]));
  const first = { balance: 0, settings: {}, stats: { count: 0 }, rows };
  const second = { ...first, fees: 0, settings: { theme: "dark" }, rows: { ...rows, more: 1 } };
  const deposit = (state) => Object.assign(state.settings, { last: ++state.balance });
  const base = saved(release(first));
  const replay = async (initial, changes, sampleAt, like) => {
    const machine = await restored(base, initial);
    machine.apply((state) => changes.map((change) => change(state)), at);
    return digestOf(machine, sampleAt, like);
  };
  for (const sampleAt of [undefined, 7])
    for (const [one, other, changes, names] of [
      [first, second, [], ""],
      [second, first, [], ""],
      [first, first, [(state) => (state.total ??= 5), (state) => (state.stats.sum ??= 5)], ""],
      [first, second, [(state) => state.balance++], "state.balance"],
      [second, first, [(state) => state.stats.count++], "state.stats.count"],
      [first, second, [(state) => state.settings.last++], "state.settings"],
      [first, first, [(state) => (state.settings.other = 1)], "state.settings"],
      [first, second, [(state) => state.fees++], "state.fees"],
      [first, second, [(state) => (state.settings.theme = "light")], "state.settings"],
    ]) {
      const before = await replay(one, [deposit], sampleAt);
      const after = await replay(other, [deposit, ...changes], sampleAt, before);
      const found = namesOf(differingParts(after, before, true));
      t.deepEqual([after.replayScheme, found], [before.replayScheme, names]);
    }
});

test("members of two releases agree on added fields and rows, and only the later one sees that it has written a new field", async (t) => {
  const rows = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`row${i}`, i]));
  const first = { balance: 0, settings: {}, rows };
  const second = { ...first, fees: 0, settings: { theme: "dark" }, rows: { ...rows, more: 1 } };
  const old = release(first);
  old.apply((state) => state.balance++, at);
  for (const base of [first, second])
    for (const [change, here, there] of [
      [() => {}, true, true],
      [(state) => state.balance++, false, false],
      [(state) => state.fees++, base === second, true],
    ]) {
      const machine = await restored(saved(release(base)), second);
      machine.apply((state) => [state.balance++, change(state)], at);
      const [own, sent] = [digestOf(machine), digestOf(old)];
      t.deepEqual([digestsAgree(own, sent), digestsAgree(sent, own)], [here, there]);
    }
});

test("digests are not compared if their members have skipped other objects, and say that they have", (t) => {
  const large = Object.fromEntries(Array.from({ length: 5_000 }, (_, i) => [i, i]));
  const digests = ["one", "other"].map((key) => {
    const machine = release({ one: {}, other: {} });
    machine.apply((state) => Object.assign(state[key], large), at);
    digestOf(machine, 7);
    machine.apply((state) => Object.keys(large).map((name) => delete state[key][name]), at);
    return digestOf(machine, 7);
  });
  t.deepEqual([digests[0].skipsObjects, digests[0].scheme === digests[1].scheme], [true, false]);
});

test("states differ if each has properties that the other lacks", (t) => {
  const digests = ["one", "other"].map((key) => {
    const machine = release({ count: 0 });
    machine.apply((state) => (state[key] = 1), at);
    return digestOf(machine);
  });
  t.false(digestsAgree(...digests));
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
      t.false(digestsAgree(one, other));
      t.true(index ? one.steps === 1 : one.steps > 8);
    }
  }
});
