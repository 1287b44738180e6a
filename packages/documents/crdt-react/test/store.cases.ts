import test from "ava";
import { createElement } from "react";
import { Store } from "../src/store.ts";

const values = () => [
  ...[undefined, null, 0, Number.NaN, [], [undefined], [1], [1, 2], [2, 1], { 0: 1 }, {}],
  ...[
    { a: undefined },
    { b: undefined },
    { a: 1, b: 2 },
    { b: 2, a: 1 },
    { a: [1] },
    { a: [2] },
    { toString: {} },
  ],
  ...[Uint8Array.of(), Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(1, 2)],
];

test("a store has the new value, and keeps the old object exactly if the two are equal", (t) => {
  for (const [i, before] of values().entries())
    for (const [j, next] of values().entries()) {
      const store = new Store({ kept: { list: [1] }, value: before }, () => ({
        kept: { list: [1] },
        value: next,
      }));
      store.invalidate();
      const { kept, value } = store.get();
      t.deepEqual([value, Object.keys(value ?? {}), before], [next, Object.keys(next ?? {}), values()[i]]);
      t.deepEqual([store.get() === store.initial, kept === store.initial.kept], [i === j, true]);
    }
});

test("a store computes once for each change, and never copies dates, maps or elements", (t) => {
  for (const make of [(n) => new Date(n), (n) => new Map([[n, n]]), (n) => createElement("b", null, n)]) {
    const made = [];
    const store = new Store(make(0), () => made[made.push(make(1)) - 1]);
    let calls = 0;
    const stop = store.subscribe(() => calls++);
    store.invalidate();
    stop();
    store.invalidate();
    t.deepEqual([store.get() === made[0], store.get() === made[0], made.length, calls], [true, true, 1, 1]);
  }
});
