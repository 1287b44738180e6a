import test from "ava";
import { createTasks } from "../../src/index.ts";
import { start as startWorld } from "../support/client-world.ts";

const eachSecond = "* * * * * *";

async function start(options) {
  const all = await startWorld(options);
  const { world, ask, messages } = all;
  const every = (at, pattern, input, more) =>
    ask(at, async ({ tasks }) => {
      const schedule = tasks.every("job", pattern, input, more);
      await schedule.stored;
      return { dispose: () => ask(at, () => schedule[Symbol.dispose]()) };
    });
  /** The inputs that are added within three seconds, once the latest change has had its effect. */
  const firing = async () => {
    await world.runFor(700);
    const before = (await messages("job")).length;
    await world.runFor(3_000);
    return [...new Set((await messages("job")).slice(before).map(({ body }) => body.input))].sort();
  };
  const stored = (at = "n1") =>
    ask(at, async ({ tasks }) => (await tasks.storedSchedules()).map(({ input }) => input).sort());
  /** Ends a client's process, and starts one that declares nothing. */
  const exit = async (at) => {
    await ask(at, ({ tasks }) => tasks.close());
    await all.restart(at);
  };
  const secondsSince = (ms) => Math.floor(world.host("n1").clock.wall() / 1_000) - Math.floor(ms / 1_000);
  return { ...all, every, firing, stored, exit, secondsSince };
}

/** Resolves in the middle of a second, when no run is on its way. */
const betweenRuns = (world) => world.runFor(1_500 - (world.host("n1").clock.wall() % 1_000));

for (const catchUp of ["none", "all"])
  test(`with catchUp "${catchUp}", a stored schedule fires once for each time without clients, while leaders and all nodes restart [slow]`, async (t) => {
    const { world, nodes, every, restart, messages, leader, secondsSince, warnings } = await start({
      voters: 3,
      clients: 1,
    });
    await betweenRuns(world);
    const since = world.host("n1").clock.wall();
    await every("n4", eachSecond, 1, { catchUp });
    world.crash("n4");
    for (const down of [() => leader(), () => nodes]) {
      await world.runFor(3_000);
      const ids = [await down()].flat();
      for (const id of ids) world.crash(id);
      await world.runFor(5_000);
      await restart(...ids);
    }
    await world.runFor(6_000);
    await betweenRuns(world);
    t.deepEqual([(await messages("job")).length, warnings], [secondsSince(since), []]);
  });

test("after a long downtime, a stored schedule adds only the last five minutes, and repeats no run whose id is forgotten", async (t) => {
  const { world, every, restart, messages, warnings, ask } = await start({ clients: 1 });
  await ask("n1", ({ tasks }) => tasks.configure("job", { rememberMs: 1_000 }));
  await every("n2", "*/2 * * * * *", 1, { id: "quick" });
  await ask("n1", ({ tasks }) => tasks.work("job", () => {}));
  await world.runFor(20_000);
  await restart("n1");
  await world.runFor(2_000);
  t.true((await messages("job")).length <= 4, "only the runs since the last checkpoint are tried again");
  await ask("n2", ({ tasks }) => tasks.removeSchedule("job", "quick"));
  await ask("n1", async ({ queues }) => (await queues.open("job", { rememberMs: 600_000 })).purge());
  await every("n2", "* * * * *", "slow");
  world.crash("n1");
  world.jump("n1", 3_600_000);
  await restart("n1");
  await world.runFor(3_000);
  t.is((await messages("job")).filter(({ body }) => body.input === "slow").length, 5);
  t.regex(warnings.join(), /has skipped its runs/);
});

test("many workers declare a schedule with one write, and each run is one put", async (t) => {
  const { world, every, messages } = await start({ clients: 6 });
  const { log } = world.node("n1").queues;
  await every("n2", "*/5 * * * * *", 1, { id: "a" });
  await world.runFor(6_000);
  const before = log.status().lastIndex;
  const runs = (await messages("job")).length;
  for (const id of world.ids.slice(2)) await every(id, "*/5 * * * * *", 1, { id: "a" });
  t.is(log.status().lastIndex, before);
  await world.runFor(20_000);
  t.is((await messages("job")).length - runs, 4);
  t.true(log.status().lastIndex - before <= 4 * 3, "a put, a checkpoint, and the deletion of the last one");
  t.true((await messages("coterie.stored-schedules")).length <= 3);
});

