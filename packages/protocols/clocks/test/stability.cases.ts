import test from "ava";
import * as fc from "fast-check";
import { compare, createStabilityTracker, type VersionVector, versionVector } from "../src/index.ts";

const members = ["a", "b", "c"];
const vector = fc
  .record({
    a: fc.integer({ min: 0, max: 4 }),
    b: fc.integer({ min: 0, max: 4 }),
    x: fc.integer({ min: 0, max: 4 }),
  })
  .map((counters) => versionVector(counters));

/** The definition: the events that all members have seen. */
function meetOfAll(seen: readonly VersionVector[]): VersionVector {
  return seen.reduce((a, b) => a.meet(b));
}

test("the stable events are always the meet of the members' events", async (t) => {
  const observation = fc.tuple(fc.constantFrom(...members), vector);
  await fc.assert(
    fc.property(fc.array(observation, { maxLength: 30 }), (observations) => {
      const tracker = createStabilityTracker(members);
      const seen = new Map(members.map((member) => [member, versionVector()]));
      for (const [i, [member, value]] of observations.entries()) {
        tracker.observe(member, value);
        seen.set(member, seen.get(member)!.merge(value));
        t.is(compare(tracker.seenBy(member), seen.get(member)!), "equal");
        // Not checked after every step, to also test entries that stay stale for longer.
        if (i % 3 === 0) t.is(compare(tracker.stable(), meetOfAll([...seen.values()])), "equal");
      }
      const stable = tracker.stable();
      t.is(compare(stable, meetOfAll([...seen.values()])), "equal");
      for (const name of ["a", "b", "x"]) {
        for (let counter = 1; counter <= 4; counter++) {
          t.is(tracker.isStable(name, counter), stable.has(name, counter));
          t.is(tracker.laggards(name, counter).length === 0, stable.has(name, counter));
        }
      }
    }),
  );
});

test("stable events stay stable when members join and leave", async (t) => {
  const step = fc.oneof(
    fc.record({ join: fc.constantFrom("a", "b", "c", "d"), seen: vector }),
    fc.record({ leave: fc.constantFrom("a", "b", "c", "d") }),
    fc.record({ from: fc.constantFrom("a", "b", "c", "d"), seen: vector }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const tracker = createStabilityTracker(members);
      let last = tracker.stable();
      for (const s of steps) {
        if ("join" in s) tracker.join(s.join, s.seen);
        else if ("leave" in s) tracker.leave(s.leave);
        else if (tracker.members.includes(s.from)) tracker.observe(s.from, s.seen);
        const stable = tracker.stable();
        t.true(stable.descends(last));
        for (const member of tracker.members) t.true(tracker.seenBy(member).descends(stable));
        const seen = tracker.members.map((member) => tracker.seenBy(member));
        if (seen.length > 0) t.is(compare(stable, meetOfAll(seen)), "equal");
        last = stable;
      }
    }),
  );
});

test("events that are stable when a member joins stay stable, even if stable() was not called before", (t) => {
  const tracker = createStabilityTracker(members);
  for (const member of members) tracker.observe(member, versionVector({ a: 3 }));
  tracker.join("d");
  t.true(tracker.isStable("a", 3));
  tracker.observe("a", versionVector({ a: 4 }));
  t.deepEqual(
    tracker.laggards("a", 4).map(({ member }) => member),
    ["b", "c", "d"],
  );
});

test("a silent member blocks stability, and is returned by laggards()", (t) => {
  const tracker = createStabilityTracker(members);
  tracker.observe("a", versionVector({ a: 5, b: 2 }));
  tracker.observe("b", versionVector({ a: 5, b: 2 }));
  t.is(tracker.stable().size, 0);
  t.deepEqual(tracker.laggards("a", 5), [{ member: "c", seen: 0 }]);
  tracker.observe("c", versionVector({ a: 3 }));
  t.deepEqual(tracker.stable().toJSON(), versionVector({ a: 3 }).toJSON());
  t.true(tracker.leave("c"));
  t.false(tracker.leave("c"));
  t.is(compare(tracker.stable(), versionVector({ a: 5, b: 2 })), "equal");
  t.deepEqual(tracker.laggards("a", 5), []);
});

test("events of non-members are rejected", (t) => {
  const tracker = createStabilityTracker(members);
  t.throws(() => tracker.observe("z", versionVector()), { code: "CLOCKS_INVALID_ARGUMENT" });
  t.throws(() => tracker.seenBy("z"), { code: "CLOCKS_INVALID_ARGUMENT" });
  t.throws(() => tracker.observe("a", { a: 1 } as never), { code: "CLOCKS_INVALID_ARGUMENT" });
  for (const bad of [undefined, null, "abc", 3]) {
    t.throws(() => createStabilityTracker(bad as never), { code: "CLOCKS_INVALID_ARGUMENT" });
  }
  t.throws(() => tracker.join(""), { code: "CLOCKS_INVALID_ARGUMENT" });
});

test("a tracker can continue from persisted stable events", (t) => {
  const tracker = createStabilityTracker(members, versionVector({ a: 3 }));
  t.true(tracker.isStable("a", 3));
  for (const member of members) tracker.observe(member, versionVector({ a: 4 }));
  t.true(tracker.isStable("a", 4));
});

test("the stable events follow the definition while members join, join again and leave", async (t) => {
  const step = fc.record({
    act: fc.constantFrom("observe", "observe", "join", "leave", "ask"),
    member: fc.constantFrom(...members, "d"),
    vector,
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const tracker = createStabilityTracker(members);
      const seen = new Map(members.map((member) => [member, versionVector()]));
      for (const { act, member, vector } of steps) {
        const stable = meetOfAll([...seen.values()]);
        if (act === "ask") t.is(compare(tracker.stable(), stable), "equal");
        else if (act === "leave") member === "a" || t.is(tracker.leave(member), seen.delete(member));
        else if (act === "join" || seen.has(member)) {
          tracker[act](member, vector);
          seen.set(member, (seen.get(member) ?? stable).merge(vector));
        }
      }
      t.is(compare(tracker.stable(), meetOfAll([...seen.values()])), "equal");
    }),
  );
});

test("an event becomes stable after the only member that knew it and another member have left", (t) => {
  const tracker = createStabilityTracker(members);
  tracker.observe("a", versionVector({ a: 5 }));
  t.false(tracker.isStable("a", 1));
  tracker.leave("a");
  tracker.leave("b");
  tracker.observe("c", versionVector({ a: 5 }));
  t.true(tracker.isStable("a", 5));
});
