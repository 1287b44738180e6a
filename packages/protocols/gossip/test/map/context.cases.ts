import test from "ava";
import * as fc from "fast-check";
import { Context } from "../../src/core/map/context.ts";
import { ContextSchedule } from "../../src/core/map/context-sync.ts";

/** The first three share a leaf. */
const openings = [1, 4_097, -4_095, 2 ** 53 - 2];
const runs = fc.array(
  fc
    .tuple(fc.constantFrom(...openings), fc.nat(12), fc.nat(3))
    .map(([id, after, n]) => [id, after, after + n]),
  { maxLength: 20 },
);

function contextOf(list) {
  const context = new Context();
  for (const run of list) context.add(run);
  return context;
}

test("a context is the set of its dots, in any order of adding", async (t) => {
  await fc.assert(
    fc.property(runs, (list) => {
      const context = contextOf(list);
      const counts = Array.from({ length: 16 }, (_, i) => i + 1);
      for (const opening of openings) {
        const has = (count) =>
          list.some(([id, after, upTo]) => id === opening && after < count && count <= upTo);
        t.is(counts.filter((count) => context.has(opening, count)).join(), counts.filter(has).join());
        t.is(context.countOf(opening), counts.find((count) => !has(count)) - 1);
      }
      for (const other of [contextOf(list.toReversed()), contextOf(context.runs())])
        t.deepEqual([other.summaryOf(0), other.size], [context.summaryOf(0), context.size]);
    }),
    { numRuns: 60 },
  );
});

test("contexts are compared in every sync while they are equal, and at least every certificateMs / 100", (t) => {
  const schedule = new ContextSchedule({ intervalMs: 1_000, certificateMs: 86_400_000 });
  const pauseAfter = (bytes) => {
    schedule.ended(bytes, false, 0);
    return [0, 10_000, 864_000].find((now) => schedule.isDue(now));
  };
  t.deepEqual([0, 160, 1e9].map(pauseAfter), [0, 10_000, 864_000]);
  schedule.ended(undefined, true, 0);
  t.true(schedule.isDue(0), "a new node tries again after a complete sync");
});
