import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { Cron } from "croner";
import * as fc from "fast-check";
import { CronTimes } from "../../src/schedules/cron/cron-times.ts";
import { parsePlain } from "../../src/schedules/cron/plain-pattern.ts";
import { Timetable } from "../../src/schedules/firing/timetable.ts";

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
function start(pattern, timeZone = "UTC", clock = new AdjustedClock(), timetable = new Timetable(clock)) {
  const runs = [];
  const onDue = (at) => {
    runs.push(at / minute);
    timetable.add(timed, clock.wall());
  };
  const timed = { times: new CronTimes(pattern, timeZone), place: -1, number: 0, onDue };
  timetable.add(timed, clock.wall());
  return { clock, runs, cancel: () => timetable.delete(timed) };
}

test("many schedules share one timer, and each runs at its own times", (t) => {
  const clock = new AdjustedClock();
  const timetable = new Timetable(clock);
  const secondOf = (i) => 1 + ((i * 37) % 59);
  const all = Array.from({ length: 200 }, (_, i) =>
    start(`${secondOf(i)} * * * * *`, "UTC", clock, timetable),
  );
  for (const [i, { cancel }] of all.entries()) if (i % 3 === 0) cancel();
  for (let second = 1; second <= 60; second++) {
    clock.pass(1_000);
    t.is(clock.alarms.size, 1);
    t.true(all.every(({ runs }, i) => runs.length === Number(i % 3 > 0 && secondOf(i) <= second)));
  }
  // Every schedule is planned again, in several turns.
  clock.offset -= 5 * minute;
  clock.pass(70_000);
  t.true(all.every(({ runs }, i) => i % 3 === 0 || runs.at(-1) < 8));
});

test("plain patterns have the times that croner gives them", async (t) => {
  const field = (min, max, names = []) => {
    const value = fc.oneof(fc.integer({ min, max }), fc.constantFrom(min, max, max + 1, ...names));
    const range = fc.tuple(value, value).map((both) => both.sort((a, b) => a - b).join("-"));
    const step = fc.tuple(fc.oneof(fc.constant("*"), range), fc.nat(max + 2)).map((both) => both.join("/"));
    const list = fc.array(fc.oneof(value, value, range, step), { minLength: 1, maxLength: 2 }).map(String);
    return fc.oneof(fc.constant("*"), fc.integer({ min, max }).map(String), list);
  };
  const fields = [
    field(0, 59),
    field(0, 23),
    field(1, 31),
    field(1, 12, ["feb", "DEC"]),
    field(0, 6, ["sun", "Fri"]),
  ];
  const patterns = fc
    .tuple(fc.oneof(fc.constant(""), field(0, 59)), ...fields)
    .map((all) => all.join(" ").trim());
  const zones = fc.constantFrom(undefined, "UTC", "Europe/Vienna", "Australia/Lord_Howe", "Pacific/Apia");
  const changes = [
    "2026-03-29T01:00Z",
    "2026-10-25T01:00Z",
    "2026-04-04T15:00Z",
    "2011-12-30T10:00Z",
    "2028-02-29",
  ];
  const near = fc.tuple(fc.constantFrom(...changes.map(Date.parse)), fc.integer({ min: -4e5, max: 4e5 }));
  let plain = 0;
  await fc.assert(
    fc.property(patterns, zones, near, (pattern, timezone, [change, seconds]) => {
      if (parsePlain(pattern) === undefined) return;
      plain++;
      const from = change + seconds * 999;
      const expected = new Cron(pattern, { timezone, fixedTimeRule: "no-wildcard" }).nextRuns(
        2,
        new Date(from),
      );
      const times = new CronTimes(pattern, timezone);
      t.deepEqual(
        [times.after(from), times.after(times.after(from))],
        expected.map(Number),
        `${pattern} in ${timezone} after ${from}`,
      );
    }),
    { numRuns: Number(process.env.RUNS ?? depth(500)) },
  );
  t.true(isShort || plain > 100);
});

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
  for (const pattern of ["30 23 * * *", "0 23 * * 6", "0 15,45 23 28 3 * 2025-2026"])
    t.deepEqual(runs(pattern, "America/Nuuk", "2026-03-28T12:00Z", 24), ["01:00"]);
  for (const pattern of ["*/30 23 * * *", "30 23 * * 0"])
    t.deepEqual(runs(pattern, "America/Nuuk", "2026-03-28T12:00Z", 24), []);
  t.deepEqual(runs("30 2 * * *", "PST", "2026-03-08T00:00Z", 24), ["10:00"]);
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
