import test from "ava";
import { max, min, product, sum } from "../src/index.ts";

test("operators refuse values of different types or lengths", (t) => {
  const values = [1, Float64Array.of(1), Float64Array.of(1, 2), Int32Array.of(1), [1], "1", undefined, null];
  for (const operator of [sum, product, min, max])
    for (const a of values)
      for (const b of values) if (a !== b) t.throws(() => operator(a, b), { name: "OptionError" });
});

test("operators combine element by element, and leave their arguments unchanged", (t) => {
  const [a, b] = [Buffer.of(2, 5), Uint8Array.of(3, 4)];
  const results = [sum, product, min, max].map((operator) => operator(a, b).join());
  t.deepEqual(results, ["5,9", "6,20", "2,4", "3,5"]);
  t.deepEqual([...a, ...b], [2, 5, 3, 4]);
});

test("min and max combine arrays of 64-bit integers", (t) => {
  const [a, b] = [BigInt64Array.of(1n, 2n ** 60n + 1n), BigInt64Array.of(2n, 2n ** 60n)] as never[];
  t.deepEqual(min(a!, b!), BigInt64Array.of(1n, 2n ** 60n));
  t.deepEqual(max(a!, b!), BigInt64Array.of(2n, 2n ** 60n + 1n));
});
