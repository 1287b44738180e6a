import { getEventListeners } from "node:events";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { Deadline, endsWithin, sleep, within, withTimeLimit } from "../../src/index.ts";

const late = () => new RangeError("Late.");
const waits = {
  within: (clock, work, wait) => within(clock, work, wait, late),
  endsWithin,
  race: (clock, work, wait) => new Deadline(clock, wait).race(work, "Late."),
  sleep: (clock, _, wait) => sleep(clock, wait.timeoutMs, wait.signal),
};

test("time limits: a wait ends with its work, time or signal, and leaves no timer or listener", async (t) => {
  const endings = ["answer", "failure", "time", "abort", "earlier abort", "earlier answer and abort"];
  for (const [name, ...wanted] of [
    ["within", 7, "TypeError", "RangeError", "AbortError", "AbortError", 7],
    ["race", 7, "TypeError", "TimeoutError", "AbortError", "AbortError", 7],
    ["endsWithin", true, true, false, false, false, true],
    ["sleep", null, null, "done", "AbortError", "AbortError", "AbortError"],
  ])
    for (const [i, ending] of endings.entries()) {
      if (wanted[i] === null) continue;
      const [clock, stop, work] = [
        new ManualClock(1_000_000),
        new AbortController(),
        Promise.withResolvers(),
      ];
      const end = () => {
        if (ending.includes("answer")) work.resolve(7);
        if (ending === "failure") work.reject(new TypeError());
        if (ending.includes("abort")) stop.abort();
      };
      if (ending.startsWith("earlier")) end();
      const outcome = outcomeOf(waits[name](clock, work.promise, { signal: stop.signal, timeoutMs: 250 }));
      await clock.pass(249);
      t.is(outcome.is === "pending", !ending.startsWith("earlier"), `${name}, ${ending}`);
      end();
      await clock.pass(ending === "time" ? 1 : 0);
      const left = [clock.alarms.size, getEventListeners(stop.signal, "abort").length];
      t.deepEqual([outcome.value ?? outcome.is, left], [wanted[i], [0, 0]], `${name}, ${ending}`);
      // A failure after the caller has given up must not become an unhandled rejection.
      if (name !== "sleep") work.reject(new TypeError());
    }
});

test("time limits: a wait without a timeout sets no timer", (t) => {
  const clock = new ManualClock(1_000_000);
  for (const name of ["within", "endsWithin", "race"]) void waits[name](clock, new Promise(() => {}), {});
  t.is(clock.alarms.size, 0);
});

test("time limits: the signal of the work is aborted only at the limit", async (t) => {
  const [clock, signals] = [new ManualClock(1_000_000), []];
  const run = (work, timedOut) =>
    outcomeOf(withTimeLimit(clock, 2_000, (signal) => signals.push(signal) && work(signal), timedOut));
  const outcomes = [
    run(async () => 7),
    run(() => Promise.reject(new TypeError())),
    run(() => new Promise(() => {})),
    run((signal) => new Promise((_, reject) => signal.addEventListener("abort", reject)), late),
  ];
  await clock.pass(2_000);
  t.deepEqual(
    outcomes.map(({ is }) => is),
    ["done", "TypeError", "TimeoutError", "RangeError"],
  );
  t.deepEqual(
    signals.map(({ reason }) => reason),
    [undefined, undefined, outcomes[2].error, outcomes[3].error],
  );
  t.like(outcomes[2].error, { message: "There was no answer within 2 s.", mayCommit: true });
});

test("deadline: all steps share the time and the signal", async (t) => {
  const [clock, stop] = [new ManualClock(1_000_000), new AbortController()];
  const { signal } = stop;
  const deadline = new Deadline(clock, { signal, timeoutMs: 250 }, 9_000);
  await clock.pass(100);
  for (const wait of [deadline.left, deadline.rest(), deadline.step(9_000).left])
    t.deepEqual(wait, { signal, timeoutMs: 150 });
  t.deepEqual([deadline.rest(20).timeoutMs, deadline.step(20).timeoutMs], [20, 20]);
  await clock.pass(200);
  t.deepEqual([deadline.timeoutMs, deadline.left.timeoutMs, deadline.rest().timeoutMs], [250, 0, 1]);
  stop.abort();
  t.throws(() => deadline.step(20), { name: "AbortError", any: true });

  t.is(new Deadline(clock, { timeoutMs: 0 }, 9_000).timeoutMs, 0);
  t.is(new Deadline(clock, {}, 9_000).left.timeoutMs, 9_000);
  const endless = new Deadline(clock, {});
  t.deepEqual([endless.left, endless.rest().timeoutMs], [{ signal: undefined }, 2 ** 30]);
});

test("deadline: pauses end at the deadline, and the next one throws", async (t) => {
  const clock = new ManualClock(1_000_000);
  const [deadline, begun, tries] = [new Deadline(clock, {}, 250), clock.time, []];
  const retry = async () => {
    for (;;) {
      tries.push(clock.time - begun);
      await deadline.pause("Late.", true);
    }
  };
  const outcome = outcomeOf(retry());
  await clock.pass(1_000);
  t.deepEqual(tries, [0, 100, 200, 250]);
  t.like(outcome, { is: "TimeoutError", error: { message: "Late.", mayCommit: true } });
});
