import test from "ava";
import { Scheduler } from "../../src/remote.ts";
import { start as startWorld } from "../support/client-world.ts";

const [minute, hour] = [60_000, 3_600_000];

/** The world starts at midnight. */
async function start(options) {
  const all = await startWorld(options);
  const { world, ask, messages } = all;
  const every = async (at, pattern, input, more) => {
    const schedule = await ask(at, ({ tasks }) =>
      tasks.every("job", pattern, input, { timeZone: "UTC", ...more }),
    );
    await world.runFor(500);
    return schedule;
  };
  const runs = async () =>
    (await messages("job")).map(({ body, customId }) => `${body.input} ${customId.slice(-13, -5)}`);
  const downFor = async (ms) => {
    for (const id of world.ids) world.crash(id);
    await world.runFor(ms);
    await all.restart(...world.ids);
  };
  /** Lets time pass cheaply, while the processes keep their declarations. */
  const skip = async (ms) => {
    for (const id of world.ids) world.pause(id);
    await world.runFor(ms);
    for (const id of world.ids) world.resume(id);
    await world.runFor(12_000);
  };
  const problems = () => Scheduler.problems(world.node("n1").scheduler);
  return { ...all, every, runs, downFor, skip, problems };
}

for (const [where, at, options] of [
  ["a node", "n1", {}],
  ["a client", "n2", {}],
  ["a client that does not store", "n2", { stored: false }],
]) {
  test(`in ${where}, a run that falls into a restart is added once, unless catchUp is "none"`, async (t) => {
    const { every, runs, downFor } = await start({ clients: 1 });
    for (const ms of [0, 2 * hour, hour]) {
      await downFor(ms);
      await every(at, "0 1 * * *", "a", options);
      await every(at, "0 1 * * *", "b", { ...options, catchUp: "none" });
    }
    t.deepEqual(await runs(), ["a 01:00:00"]);
  });

  for (const more of [{ id: "x" }, { id: "x", catchUp: "latest" }])
    test(`in ${where}, a rollback does not repeat the runs of an edit, with ${JSON.stringify(more)} [slow]`, async (t) => {
      const { world, ask, every, runs, restart } = await start({ clients: 1 });
      for (const [i, [second, input]] of [
        [10, "a"],
        [12, "b"],
        [10, "a"],
      ].entries()) {
        await ask(at, ({ tasks }) => tasks.close());
        await restart(at);
        await every(at, `${second}-59/20 * * * * *`, input, { ...options, ...more });
        await world.run((i + 1) * 20_000);
      }
      t.deepEqual(await runs(), ["a 00:00:10", "b 00:00:32", "a 00:00:50"]);
    });

  for (const catchUp of [undefined, "all"])
    test(`in ${where}, a rollback repeats no day of an edit without an id, with catchUp: ${catchUp} [slow]`, async (t) => {
      const { ask, every, runs, restart, skip } = await start({ clients: 1 });
      for (const hours of [1, 2, 1]) {
        await ask(at, ({ tasks }) => tasks.close());
        await restart(at);
        await every(at, `0 ${hours} * * *`, "a", { ...options, catchUp });
        for (const minutes of [11, 11, 24 * 60 - 22]) await skip(minutes * minute);
      }
      t.deepEqual(await runs(), ["a 01:00:00", "a 02:00:00", "a 01:00:00"]);
    });

  test(`in ${where}, a schedule without code is reported until it is declared or removed, and piles up no jobs [slow]`, async (t) => {
    const { world, ask, every, runs, restart, skip, problems } = await start({ clients: 1 });
    for (const id of ["gone", "back"]) await every(at, "0 * * * *", id, { ...options, id });
    await every(at, "0 0 1 6 *", "data", { id: "data", stored: true });
    for (let i = 0; i < 2; i++) await skip(11 * minute);
    t.deepEqual(problems(), []);
    await restart(at);
    for (let i = 0; i < 6; i++) await skip(hour);
    t.is((await runs()).length, where === "a client" ? 4 : 0);
    await every(at, "0 * * * *", "back", { ...options, id: "back" });
    await world.runFor(12_000);
    const undeclared = () => problems().filter(({ kind }) => kind === "undeclared-schedule");
    t.regex(undeclared()[0].text, /removeSchedule\("job", "gone"\)/);
    t.true(await ask("n2", ({ tasks }) => tasks.removeSchedule("job", "gone")));
    t.deepEqual(undeclared(), []);
  });
}

