// What deployments, renames and blocked processes do to jobs.
import { sleep } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { connect, serve } from "../simulation/clients.ts";
import { createTasks, defineTask } from "../src/index.ts";

const [day, none] = [86_400_000, Number.POSITIVE_INFINITY];

/** n1 is a node, and the others are its clients. */
async function start() {
  const warnings = [];
  const world = new World({
    seed: "releases",
    nodes: 3,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      if (host.id !== "n1") return { host, ...connect(host, ["n1"], {}) };
      const queues = await createQueues(host, { log: createRaft, voters: ["n1"] });
      serve(host, queues);
      return { host, queues, tasks: createTasks(host, queues) };
    },
  });
  await world.runFor(2_000);
  const ask = (at, act) => world.call(at, async (node) => act(node), 120_000);
  const read = (what) =>
    world.runFor(500).then(() => ask("n1", ({ queues }) => queues.existing("job")[what]()));
  const work = async (at, options) => {
    const worker = await ask(at, ({ tasks }) =>
      tasks.work(options ? defineTask("job", options) : "job", () => {}),
    );
    await world.runFor(500);
    return () => ask(at, () => worker.close());
  };
  const configure = (at, options, task = "job") => ask(at, ({ tasks }) => tasks.configure(task, options));
  return {
    world,
    warnings,
    ask,
    work,
    configure,
    options: () => read("options"),
    origins: () => read("origins"),
  };
}

const everything = {
  attemptsMax: 9,
  lostAttemptsMax: 9,
  backoffMs: 9,
  backoffMsMax: 9,
  jitter: 1,
  holdMsMax: 9,
  ttlMs: 9,
  bytesMax: 9e9,
  deadLetters: null,
  rememberMs: day,
  subjects: ["a"],
  concurrencyMax: 9,
  rateMax: 9,
  rateWindowMs: 9,
  ageingMs: 9,
  keyConcurrencyMax: 9,
  keyRateMax: 9,
  keyRateWindowMs: 9,
  keepMs: 30 * day,
  keepMax: 9,
  onFailure() {},
};

