import test from "ava";
import { compact, identityOf, timesOf, versionOf } from "../../src/schedules/declaration.ts";
import { jobOf } from "../../src/schedules/edits.ts";
import { fingerprintOf } from "../../src/schedules/identity.ts";
import { start } from "../support/small-world.ts";
import { testOnNodes, throughClients } from "../support/through-clients.ts";

const minute = 60_000;
const utc = { timeZone: "UTC" };

/** A world in which no worker runs, so all tasks of the name `job` stay in their queue. */
async function startIdle(nodes = 1) {
  const small = await start({}, nodes);
  const { world, ask } = small;
  const messages = async (name = "job") =>
    (await ask(({ queues }) => queues.existing(name).list({ limit: 1_000 }))).messages;
  const inputs = async () => (await messages()).map(({ body }) => body.input);
  const every = (at, ...rest) => ask(({ tasks }) => tasks.every("job", ...rest), at);
  /** All processes are down for this time. Only the wall clock moves, which is quicker. */
  const restartAfter = async (ms) => {
    world.crash("n1");
    // A client returns with a new id, so its earlier workers get tasks until their lease ends.
    if (throughClients.isOn) await world.runFor(4_000);
    world.jump("n1", ms);
    world.start("n1");
    await world.until(() => world.node("n1") !== undefined, 10_000);
  };
  return { ...small, messages, inputs, every, restartAfter };
}

test("equal values have the same fingerprint in every release, and different values have different ones", (t) => {
  const cycle = { list: [] };
  cycle.list.push(cycle);
  const all = [
    null,
    undefined,
    "null",
    1,
    "1",
    1n,
    [],
    {},
    [1, 2],
    [2, 1],
    ["1,2"],
    { a: 1 },
    { b: 1 },
    cycle,
  ];
  all.push(
    new Date(1),
    new Date(2),
    new Set([1, 2]),
    new Map([["a", 1]]),
    Uint8Array.of(1, 2),
    Uint8Array.of(1),
  );
  t.is(new Set(all.map(fingerprintOf)).size, all.length);
  const [ab, ba] = [
    { a: 1, b: 2 },
    { b: 2, a: 1 },
  ].map((value) => {
    const entries = Object.entries(value);
    return fingerprintOf([value, new Map(entries), new Set(entries)]);
  });
  t.is(ab, ba);
  t.is(ab, "yPdP6p4CoQ2gU7hejdNrVP");
});

test("each argument of a schedule is kept, and tells its identity, job, version or times apart", (t) => {
  const first = { name: "a", pattern: "0 8 * * *", localZone: "UTC" };
  const changes = {
    name: "b",
    pattern: "0 9 * * *",
    input: 1,
    timeZone: "Asia/Tokyo",
    localZone: "Europe/Paris",
    id: "b",
    overlap: "skip",
    catchUp: "latest",
    key: "k",
    priority: 1,
    ttlMs: 2,
    tags: ["t"],
    addsLate: true,
    needsCode: true,
    isRaw: true,
  };
  t.deepEqual(compact(changes), changes);
  const deciding = (of, one = first) =>
    Object.keys(changes)
      .filter((name) => of({ ...one, [name]: changes[name] }) !== of(one))
      .join(" ");
  t.is(deciding(identityOf), "name pattern input timeZone id key");
  t.is(deciding(identityOf, { ...first, id: "a" }), "name id");
  t.is(deciding(jobOf), "name input key");
  t.is(deciding(versionOf), "pattern input timeZone localZone overlap catchUp key priority ttlMs tags");
  t.is(deciding(timesOf), "pattern timeZone localZone catchUp");
});

test("each schedule adds one task, whichever processes declare it, and in whichever order", async (t) => {
  const { world, inputs, every, warnings } = await startIdle(2);
  for (const input of ["ann", "bob"]) await every("n1", "*/10 * * * * *", input);
  for (const input of ["cleo", "bob", "ann"]) await every("n2", "*/10 * * * * *", input);
  await every("n1", "*/10 * * * * *", "ann", { key: "other" });
  await every("n1", "*/10 * * * * *", "dan", { id: "dan" });
  await every("n2", "0,10 * * * * *", "dan", { id: "dan" });
  await every("n2", `${"10,".repeat(80)}10 * * * * *`, "eve");
  await world.run(12_000);
  t.deepEqual((await inputs()).sort(), ["ann", "ann", "bob", "cleo", "dan", "eve"]);
  t.deepEqual(warnings, []);
});