for (const id of [undefined, "x"]) {
  test(`an edit takes over the run that falls into its restart, with the id ${id}`, async (t) => {
    const { world, every, runs, downFor } = await start({ clients: 0 });
    for (const [ms, pattern, input] of [
      [0, "0 1", id ? "a" : "b"],
      [hour, "0 1", "b"],
      [24 * hour, "30 0", "b"],
      [0, "30 0", "b"],
    ]) {
      await downFor(ms);
      await every("n1", `${pattern} * * *`, input, { id });
      await world.runFor(3_000);
    }
    t.deepEqual(await runs(), ["b 01:00:00", "b 01:00:00"]);
  });

  test(`an edit counts during an overlap, and the running version returns after it, with the id ${id} [slow]`, async (t) => {
    const { world, every, runs, restart } = await start({ voters: 2, clients: 0 });
    for (const at of ["n1", "n2"]) await every(at, "20 * * * * *", "old", { id });
    await restart("n2");
    await every("n2", "25 * * * * *", "new", { id });
    await world.run(90_000);
    await restart("n2");
    await world.run(210_000);
    const overlap = id ? [] : ["old 00:00:20", "old 00:01:20"];
    t.deepEqual((await runs()).sort(), [
      "new 00:00:25",
      "new 00:01:25",
      ...overlap,
      "old 00:02:20",
      "old 00:03:20",
    ]);
  });
}

for (const stored of [true, false]) {
  for (const [second, input, seconds] of [
    ["n3", "a", [4, 6, 8, 12]],
    ["n3", "b", stored ? [4, 8, 12] : [4, 6, 8, 12, 12]],
    ["n2", "a", [4, 6, 8, 12, 12]],
  ])
    test(`schedules of n2 and ${second} with the inputs a and ${input} run at ${seconds}, with stored: ${stored}`, async (t) => {
      const { world, every, runs } = await start();
      await every("n2", "4,8,12 * * * * *", "a", { stored });
      await every(second, "6,12 * * * * *", input, { stored });
      await world.run(14_000);
      t.deepEqual(
        (await runs()).map((run) => Number(run.slice(-2))),
        seconds,
      );
    });

  test(`two versions that start together run once, and one at most stays, with stored: ${stored}`, async (t) => {
    const { world, ask, runs } = await start({ voters: 3, clients: 0 });
    for (const [at, seconds] of [
      ["n1", "10"],
      ["n2", "10,50"],
    ])
      world.on(at, ({ tasks }) => void tasks.every("job", `${seconds} * * * * *`, "a", { stored }));
    await world.run(12_000);
    t.deepEqual(await runs(), ["a 00:00:10"]);
    t.is((await ask("n1", ({ tasks }) => tasks.storedSchedules())).length, Number(stored));
  });
}

for (const catchUp of [undefined, "all"])
  test(`a schedule inherits no run from one with another input, with catchUp: ${catchUp}`, async (t) => {
    const { world, every, runs, downFor } = await start({ clients: 0 });
    await every("n1", "0 1 * * *", "ann", { catchUp });
    await downFor(2 * hour);
    await every("n1", "0 1 * * *", "bob", { catchUp });
    await world.runFor(3_000);
    t.deepEqual(await runs(), []);
  });

