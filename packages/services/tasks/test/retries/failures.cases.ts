import test from "ava";
import { createTasks, leastLoaded } from "../../src/index.ts";
import { start } from "../support/small-world.ts";
import { testOnNodes } from "../support/through-clients.ts";

const quiet = { onError: () => {} };

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
}))
  for (const [attemptsMax, crashesMax] of [
    [1, 3],
    [Number.POSITIVE_INFINITY, 7],
  ])
    test(`${how}, attemptsMax ${attemptsMax}: a task that crashes its process fails, and its neighbours do not`, async (t) => {
      const { world, warnings, ask, begin, sleep } = await start(options, 2);
      const done = new Set();
      let [isDoomed, crashes] = [false, 0];
      await ask(async ({ tasks }) => {
        await tasks.configure("job", { attemptsMax });
        await tasks.addAll([1, 2].map((input) => ({ name: "job", input })));
      });
      const bad = begin(({ tasks }) => tasks.run("job", "bad"));
      await world.runFor(100);
      const handler =
        (host) =>
        async ({ input }) => {
          isDoomed ||= input === "bad";
          await sleep(host, 2_000);
          done.add(input);
        };
      for (; crashes < 10; crashes++) {
        await ask(({ host, tasks }) => tasks.work("job", handler(host), { concurrency: 3 }), "n2");
        await world.until(() => isDoomed || bad.isOver, 20_000);
        if (!isDoomed) break;
        await world.runFor(500);
        isDoomed = false;
        world.crash("n2");
        world.start("n2");
        await world.until(() => world.node("n2") !== undefined, 10_000);
      }
      await world.runFor(10_000);
      t.deepEqual([crashes, [...done].sort()], [crashesMax, [1, 2]]);
      t.regex(bad.error.message, /was lost: its process has crashed/);
      t.like(await ask(({ tasks }) => tasks.search({ name: "job", status: "failed" })), {
        tasks: [{ input: "bad" }, undefined],
      });
      t.true(warnings.some((text) => /of job has failed permanently.*was lost/.test(text)));
      t.like(world.node(world.ids.at(-1)).queues.metrics(), { died: 1, lost: crashesMax + 4 });
    });

test("the error of a task keeps its name, code, stack and causes in other processes", async (t) => {
  const { ask } = await start({}, 2);
  const refused = (address) =>
    Object.assign(new Error(`connect ${address}`), { code: "ECONNREFUSED", token: "secret" });
  const thrown = new TypeError("fetch failed", {
    cause: new AggregateError(["::1", "127.0.0.1"].map(refused)),
  });
  await ask(async ({ tasks }) => {
    await tasks.configure("bad", { attemptsMax: 1 });
    await tasks.work("bad", () => Promise.reject(thrown), quiet);
    await tasks.work("parent", ({ children }) => children);
  }, "n2");
  const flow = { name: "parent", children: [{ name: "bad" }] };
  const causes = await ask(async ({ tasks, queues }) => [
    (await tasks.run("bad", 1).catch((error) => error)).cause,
    (await tasks.runFlow(flow).catch((error) => error)).cause,
    (await tasks.runFlow({ ...flow, onChildFailure: "continue" }))[0].cause,
    (await tasks.search({ name: "bad", status: "failed" })).tasks[0].cause,
    (await queues.existing("bad.dead").get()).cause,
  ]);
  for (const { name, message, stack, cause } of causes) {
    t.deepEqual([name, message, cause.name], ["TypeError", "fetch failed", "AggregateError"]);
    t.regex(stack, /^TypeError: fetch failed\n.*failures\.cases\.ts/);
    t.like(cause.errors[1], { message: "connect 127.0.0.1", code: "ECONNREFUSED", token: undefined });
  }
  t.true(causes[0].cause instanceof AggregateError);
});

testOnNodes("many failures of one name give one warning a minute", async (t) => {
  const { world, warnings, ask } = await start();
  await ask(async ({ tasks }) => {
    await tasks.configure("bad", { attemptsMax: 1, deadLetters: null });
    await tasks.work("bad", () => Promise.reject(new Error("no disk")), quiet);
    for (let i = 0; i < 5; i++) await tasks.add("bad", i, { delayMs: 1_000 * i });
  });
  await world.runFor(50_000);
  t.is(warnings.length, 1);
  await world.runFor(100_000);
  t.is(warnings.length, 2);
  t.regex(warnings[1], /So have 3 earlier jobs. The reason: no disk$/);
});

