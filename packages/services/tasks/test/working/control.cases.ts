import test from "ava";
import { defineTask } from "../../src/index.ts";
import { start } from "../support/small-world.ts";

const quiet = { onError() {} };
const fail = (text) => Promise.reject(new Error(text));
const aborted = (signal) =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));

test("a running task is cancelled only on request, and its caller and its handler learn of it", async (t) => {
  const { ask, begin, world, warnings } = await start({}, 2);
  const [started, failures] = [[], []];
  const handler = (task) => aborted(started[started.push(task) - 1].signal);
  await ask(
    ({ tasks }) => tasks.work(defineTask("long", { onFailure: (task) => failures.push(task) }), handler),
    "n2",
  );
  const running = begin(({ tasks }) => tasks.run("long", null));
  await world.until(() => started.length > 0, 5_000);
  const [{ id, signal }] = started;
  t.false(await ask(({ tasks }) => tasks.cancel(id)));
  t.false(signal.aborted);
  t.true(await ask(({ tasks }) => tasks.cancel(id, { running: true })));
  await world.runFor(5_000);
  t.is(signal.reason.code, "QUEUE_DELIVERY_CANCELLED");
  t.like(running.error, { code: "TASK_CANCELLED", mayCommit: true });
  t.is((await ask(({ tasks }) => tasks.get(id))).status, "cancelled");
  t.deepEqual([started.length, failures, warnings], [1, [], []]);
});

test("postponing is no failure, even if the handler catches the error", async (t) => {
  const { ask, warnings } = await start();
  const times = [];
  const limited = defineTask("limited", { attemptsMax: 1 });
  await ask(({ tasks, host: { clock } }) =>
    tasks.work(limited, ({ attempt, postpone }) => {
      times.push(clock.now());
      if (attempt === 1) postpone(5_000);
      if (attempt === 2) t.throws(() => postpone(new Date(clock.wall() + 7_000)), { code: "TASK_POSTPONED" });
      for (const due of [clock.wall() + 1e12, Number.NEGATIVE_INFINITY, "5s"])
        t.throws(() => postpone(due), { name: "OptionError" });
      return attempt;
    }),
  );
  t.is(await ask(({ tasks }) => tasks.run(limited, null)), 3);
  t.deepEqual(
    [times[1] - times[0], times[2] - times[1]].map((ms) => Math.round(ms / 1_000)),
    [5, 7],
  );
  t.deepEqual(warnings, []);
});

test("replace debounces, and leaves no caller waiting", async (t) => {
  const { ask, begin, world } = await start();
  const seen = [];
  await ask(({ tasks }) => tasks.work("index", ({ input }) => seen.push(input) && input));
  const options = { id: "page", replace: true, delayMs: 3_000 };
  // The types of `run` have no id, but JavaScript can pass one.
  const running = begin(({ tasks }) => tasks.run("index", "a", { id: "page", delayMs: 3_000 }));
  const results = [];
  for (const input of ["b", "c"]) {
    await world.runFor(2_000);
    results.push(begin(async ({ tasks }) => tasks.result(await tasks.add("index", input, options))));
  }
  await world.runFor(7_000);
  t.deepEqual(seen, ["c"]);
  t.deepEqual(
    [running, ...results].map(({ value }) => value),
    ["c", "c", "c"],
  );
  await t.throwsAsync(
    ask(({ tasks }) => tasks.run("index", "d", options)),
    { message: /wait with result/ },
  );
});

test("a prefetched job that is superseded does not start, and its callers learn why", async (t) => {
  const { ask, begin, world, sleep } = await start();
  const seen = [];
  await ask(({ tasks, host }) =>
    tasks.work("index", ({ input }) => seen.push(input) && sleep(host, 5_000), { prefetch: 3 }),
  );
  await ask(({ tasks }) => tasks.add("index", "slow"));
  const running = begin(({ tasks }) => tasks.run("index", "old", { id: "page" }));
  await world.runFor(1_000);
  const result = begin(({ tasks }) => tasks.result("index", "page"));
  await world.runFor(1_000);
  await ask(({ tasks }) =>
    tasks.add("index", "new", { id: "page", replace: true, delayMs: 60_000, delayMsMax: 1_000 }),
  );
  await world.runFor(15_000);
  t.deepEqual(seen, ["slow", "new"]);
  for (const { error } of [running, result])
    t.regex(`${error.code} ${error.message}`, /TASK_CANCELLED.*superseded/);
});

test("within a key, priority counts on request, and so does the time at which a postponed job is due", async (t) => {
  const { ask, world } = await start();
  const seen = [];
  const options = {
    postponed: { keyOrder: "due" },
    high: { priority: 9 },
    urgent: { priority: 1, keyOrder: "priority" },
  };
  await ask(async ({ tasks }) => {
    for (const [input, own] of Object.entries(options)) await tasks.add("sync", input, { key: "k", ...own });
    await tasks.work(
      "sync",
      ({ input, postpone }) => seen.push(input) && input === "postponed" && postpone(60_000),
    );
  });
  await world.runFor(3_000);
  t.deepEqual(seen, ["urgent", "postponed", "high"]);
});

