import test from "ava";
import * as fc from "fast-check";
import {
  boundedCounter,
  causalCounter,
  copy,
  createDeltaSync,
  disableWinsFlag,
  enableWinsFlag,
  gCounter,
  lwwMap,
  lwwRegister,
  maxRegister,
  mvRegister,
  orMap,
  orSet,
  pnCounter,
  removeWinsSet,
  text,
} from "../../src/index.ts";
import { ObservedModel } from "../support/models/observed.ts";

const steps = fc.array(
  fc.record({
    who: fc.nat(2),
    from: fc.nat(2),
    what: fc.constantFrom("add", "remove", "sync"),
    n: fc.nat(2),
  }),
  { maxLength: 40 },
);
const set = orSet(text);
const strict = removeWinsSet(text);

test("or-set and remove-wins set always match the model", async (t) => {
  await fc.assert(
    fc.property(steps, (script) => {
      const model = new ObservedModel(3);
      const sets = [0, 1, 2].map(() => set.bottom());
      const stricts = [0, 1, 2].map(() => strict.bottom());
      for (const { who, from, what, n } of script) {
        const [element, id] = ["abc"[n]!, `r${who}`];
        if (what === "sync") {
          model.sync(who, from);
          // Half of the merges use a delta; both ways must have the same result.
          set.merge(sets[who]!, n === 0 ? sets[from]! : set.delta(sets[from]!, sets[who]!));
          strict.merge(stricts[who]!, n === 0 ? stricts[from]! : strict.delta(stricts[from]!, stricts[who]!));
        } else {
          model.do(who, what === "add", element);
          if (what === "add") set.add(sets[who]!, id, element);
          else set.remove(sets[who]!, element);
          if (what === "add") strict.add(stricts[who]!, id, element);
          else strict.remove(stricts[who]!, id, element);
        }
        t.deepEqual(set.values(sets[who]!).sort(), model.addWins(who));
        t.deepEqual(strict.values(stricts[who]!).sort(), model.removeWins(who));
      }
    }),
    { numRuns: 100 },
  );
});

test("flags always match the model", async (t) => {
  await fc.assert(
    fc.property(steps, (script) => {
      const model = new ObservedModel(3);
      const mirror = new ObservedModel(3);
      const enables = [0, 1, 2].map(() => enableWinsFlag.bottom());
      const disables = [0, 1, 2].map(() => disableWinsFlag.bottom());
      for (const { who, from, what } of script) {
        if (what === "sync") {
          for (const m of [model, mirror]) m.sync(who, from);
          enableWinsFlag.merge(enables[who]!, enables[from]!);
          disableWinsFlag.merge(disables[who]!, disables[from]!);
        } else {
          const change = what === "add" ? "enable" : "disable";
          model.do(who, what === "add", "on");
          mirror.do(who, what !== "add", "off");
          enableWinsFlag[change](enables[who]!, `r${who}`);
          disableWinsFlag[change](disables[who]!, `r${who}`);
        }
        t.is(enableWinsFlag.value(enables[who]!), model.addWins(who).length > 0);
        t.is(disableWinsFlag.value(disables[who]!), mirror.addWins(who).length === 0);
      }
    }),
    { numRuns: 100 },
  );
});

