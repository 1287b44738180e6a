// Watches that wait, listings that let others run, and the revisions of the recent past.
import { collectionSizes } from "@coterie/simulation";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { contains, keysWithPrefix, oneKey } from "../../src/core/key-range.ts";
import { State, stateLimits } from "../../src/core/state.ts";
import { RecentRevisions } from "../../src/node/recent-revisions.ts";
import { SleepingWatches } from "../../src/node/watches/sleeping-watches.ts";
import { laggingStores } from "../support/lagging-stores.ts";

test("a change wakes exactly the watches of its key", async (t) => {
  const text = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), maxLength: 3 });
  const between = fc.tuple(text, fc.option(text)).map(([from, to]) => ({ from, to }));
  const range = fc.oneof(text.map(oneKey), text.map(keysWithPrefix), between);
  const property = fc.property(fc.array(range), fc.array(text), async (ranges, keys) => {
    const state = new State(stateLimits);
    const sleeping = new SleepingWatches(() => state.keyspace);
    sleeping.onChange();
    const wokenAt = ranges.map(() => []);
    for (const [i, one] of ranges.entries()) sleeping.add(one, () => wokenAt[i].push(sleeping.checked));
    for (const key of keys) {
      const put = { type: "put", key, value: "", lease: 0 };
      state.apply({ type: "transaction", if: [], do: [put], else: [] }, { index: 0, time: 0 });
      sleeping.onChange();
    }
    await null;
    const firsts = ranges.map((one) => keys.findIndex((key) => contains(one, key)));
    t.deepEqual(
      wokenAt,
      firsts.map((i) => (i < 0 ? [] : [i + 1])),
    );
  });
  await fc.assert(property);
});

test("a waiting watch of other keys does no work, but its revision moves on", async (t) => {
  const { store, until } = laggingStores();
  const { keyspace } = store.base.state;
  const watches = Array.from({ length: 100 }, (_, i) => store.watch({ prefix: `quiet/${i}/` }));
  const next = watches.map((watch) => watch.next());
  let reads = 0;
  const pieceAfter = keyspace.pieceAfter.bind(keyspace);
  await until(store.get("any"));
  keyspace.pieceAfter = (...place) => ++reads && pieceAfter(...place);
  for (let i = 0; i < 5; i++) await until(store.put("busy", ""));
  t.deepEqual([reads, watches[7].revision, store.metrics().store_watches_waiting], [0, 6, 100]);
  await until(store.compact(6));
  await until(store.put("quiet/7/a", ""));
  t.like(await next[7], { value: { key: "quiet/7/a", revision: 7 } });
});

test("a listing lets other work run between its pages", async (t) => {
  const { store, until, clock } = laggingStores();
  await until(store.txn({ do: ["a", "b", "c"].map((put) => ({ put, value: "" })) }));
  const order = [];
  const list = async () => {
    for await (const { key } of store.entries({}, { limit: 2, consistency: "stale" })) order.push(key);
  };
  clock.wake(clock.now(), () => order.push("other work"));
  await until(list());
  t.deepEqual(order, ["a", "b", "other work", "c"]);
});

test("the revision of a time ago is never too new, and at most half as old again", async (t) => {
  const pauses = fc.array(fc.tuple(fc.constantFrom(0, 0.01, 1, 50, 1e7), fc.nat(400)), { maxLength: 8 });
  const property = fc.property(pauses, fc.double({ min: 0, max: 8, noNaN: true }), (runs, exponent) => {
    const clock = new ManualClock();
    const recent = new RecentRevisions(clock);
    const times = [];
    for (const [ms, count] of runs)
      for (let i = 0; i < count; i++) {
        recent.add(times.push(clock.time));
        clock.time += ms;
      }
    t.true((collectionSizes(recent)["RecentRevisions.#samples"] ?? 0) <= 256);
    const samples = recent.after(0);
    const revisionBefore = (ageMs) => times.findLastIndex((at) => clock.time - at > ageMs) + 1;
    const agoMs = 10 ** exponent;
    const found = samples.find(([ageMs]) => ageMs > agoMs)?.[1] ?? 0;
    t.true(found <= revisionBefore(agoMs) && found >= revisionBefore(agoMs * 1.5 + 0.2));
    t.true(samples.length < 200);
  });
  await fc.assert(property, { numRuns: 50 });
});
