import test from "ava";
import { RowCache } from "../../src/disk-state/index.ts";

const ids = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

test("a row cache keeps all of a small set, and later few of the rows that are used once", (t) => {
  const cache = new RowCache<number>(8 * 2 ** 20, () => 1_024);
  const cached = (some: number[]): number => some.filter((id) => cache.peek(id) === id).length;
  for (const id of ids(0, 4_000)) cache.use(id, id);
  t.is(cached(ids(0, 4_000)), 4_000);
  let misses = 0;
  for (const id of ids(4_000, 200_000)) {
    cache.use(id, id);
    const hot = id % 2_000;
    if (id > 150_000 && cache.peek(hot) === undefined) misses++;
    cache.use(hot, hot);
  }
  t.is(misses, 0);
  t.is(cached(ids(199_900, 200_000)), 100);
  t.true(cached(ids(195_000, 198_000)) < 300);
  t.true(cached(ids(0, 200_000)) <= 9 * 1_024);
  for (const id of [0, 199_999]) cache.delete(id);
  t.is(cached([0, 199_999]), 0);
});

test("rows that are changed again and again stay in a row cache, and their former rows leave it", (t) => {
  const cache = new RowCache<number>(8 * 2 ** 20, () => 1_024);
  const count = 3_000;
  let misses = 0;
  for (const id of ids(0, 20 * count)) {
    if (id >= count && cache.peek(id - count) === undefined) misses++;
    cache.supersede(id - count, id, id);
  }
  t.is(misses, 0);
  t.is(cache.peek(19 * count - 1), 19 * count - 1, "a watch still finds the latest former row");
  t.true(ids(0, 20 * count).filter((id) => cache.peek(id) === id).length <= count + 1_024);
});