test("counters contain the sum of all additions", async (t) => {
  const counts = fc.array(
    fc.record({ who: fc.nat(2), by: fc.integer({ min: -9, max: 9 }), from: fc.nat(2) }),
    { maxLength: 30 },
  );
  await fc.assert(
    fc.property(counts, (script) => {
      const grows = [0, 1, 2].map(() => gCounter.bottom());
      const swings = [0, 1, 2].map(() => pnCounter.bottom());
      const embedded = [0, 1, 2].map(() => causalCounter.bottom());
      let [risen, total] = [0, 0];
      for (const { who, by, from } of script) {
        if (by !== 0) causalCounter.add(embedded[who]!, `r${who}`, by);
        if (by > 0) gCounter.increment(grows[who]!, `r${who}`, by);
        if (by > 0) pnCounter.increment(swings[who]!, `r${who}`, by);
        if (by < 0) pnCounter.decrement(swings[who]!, `r${who}`, -by);
        risen += Math.max(0, by);
        total += by;
        gCounter.merge(grows[who]!, grows[from]!);
        pnCounter.merge(swings[who]!, swings[from]!);
        causalCounter.merge(embedded[who]!, embedded[from]!);
      }
      for (const i of [1, 2, 0, 1, 2]) {
        gCounter.merge(grows[0]!, grows[i]!);
        pnCounter.merge(swings[0]!, swings[i]!);
        causalCounter.merge(embedded[0]!, embedded[i]!);
      }
      t.is(gCounter.value(grows[0]!), risen);
      t.is(pnCounter.value(swings[0]!), total);
      t.is(causalCounter.value(embedded[0]!), total);
    }),
  );
});

test("a bounded counter never falls below zero under concurrent decrements", async (t) => {
  const script = fc.array(
    fc.record({
      who: fc.nat(2),
      to: fc.nat(2),
      what: fc.constantFrom("up", "down", "give", "sync"),
      by: fc.integer({ min: 1, max: 6 }),
    }),
    { maxLength: 50 },
  );
  await fc.assert(
    fc.property(script, (moves) => {
      const states = [0, 1, 2].map(() => boundedCounter.bottom());
      let truth = 0;
      for (const { who, to, what, by } of moves) {
        const [state, id] = [states[who]!, `r${who}`];
        if (what === "sync") boundedCounter.merge(state, states[to]!);
        else if (what === "up") {
          boundedCounter.increment(state, id, by);
          truth += by;
        } else if (by > boundedCounter.rights(state, id)) {
          t.throws(() => boundedCounter.decrement(state, id, by), { code: "CRDT_INVALID_ARGUMENT" });
        } else if (what === "down") {
          boundedCounter.decrement(state, id, by);
          truth -= by;
        } else if (who !== to) boundedCounter.transfer(state, id, `r${to}`, by);
        t.true(truth >= 0);
      }
      for (const state of states) boundedCounter.merge(states[0]!, state);
      t.is(boundedCounter.value(states[0]!), truth);
      const rights = ["r0", "r1", "r2"].map((id) => boundedCounter.rights(states[0]!, id));
      t.is(
        rights.reduce((sum, right) => sum + right, 0),
        truth,
      );
    }),
  );
});

test("a writer with a slow clock can overwrite the value it has read", (t) => {
  const register = lwwRegister(text);
  const state = register.bottom();
  register.set(state, "a", "first", 1000);
  register.set(state, "b", "second", 3);
  t.is(register.value(state), "second");
  const table = lwwMap(text, text);
  const entries = table.bottom();
  table.set(entries, "a", "k", "v", 1000);
  table.remove(entries, "b", "k", 3);
  t.is(table.get(entries, "k"), undefined);
  t.deepEqual(table.keys(entries), []);
});

test("a multi-value register keeps concurrent values and drops replaced ones", (t) => {
  const register = mvRegister(text);
  const a = register.bottom();
  register.set(a, "a", "start");
  const b = copy(register, a);
  register.set(a, "a", "left");
  register.set(b, "b", "right");
  register.merge(a, b);
  t.deepEqual(register.values(a), ["left", "right"]);
  register.set(a, "a", "both");
  register.merge(b, a);
  t.deepEqual(register.values(b), ["both"]);
});

test("the delta of an addition to a large set is small, and merging it does not walk the set", (t) => {
  const large = set.bottom();
  for (let i = 0; i < 20_000; i++) set.add(large, "a", String(i));
  const peer = copy(set, large);
  for (let i = 0; i < 2_000; i++) {
    set.merge(peer, set.add(large, "a", `new ${i}`));
    set.merge(peer, set.remove(large, String(i)));
  }
  t.true(set.equals(peer, large));
  t.is(set.values(peer).length, 20_000);
});

