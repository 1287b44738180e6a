import test from "ava";
import { runDay } from "../../simulation/day/day.ts";

test("a short day with faults, upgrades and a change of the clocks: each task is done, in order, and alone [slow]", async (t) => {
  const { violations, counts, repetitions } = await runDay(1, {
    processes: 4,
    durationMs: 600_000,
    eveningMs: 120_000,
    leaseMs: 12_000,
    heartbeatMs: 250,
    addEveryMs: 8_000,
    faultEveryMs: 12_000,
    scheduleMinutes: 1,
  });
  t.deepEqual(violations, []);
  t.is(counts["upgrades of all processes"], 2);
  t.true(
    counts.tasks > 50 && counts["pairs checked for order"] > 10 && counts["pairs checked for priority"] > 0,
  );
  t.true(Object.keys(repetitions).length >= 3);
});
