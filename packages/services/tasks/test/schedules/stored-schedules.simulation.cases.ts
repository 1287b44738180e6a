import test from "ava";
import { createTasks } from "../../src/index.ts";
import { start as startWorld } from "../support/client-world.ts";

const eachSecond = "* * * * * *";
const yearly = "0 0 1 7 *";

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
  const waitForDays = async () => {
    await exit("n2");
    world.crash("n2");
    await world.runFor(5_000);
    world.pause("n1");
    await world.runFor(2 * 86_400_000);
    world.resume("n1");
    await all.restart("n2");
    await world.runFor(20_000);
  };
  const secondsSince = (ms) => Math.floor(world.host("n1").clock.wall() / 1_000) - Math.floor(ms / 1_000);
  return { ...all, every, firing, stored, exit, waitForDays, secondsSince };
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
  const { world, ask, every, exit, messages } = await start();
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
  const stored = () =>
    ask("n1", async ({ tasks }) => (await tasks.storedSchedules()).map(({ pattern }) => pattern));
  await every("n2", "0 0 1 6 *", 1);
  await every("n3", "0 0 1 7 *", 1);
  await skipHours(0);
  const [{ id }] = await records();
  for (let i = 0; i < 4; i++) {
    await skipHours(13);
    t.deepEqual([await stored(), (await records())[0].id], [["0 0 1 7 *"], id]);
  }
  await exit("n2");
  await skipHours(23);
  t.deepEqual([await stored(), (await records()).length], [["0 0 1 7 *"], 3]);
  await skipHours(2);
  t.deepEqual([await stored(), (await records()).length], [["0 0 1 7 *"], 1]);
});

test("without an id, another input is refused, until it has an id or the stored one is removed", async (t) => {
  const { ask, every, firing, stored, exit, warnings } = await start({ cutEveryMs: 2_300 });
  for (const input of ["ann", "same"]) await every("n2", eachSecond, input);
  await exit("n2");
  const outcomes = await ask("n3", ({ tasks }) =>
    Promise.allSettled(
      [["bob"], ["same"], ["cat", { id: "cat" }]].map(
        (args) => tasks.every("job", eachSecond, ...args).stored,
      ),
    ),
  );
  t.deepEqual(
    outcomes.map(({ reason }) => reason?.name),
    ["OptionError", undefined, undefined],
  );
  t.deepEqual(warnings, [outcomes[0].reason.message]);
  t.deepEqual(await firing(), ["ann", "cat", "same"]);
  const [, id] = /removeSchedule\("job", "(.*)"\)/.exec(warnings[0]);
  t.true(await ask("n3", ({ tasks }) => tasks.removeSchedule("job", id)));
  await every("n3", eachSecond, "bob");
  t.deepEqual(await firing(), ["bob", "cat", "same"]);
  await exit("n3");
  await every("n2", eachSecond, "bob", { id: "added" });
  await every("n2", eachSecond, "edited", { id: "added" });
  t.deepEqual(await stored(), ["cat", "edited", "same"]);
});

test("without an id, a further input is stored once the process has declared the stored one", async (t) => {
  const { every, exit, stored } = await start({ clients: 1 });
  await every("n2", "0 1 * * *", "bob");
  await exit("n2");
  await t.throwsAsync(every("n2", "0 1 * * *", "ann"), { message: /declare the stored one first/ });
  for (const input of ["bob", "ann"]) await every("n2", "0 1 * * *", input);
  t.deepEqual(await stored(), ["ann", "bob"]);
});

test("without an id, an edit of the times replaces only the schedule with that input", async (t) => {
  const { ask, every, exit, warnings } = await start();
  for (const input of ["ann", "bob"]) await every("n2", "0 1 * * *", input);
  await exit("n2");
  await every("n3", "0 2 * * *", "ann");
  const all = await ask("n3", ({ tasks }) => tasks.storedSchedules());
  t.deepEqual(all.map(({ input, pattern }) => `${input} ${pattern}`).sort(), [
    "ann 0 2 * * *",
    "bob 0 1 * * *",
  ]);
  t.regex(warnings.join(), /replaces the stored schedule "0 1 \* \* \*" of job.*give each an id/);
});

