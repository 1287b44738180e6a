import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { defineObject } from "@coterie/objects";
import { defineWorkflow } from "@coterie/objects/workflows";
import { defineTask } from "@coterie/tasks";
import test from "ava";
import { testCluster } from "../../src/testing/index.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const now = Date.UTC(2030, 0, 1);
const onWarning = (): void => {};

test("a test cluster runs delays and retries at their own times", async (t) => {
  const warnings: string[] = [];
  await using cluster = await testCluster({ now, onWarning: (text) => warnings.push(text) });
  const tasks = await cluster.tasks();
  const times: number[] = [];
  await tasks.configure("mail", { backoffMs: 1_000, attemptsMax: 3 });
  await tasks.work("mail", async () => {
    // The clock waits for real I/O and real timers.
    await Promise.all([readFile(import.meta.filename), sleep(20)]);
    times.push(cluster.now - now);
    throw new Error("The mail server is down");
  });
  await tasks.add("mail", null, { delayMs: hour });
  await cluster.advance(hour - 1);
  t.deepEqual(times, []);
  await cluster.advance(1);
  t.deepEqual(times, [hour]);
  await cluster.advance(minute);
  t.is(times.length, 3);
  t.true(times[1]! > hour && times[1]! <= hour + 1_500 && times[2]! <= hour + 4_500, String(times));
  t.is((await tasks.counts("mail")).failed, 1);
  t.regex(warnings.join(), /The mail server is down/);
  t.is(cluster.now, now + hour + minute);
});

test("in 30 days of a test cluster, schedules and workflows are punctual, and locks and leases stay [slow]", async (t) => {
  let stops = 0;
  await using cluster = await testCluster({ now, onTime: () => stops++, onWarning: (text) => t.fail(text) });
  const { tasks, store, coordination } = await cluster.services(["tasks", "store", "coordination"]);
  const reports: number[] = [];
  await tasks.work("report", () => void reports.push(cluster.now));
  tasks.every("report", "0 2 * * *", null, { timeZone: "UTC" });
  const trial = defineWorkflow({
    async run(run) {
      await run.sleep("trial", 14 * day + 1_234);
      return run.step("bill", () => sleep(10).then(() => cluster.now));
    },
  });
  const objects = await cluster.objects({ trial });
  await objects.get("trial", "ada").start();
  const lease = await store.lease({ ttlMs: 1_000 });
  await store.put("alive", "yes", { lease });

  await coordination.withLock("import", async ({ signal }) => {
    const second = t.throwsAsync(
      coordination.withLock("import", () => {}),
      { code: "COORDINATION_LOCK_TIMEOUT" },
    );
    await cluster.advance(minute);
    await second;
    await cluster.advance(15 * day - minute);
    t.like(await objects.get("trial", "ada").inspect(), {
      status: "completed",
      result: now + 14 * day + 1_234,
    });
    await cluster.advance(15 * day);
    t.false(signal.aborted);
  });
  t.deepEqual(
    reports,
    Array.from({ length: 30 }, (_, i) => now + i * day + 2 * hour),
  );
  t.false(lease.lost.aborted);
  t.truthy(await store.get("alive"));
  t.true(stops < (30 * day) / 20_000, `${stops} stops`);
});

test("calls of a test cluster end without advance, and advance(0) waits for all due work [slow]", async (t) => {
  await using cluster = await testCluster({ now });
  const tasks = await cluster.tasks();
  let done = 0;
  await tasks.work("count", async ({ input }) => {
    done++;
    if (input === "more") await tasks.add("count", "last");
    return input;
  });
  t.is(await tasks.run("count", "first"), "first");
  await tasks.addAll(Array.from({ length: 300 }, () => ({ name: "count", input: "more" })));
  await cluster.advance(0);
  t.is(done, 601);
  t.is(cluster.now, now);
  t.deepEqual([...(await cluster.reports()).keys()], ["test"]);
});

