import type { Cancel, Clock } from "@coterie/host";
import test from "ava";
import * as fc from "fast-check";
import { SharedTimer } from "../../src/groups/shared-timer.ts";

/** A clock that only the test moves, and that counts its timers. */
class HandClock implements Clock {
  time = 0;
  asked: { at: number; fn: () => void }[] = [];
  now(): number {
    return this.time;
  }
  wall(): number {
    return this.time;
  }
  wake(at: number, fn: () => void): Cancel {
    const wake = { at, fn };
    this.asked.push(wake);
    return () => {
      this.asked = this.asked.filter((other) => other !== wake);
    };
  }
  /** Moves the clock, and calls what is due in rounds, like an event loop. */
  pass(to: number): void {
    this.time = to;
    const due = this.asked.filter(({ at }) => at <= to);
    this.asked = this.asked.filter(({ at }) => at > to);
    for (const { fn } of due) fn();
  }
}

test("a thousand wakes need one timer of the clock", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  for (let i = 0; i < 1_000; i++) timer.wake(1_001 - i, () => {});
  t.is(clock.asked.length, 1);
  t.is(clock.asked[0]!.at, 2);
});

test("a wake that is set by a callback is not called in the same turn", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  const rung: string[] = [];
  timer.wake(10, () => {
    rung.push("first");
    timer.wake(0, () => rung.push("second"));
  });
  clock.pass(10);
  t.deepEqual(rung, ["first"]);
  clock.pass(10);
  t.deepEqual(rung, ["first", "second"]);
});

test("a callback that throws does not keep the others from being called", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  const rung: string[] = [];
  timer.wake(10, () => {
    throw new Error("no");
  });
  timer.wake(20, () => rung.push("later"));
  t.throws(() => clock.pass(10));
  clock.pass(20);
  t.deepEqual(rung, ["later"]);
});

test("sets no timer for infinity, and removes cancelled wakes", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  timer.wake(Number.POSITIVE_INFINITY, () => {})();
  t.is(clock.asked.length, 0);
  for (let i = 0; i < 10_000; i++) timer.wake(i + 1, () => t.fail())();
  t.true(timer.size < 3_000, `${timer.size} wakes are kept`);
});

test("calls the wakes that share the timer in the order of a sorted list", async (t) => {
  const step = fc.oneof(
    fc.record({ do: fc.constant("wake" as const), after: fc.nat(50).filter((ms) => ms !== 1) }),
    fc.record({ do: fc.constant("cancel" as const), which: fc.nat(100) }),
    fc.record({ do: fc.constant("pass" as const), ms: fc.nat(30) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300 }), (steps) => {
      const clock = new HandClock();
      const timer = new SharedTimer(clock);
      const rung: number[] = [];
      const expected: number[] = [];
      let waiting: { at: number; number: number }[] = [];
      const cancels: Cancel[] = [];
      for (const made of steps) {
        if (made.do === "wake") {
          const number = cancels.length;
          waiting.push({ at: clock.time + made.after, number });
          cancels.push(timer.wake(clock.time + made.after, () => rung.push(number)));
        } else if (made.do === "cancel") {
          cancels[made.which]?.();
          waiting = waiting.filter(({ number }) => number !== made.which);
        } else {
          clock.pass(clock.time + made.ms);
          const due = waiting.filter(({ at }) => at <= clock.time);
          expected.push(
            ...due.sort((a, b) => a.at - b.at || a.number - b.number).map(({ number }) => number),
          );
          waiting = waiting.filter(({ at }) => at > clock.time);
        }
        t.is(rung.join(), expected.join());
      }
    }),
    { numRuns: 40 },
  );
});

test("a near wake that is cancelled leaves no timer behind, and does not move the shared one", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  timer.wake(500, () => {});
  const [shared] = clock.asked;
  timer.wake(1, () => t.fail())();
  t.deepEqual(clock.asked, [shared]);
});

test("calls a near wake, but not after disposal", (t) => {
  const clock = new HandClock();
  const timer = new SharedTimer(clock);
  const rung: number[] = [];
  for (const at of [0.5, 1]) timer.wake(at, () => rung.push(at));
  clock.pass(0.5);
  timer[Symbol.dispose]();
  clock.pass(1);
  t.deepEqual(rung, [0.5]);
});