test("a postponed job keeps its turn unless it has a keyOrder", async (t) => {
  const { ask, world } = await start();
  const adders = {
    add: (tasks, name, options) => tasks.add(name, "a", options),
    batched: (tasks, name, options) =>
      Promise.all(["x", "x", name].map((one) => tasks.add(one, "a", options))),
    addAll: (tasks, name, options) => tasks.addAll([{ name, input: "a", ...options }]),
  };
  const cases = [
    [{}, "aab"],
    [{ id: "x", replace: true }, "aab"],
    [{ delayMs: 200 }, "aab"],
    [{ id: "x", replace: true, delayMs: 200 }, "aab"],
    [{ keyOrder: "due" }, "aba"],
    [{ keyOrder: "priority", delayMs: 200 }, "aba"],
  ];
  for (const [way, add] of Object.entries(adders))
    for (const [i, [options, wanted]] of cases.entries()) {
      const [name, seen] = [way + i, []];
      await ask(async ({ tasks }) => {
        await tasks.add(name, "later", { key: "k", delayMs: 1e9 });
        await add(tasks, name, { key: "k", ...options });
      });
      await world.runFor(400);
      await ask(async ({ tasks }) => {
        await tasks.add(name, "b", { key: "k" });
        await tasks.work(name, ({ input, postpone }) => seen.push(input) === 1 && postpone(500));
      });
      await world.until(() => seen.length === 3, 5_000);
      t.is(seen.join(""), wanted, name);
    }
});

test("each key has its own limit, and a backlog of one key does not hold up another", async (t) => {
  const { ask, world, sleep } = await start();
  const sync = defineTask("sync", { keyConcurrencyMax: 2 });
  const [order, running] = [[], { big: 0, small: 0, most: 0 }];
  await ask(async ({ tasks, host }) => {
    await tasks.addAll([...Array(10).fill("big"), "small"].map((key) => sync.with(null, { key })));
    const handler = async ({ key }) => {
      order.push(key);
      running.most = Math.max(running.most, ++running[key]);
      await sleep(host, 500);
      running[key]--;
    };
    await tasks.work(sync, handler, { concurrency: 5 });
  });
  await world.runFor(10_000);
  t.deepEqual([order.length, running.most], [11, 2]);
  t.true(order.indexOf("small") < 3);
});

test("onFailure gets each task that has used its attempts, and is called again if it throws", async (t) => {
  const { ask, world, warnings } = await start();
  const calls = [];
  const onFailure = (task) => calls.push(task) < 7 && fail("The pager is down");
  const handler = ({ input, attempt }) => (input === "bad" || attempt === 1) && fail("No credit");
  const worker = await ask(({ tasks }) => tasks.work(defineTask("pay", { onFailure }), handler, quiet));
  const id = await ask(({ tasks }) => tasks.add("pay", "bad", { attemptsMax: 2 }));
  await ask(({ tasks }) => tasks.add("pay", "good"));
  await world.runFor(90_000);
  t.is(calls.length, 7);
  t.like(calls[1], { id, input: "bad", error: { code: "TASK_FAILED", attempts: 2 } });
  t.regex(calls[1].error.cause.stack, /No credit\n.*control\.cases/);
  t.deepEqual(
    warnings.filter((text) => text.startsWith("onFailure")),
    ["onFailure of pay has thrown an error, and is called again later: The pager is down"],
  );
  t.deepEqual(
    (await ask(({ tasks }) => tasks.search())).tasks.map(({ name }) => name),
    ["pay", "pay"],
  );

  // A failure waits until a worker with the hook runs again.
  await ask(() => worker.close());
  await ask(({ tasks }) => tasks.work("pay", handler, quiet));
  await t.throwsAsync(ask(({ tasks }) => tasks.run("pay", "bad", { attemptsMax: 1 })));
  t.is(calls.length, 7);
  await ask(({ tasks }) => tasks.work(defineTask("pay", { onFailure }), handler));
  await world.runFor(2_000);
  t.is(calls.length, 8);
});

test("after reschedule, only a delayed job that has its key's turn holds back the others", async (t) => {
  const { ask, world } = await start();
  const cases = [
    [{ keyOrder: "put", delayMs: 1e6 }, "ab"],
    [{ delayMs: 1e6 }, "ba"],
    [{ keyOrder: "put" }, "ba"],
  ];
  for (const [i, [options, wanted]] of cases.entries()) {
    const [name, seen] = [`moved${i}`, []];
    await ask(async ({ tasks }) => {
      const id = await tasks.add(name, "a", { key: "k", ...options });
      await tasks.add(name, "b", { key: "k" });
      await tasks.reschedule(id, 1_000);
      await tasks.work(name, ({ input }) => void seen.push(input));
    });
    await world.until(() => seen.length === 2, 5_000);
    t.is(seen.join(""), wanted, name);
  }
});