const inner = orMap(text, set);
const outer = orMap(text, inner);

test("a key removed during a concurrent edit keeps only that edit", (t) => {
  const a = outer.bottom();
  outer.update(a, "page", (page) => inner.update(page, "tags", (tags) => set.add(tags, "a", "old")));
  const b = copy(outer, a);
  outer.remove(a, "page");
  outer.update(b, "page", (page) => inner.update(page, "tags", (tags) => set.add(tags, "b", "new")));
  for (const [one, two] of [
    [a, b],
    [b, a],
  ] as const) {
    const merged = copy(outer, one);
    outer.merge(merged, two);
    t.deepEqual(set.values(inner.get(outer.get(merged, "page"), "tags")), ["new"]);
  }
});

test("clearing a set in a map leaves the other keys on all replicas", (t) => {
  const a = outer.bottom();
  const change = (page: string, field: string, mutate: typeof set.clear) =>
    outer.update(a, page, (fields) => inner.update(fields, field, mutate));
  for (const page of ["one", "two"])
    for (const field of ["tags", "owners"]) change(page, field, (value) => set.add(value, "a", "x"));
  const b = copy(outer, a);
  outer.merge(b, change("one", "tags", set.clear));
  t.deepEqual(inner.keys(outer.get(b, "one")), ["owners"]);
  t.true(outer.equals(a, b));
});

/** Two pages with `fields` sets each, whose events alternate. */
function scattered(fields: number) {
  const state = outer.bottom();
  for (let n = 0; n < 34_000; n++)
    outer.update(state, `${n % 2}`, (page) =>
      inner.update(page, `${(n >> 1) % fields}`, (value) => set.add(value, "a", `${n}`)),
    );
  return state;
}

test("scattered events are removed on all replicas, even with too many gaps for a delta", (t) => {
  const start = scattered(1);
  const removals: ((state: typeof start) => typeof start)[] = [
    (state) => outer.remove(state, "0"),
    (state) => outer.update(state, "0", (page) => inner.remove(page, "0")),
    (state) => outer.update(state, "0", (page) => inner.update(page, "0", set.clear)),
  ];
  for (const remove of removals) {
    const [a, b] = [copy(outer, start), copy(outer, start)];
    outer.merge(b, remove(a));
    t.deepEqual(outer.keys(b), ["1"]);
    t.true(outer.equals(a, b));
  }
});

test("scattered removals reach a peer, even if their deltas cannot be joined", (t) => {
  const a = createDeltaSync(outer, { incarnation: 1 }, scattered(2));
  const b = createDeltaSync(outer, { incarnation: 1 });
  const send = () => a.receive("b", b.receive("a", a.messageFor("b")!)!);
  send();
  for (const field of ["0", "1"])
    a.change((state) => {
      const delta = outer.update(state, "0", (page) => inner.remove(page, field));
      t.false(outer.has(delta, "1"));
      return delta;
    });
  send();
  t.true(outer.equals(a.state, b.state));
  t.is(a.messageFor("b"), undefined);
});

test("clearing a set outside a map also repeats earlier removals", (t) => {
  const a = set.bottom();
  const b = copy(set, set.add(a, "a", "x"));
  set.remove(a, "x");
  set.merge(b, set.clear(a));
  t.deepEqual(set.values(b), []);
});

test("the number codec keeps the value of a numeric string", (t) => {
  const stored = (value: unknown) => maxRegister.set(maxRegister.bottom(), value as number).value;
  t.deepEqual(["5", "1.5", 5, -0].map(stored), [5, 1.5, 5, 0]);
  t.throws(() => stored("five"), { code: "CRDT_INVALID_ARGUMENT" });
});