test("tasks without a worker are reported, but not paused tasks, slow tasks or plain messages", async (t) => {
  const { world, warnings, ask, sleep } = await start({ assign: leastLoaded });
  const sources = {};
  await ask(async ({ host, tasks, queues }) => {
    await tasks.close();
    host.measure = (name, source) => void Object.assign(sources, { [name]: source });
    const own = createTasks(host, queues, { assign: leastLoaded });
    await own.pause("paused");
    await own.configure("limited", { rateMax: 1, rateWindowMs: 100_000 });
    for (const name of ["slow", "limited"])
      await own.work(name, () => sleep(host, name === "slow" ? 20_000 : 0));
    await own.addAll(["mial", "paused", "slow", "limited"].flatMap((name) => [{ name }, { name }]));
    await (await queues.open("plain")).put("text");
    sources.tasksNode = own;
  });
  await world.runFor(80_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0], /^Jobs of "mial" are waiting, but no worker takes them/);
  t.deepEqual(sources.tasks(), { unserved: 2 });
  await ask(() => sources.tasksNode.work("mial", () => {}));
  await world.runFor(6_000);
  t.deepEqual(sources.tasks(), { unserved: 0 });
});

test("a cancelled flow says that its children may have run", async (t) => {
  const { world, ask, begin } = await start();
  const flow = begin(({ tasks }) => tasks.runFlow({ name: "parent", children: [{ name: "child" }] }));
  await world.runFor(500);
  await ask(async ({ tasks }) =>
    tasks.cancel((await tasks.search({ name: "parent", status: "waiting" })).tasks[0].id),
  );
  await world.runFor(500);
  t.like(flow.error, { name: "TaskCancelledError", mayCommit: true });
});

test("a repeated flow returns its own ids or an error, also after it has ended", async (t) => {
  const { world, ask, begin } = await start({}, 2);
  const album = (id, ...names) => ({ name: "album", id, children: names.map((name) => ({ name })) });
  const addAll = (...all) => ask(({ tasks }) => tasks.addAll(all), "n2");
  const conflict = { name: "FlowConflictError", code: "QUEUE_FLOW_CONFLICT" };
  const refuses = async (...all) =>
    t.like(await t.throwsAsync(addAll(...all)), { ...conflict, mayCommit: false });
  const [first] = await addAll(album("a", "x", "x"), album("plain"));
  const nested = { ...album("a"), children: [{ name: "x", children: [{ name: "x" }] }] };
  for (const hasEnded of [false, true]) {
    if (hasEnded) for (const name of ["album", "x"]) await ask(({ tasks }) => tasks.work(name, () => {}));
    await world.runFor(1_000);
    t.deepEqual(await addAll(album("a", "x", "x")), [first]);
    t.is(await ask(({ tasks }) => tasks.add("album", 1, { id: "a" })), first.id);
    t.is((await addAll(album("a")))[0].id, first.id);
    for (const other of [
      album("a", "x", "x", "x"),
      album("a", "x"),
      album("a", "x", "y"),
      nested,
      album("plain", "x"),
    ])
      await refuses({ name: "other" }, other);
  }
  await refuses(album("twice", "x"), album("twice", "x", "x"));
  t.like(await ask(({ tasks }) => tasks.counts("other")), { waiting: 0 });
  const [one, again] = await addAll(album("twice", "x"), album("twice", "x"));
  t.deepEqual(one, again);
  // Neither node knows the id when its call begins.
  const race = [
    begin(({ tasks }) => tasks.addFlow(album("race", "x"))),
    begin(({ tasks }) => tasks.addFlow(album("race", "x", "x")), "n2"),
  ];
  await world.runFor(1_000);
  race.sort((a, b) => Number("error" in a) - Number("error" in b));
  t.like(race, [{ error: undefined }, { error: { ...conflict, mayCommit: false } }]);
});

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
}))
  test(`${how}: workers that join and drain repeat no task, and a drained node can still run tasks`, async (t) => {
    const { world, ask, sleep } = await start(options, 3);
    const started = [];
    const work = ({ host, tasks }) =>
      tasks.work("job", ({ input }) => sleep(host, 700, started.push(input)).then(() => input), {
        concurrency: 3,
        prefetch: 5,
      });
    await ask(({ tasks }) =>
      tasks.addAll(Array.from({ length: 30 }, (_, input) => ({ name: "job", input }))),
    );
    for (const id of ["n2", "n3", "n1"]) {
      await ask(work, id);
      await world.runFor(400);
    }
    for (const id of ["n2", "n3"]) await ask(({ tasks }) => tasks.drain({ timeoutMs: 1_000 }), id);
    t.true(started.length < 30);
    t.is(await ask(({ tasks }) => tasks.run("job", 30), "n2"), 30);
    await world.runFor(5_000);
    t.deepEqual(
      started.sort((a, b) => a - b),
      [...Array(31).keys()],
    );
  });
