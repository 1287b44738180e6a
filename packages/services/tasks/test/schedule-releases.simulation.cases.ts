import test from "ava";
import { Scheduler } from "../src/remote.ts";
import { start as startWorld } from "./client-world.ts";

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

  for (const more of [{}, { id: "x" }, { catchUp: "all" }, { id: "x", catchUp: "latest" }])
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
      [0, "0 1", "a"],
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
    t.deepEqual(await runs(), ["new 00:00:25", "new 00:01:25", "old 00:02:20", "old 00:03:20"]);
  });
}

for (const stored of [true, false])
  test(`a schedule that looks edited fires again if it is still declared an hour later, with stored: ${stored}`, async (t) => {
    const { world, every, runs, skip, warnings } = await start();
    await every("n2", "5 0 0,2 * * *", "a", { stored });
    await every("n3", "6 0 0,2 * * *", "a", { stored });
    await world.runFor(12_000);
    t.regex(warnings.join(), /give each an id/);
    for (const ms of [hour, hour - minute]) await skip(ms);
    await world.run(2 * hour + 10_000);
    t.deepEqual((await runs()).sort(), ["a 00:00:06", "a 02:00:05", "a 02:00:06"]);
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
