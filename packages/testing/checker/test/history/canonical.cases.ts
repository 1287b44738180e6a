import { runInNewContext } from "node:vm";
import test from "ava";
import * as fc from "fast-check";
import { ModelError } from "../../src/errors.ts";
import { canonical, same } from "../../src/history/canonical.ts";

test("values have the same text exactly if their content is equal", async (t) => {
  const value = fc.anything({ withMap: true, withSet: true, withBigInt: true, withDate: true, maxDepth: 2 });
  await fc.assert(
    fc.property(value, value, (a, b) => {
      t.is(canonical(a), canonical(structuredClone(a)));
      if (canonical(a) === canonical(b)) t.is(JSON.stringify(a), JSON.stringify(b));
    }),
    { numRuns: 500 },
  );
});

test("values that look alike in JSON are distinguished", (t) => {
  const alike = [
    1,
    "1",
    1n,
    [1],
    ["1"],
    { 0: 1 },
    new Map([[0, 1]]),
    new Set([1]),
    new Set(["1"]),
    Uint8Array.of(1),
  ];
  const conflicting = [
    null,
    undefined,
    Number.NaN,
    "null",
    "NaN",
    {},
    [],
    new Map(),
    new Set(),
    "",
    [null],
    [undefined],
  ];
  const texts = [...alike, ...conflicting].map(canonical);
  t.is(new Set(texts).size, texts.length);
});

test("the order of keys and set members does not matter", (t) => {
  t.true(same({ a: 1, b: [2] }, { b: [2], a: 1, c: undefined }));
  t.true(
    same(
      new Map([
        ["a", 1],
        ["b", 2],
      ]),
      new Map([
        ["b", 2],
        ["a", 1],
      ]),
    ),
  );
  t.true(same(new Set([1, 2]), new Set([2, 1])));
  t.true(same(0, -0));
  t.false(same([1, 2], [2, 1]));
});

test("values that cannot be compared by content are rejected", (t) => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [() => 1, Symbol("s"), new (class Thing {})(), cycle, [Symbol("s")]]) {
    t.throws(() => canonical(value), { instanceOf: ModelError, message: /give the model a `key`/ });
  }
});

test("a value of another realm has the same text", (t) => {
  const foreign = runInNewContext("({ a: new Map([[new Date(0), new Set([Uint8Array.of(1)])]]) })");
  t.true(same(foreign, { a: new Map([[new Date(0), new Set([Uint8Array.of(1)])]]) }));
});

test("values that differ in one part, or only in where their parts end, are distinguished", (t) => {
  const values = [
    ...[new Date(0), new Date(1), 0, Uint8Array.of(1, 23), Uint8Array.of(12, 3), Uint8Array.of(1, 2, 3)],
    ...[[1, 23], [12, 3], [[1], 23], ["a", "b"], ['a","b'], ["a,b"], new Set([1, 23]), new Set([123])],
    ...[
      { a: 1, b: 2 },
      { "a:1,b": 2 },
      { 'a":1,"b': 2 },
      { a: 1, b: null },
      { a: 1 },
      { a: 1, b: 0 },
      { b: 1 },
    ],
    ...[
      [1, 2],
      [1, 3],
      [2, 2],
      ["1", 2],
    ].map((entry) => new Map([entry as [unknown, unknown]])),
  ];
  t.is(new Set(values.map(canonical)).size, values.length);
  t.deepEqual([same(Number.NaN, Number.NaN), same(1, "1"), same(null, undefined)], [true, false, false]);
  const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)]);
  t.notThrows(() => canonical([nested(63), Object.create(null), Array(100).fill([])]));
  t.throws(() => canonical(nested(65)), { instanceOf: ModelError });
});