for (const isListed of [true, false])
  test(`a schedule that returns ${isListed ? "to the code skips its run, and warns" : "after an outage makes up its run"}`, async (t) => {
    const { every, messages, downFor, skip, warnings, problems } = await start({ clients: 0 });
    await every("n1", "0 1 * * *", "a", { id: "x" });
    await downFor(0);
    await skip(2 * minute);
    if (isListed) await skip(11 * minute);
    t.deepEqual(
      problems().map(({ isMinor }) => isMinor),
      isListed ? [true] : [],
    );
    await downFor(2 * hour);
    await every("n1", "0 1 * * *", "a", { id: "x" });
    t.deepEqual(
      (await messages("job")).map(({ body }) => body.scheduledAt?.getUTCHours()),
      isListed ? [] : [1],
    );
    t.is(/skipped its runs/.test(warnings.join()), isListed);
  });

test("a stored version ends when the version that a node holds is declared again", async (t) => {
  const { ask, every } = await start();
  await every("n1", "0 2 * * *", "a");
  await every("n2", "0 1 * * *", "a");
  await every("n3", "0 2 * * *", "a");
  t.deepEqual(
    (await ask("n1", ({ tasks }) => tasks.storedSchedules())).map(({ pattern }) => pattern),
    ["0 2 * * *"],
  );
});

test("a schedule with stored: true adds its runs without a worker", async (t) => {
  const { every, runs, skip } = await start({ clients: 0 });
  await every("n1", "0 0 * * *", "a", { stored: true });
  for (let i = 0; i < 4; i++) await skip(24 * hour);
  t.is((await runs()).length, 4);
});

test("a removed schedule returns with a warning, and an earlier version of a disposed one does not", async (t) => {
  const { world, ask, every, runs, warnings } = await start({ clients: 1 });
  await every("n1", "20 * * * * *", "removed", { id: "x" });
  await ask("n2", ({ tasks }) => tasks.removeSchedule("job", "x"));
  await every("n1", "20 * * * * *", "old", { id: "y" });
  const edited = await every("n1", "21 * * * * *", "new", { id: "y" });
  await ask("n1", () => edited[Symbol.dispose]());
  await world.run(22_000);
  t.deepEqual([await runs(), warnings.length], [["removed 00:00:20"], 1]);
  t.regex(warnings[0], /comes back/);
});

test("an edit to a rare pattern makes up no run of the frequent one", async (t) => {
  const { every, runs, downFor } = await start({ clients: 0 });
  await every("n1", "* * * * *", "a", { id: "x" });
  await downFor(2 * minute);
  await every("n1", "0 0 15 * *", "b", { id: "x" });
  t.deepEqual(await runs(), []);
});

test("many schedules with large inputs start without a warning [slow]", async (t) => {
  const { world, ask, warnings } = await start({ clients: 0 });
  await ask("n1", ({ tasks }) => {
    for (let i = 0; i < 100; i++) tasks.every("job", "0 1 * * *", "x".repeat(20_000), { id: `${i}` });
  });
  await world.runFor(1_000);
  t.deepEqual(warnings, []);
});

test("a schedule that is declared before an older one of its job takes no run from it", async (t) => {
  const { world, every, runs, downFor } = await start({ clients: 0 });
  await every("n1", "0 1 * * *", "a");
  await downFor(hour);
  for (const input of ["b", "a"]) await every("n1", "0 1 * * *", input);
  await world.runFor(3_000);
  t.deepEqual(await runs(), ["a 01:00:00"]);
});

test("a schedule that was disposed of makes up no runs, and leaves no records", async (t) => {
  const { world, ask, every, runs, skip, messages } = await start({ clients: 0 });
  for (let i = 0; i < 2; i++) {
    const schedule = await every("n1", "5 * * * * *");
    await ask("n1", () => schedule[Symbol.dispose]());
    await world.runFor(8_000);
  }
  await skip(minute);
  t.deepEqual([await runs(), await messages("coterie.stored-schedules")], [[], []]);
});