test("the latest declaration with an id replaces the earlier one at once, and any process can list and remove it", async (t) => {
  const { world, ask, every, firing, stored, warnings } = await start();
  await every("n2", eachSecond, "old", { id: "a" });
  await every("n2", eachSecond, "other", { id: "b" });
  await every("n3", "*/2 * * * * *", "new", { id: "a", timeZone: "Asia/Tokyo", overlap: "wait" });
  t.deepEqual(
    [await firing(), await stored()],
    [
      ["new", "other"],
      ["new", "other"],
    ],
  );
  const [listed] = await ask("n2", ({ tasks }) => tasks.storedSchedules({ name: "job" }));
  t.like(listed, { name: "job", id: "a", pattern: "*/2 * * * * *", timeZone: "Asia/Tokyo", overlap: "wait" });
  t.true(listed.storedAt < world.host("n1").clock.wall() && listed.nextRun > listed.storedAt);
  const remove = (at, id, name = "job") => ask(at, ({ tasks }) => tasks.removeSchedule(name, id));
  t.deepEqual(
    [await remove("n1", "a"), await remove("n1", "a"), await remove("n1", "b", "other")],
    [true, false, false],
  );
  t.deepEqual(await firing(), ["other"]);
  t.true(await remove("n2", "b"));
  t.deepEqual([await firing(), await stored("n3"), warnings], [[], [], []]);
});

test("a replaced schedule outlasts days while a process declares it, and is deleted a day later [slow]", async (t) => {
  const { world, every, stored, exit, messages } = await start();
  const skipHours = async (hours) => {
    for (const id of world.ids) world.pause(id);
    await world.runFor(hours * 3_600_000);
    for (const id of world.ids) world.resume(id);
    await world.runFor(70_000);
  };
  const records = async () =>
    (await messages("coterie.stored-schedules")).filter(
      ({ body }) => !["checkpoint", "question", "answer"].includes(body.kind),
    );
  await every("n2", "0 0 1 6 *", "old");
  await every("n3", "0 0 1 6 *", "new");
  await skipHours(0);
  const [{ id }] = await records();
  for (let i = 0; i < 4; i++) {
    await skipHours(13);
    t.deepEqual([await stored(), (await records())[0].id], [["new"], id]);
  }
  await exit("n2");
  await skipHours(23);
  t.deepEqual([await stored(), (await records()).length], [["new"], 3]);
  await skipHours(2);
  t.deepEqual([await stored(), (await records()).length], [["new"], 1]);
});

test("without an id, a changed schedule fires until its last worker has stopped, and unchanged ones go on", async (t) => {
  const { world, ask, every, firing, stored, exit, warnings } = await start({ cutEveryMs: 2_300 });
  for (const input of ["old", "same"]) await every("n2", eachSecond, input);
  for (const input of ["new", "same"]) await every("n3", eachSecond, input);
  t.deepEqual(
    [await firing(), await stored()],
    [
      ["new", "old", "same"],
      ["new", "same"],
    ],
  );
  t.regex(warnings.join(), /replaces the stored schedule "\* \* \* \* \* \*" of job.*give each an id/);
  await exit("n2");
  await exit("n3");
  await world.runFor(1_000);
  t.deepEqual(await firing(), ["new", "same"]);
  await every("n2", eachSecond, "new", { id: "added" });
  const all = await ask("n3", ({ tasks }) => tasks.storedSchedules());
  t.deepEqual(all.map(({ input }) => input).sort(), ["new", "same"], "the id was added to the same schedule");
  t.true(
    await ask("n3", ({ tasks }) => tasks.removeSchedule("job", all.find(({ input }) => input === "same").id)),
  );
  t.deepEqual(await firing(), ["new"]);
});