for (const [at, role, leaseMs] of [
  ["n1", "a node", 10_000],
  ["n2", "a client", 3_000],
]) {
  const check = (title, act) => test.serial(`${role}: ${title} [slow]`, async (t) => act(t, await start()));

  check(
    "each option that leaves a definition returns to its default",
    async (t, { ask, work, options, origins }) => {
      await ask(at, ({ tasks }) => tasks.add("job", 1));
      const defaults = await options();
      await (await work(at, everything))();
      await (await work(at))();
      t.like(await options(), { rateMax: 9, failureQueue: "job.failures" });
      await work(at, {});
      t.deepEqual([await options(), await origins()], [defaults, {}]);
    },
  );

  check("an override stays until it is reset", async (t, { work, configure, options, origins }) => {
    await (await work(at, { rateMax: 1, backoffMs: 1, jitter: 1 }))();
    await configure(at, { rateMax: 50, backoffMs: 50, concurrencyMax: 2 });
    await work(at, { backoffMs: 1, jitter: 1 });
    t.like(await options(), { rateMax: 50, backoffMs: 50 });
    await configure(at, { reset: ["rateMax"] });
    await configure(at, {}, defineTask("job", { backoffMs: 1, jitter: 1 }));
    t.like(await options(), { rateMax: none, backoffMs: 1, concurrencyMax: 2 });
    t.deepEqual(await origins(), {
      backoffMs: "definition",
      jitter: "definition",
      concurrencyMax: "configure",
    });
    await t.throwsAsync(configure(at, { reset: ["rate"] }), { name: "OptionError" });
  });

  check("an add warns if its id belongs to a cancelled job", async (t, { ask, warnings }) => {
    await ask(at, async ({ tasks }) => {
      for (const [name, more] of Object.entries({
        kept: {},
        secret: { keepMs: 0 },
        free: { rememberMs: 0 },
        batch: {},
      })) {
        const options = { id: "a", delayMs: day, ...more };
        await tasks.add(name, 1, options);
        await tasks.add(name, 1, options);
        await tasks.cancel(name, "a");
        await (name === "batch" ? tasks.addAll([{ name, ...options }]) : tasks.add(name, 1, options));
      }
    });
    t.deepEqual(
      warnings.map((text) => /to (\w+).*cancelled.*rememberMs: 0/.exec(text)?.[1]),
      ["kept", "secret", "batch"],
    );
  });

  check("a move makes no job early", async (t, { ask }) => {
    await ask(at, async ({ tasks, queues }) => {
      const [later, order] = [await tasks.add("old", 0, { id: "later", delayMs: day }), []];
      const first = await tasks.add("old", 1, { id: "first", key: "k" });
      const flow = await tasks.addFlow({ name: "parent", children: [{ name: "old", input: 2, key: "k" }] });
      await tasks.add("job", 3, { key: "k" });
      const moved = queues.existing("old").moveTo("job");
      t.is(await moved, 3);
      await tasks.work("job", ({ input }) => order.push(input));
      await tasks.work("parent", ({ children }) => children[0].output);
      t.deepEqual([await tasks.result(flow.id), order], [2, [1, 2, 3]]);
      t.is(await tasks.add("job", 1, { id: "first" }), first);
      t.like(await tasks.get("job", "later"), { id: later, status: "delayed" });
      t.true(await tasks.cancel("job", "later"));
    });
  });

  for (const attemptsMax of [1, 5])
    for (const [concurrency, workMs] of [
      [1, 2_000],
      [1, 1.6 * leaseMs],
      [3, 1.6 * leaseMs],
    ])
      check(
        `late work counts, with ${attemptsMax} attempts, ${concurrency} slots and ${workMs} ms`,
        async (t, { world, ask }) => {
          const seen = [];
          const job = defineTask("job", { attemptsMax, onFailure: () => seen.push("failed") });
          await ask(at, ({ tasks, host }) =>
            tasks.work(job, () => seen.push("started") && sleep(host.clock, workMs).then(() => 7), {
              concurrency,
              onCompleted: () => seen.push("completed"),
            }),
          );
          const id = await ask(at, ({ tasks }) => tasks.add(job, 1));
          await world.runFor(500);
          world.pause(at);
          await world.runFor(1.3 * leaseMs);
          world.resume(at);
          await world.runFor(20_000);
          // With a free slot, the retry does not wait for the lost attempt.
          const retries = concurrency > 1 && attemptsMax > 1 ? ["started"] : [];
          t.deepEqual(seen, ["started", ...retries, "completed"]);
          t.is(await ask(at, ({ tasks }) => tasks.result(id)), 7);
        },
      );
}

test("a queue follows the workers that still run, and a restart shortens no retention [slow]", async (t) => {
  const { world, work, options } = await start();
  const old = { keepMs: 30 * day, backoffMs: 7, onFailure() {} };
  const kept = { keepMs: 30 * day, failureQueue: "job.failures" };
  const stop = await work("n1", old);
  await work("n2", { rateMax: 1 });
  t.like(await options(), { ...kept, rateMax: 1, backoffMs: 7 });
  world.crash("n2");
  await world.runFor(11_000);
  t.like(await options(), { ...kept, rateMax: none, backoffMs: 7 });
  await work("n3", {});
  await stop();
  await world.runFor(30_000);
  t.like(await options(), { ...kept, backoffMs: 1_000 });
  await world.runFor(40_000);
  t.like(await options(), { keepMs: 7 * day, failureQueue: null });
});

test("an override outlasts a rollback [slow]", async (t) => {
  const { warnings, work, configure, options } = await start();
  await work("n2", {});
  await configure("n1", { rateMax: 50 });
  const stop = await work("n3", { rateMax: 1 });
  t.like(await options(), { rateMax: 1 });
  t.notRegex(warnings.join(), /override/);
  await stop();
  t.like(await options(), { rateMax: 50 });
  t.regex(warnings.join(), /override of job applies again.*rateMax is now 50/);
});