test("a process of an earlier release adds no second task for the first schedule of a pattern", async (t) => {
  const { world, ask, inputs, every } = await startIdle();
  await every("n1", "*/10 * * * * *", "with an id", { id: "first" });
  for (const input of ["ann", "bob"]) await every("n1", "*/10 * * * * *", input);
  const addAsBefore = (second) =>
    ask(({ tasks }) =>
      tasks.add("job", "ann", { id: `every */10 * * * * * 2020-01-01T00:00:${second}.000Z` }),
    );
  await addAsBefore(10);
  await world.run(21_000);
  await addAsBefore(20);
  t.deepEqual((await inputs()).sort(), ["ann", "ann", "bob", "bob", "with an id", "with an id"]);
});

test("runs that fall due without a majority are added afterwards, in order", async (t) => {
  const { world, inputs, every, warnings } = await startIdle(2);
  // The group begins only once its peer has answered.
  await world.until(() => world.node("n1").queues.log.status().leader !== null, 10_000);
  await every("n2", "*/20 * * * * *", 1);
  const heal = world.partition(["n1"], ["n2"]);
  await world.run(90_000);
  heal();
  await world.run(119_000);
  t.is((await inputs()).length, 5);
  t.deepEqual(
    warnings.filter((text) => !text.includes("no worker takes them")),
    [],
  );
});

test("runs that are later than half of rememberMs are skipped with one warning", async (t) => {
  const { world, ask, inputs, every, warnings } = await startIdle();
  await every("n1", "* * * * *", 1, utc);
  await world.runFor(200);
  world.jump("n1", 30.5 * minute);
  await world.run(minute + 5_000);
  t.is((await inputs()).length, 5);
  t.is(warnings.length, 1);
  t.regex(
    warnings[0],
    /"\* \* \* \* \*" of job has skipped its runs from 2020-01-01T00:01:00.000Z to .*00:26:30.*catchUp/,
  );
  await ask(({ queues }) => queues.open("job", { rememberMs: 1_000 }));
  world.jump("n1", 10.25 * minute);
  await world.runFor(30_000);
  t.is((await inputs()).length, 6, "a run may always be a minute late");
});

test("a schedule reports a task that cannot be stored, a run that is cut off, and a year that is over", async (t) => {
  const { world, ask, every, warnings } = await startIdle();
  await ask(({ queues }) => queues.open("job", { bytesMax: 10 }));
  await every("n1", "*/2 * * * * *", 1);
  await world.runFor(6_000);
  await every("n1", "0 0 0 1 1 * 2019", 1);
  await ask(({ tasks }) => tasks.close());
  t.deepEqual(
    warnings.map((text) => /cannot add its job|no further run|stopped before its run/.exec(text)?.[0]),
    ["cannot add its job", "no further run", "stopped before its run"],
  );
});

for (const [catchUp, minutes] of Object.entries({ none: [0], latest: [1, 21], all: [1, 11, 21] }))
  test(`catchUp "${catchUp}" after all processes were down`, async (t) => {
    const { world, messages, every, restartAfter, warnings } = await startIdle();
    const declare = () => every("n1", "1-59/10 * * * *", 1, { ...utc, catchUp });
    await declare();
    world.jump("n1", 30_000);
    await world.run(62_000);
    for (const ms of [22 * minute, 0]) {
      await restartAfter(ms);
      await declare();
      await declare();
      await world.runFor(3_000);
    }
    t.deepEqual(
      (await messages()).map(({ body }) => body.scheduledAt?.getUTCMinutes() ?? 0),
      minutes,
    );
    if (catchUp !== "none")
      t.is((await messages("coterie.last-runs")).length, 1, "older records are deleted");
    t.deepEqual(
      warnings.filter((text) => !text.includes("no worker takes them")),
      [],
    );
  });