test("the clock of a test cluster waits for methods", async (t) => {
  await using cluster = await testCluster({ now });
  const times: number[] = [];
  const timer = defineObject({
    initial: null,
    methods: { set: (object) => object.setAlarm({ afterMs: day }) },
    onAlarm: () => sleep(20).then(() => void times.push(cluster.now)),
  });
  await (await cluster.objects({ timer })).get("timer", "one").set();
  await cluster.advance(2 * day);
  t.deepEqual(times, [now + day]);
});

test("work that hangs stops neither the clock of a test cluster nor its closing", async (t) => {
  const cluster = await testCluster({ workWaitMs: 10, onWarning });
  const tasks = await cluster.tasks();
  const signals: AbortSignal[] = [];
  await tasks.configure("hang", { holdMsMax: minute, attemptsMax: 2 });
  await tasks.work("hang", ({ signal }) => new Promise(() => signals.push(signal)), { concurrency: 2 });
  await tasks.add("hang", null);
  await cluster.advance(minute - 1);
  t.false(signals[0]!.aborted);
  await cluster.advance(2);
  t.true(signals[0]!.aborted);
  await cluster.close();
  await t.throwsAsync(cluster.advance(1), { name: "StoppedError" });
});

test("a test cluster refuses bad input", async (t) => {
  const code = "CLUSTER_OPTION";
  for (const options of [{ now: new Date("never") }, { now: "2030" }, { workWaitMs: -1 }, { onTime: 1 }])
    await t.throwsAsync(testCluster(options as never), { code });
  await using cluster = await testCluster();
  await t.throwsAsync(cluster.advance(Number.NaN), { code });
  const first = cluster.advance(1);
  await t.throwsAsync(cluster.advance(1), { code, message: /Await each call/ });
  await first;
  await t.throwsAsync((await cluster.store()).lease({ ttlMs: 1 }), { message: /ttlMs/ });
});

test("a test cluster streams, reports, postpones, limits and forgets tasks by its clock [slow]", async (t) => {
  await using cluster = await testCluster({ now, onWarning });
  const tasks = await cluster.tasks();
  await tasks.configure("talk", { keepMs: day, keyRateMax: 1, keyRateWindowMs: minute });
  const [times, failed] = [[] as number[], [] as unknown[]];
  await tasks.work(
    defineTask("talk", { onFailure: ({ input }) => sleep(20).then(() => failed.push(input)) }),
    async ({ input, attempt, write, progress, postpone }) => {
      if (input === "late" && attempt === 1) postpone(hour);
      if (input === "bad") throw new Error("No");
      for (const word of [1, 2, 3]) await write(word).then(() => progress(word));
      times.push(cluster.now - now);
    },
  );
  const id = await tasks.add("talk", "first", { key: "ada" });
  t.is((await Array.fromAsync(tasks.stream(id))).length, 3);
  await tasks.add("talk", "second", { key: "ada" });
  await tasks.add("talk", "late");
  await tasks.add("talk", "bad", { attemptsMax: 1 });
  await cluster.advance(0);
  t.deepEqual(failed, ["bad"]);
  await cluster.advance(hour);
  t.deepEqual(times, [0, minute, hour]);
  t.like(await tasks.get(id), { status: "completed", progress: 3 });
  await cluster.advance(2 * day);
  t.is(await tasks.get(id), null);
});

test("a test cluster explains a wait that needs its clock, and work that holds the clock", async (t) => {
  let warned = Promise.withResolvers<string>();
  await using cluster = await testCluster({ onWarning: (text) => warned.resolve(text) });
  const tasks = await cluster.tasks();
  await tasks.work("wait", () => warned.promise);
  const output = tasks.run("wait", null, { delayMs: day });
  t.regex(await warned.promise, /^tasks.run is still waiting.*call advance/);
  warned = Promise.withResolvers();
  await cluster.advance(day);
  t.regex((await output) as string, /job \d+ of "wait" has not ended within 2000 ms/);
});
