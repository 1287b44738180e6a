import test from "ava";
import { CronTimes, schedule } from "../src/schedule.ts";

const minute = 60_000;

/** A clock whose wall time can be adjusted. */
class AdjustedClock {
  time = 0;
  offset = 10 * minute;
  alarms = new Set();
  now = () => this.time;
  wall = () => this.time + this.offset;

  wake(at, act) {
    const alarm = { at, act };
    this.alarms.add(alarm);
    return () => this.alarms.delete(alarm);
  }

  /** Advances from alarm to alarm. If the process is suspended, they are all late. */
  pass(ms, isSuspended = false) {
    const end = this.time + ms;
    if (isSuspended) this.time = end;
    for (;;) {
      const [next] = [...this.alarms].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.time = Math.max(this.time, next.at);
      this.alarms.delete(next);
      next.act();
    }
    this.time = end;
  }
}

/** The minutes at which a schedule has run, by the wall clock. */
function start(pattern, timeZone = "UTC") {
  const clock = new AdjustedClock();
  const runs = [];
  const cancel = schedule(clock, new CronTimes(pattern, timeZone), (at) => runs.push(at.getTime() / minute));
  return { clock, runs, cancel };
}

test("a schedule runs once at each time of its pattern, until it is cancelled", (t) => {
  const { clock, runs, cancel } = start("*/5 * * * *");
  clock.pass(5 * minute - 1);
  t.deepEqual(runs, []);
  clock.pass(1);
  t.deepEqual(runs, [15]);
  clock.pass(10 * minute);
  t.deepEqual(runs, [15, 20, 25]);
  cancel();
  clock.pass(60 * minute);
  t.is(runs.length, 3);
  t.is(clock.alarms.size, 0);
});

test("a schedule follows adjustments of the wall clock", (t) => {
  const { clock, runs } = start("0 * * * *");
  clock.pass(10 * minute);
  clock.offset += 35 * minute;
  clock.pass(5 * minute);
  t.deepEqual(runs, [60]);
  // Set back by an hour and a half.
  clock.offset -= 90 * minute;
  clock.pass(29 * minute);
  t.is(runs.length, 1);
  clock.pass(2 * minute);
  t.deepEqual(runs, [60, 0]);
});

test("a time is not repeated when the clock is set back to just before it", (t) => {
  const { clock, runs } = start("0 * * * *");
  clock.pass(51 * minute);
  clock.offset -= 30 * minute;
  clock.pass(90 * minute);
  t.deepEqual(runs, [60, 120]);
});

test("a suspended process is told the first time that it has missed", (t) => {
  const { clock, runs } = start("0 * * * *");
  clock.pass(115 * minute, true);
  t.deepEqual(runs, [60]);
  clock.pass(60 * minute);
  t.deepEqual(runs, [60, 180]);
});

test("when the clocks change, fixed times run once, and intervals keep their pace", (t) => {
  const runs = (pattern, zone, from, hours) =>
    new CronTimes(pattern, zone)
      .between(Date.parse(from), Date.parse(from) + hours * 60 * minute, 100)
      .map((at) => new Date(at).toISOString().slice(11, 16));
  for (const pattern of ["30 2 * * *", "30 2,14 * * *"]) {
    t.deepEqual(runs(pattern, "Europe/Vienna", "2026-10-24T22:00Z", 8), ["00:30"]);
    t.deepEqual(runs(pattern, "Europe/Vienna", "2026-10-25T01:10Z", 8), [], "started in the repeated hour");
    t.deepEqual(runs(pattern, "Europe/Vienna", "2026-03-28T22:00Z", 8), ["01:00"]);
  }
  t.deepEqual(runs("0 0 * * *", "America/Santiago", "2026-09-05T22:00Z", 12), ["04:00"]);
  for (const night of ["2026-10-25T00:00Z", "2026-03-29T00:00Z"])
    t.deepEqual(runs("*/30 * * * *", "Europe/Vienna", night, 2), ["00:30", "01:00", "01:30", "02:00"]);
});

test("of too many times, the latest are kept", (t) => {
  const times = new CronTimes("* * * * * *", "UTC");
  t.deepEqual(times.between(1_000, 3_000, 2), [2_000, 3_000]);
  t.deepEqual(times.between(0, 3_000, 2), [2_000, 3_000]);
  t.deepEqual(times.between(0, 3_999, 1), [3_000]);
});

test("times are those of the given zone", (t) => {
  const { clock, runs } = start("0 9 * * *", "Asia/Tokyo");
  clock.pass(24 * 60 * minute);
  t.deepEqual(runs, [24 * 60]);
  t.throws(() => start("* * * * *", "Berlin"), {
    name: "OptionError",
    message: /^The time zone "Berlin" is unknown.*"Europe\/Berlin"/,
  });
  t.throws(() => start("often"), { name: "OptionError", message: /"often" is not a valid schedule/ });
  t.throws(() => start("0 0 30 2 *"), { name: "OptionError", message: /No date matches/ });
  t.throws(() => start("2030-01-01T09:00:00Z"), { name: "OptionError", message: /the option at/ });
  t.throws(() => start(5), { name: "OptionError", message: /not a string/ });
});