test("catchUp begins with the first declaration, tells the handler the time, and survives a clock that was years ahead", async (t) => {
  const { world, ask, every, restartAfter } = await startIdle();
  const times = [];
  const startAfter = async (ms) => {
    await restartAfter(ms);
    await every("n1", "0 8 * * *", 1, { ...utc, catchUp: "latest" });
    await ask(({ tasks }) =>
      tasks.work("job", ({ scheduledAt }) => void times.push(scheduledAt.toISOString())),
    );
    await world.runFor(2_000);
  };
  for (const days of [1, 1, 366, -365, 1]) await startAfter(days * 24 * 60 * minute);
  t.deepEqual(times.slice(0, 2), ["2020-01-02T08:00:00.000Z", "2021-01-02T08:00:00.000Z"]);
  t.deepEqual(times.slice(2), ["2020-01-04T08:00:00.000Z"]);
});

// Each start lists the hours since the previous start, the hour of the daily pattern, and a time zone. The world starts at midnight.
for (const [title, starts, expected] of [
  ["adds no run from before its declaration", "0 3, 4 3, 6 8, 1 8, 22 8", ["01T03", "02T08"]],
  ["adds no run from before its declaration in another zone", "0 3, 4 3, 6 3 Etc/GMT+5", ["01T03"]],
  ["adds no run if the schedule has never run", "0 12, 10 8", []],
  ["makes up a run that the old pattern missed", "0 3, 4 3, 24 8", ["01T03", "01T08"]],
  ["makes up its own first run", "0 3, 4 3, 1 8, 5 8", ["01T03", "01T08"]],
  ["adds no run from the time for which it was rolled back", "0 3, 4 3, 1 8, 1 3, 4 8", ["01T03"]],
])
  test(`with an id and catchUp, a changed pattern ${title}`, async (t) => {
    const { world, messages, every, restartAfter, warnings } = await startIdle();
    for (const [hours, hour, timeZone = "UTC"] of starts.split(", ").map((text) => text.split(" "))) {
      await restartAfter(hours * 60 * minute);
      await every("n1", `0 ${hour} * * *`, 1, { id: "daily", timeZone, catchUp: "latest" });
      await world.runFor(1_000);
    }
    const runs = (await messages()).map(({ body }) => body.scheduledAt.toISOString().slice(8, 13));
    t.deepEqual([runs, warnings], [expected, []]);
  });

test("catchUp continues from a record that has no pattern, or a time zone that this process does not know", async (t) => {
  const { world, ask, inputs, every, restartAfter, warnings } = await startIdle();
  const records = { older: {}, unknown: { pattern: "0 12 * * *", timeZone: "Nowhere" } };
  await ask(async ({ host, queues }) => {
    const queue = await queues.open("coterie.last-runs", { deadLetters: null });
    for (const [id, rest] of Object.entries(records))
      await queue.put({ schedule: fingerprintOf(["job", id]), at: host.clock.wall(), ...rest });
  });
  await restartAfter(10 * 60 * minute);
  for (const id of Object.keys(records))
    await every("n1", "0 8 * * *", id, { ...utc, id, catchUp: "latest" });
  await world.runFor(1_000);
  t.deepEqual([(await inputs()).sort(), warnings], [["older", "unknown"], []]);
});

for (const [title, ids, expected] of [
  ["only the new one fires if they have the same id", ["a", "a"], [6, 12]],
  ["both fire, and a common time runs once, if they have no id", [], [4, 6, 8, 12]],
  ["both fire if only one has an id", [undefined, "a"], [4, 6, 8, 12, 12]],
])
  test(`of two patterns in two processes, ${title}`, async (t) => {
    const { world, messages, every } = await startIdle(2);
    await every("n1", "4,8,12 * * * * *", 1, { id: ids[0], catchUp: "latest" });
    await world.runFor(500);
    await every("n2", "6,12 * * * * *", 1, { id: ids[1], catchUp: "latest" });
    await world.run(13_000);
    t.deepEqual(
      (await messages()).map(({ body }) => body.scheduledAt.getUTCSeconds()),
      expected,
    );
  });

