import test from "ava";
import { BusyPolling } from "../../src/local-transport/busy-polling.ts";

test("polling pauses while replies are late, and resumes when they are in time", (t) => {
  let now = 0;
  let turn: (() => void) | undefined;
  const wake = (_at, fn) => {
    turn = fn;
    return () => {};
  };
  const polling = new BusyPolling({ now: () => now, wake }, true);
  /** Returns the number of 1,000 exchanges in which the process polled. */
  const exchange = (replyAfterMs) => {
    let polled = 0;
    for (let i = 0; i < 1_000; i++) {
      polling.sent();
      const due = turn;
      turn = undefined;
      if (due) polled++;
      now += replyAfterMs;
      due?.();
      polling.arrived();
    }
    return polled;
  };
  t.is(exchange(0.1), 1_000);
  t.true(exchange(2) < 20);
  exchange(0.1);
  t.is(exchange(0.1), 1_000);
});