test("runs that are skipped for an hour are reported, until one is added", async (t) => {
  const { ask, every, skip, problems } = await start({ clients: 0 });
  await every("n1", "0 * * * *", 1, { overlap: "skip" });
  for (let i = 0; i < 3; i++) await skip(hour);
  t.true(problems()[0].isMinor);
  t.regex(problems()[0].text, /skipped its runs since 2020-01-01T02:00/);
  await ask("n1", async ({ tasks }) =>
    tasks.cancel((await tasks.storedSchedules({ all: true }))[0].lastRun.job),
  );
  await skip(hour);
  t.deepEqual(problems(), []);
});

test("a schedule that its token cannot record warns once", async (t) => {
  const { world, every, warnings } = await start({ clients: 1, prefixes: { n2: "job" } });
  await every("n2", "* * * * *", 1, { stored: false });
  await world.runFor(12_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0], /cannot start.*queues:/);
});

for (const id of [undefined, "x"])
  test(`the times of both versions run once while the new one crashes, with the id ${id} [slow]`, async (t) => {
    const { world, every, runs } = await start();
    await every("n2", "*/4 * * * * *", 1, { id, stored: false });
    await world.run(7_999);
    await every("n3", "0-59/4 * * * * *", 1, { id, stored: false });
    await world.run(16_500);
    world.crash("n3");
    await world.run(82_000);
    const all = await runs();
    t.deepEqual([all.length, new Set(all).size], [20, 20]);
  });

test("a node's restart does not end a schedule that another program has stored [slow]", async (t) => {
  const { ask, every, restart, skip } = await start({ clients: 1 });
  await every("n1", "0 2 * * *", "a");
  await every("n2", "0 5 * * *", "a", { stored: true });
  await skip(70 * minute);
  await restart("n1");
  await every("n1", "0 2 * * *", "a");
  t.is((await ask("n1", ({ tasks }) => tasks.storedSchedules())).length, 1);
});

test("a schedule that release 0.4.0 took for an edit shares no run with another input", async (t) => {
  const { world, ask, every, runs, messages } = await start({ clients: 0 });
  for (const input of ["ann", "bob"]) await every("n1", "10 * * * * *", input);
  const queue = "coterie.stored-schedules";
  const [ann, bob] = (await messages(queue)).flatMap(({ body }) => (body.kind === "held" ? body : []));
  const until = bob.at + 10 * minute;
  const previous = { identity: ann.identity, pattern: "10 * * * * *", missed: [], until };
  await ask("n1", ({ queues }) => queues.existing(queue).put({ ...bob, previous }));
  await world.run(12_000);
  t.deepEqual((await runs()).sort(), ["ann 00:00:10", "bob 00:00:10"]);
});

test("a restart makes up its run although another program adds the same job at other times", async (t) => {
  const { world, every, runs, restart } = await start();
  await every("n2", "4 * * * * *", "a", { stored: false });
  await every("n3", "6 * * * * *", "a", { stored: false });
  await restart("n2");
  await world.run(20_000);
  await every("n2", "4 * * * * *", "a", { stored: false });
  await world.runFor(3_000);
  t.deepEqual(await runs(), ["a 00:00:06", "a 00:00:04"]);
});

for (const versions of [
  [3, 4, 5],
  [3, 4, 3],
])
  test(`of the daily edits ${versions} without an id, only the last can be a problem [slow]`, async (t) => {
    const pauses = [11, 11, 24 * 60];
    const { every, restart, skip, problems } = await start({ clients: 0 });
    for (const hours of versions) {
      await restart("n1");
      await every("n1", `0 ${hours} * * *`, "a");
      for (const minutes of pauses) await skip(minutes * minute);
      t.deepEqual(problems(), []);
    }
    await restart("n1");
    await every("n1", "0 6 * * *", "another input");
    for (const minutes of pauses) await skip(minutes * minute);
    t.like(problems(), [{ kind: "undeclared-schedule" }]);
  });
