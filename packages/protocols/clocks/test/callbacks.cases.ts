import test from "ava";
import * as clocks from "../src/index.ts";

const set = clocks
  .dottedVersionVectorSet()
  .update("a", 1)
  .sync(clocks.dottedVersionVectorSet().update("b", 9));
const uses = [
  ["order", 1, (order) => set.last(order)],
  ["order", 1, (order) => set.lastWriterWins("a", order)],
  ["resolve", 1, (resolve) => set.reconcile("a", resolve)],
  ["encodeValue", Uint8Array.of(1), (encode) => clocks.encodeDottedVersionVectorSet(set, encode)],
  ["policy", ["a"], (policy) => clocks.prune(set.join(), policy)],
  ["rank", 1, (rank) => clocks.prune(set.join(), clocks.keepHighest(1, rank))],
  ["wall", 1, (wall) => clocks.createHybridClock({ wall }).now()],
];

test("a callback that returns a promise is refused by its name", (t) => {
  for (const [name, result, use] of uses) {
    t.notThrows(() => use(() => result), name);
    for (const callback of [async () => result, () => Promise.reject(new Error("late"))])
      t.throws(() => use(callback), {
        instanceOf: clocks.InvalidArgumentError,
        message: new RegExp(`^${name} .*promise`),
      });
  }
});

test("an order may return anything that compares as a number", (t) => {
  for (const order of [(a, b) => a > b, (a, b) => BigInt(a - b)]) t.is(set.last(order), 9);
  t.throws(() => set.last(() => "after"), { message: /^order must return a number/ });
});

test("a rank may be a date that is invalid for some replicas", (t) => {
  const lastSeen = { a: 1 };
  const policy = clocks.keepHighest(1, ({ id }) => new Date(lastSeen[id]));
  t.deepEqual([...clocks.prune(set.join(), policy).vector], [{ id: "a", counter: 1 }]);
});

test("values that are promises and an order without a result are refused, but NaN is a tie", (t) => {
  const bytes = clocks.encodeDottedVersionVectorSet(set, (value) => Uint8Array.of(value));
  const instanceOf = clocks.InvalidArgumentError;
  t.throws(() => set.map(async (value) => value), { instanceOf, message: /passed to map .* not a promise/ });
  t.throws(() => clocks.decodeDottedVersionVectorSet(bytes, async ([value]) => value), {
    instanceOf,
    message: /^decodeValue .* not a promise/,
  });
  for (const call of [
    () => set.last(() => {}),
    () =>
      clocks.prune(
        set.join(),
        clocks.keepHighest(1, () => {}),
      ),
  ])
    t.throws(call, { instanceOf, message: /must return a number/ });
  t.is(
    set.last(() => Number.NaN),
    1,
  );
});

test("a timestamp that is still encoded gets advice", (t) => {
  const bytes = clocks.encodeVersionVector(clocks.createVectorClock("a").send());
  t.throws(() => clocks.createVectorClock("b").receive(bytes), { message: /decodeVersionVector/ });
});

test("a misspelled option is refused, but what a callback adds is not", (t) => {
  for (const [call, name] of [
    [() => clocks.createHybridClock({ wall: () => 1 }, { driftMaxMs: 1, maxDrift: 1 }), "maxDrift"],
    [() => clocks.createCausalDelivery("a", { heldMax: 1, unset: undefined, maxHeld: 1 }), "maxHeld"],
    [() => clocks.spaceTimeDiagram([], { title: "a", titel: "a" }), "titel"],
  ])
    t.throws(call, { instanceOf: clocks.InvalidArgumentError, message: new RegExp(`no option "${name}"`) });
  for (const ids of [["ann"], new Set(["ann"])]) t.notThrows(() => ids.forEach(clocks.createCausalDelivery));
});
