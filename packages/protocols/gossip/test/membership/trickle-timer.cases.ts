import { seededRandom } from "@coterie/host";
import test from "ava";
import { TokenBucket } from "../../src/core/membership/token-bucket.ts";
import { bulkRecords, TrickleTimer } from "../../src/core/membership/trickle-timer.ts";

function intervals(pace: TrickleTimer, count: number): number[] {
  return Array.from({ length: count }, () => {
    const now = pace.nextAt;
    pace.step(30_000, now);
    return pace.nextAt - now;
  });
}

test("intervals start short, double, and end at the usual length", (t) => {
  const pace = new TrickleTimer(1_000, seededRandom(1), 0);
  t.true(pace.nextAt <= 1_000);
  for (const [i, ms] of intervals(pace, 10).entries()) {
    const expected = Math.min(1_000 * 2 ** i, 30_000);
    t.true(ms >= 0.75 * expected && ms <= 1.25 * expected, `${i}: ${ms}`);
  }
});

test("a bulk of new records makes the next sync soon, single ones do not", (t) => {
  const pace = new TrickleTimer(1_000, seededRandom(1), 0);
  intervals(pace, 10);
  const due = pace.nextAt;
  let now = due - 20_000;
  // One record a second.
  for (let i = 0; i < 15; i++) {
    now += 1_000;
    pace.learned(1, now);
  }
  t.is(pace.nextAt, due);
  pace.learned(bulkRecords, now);
  t.true(pace.nextAt <= now + 1_250);
  const [next] = intervals(pace, 1);
  t.true(next! <= 1_250);
});

test("a token bucket allows one second's worth at once, and then a constant rate", (t) => {
  const allowance = new TokenBucket(1_000, 0);
  t.true(allowance.take(900, 0));
  t.false(allowance.take(200, 0));
  t.true(allowance.take(200, 100));
  t.false(allowance.take(100, 100));
  // Idle time does not accumulate, and nothing may be sent while the clock does not advance.
  t.true(allowance.take(1_000, 60_000));
  t.false(allowance.take(1, 60_000));
});