for (const [id, old, canary, returns = true] of [
  ["x", {}, {}],
  [undefined, {}, {}],
  ["x", { stored: false }, {}],
  ["x", {}, { stored: false }],
  [undefined, {}, { stored: false }],
  ["x", {}, { stored: true }, false],
])
  test(`a running version ${returns ? "returns" : "stays replaced"} when its successor stops: ${JSON.stringify([id, old, canary])} [slow]`, async (t) => {
    const { world, ask, every, exit } = await start();
    const patterns = async () =>
      (await ask("n1", ({ tasks }) => tasks.storedSchedules({ all: true })))
        .filter(({ isStored }) => id || isStored)
        .map(({ pattern }) => pattern);
    await every("n2", "0 1 * * *", 1, { id, ...old });
    await world.runFor(1_000);
    await every("n3", "0 2 * * *", 1, { id, ...canary });
    await world.runFor(1_000);
    const replaced = await patterns();
    t.false(replaced.includes("0 1 * * *"));
    for (let i = 0; i < 9; i++) {
      await world.runFor(10_000);
      t.deepEqual(await patterns(), replaced);
    }
    await exit("n3");
    await world.runFor(60_000);
    t.deepEqual(await patterns(), returns ? ["0 1 * * *"] : replaced);
  });

for (const isStored of [true, false])
  test(`a node's version returns in place of a client's edit, ${isStored ? "and is stored again" : "without its own client"} [slow]`, async (t) => {
    const { world, ask, every, exit } = await start();
    for (const at of ["n1", "n2"]) await every(at, "0 1 * * *", 1);
    if (!isStored) await exit("n2");
    await every("n3", "0 2 * * *", 1);
    await exit("n3");
    await world.runFor(60_000);
    const all = await ask("n1", ({ tasks }) => tasks.storedSchedules({ all: true }));
    t.deepEqual(
      all.map((one) => [one.pattern, one.isStored]),
      [["0 1 * * *", isStored]],
    );
  });

test("a client's edit of a schedule that only a node declares ends with that client [slow]", async (t) => {
  const { world, every, exit, stored, messages, secondsSince } = await start();
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  await every("n1", eachSecond, 1);
  await world.runFor(6_000);
  await every("n2", "0 2 * * *", 1);
  await world.runFor(60_000);
  t.deepEqual(await stored(), [1]);
  await exit("n2");
  await world.runFor(60_000);
  await betweenRuns(world);
  t.deepEqual([await stored(), (await messages("job")).length], [[], secondsSince(since)]);
});

test("each time runs once while an id is added, rolled back, and added again [slow]", async (t) => {
  const { world, ask, every, exit, messages, secondsSince } = await start();
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  const expect = async (hasId, afterMs = 4_000) => {
    await world.runFor(afterMs);
    await betweenRuns(world);
    const ids = (await ask("n1", ({ tasks }) => tasks.storedSchedules())).map(({ id }) => id === "x");
    t.deepEqual([ids, (await messages("job")).length], [[hasId], secondsSince(since)]);
  };
  for (const hasId of [false, true, false, true, false]) {
    const at = hasId ? "n3" : "n2";
    await exit(at);
    await every(at, eachSecond, 1, hasId ? { id: "x" } : {});
    await expect(hasId);
  }
  await exit("n2");
  await expect(true, 60_000);
});

for (const storesAfterMs of [0, 5_000])
  test(`a rollback after days replaces the schedule with the id, if it is stored after ${storesAfterMs} ms`, async (t) => {
    const { world, ask, every, exit, waitForDays, stored } = await start({ clients: 1 });
    await every("n2", yearly, "old");
    const [{ id: identity }] = await ask("n1", ({ tasks }) => tasks.storedSchedules());
    await exit("n2");
    await every("n2", yearly, "old", { id: "x" });
    await every("n2", "0 0 2 7 *", "old", { id: "x" });
    await waitForDays();
    // A client's poll can arrive before its change.
    const endPoll = await ask("n1", ({ scheduler }) =>
      scheduler.storeFor().declare(new Map([[identity, ""]]), () => {}),
    );
    await world.runFor(storesAfterMs);
    await every("n2", yearly, "old");
    await ask("n1", endPoll);
    t.deepEqual(await stored(), ["old"]);
    await waitForDays();
    await every("n2", yearly, "new", { id: "x" });
    t.deepEqual(await stored(), ["new"]);
    await ask("n2", ({ tasks }) => tasks.removeSchedule("job", "x"));
    await waitForDays();
    t.false(await ask("n2", ({ tasks }) => tasks.removeSchedule("job", identity)), "the link is deleted");
  });