test("every refuses options in the place of the input", async (t) => {
  const { ask, every } = await startIdle();
  await t.throwsAsync(every("n1", "0 3 * * *", { ...utc, catchUp: "all" }), {
    name: "OptionError",
    message: /of job looks like options.*fourth argument/,
  });
  t.deepEqual(await ask(({ tasks }) => tasks.schedules()), []);
  for (const input of [null, "id", {}, [], { id: 7 }, { tags: ["a"] }, { ...utc, customer: "ann" }])
    await every("n1", "0 3 * * *", input);
  await every("n1", "0 3 * * *", utc, {});
});

for (const [overlap, expected] of Object.entries({ allow: [3, 9], wait: [1, 9], skip: [1, 3] }))
  test(`overlap "${overlap}" with a task that takes longer than the interval`, async (t) => {
    const { world, ids, ask, every, sleep } = await startIdle(2);
    let [running, most] = [0, 0];
    await world.run(3_500);
    await ask(async ({ host, tasks }) => {
      const handler = async () => {
        most = Math.max(most, ++running);
        await sleep(host, 2_500);
        running--;
      };
      await tasks.work("job", handler, { concurrency: 9 });
      await tasks.add("job", "unrelated", { key: "other", delayMs: minute });
    });
    for (const id of ids) await every(id, "* * * * * *", 1, { overlap });
    await world.run(12_500);
    const { put } = await ask(({ queues }) => queues.existing("job").counts());
    t.deepEqual([most, put - 1], expected);
  });

test("every passes its options to the tasks, and refuses invalid ones at once", async (t) => {
  const { world, messages, every, ask } = await startIdle();
  for (const wrong of [
    { overlap: true },
    { catchUp: 1 },
    { key: 5 },
    { id: "x".repeat(256) },
    { priority: 0.5 },
    { ttlMs: 0 },
  ])
    await t.throwsAsync(every("n1", "* * * * *", 1, wrong), { name: "OptionError" });
  await t.throwsAsync(
    ask(({ tasks }) => tasks.every("", "* * * * *", 1)),
    { name: "OptionError" },
  );
  await t.throwsAsync(
    every("n1", "* * * * *", () => {}),
    { name: "NotKeptError" },
  );
  await t.throwsAsync(every("n1", "* * * * *", 1, { tz: "Asia/Tokyo" }), {
    message: /^every has no option "tz".*timeZone/,
  });
  await every("n1", "*/3 * * * * *", 1, { key: "k", priority: 7, ttlMs: 2_000 });
  await world.run(7_000);
  t.deepEqual(
    (await messages()).map(({ key, priority }) => [key, priority]),
    [["k", 7]],
  );
});

test("catchUp adds at most the last 1,000 runs, says so, and stops with its schedule", async (t) => {
  const { world, messages, every, restartAfter, warnings } = await startIdle();
  const declare = () => every("n1", "0 * * * *", 1, { ...utc, catchUp: "all" });
  await declare();
  await world.runFor(1_000);
  await restartAfter(1_001 * 60 * minute);
  const schedule = await declare();
  await world.until(() => warnings.length > 0, 5_000);
  world.on("n1", () => schedule[Symbol.dispose]());
  await world.runFor(1_000);
  t.regex(warnings.join(), /last 1000 runs, and skips those before 2020-01-01T02:00:00.000Z\.$/);
  t.is((await messages()).length, 1);
});

test("closing waits for a run that is being added, and a schedule ends with its queues", async (t) => {
  const { world, ask, inputs, every, sleep, warnings } = await startIdle(2);
  await ask(async ({ host, tasks, queues }) => {
    tasks.every("job", "2 * * * * *", "in time");
    await sleep(host, 2_000.1 - (host.clock.wall() % minute));
    await tasks.close();
    await queues[Symbol.asyncDispose]();
  }, "n2");
  t.deepEqual([await inputs(), warnings], [["in time"], []]);
  await every("n1", "* * * * * *", 1);
  await ask(({ queues }) => queues[Symbol.asyncDispose]());
  await world.runFor(5_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0], /was stopped before its run/);
});

const hour = 60 * minute;
const year = 365 * 24 * hour;