test("disposing stops a stored schedule once no running process declares it, and closing does not", async (t) => {
  const { ask, every, firing, stored } = await start();
  const [first, second] = [await every("n2", eachSecond, 1), await every("n3", eachSecond, 1)];
  await first.dispose();
  t.deepEqual([await firing(), await stored()], [[1], [1]]);
  await second.dispose();
  t.deepEqual([await firing(), await stored()], [[], []]);
  await ask("n2", async ({ tasks }) => {
    using _ = tasks.every("job", eachSecond, 1);
    await tasks.close();
  });
  t.deepEqual([await firing(), await stored()], [[1], [1]]);
});

test("a node's schedule is not stored, shares its runs with the stored one, and replaces an earlier version", async (t) => {
  const { world, every, firing, stored, exit, restart, messages, secondsSince } = await start();
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  for (const at of ["n1", "n2"]) await every(at, eachSecond, "old");
  await world.runFor(3_000);
  t.is((await messages("job")).length, secondsSince(since));
  await exit("n2");
  await restart("n1");
  await every("n1", eachSecond, "new");
  await every("n1", eachSecond, "kept", { id: "kept", stored: true });
  await every("n3", eachSecond, "client", { id: "client", stored: false });
  t.deepEqual([await firing(), await stored()], [["client", "kept", "new"], ["kept"]]);
  await exit("n3");
  await restart("n1");
  t.deepEqual(await firing(), ["kept"]);
});

test("the other nodes fire stored schedules while the leader has no scheduler", async (t) => {
  const { world, ask, every, messages, leader, secondsSince } = await start({
    voters: 3,
    clients: 1,
    plain: ["n1"],
  });
  const first = await leader();
  if (first !== "n1") await ask(first, ({ queues }) => queues.log.transferLeadership("n1"));
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  await every("n4", eachSecond, 1);
  await world.runFor(12_000);
  await betweenRuns(world);
  t.deepEqual([await leader(), (await messages("job")).length], ["n1", secondsSince(since)]);
});

test("a stored schedule skips runs that overlap, and does not catch up on the time for which it was removed", async (t) => {
  const { world, ask, every, messages } = await start({ clients: 1 });
  await every("n2", eachSecond, "skips", { id: "a", overlap: "skip" });
  await every("n2", eachSecond, "all", { id: "b", catchUp: "all" });
  await world.runFor(2_000);
  await ask("n2", ({ tasks }) => tasks.removeSchedule("job", "b"));
  await world.runFor(10_000);
  await every("n2", eachSecond, "all", { id: "b", catchUp: "all" });
  await world.runFor(2_000);
  t.deepEqual((await messages("job")).map(({ body }) => body.input).sort(), [
    "all",
    "all",
    "all",
    "all",
    "skips",
  ]);
});

test("a token schedules, lists and removes only its own names, and each failure is reported", async (t) => {
  const { world, ask, every, stored, warnings } = await start({ prefixes: { n3: "c" } });
  await every("n2", eachSecond, "secret", { id: "a" });
  const outcomes = await ask("n3", ({ tasks }) =>
    Promise.allSettled([
      ...["job", "cron", "coterie.replies"].map((name) => tasks.every(name, eachSecond, name).stored),
      tasks.removeSchedule("job", "a"),
      tasks.storedSchedules({ name: "job" }),
    ]),
  );
  const denied = "COTERIE_ACCESS_DENIED";
  t.deepEqual(
    outcomes.map(({ reason }) => reason?.code),
    [denied, undefined, denied, denied, denied],
  );
  t.deepEqual([await stored("n3"), await stored("n2")], [["cron"], ["cron", "secret"]]);
  t.regex(warnings.shift(), /of job was not stored.*queues:write:job/);

  world.crash("n1");
  await t.throwsAsync(every("n2", eachSecond, "late", { id: "b" }), { name: "TimeoutError" });
  t.regex(warnings.at(-1), /may not have been stored.*keeps trying/);
  world.start("n1");
  await world.runFor(5_000);
  t.deepEqual(await stored(), ["cron", "late", "secret"]);
  await t.throwsAsync(
    ask("n1", ({ host, queues }) => createTasks(host, queues).every("job", eachSecond, 1, { stored: true })),
    { name: "OptionError", message: /openCluster/ },
  );
});