test("days after a schedule has got an id and another input, a new one with the first input leaves it alone", async (t) => {
  const { every, exit, waitForDays, stored } = await start({ clients: 1 });
  await every("n2", yearly, "ann");
  await exit("n2");
  await every("n2", yearly, "ann", { id: "x" });
  await every("n2", yearly, "bob", { id: "x" });
  await waitForDays();
  await every("n2", yearly, "ann");
  t.deepEqual(await stored(), ["ann", "bob"]);
});

test("a running version returns when its successor is disposed of, but not once it is removed", async (t) => {
  const { world, ask, every, stored } = await start();
  await every("n2", "0 1 * * *", "old", { id: "x" });
  await (await every("n3", "0 1 * * *", "new", { id: "x" })).dispose();
  await world.runFor(11_000);
  t.deepEqual(await stored(), ["old"]);
  await ask("n3", ({ tasks }) => tasks.removeSchedule("job", "x"));
  await world.runFor(11_000);
  t.deepEqual(await stored(), []);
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

test("a node's schedule is not stored, shares its runs with the stored one, and leaves one with another input alone", async (t) => {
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
  t.deepEqual(
    [await firing(), await stored()],
    [
      ["client", "kept", "new", "old"],
      ["kept", "old"],
    ],
  );
  await exit("n3");
  await restart("n1");
  t.deepEqual(await firing(), ["kept", "old"]);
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

test("each time runs once if an old node restarts while the other nodes get an id [slow]", async (t) => {
  const { world, ask, every, restart, messages, secondsSince } = await start({ voters: 3, clients: 0 });
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  for (const [at, id] of [["n1"], ["n2"], ["n2", "x"], ["n1"], ["n1", "x"]]) {
    await ask(at, ({ tasks }) => tasks.close());
    await restart(at);
    await every(at, eachSecond, 1, { id });
    await world.runFor(6_000);
  }
  await betweenRuns(world);
  const all = await ask("n3", ({ tasks }) => tasks.storedSchedules({ all: true }));
  t.deepEqual([all.map(({ id }) => id), (await messages("job")).length], [["x"], secondsSince(since)]);
});

test("an edit of the times repeats no run of a schedule that has just got its id", async (t) => {
  const { world, every, messages, secondsSince } = await start({ voters: 3, clients: 0 });
  await betweenRuns(world);
  const since = world.host("n1").clock.wall();
  for (const [at, pattern, id] of [
    ["n1", eachSecond],
    ["n2", eachSecond, "x"],
    ["n3", "0-59 * * * * *", "x"],
  ]) {
    await every(at, pattern, 1, { id });
    await world.runFor(4_000);
  }
  await betweenRuns(world);
  t.is((await messages("job")).length, secondsSince(since));
});

for (const [where, old] of [
  ["node", "n1"],
  ["client", "n4"],
])
  test(`a node's schedule with an id returns once an old ${where} without the id has stopped [slow]`, async (t) => {
    const { world, ask, every, exit, messages, secondsSince } = await start({ voters: 3, clients: 1 });
    await betweenRuns(world);
    const since = world.host("n1").clock.wall();
    await every(old, eachSecond, 1);
    await world.runFor(6_000);
    await every("n2", eachSecond, 1, { id: "x" });
    await world.runFor(6_000);
    await exit(old);
    await every(old, eachSecond, 1);
    await world.runFor(6_000);
    await exit(old);
    await world.runFor(60_000);
    await betweenRuns(world);
    const all = await ask("n3", ({ tasks }) => tasks.storedSchedules({ all: true }));
    t.deepEqual([all.map(({ id }) => id), (await messages("job")).length], [["x"], secondsSince(since)]);
  });