/** A schedule for every second, whose runs are listed by their scheduled times. */
async function everySecond(catchUp, nodes = 1) {
  const small = await startIdle(nodes);
  const runs = [];
  const declare = async (at = "n1", more = {}) => {
    await small.every(at, "* * * * * *", 1, { catchUp, ...more });
    await small.ask(
      ({ tasks }) => tasks.work("job", ({ scheduledAt }) => void runs.push(Number(scheduledAt))),
      at,
    );
  };
  const runsIn = async (ms) => {
    const before = runs.length;
    await small.world.runFor(ms);
    return runs.length - before;
  };
  return { ...small, runs, declare, runsIn };
}

for (const catchUp of ["none", "latest", "all"])
  test(`with catchUp "${catchUp}", a clock that is wrong for three seconds neither adds nor stops runs`, async (t) => {
    const { world, runs, declare, runsIn, warnings } = await everySecond(catchUp);
    await declare();
    // No run is due at the start or end of a wait.
    await world.runFor(500);
    for (const wrongMs of [3 * minute, 8 * hour, year, -3 * minute, -8 * hour, -year]) {
      await world.runFor(2_000);
      world.jump("n1", wrongMs);
      await world.runFor(3_000);
      world.jump("n1", -wrongMs);
      await world.runFor(1_000);
      t.is(await runsIn(2_000), 2);
    }
    t.true(runs.length <= 6 * 8 + 1);
    t.deepEqual(warnings, []);
  });

for (const [wrongMs, options] of [[3 * minute], [8 * hour], [8 * hour, { id: "x" }], [year], [-8 * hour]])
  for (const hasRunBefore of [true, false])
    test(`a schedule goes on after a start with a clock that is off by ${wrongMs} ms (${JSON.stringify({ ...options, hasRunBefore })})`, async (t) => {
      const { world, declare, runsIn, restartAfter } = await everySecond("latest");
      if (hasRunBefore) await declare("n1", options);
      // No run is due at the start or end of a wait.
      await world.runFor(2_500);
      await restartAfter(wrongMs);
      await declare("n1", options);
      await world.runFor(3_000);
      world.jump("n1", -wrongMs);
      await world.runFor(7_000);
      t.is(await runsIn(2_000), 2);
      await restartAfter(0);
      await declare("n1", options);
      await world.runFor(2_000);
      t.is(await runsIn(2_000), 2);
    });

test("a process whose clock stays ahead neither stops the runs of others nor makes them repeat", async (t) => {
  const { world, runs, declare } = await everySecond("latest", 2);
  await declare("n1");
  await declare("n2");
  world.jump("n2", 8 * hour);
  await world.runFor(20_000);
  const now = world.host("n1").clock.wall();
  t.true(runs.some((at) => at > now + hour));
  t.true(runs.filter((at) => at <= now).length >= 19);
  t.is(new Set(runs).size, runs.length);
});

test("a run is not repeated when the clock is set back to just before it", async (t) => {
  const { world, ask, inputs, every } = await startIdle();
  await ask(({ queues }) => queues.open("job", { rememberMs: 1_000 }));
  await every("n1", "10 * * * * *", 1);
  await world.run(12_000);
  world.jump("n1", -30_000);
  await world.runFor(70_000);
  t.is((await inputs()).length, 1);
  await world.runFor(30_000);
  t.is((await inputs()).length, 2);
});

testOnNodes(
  "the id of a run lasts as long as the queue's rememberMs, which decides how late a run may be",
  async (t) => {
    const { world, ask, every } = await startIdle();
    await ask(({ queues }) => queues.open("job", { rememberMs: hour }));
    await every("n1", "10 0 * * * *", 1, utc);
    await world.run(12_000);
    const { ends } = world.node("n1").queues.machine.state.queues.get("job").ownIds;
    t.true([...ends.values()][0] > hour);
  },
);

test("if the clock is set back behind runs that were added on time, catchUp waits and warns", async (t) => {
  const { world, messages, every, warnings } = await startIdle();
  await every("n1", "*/5 * * * *", 1, { catchUp: "all" });
  await world.runFor(21 * minute);
  world.jump("n1", -18 * minute);
  await world.runFor(3 * minute);
  t.is((await messages()).length, 4);
  t.regex(warnings.join("\n"), /has already added its runs up to 2020-01-01T00:20:00/);
});