for (const [what, before, after, expected, isLateRefused] of [
  ["stored progress", { progress: 1 }, undefined, 1, true],
  ["a stored chunk", { chunks: [1] }, undefined, 1],
  ["lost progress", undefined, { progress: 1 }, 2],
  ["a lost chunk", undefined, { chunks: [1] }, 2],
  ["a stream that has restarted", { chunks: [1] }, undefined, 2, true],
])
  test(`late work with ${what} takes ${expected} attempts [slow]`, async (t) => {
    const { world, ask } = await start();
    let starts = 0;
    // If the late acknowledgement fails, the message comes again, and its worker may remember the success.
    const { log } = world.node("n1").queues;
    const propose = log.propose.bind(log);
    log.propose = (command, wait) =>
      propose(
        isLateRefused && command.type === "acknowledge-late" ? { ...command, endings: [] } : command,
        wait,
      );
    await ask("n2", async ({ queues, host }) => {
      const queue = await queues.open("plain");
      queue.notify(async ({ report }) => {
        starts++;
        if (before) await report(before);
        await sleep(host.clock, 2_000);
        if (after) void report(after).catch(() => {});
      });
      await queue.put(1);
    });
    await world.runFor(500);
    world.pause("n2");
    await world.runFor(13_000);
    world.resume("n2");
    await world.runFor(5_000);
    t.is(starts, expected);
  });

test("a queue's handler that returns after its signal has not succeeded [slow]", async (t) => {
  const { world, ask } = await start();
  let starts = 0;
  await ask("n2", async ({ queues }) => {
    const queue = await queues.open("plain");
    queue.notify(({ signal }) => ++starts > 1 || new Promise((end) => signal.addEventListener("abort", end)));
    await queue.put(1);
  });
  await world.runFor(500);
  world.pause("n2");
  await world.runFor(13_000);
  world.resume("n2");
  await world.runFor(5_000);
  t.is(starts, 2);
});

test("the retry of a parent retries its failed descendants, or is refused [slow]", async (t) => {
  const { ask, warnings } = await start();
  await ask("n2", async ({ tasks }) => {
    let isBroken = true;
    await tasks.work(defineTask("leaf", { attemptsMax: 1 }), () =>
      isBroken ? Promise.reject(new Error("no")) : 7,
    );
    for (const name of ["root", "middle"]) await tasks.work(name, ({ children }) => children[0].output);
    const flow = {
      name: "root",
      children: [{ name: "middle", children: [{ name: "leaf" }, { name: "leaf" }] }],
    };
    const [one, two, three] = await tasks.addAll([flow, flow, flow]);
    for (const { id } of [one, two, three]) await t.throwsAsync(tasks.result(id));
    isBroken = false;
    await tasks.cancel(three.children[0].id);
    t.deepEqual(
      [await tasks.retry(one.id), await tasks.retry(three.id), await tasks.retryAll("root")],
      [true, false, 1],
    );
    t.deepEqual([await tasks.result(one.id), await tasks.result(two.id)], [7, 7]);
  });
  t.regex(warnings.join(), /is not retried, because it needs job/);
});

for (const at of ["n1", "n2"])
  test(`workers that start together on ${at} keep the limit that one of them declares [slow]`, async (t) => {
    const { world, ask, work } = await start();
    let starts = 0;
    // The process has a session already.
    await work(at);
    await ask(at, async ({ tasks }) => {
      for (let i = 0; i < 10; i++) await tasks.add("mail", i);
      const begin = (options) => tasks.work(defineTask("mail", options), () => starts++, { concurrency: 5 });
      await Promise.all([begin({ rateMax: 2, rateWindowMs: day }), begin({})]);
    });
    await world.runFor(2_000);
    t.is(starts, 2);
  });

for (const [at, max, window, mark] of [
  ["n1", "rateMax", "rateWindowMs", ""],
  ["n2", "keyRateMax", "keyRateWindowMs", " [slow]"],
]) {
  const [old, next] = [{ [max]: 600, [window]: 60_000 }, { [max]: 10 }];

  test(`${max} does not take the window of another definition${mark}`, async (t) => {
    const { work, options } = await start();
    await work("n3", old);
    const stop = await work(at, next);
    t.like(await options(), { ...next, [window]: 1_000 });
    await stop();
    t.like(await options(), old);
  });

  test(`${max} keeps its window if the workers start together [slow]`, async (t) => {
    const { ask, options } = await start();
    await ask(at, ({ tasks }) =>
      Promise.all([old, next].map((one) => tasks.work(defineTask("job", one), () => {}))),
    );
    t.like(await options(), { ...next, [window]: 1_000 });
  });

  test(`${max} takes the window of configure [slow]`, async (t) => {
    const { work, configure, options } = await start();
    await configure(at, { [window]: day });
    await work(at, next);
    t.like(await options(), { ...next, [window]: day });
  });
}
