import test from "ava";
import * as fc from "fast-check";
import { Configuration } from "../../src/linearizability/configuration.ts";
import { Memo } from "../../src/linearizability/memo.ts";
import { type Span, Timeline } from "../../src/linearizability/timeline.ts";

/** Creates overlapping operations, of which `required` have completed and `optional` have not. */
function overlapping(required: number, optional: number): Timeline {
  const spans = Array.from({ length: required + optional }, (_, index): Span => {
    const end = index < required ? 1000 + index : Number.POSITIVE_INFINITY;
    return { index, process: index, invokedAt: index, completedAt: end, freeAt: end };
  });
  return new Timeline(spans, required);
}

test("a configuration knows its operations and the first missing one", async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(79), { maxLength: 200 }), (flips) => {
      const configuration = new Configuration(overlapping(70, 10));
      const members = new Set<number>();
      for (const operation of flips) {
        if (members.delete(operation)) configuration.delete(operation);
        else {
          members.add(operation);
          configuration.add(operation);
        }
        let first = 0;
        while (members.has(first) && first < 70) first++;
        t.is(configuration.first, first);
        t.is(configuration.has(operation), members.has(operation));
      }
      for (const operation of members) configuration.delete(operation);
      t.is(configuration.fingerprint, 0);
    }),
    { numRuns: 30 },
  );
});

test("the memo rejects exactly the entries that an existing entry covers", async (t) => {
  const place = fc.record({
    required: fc.subarray([0, 1, 33, 39]),
    optional: fc.subarray([40, 41, 73]),
    state: fc.nat(2),
  });
  await fc.assert(
    fc.property(fc.array(place, { maxLength: 80 }), (places) => {
      const timeline = overlapping(40, 34);
      const memo = new Memo(timeline);
      const seen: typeof places = [];
      for (const here of places) {
        const configuration = new Configuration(timeline);
        for (const operation of [...here.required, ...here.optional]) configuration.add(operation);
        const covered = seen.some(
          (there) =>
            there.state === here.state &&
            there.required.join() === here.required.join() &&
            there.optional.every((operation) => here.optional.includes(operation)),
        );
        t.is(memo.add(configuration, here.state), !covered);
        seen.push(here);
      }
    }),
    { numRuns: 100 },
  );
});

test("the memo tells apart configurations whose fingerprints collide", (t) => {
  const timeline = overlapping(40, 0);
  const memo = new Memo(timeline);
  for (const operations of [[1], [2], [1, 35], [1, 39], [0, 1], [0, 2], [0, 3], []]) {
    const configuration = new Configuration(timeline);
    for (const operation of operations) configuration.add(operation);
    configuration.fingerprint = 7;
    t.deepEqual([memo.add(configuration, 0), memo.add(configuration, 0)], [true, false]);
  }
});

test("the memory of the memo is proportional to its entries", (t) => {
  const timeline = overlapping(20, 0);
  const memo = new Memo(timeline);
  for (let state = 0; state < 10_000; state++) t.true(memo.add(new Configuration(timeline), state));
  for (let state = 0; state < 10_000; state += 999) t.false(memo.add(new Configuration(timeline), state));
  t.true(memo.bytes > 10_000 * 20 && memo.bytes < 10_000 * 80);
});
