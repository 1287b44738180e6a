import test from "ava";
import { gapsMax, SeenNumbers } from "../../src/core/membership/seen-numbers.ts";
import { UserEvents } from "../../src/core/membership/user-events.ts";
import type { UserEvent } from "../../src/gen/membership.ts";

const event = (number: number, origin = "far"): UserEvent => ({
  origin,
  number,
  name: "deploy",
  payload: new Uint8Array(),
  queryTimeoutMs: 0,
});

test("an event is delivered once, even after more events than are remembered", (t) => {
  for (const order of ["ascending", "descending within the window"]) {
    const events = new UserEvents("here", 0);
    const numbers = Array.from({ length: 2_000 }, (_, i) => 1_000 + i);
    if (order !== "ascending")
      for (let i = 0; i < numbers.length; i += 100)
        numbers.splice(i, 100, ...numbers.slice(i, i + 100).reverse());
    for (const number of numbers) t.true(events.receive(event(number)), `${order}: ${number}`);
    for (const number of numbers) t.false(events.receive(event(number)), `${order}: ${number} again`);
    t.is(events.counts.events_received_total, 2_000);
    t.is(events.counts.events_repeated_total, 2_000);
    t.true(events.receive(event(3_000)), "the next one is new");
  }
});

test("late events are delivered once, however many have overtaken them", (t) => {
  const events = new UserEvents("here", 0);
  t.true(events.receive(event(1_000)));
  t.true(events.receive(event(1_000 - 255)));
  t.false(events.receive(event(1_000 - 255)));
  t.deepEqual(
    [60_000, 1, 1].map((number) => events.receive(event(number))),
    [true, true, false],
  );
  t.true(events.receive(event(1, "another")), "origins are counted separately");
  t.false(events.receive(event(5, "here")), "a node ignores its own events");
});

test("an invalid event is neither delivered nor gossiped, and does not hide the events of its origin", (t) => {
  const events = new UserEvents("here", 0);
  const longest = { ...event(1), name: "é", payload: new Uint8Array(510), queryTimeoutMs: 600_000 };
  for (const change of [
    { name: "" },
    { name: "éa" },
    { queryTimeoutMs: 600_001 },
    { origin: "a b" },
    { number: 2 ** 53 - 1 },
  ])
    t.false(events.receive({ ...longest, ...change }));
  t.deepEqual([events.queue.size, events.receive(longest), events.queue.size], [0, true, 1]);
});

test("events of different origins with one number are all gossiped, and an origin may begin again below its numbers", (t) => {
  const events = new UserEvents("here", 0);
  const all = [event(500_000), event(500_000, "other"), event(7)];
  t.true(all.every((one) => events.receive(one)));
  t.deepEqual(events.queue.take(1_000, 1).items, all);
});

test("with too many gaps the lowest is given up, and no number is new twice", (t) => {
  const seen = new SeenNumbers();
  const even = Array.from({ length: gapsMax + 2 }, (_, i) => 2 * i);
  t.true(even.every((number) => seen.add(number)));
  t.deepEqual(
    [1, 3, 3, 5].map((number) => seen.add(number)),
    [false, true, false, true],
  );
  t.false(even.some((number) => seen.add(number)));
});

test("a member accepts its share of the queue, and one that is alone accepts any number", (t) => {
  const accepted = [1, 2, 64, 10_000].map((members) => {
    const events = new UserEvents("here", 0);
    let count = 0;
    for (; count < 5_000 && events.admit(members); count++) events.publish("e", new Uint8Array(), 0);
    return `${count} ${events.queue.size}`;
  });
  t.deepEqual(accepted, ["5000 4096", "4096 4096", "1024 1024", "256 256"]);
});
