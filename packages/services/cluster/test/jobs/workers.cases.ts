import test from "ava";
import { connectTasks, createConcurrencyLimit, defineWorkflow, NonRetryableError } from "../../src/index.ts";
import { simulateCluster, testCluster } from "../../src/testing/index.ts";

const now = Date.UTC(2030, 0, 1);

/** Its jobs run until the test ends them. */
async function setUp() {
  const warnings = [];
  const cluster = await testCluster({ now, workWaitMs: 0, onWarning: (text) => warnings.push(text) });
  const [started, running] = [[], []];
  return {
    cluster,
    tasks: await cluster.tasks(),
    warnings,
    started,
    running,
    handle({ name, attempt }) {
      started.push(`${name}${attempt}`);
      return new Promise((resolve) => running.push(resolve));
    },
    async end(count) {
      for (let i = 0; i < count; i++) {
        running.shift()();
        await cluster.advance(0);
      }
    },
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

test("names that share a limit take turns, and the limit changes while they run", async (t) => {
  await using own = await setUp();
  const { cluster, tasks, handle, started, running, end } = own;
  const concurrencyLimit = createConcurrencyLimit(1);
  for (const name of "abc") await tasks.work(name, handle, { concurrencyLimit });
  await cluster.advance(0);
  for (const name of "abc") for (let i = 0; i < 20; i++) await tasks.add(name, i);
  await end(5);
  t.is(started.join(), "a1,b1,c1,a1,b1,c1");
  concurrencyLimit.concurrency = 5;
  await cluster.advance(0);
  t.is(running.length, 5);
  concurrencyLimit.concurrency = 2;
  await end(3);
  t.is(started.length, 10);
  await cluster.advance(5_000);
  await end(10);
  t.is(running.length, 2);
  t.true(started.every((one) => one.endsWith("1")));
});

test("a job without a slot stays in its queue, also while a worker of the limit closes", async (t) => {
  await using own = await setUp();
  const { cluster, tasks, handle, started, end } = own;
  const concurrencyLimit = createConcurrencyLimit(1);
  await tasks.configure("b", { holdMsMax: 1_000, attemptsMax: 1 });
  const first = await tasks.work("a", handle, { concurrencyLimit });
  await tasks.work("b", handle, { concurrencyLimit });
  await cluster.advance(0);
  await tasks.add("a", 0);
  {
    await using _elsewhere = await tasks.work("b", ({ attempt }) => attempt);
    t.is(await tasks.run("b", 0), 1);
  }
  await tasks.add("b", 0);
  const closed = first.close({ timeoutMs: 600_000 });
  await cluster.advance(60_000);
  t.deepEqual(started, ["a1"]);
  await end(1);
  await closed;
  t.deepEqual(started, ["a1", "b1"]);
});

test("a handler that exceeds its time limit keeps its shared slot until it is abandoned", async (t) => {
  await using own = await setUp();
  const { cluster, tasks, handle, started } = own;
  const concurrencyLimit = createConcurrencyLimit(1);
  await tasks.configure("a", { holdMsMax: 1_000, attemptsMax: 1 });
  for (const name of "ab") await tasks.work(name, handle, { concurrencyLimit });
  await cluster.advance(0);
  for (const name of "ab") await tasks.add(name, 0);
  await cluster.advance(10_000);
  t.deepEqual(started, ["a1"]);
  t.like(await tasks.counts("b"), { running: 0, failed: 0 });
  await cluster.advance(2_000);
  t.is(started.length, 2);
});

test("a slow handler of a cancelled job keeps its slot beyond its time limit", async (t) => {
  await using own = await setUp();
  const { cluster, tasks, handle, started, end } = own;
  await tasks.configure("a", { holdMsMax: 60_000 });
  await tasks.work("a", handle, { concurrency: 1 });
  const id = await tasks.add("a", 0);
  await tasks.add("a", 1);
  await cluster.advance(0);
  await tasks.cancel(id, { running: true });
  await cluster.advance(540_000);
  t.is(started.length, 1);
  await end(1);
  t.is(started.length, 2);
});

test("a shared limit holds in each process while nodes crash [slow]", async (t) => {
  const { repeats } = await simulateCluster(
    async ({ start }) => {
      const done = new Set();
      let most = 0;
      const app = await start(async (cluster) => {
        const tasks = await cluster.tasks();
        const concurrencyLimit = createConcurrencyLimit(2);
        let running = 0;
        const handle = async ({ id }) => {
          most = Math.max(most, ++running);
          await new Promise((resolve) => setTimeout(resolve, 500));
          concurrencyLimit.concurrency = 1 + (id % 2);
          running--;
          done.add(id);
        };
        for (const name of "ab") await tasks.work(name, handle, { concurrencyLimit });
        return tasks;
      });
      await app.call((tasks) => tasks.addAll([..."ab".repeat(8)].map((name) => ({ name, input: 0 }))));
      await app.settle();
      t.deepEqual([done.size, most], [16, 2]);
    },
    { runs: 3 },
  );
  t.true(repeats > 0);
});

test("a wrong limit or hook is refused", async (t) => {
  await using own = await setUp();
  const concurrencyLimit = createConcurrencyLimit(1);
  for (const concurrency of [0, 1.5, "2", undefined]) {
    t.throws(() => createConcurrencyLimit(concurrency), { name: "OptionError" });
    t.throws(() => Object.assign(concurrencyLimit, { concurrency }), { name: "OptionError" });
  }
  for (const options of [{ concurrencyLimit: 4 }, { concurrencyLimit, concurrency: 2 }, { onCompleted: 1 }])
    await t.throwsAsync(own.tasks.work("a", own.handle, options), { name: "OptionError" });
});

test("onCompleted gets only the attempts that the cluster has counted", async (t) => {
  await using own = await setUp();
  const { cluster, tasks, end, warnings } = own;
  const completed = [];
  await tasks.configure("a", { holdMsMax: 1_000, attemptsMax: 1 });
  const handle = (job) => {
    if (job.input === "postponed" && job.attempt === 1) job.postpone(10);
    if (job.input === "failed") throw new Error("No");
    if (job.input === "cancelled") void tasks.cancel(job.id, { running: true });
    return job.input === "late" ? own.handle(job) : 7;
  };
  await tasks.work("a", handle, {
    onCompleted(job) {
      completed.push(job);
      throw new Error("The hook is broken");
    },
  });
  t.is(await tasks.run("a", "run"), 7);
  for (const input of ["postponed", "failed", "cancelled", "late"]) {
    await tasks.add("a", input);
    await cluster.advance(2_000);
  }
  await end(1);
  t.deepEqual(
    completed.map(({ input }) => input),
    ["run", "postponed"],
  );
  t.like(completed[1], { name: "a", output: 7, attempt: 2 });
  t.regex(warnings.join(), /onCompleted of a .*The hook is broken/);
});

test("NonRetryableError fails a job at once, also as a subclass, from another copy, and for a run [slow]", async (t) => {
  await using cluster = await testCluster({ now, onWarning: () => {} });
  const tasks = await cluster.tasks();
  const copy = await import(
    `${new URL("jobs/non-retryable.ts", import.meta.resolve("@coterie/service-kit/internal"))}?copy`
  );
  class Declined extends NonRetryableError {
    name = "Declined";
  }
  const seen = [];
  const handle = ({ input, failures, addedAt }) => {
    seen.push([failures, addedAt - now]);
    throw new (failures === 0 ? Error : [Declined, copy.NonRetryableError][input])("No");
  };
  await tasks.work("charge", handle, { retryAfterMs: () => 10 });
  await tasks.add("charge", 0);
  await cluster.advance(60_000);
  const objects = await cluster.objects({ order: defineWorkflow({ run: (run) => run.task("charge", 1) }) });
  await connectTasks(objects, tasks);
  await objects.get("order", "1").start();
  await cluster.advance(60_000);
  t.is(seen.join(" "), "0,0 1,0 0,60000 1,60000");
});

test("a step's retryAfterMs chooses the delay or gives up, as a job's does", async (t) => {
  await using cluster = await testCluster({ now, onWarning: () => {} });
  const times = [];
  const fail = () => {
    times.push(cluster.now - now);
    throw new Error("No");
  };
  const retryAfterMs = (_, { failures }) => [7_000, undefined, Number.POSITIVE_INFINITY][failures];
  const order = defineWorkflow({ run: (run) => run.step("charge", fail, { retryAfterMs }) });
  await (await cluster.objects({ order })).get("order", "1").start();
  await cluster.advance(60_000);
  t.deepEqual(times, [0, 7_000, 9_000]);
});
