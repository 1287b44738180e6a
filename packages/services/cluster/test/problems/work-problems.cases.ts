import { sleep } from "@coterie/host";
import test from "ava";
import { listedQueues } from "../../src/http/routes/listed-queues.ts";
import { defineTask, defineWorkflow } from "../../src/index.ts";
import { namesPerKindMax } from "../../src/problems/labels.ts";
import { VoterLog } from "../../src/problems/voter-log.ts";
import { WorkProblems } from "../../src/problems/work-problems.ts";
import { testCluster } from "../../src/testing/index.ts";

const minute = 60_000;

async function setUp(t) {
  const warnings: string[] = [];
  const cluster = await testCluster({ workWaitMs: 0, onWarning: (text) => warnings.push(text) });
  const tasks = await cluster.tasks();
  const { promise: hang, resolve: release } = Promise.withResolvers<void>();
  t.teardown(() => cluster.close());
  t.teardown(release);
  const problems = () => cluster.status().problems ?? [];
  return {
    ...{ cluster, tasks, warnings, release, problems },
    listed: async () =>
      (await cluster.inspector.problems())
        .map(({ kind, name, isMinor }) => `${isMinor ? "minor" : "major"} ${kind} ${name}`)
        .sort(),
    hangs: () => hang,
    takes: (ms) => () => Promise.race([hang, sleep(cluster.host.clock, ms)]),
    add: (task, count, options = {}) =>
      tasks.addAll(Array.from({ length: count }, (_, i) => task.with(i, options))),
    gauge: (name, queue) =>
      Number(new RegExp(`_jobs_${name}{queue="${queue}"} (.*)`).exec(cluster.prometheus())[1]),
    /** Moves the clock, and checks the list, the metrics and the log. */
    async expectAfter(minutes, ...expected) {
      await cluster.advance(minutes * minute);
      const series = cluster.prometheus().matchAll(/^coterie_work_problem{kind="(.*)",\w+="(.*)"} 1$/gm);
      t.deepEqual(
        problems()
          .map(({ kind, name }) => `${kind} ${name}`)
          .sort(),
        expected,
      );
      t.deepEqual(Array.from(series, ([, kind, name]) => `${kind} ${name}`).sort(), expected);
      t.like(cluster.metrics(), { cluster_work_problems: expected.length, cluster_ready: 1 });
      const plain = (text) => text.replaceAll(/\d+|s\b|ve\b/g, "");
      for (const { text } of problems()) t.true(warnings.map(plain).includes(plain(text)), text);
    },
  };
}

test("the list of queues has an internal one only while it is held up, on any page", async (t) => {
  await using cluster = await testCluster();
  const queues = await cluster.queues();
  const hooks = await queues.open("mail.failures");
  await queues.open("mail", { failureQueue: hooks.name });
  await queues.open("own.failures");
  const listed = async (after: string) =>
    (await listedQueues(queues, (await queues.list({ after })).queues, {})).map(
      (one) => one.purpose ?? one.name,
    );
  t.deepEqual(await listed(""), ["mail", "own.failures"]);
  await hooks.put(1);
  t.deepEqual(await listed("mail"), ["onFailure calls of mail", "own.failures"]);
});

test("work problems: no worker, then a worker that hangs, with one warning for each", async (t) => {
  const { tasks, add, hangs, release, expectAfter, warnings, problems } = await setUp(t);
  const mail = defineTask("mail");
  await add(mail, 3);
  await expectAfter(0.8);
  await expectAfter(0.5, "no-worker mail");
  await tasks.work(mail, hangs);
  await expectAfter(4);
  for (let i = 0; i < 3; i++) await expectAfter(2, "stuck mail");
  t.regex(problems()[0].text, /^2 jobs of mail .* 11 minutes\. Job \d+ has been running for (9|10) minutes/);
  t.is(warnings.filter((text) => /The queue mail has no worker|been waiting/.test(text)).length, 2);
  release();
  await expectAfter(0.2);
});

test("work problems: a key behind a job that hangs or fails, while workers are free", async (t) => {
  const { tasks, add, hangs, release, expectAfter, problems } = await setUp(t);
  const [one, two, fails] = [
    defineTask("one"),
    defineTask("two", { keyConcurrencyMax: 2 }),
    defineTask("fails", { attemptsMax: Number.POSITIVE_INFINITY }),
  ];
  for (const task of [one, two]) await tasks.work(task, hangs, { concurrency: 5 });
  await tasks.work(fails, ({ input, attempt }) => input + attempt > 1 || Promise.reject(new Error("down")), {
    retryAfterMs: () => 8 * minute,
  });
  for (const task of [one, two, fails]) await add(task, 4, { key: "acme" });
  await expectAfter(4);
  await expectAfter(2, "stuck fails", "stuck one", "stuck two");
  for (const { text } of problems()) t.regex(text, /the key "acme"/);
  release();
  await expectAfter(3);
});

test("work problems: a backlog that moves, also of one tenant", async (t) => {
  const { tasks, add, takes, expectAfter, gauge } = await setUp(t);
  const [plain, tenant] = [defineTask("plain"), defineTask("tenant", { keyConcurrencyMax: 3 })];
  for (const task of [plain, tenant]) await tasks.work(task, takes(2 * minute));
  await add(plain, 9);
  await add(tenant, 9, { key: "acme" });
  await expectAfter(9);
  t.deepEqual(
    ["ready", "delayed", "oldest_wait_seconds"].map((name) => Math.round(gauge(name, "tenant"))),
    [2, 2, 540],
  );
  await expectAfter(2, "backlog plain", "backlog tenant");
  await expectAfter(8);
});

test("work problems: the backlog of many keys is estimated, without their delayed jobs", async (t) => {
  const { tasks, gauge } = await setUp(t);
  const task = defineTask("many", { keyConcurrencyMax: 10 });
  await tasks.configure(task);
  const optionsOf = (i) => ({ key: `k${i % 120}`, delayMs: i < 240 ? 0 : minute });
  await tasks.addAll(Array.from({ length: 360 }, (_, i) => task.with(i, optionsOf(i))));
  t.deepEqual([gauge("ready", "many"), gauge("delayed", "many")], [240, 120]);
});

test("work problems: delays, pauses, rate limits and a long job are none [slow]", async (t) => {
  const { cluster, tasks, add, takes, hangs, expectAfter, warnings, gauge } = await setUp(t);
  const rate = defineTask("rate", { rateMax: 2, rateWindowMs: 12 * minute });
  const keyRate = defineTask("keyRate", { keyRateMax: 2, keyRateWindowMs: 12 * minute });
  const [paused, long] = [defineTask("paused"), defineTask("long")];
  await add(defineTask("delayed"), 3, { delayMs: 100 * minute, key: "k" });
  for (const task of [rate, keyRate, paused]) await add(task, 12, { key: "k" });
  await add(long, 1);
  const queue = (await cluster.queues()).existing("paused");
  await queue.pause();
  for (const task of [rate, keyRate, paused]) await tasks.work(task, takes(30_000));
  await tasks.work(long, hangs);
  await expectAfter(30);
  await queue.resume();
  await expectAfter(20);
  t.deepEqual(
    ["rate", "keyRate", "paused"].map((name) => gauge("completed_total", name)),
    [10, 10, 12],
  );
  t.deepEqual(warnings, []);
});

test("work problems: a silent attempt and endless retries, but no declared or reported long work [slow]", async (t) => {
  const { tasks, hangs, takes, release, expectAfter } = await setUp(t);
  const reports = async ({ progress }) => {
    for (let i = 0; i < 4; i++) await takes(20 * minute)().then(() => progress(i));
  };
  let id: number;
  for (const [task, handler] of [
    ["hung", hangs],
    [defineTask("limited", { holdMsMax: 600 * minute }), hangs],
    ["reports", reports],
    ["polls", ({ postpone }) => postpone(5 * minute)],
    [
      defineTask("endless", { attemptsMax: Number.POSITIVE_INFINITY }),
      () => Promise.reject(new Error("down")),
    ],
  ]) {
    await tasks.work(task, handler);
    id = await tasks.add(task, null);
  }
  await expectAfter(62, "stuck endless", "stuck hung");
  release();
  await tasks.cancel(id);
  await expectAfter(1);
});

test("work problems: delayed jobs and parents without a worker are minor, until they are purged [slow]", async (t) => {
  const { cluster, tasks, listed, warnings, expectAfter } = await setUp(t);
  const later = { delayMs: 1_000 * minute };
  const names = ["parent", "trial"];
  const workers = await Promise.all(names.map((name) => tasks.work(name, () => {})));
  await tasks.addFlow({ name: "parent", children: [{ name: "trial", ...later }] });
  await expectAfter(1);
  for (const worker of workers) await worker.close();
  await expectAfter(9);
  await expectAfter(2);
  t.deepEqual(await listed(), ["minor no-worker parent", "minor no-worker trial"]);
  for (const name of names) await (await cluster.queues()).existing(name).purge();
  await expectAfter(1);
  t.deepEqual([await listed(), warnings], [[], []]);
});

const fail = () => Promise.reject(new Error("down"));

test("work problems: work within its limits is not stuck, nor is what waits for it [slow]", async (t) => {
  const { cluster, tasks, add, hangs, takes, expectAfter, listed, warnings } = await setUp(t);
  const [retried, limited] = [{ attemptsMax: 12, backoffMs: minute }, { holdMsMax: 600 * minute }];
  const reports = async ({ progress }) => {
    for (let i = 0; i < 25; i++) await takes(4 * minute)().then(() => progress(i));
  };
  for (const [task, handler, options] of [
    [defineTask("key", limited), hangs, { key: "k" }],
    [defineTask("line", limited), hangs],
    [defineTask("polls"), ({ postpone }) => postpone(20 * minute), { key: "k" }],
    [defineTask("reports"), reports],
    [defineTask("retried"), fail, { key: "k", attemptsMax: 20 }],
  ]) {
    await tasks.work(task, handler, { onError() {} });
    await add(task, 2, options);
  }
  await tasks.work("sweep", reports);
  tasks.every("sweep", "*/5 * * * *", null, { overlap: "skip" });
  const flow = defineWorkflow({
    recoveryMs: 5 * minute,
    run: (run) => (run.id === "long" ? run.step("call", hangs, limited) : run.step("call", fail, retried)),
  });
  const objects = await cluster.objects({ flow });
  for (const id of ["long", "retried"]) await objects.get("flow", id).start();
  await expectAfter(80);
  t.deepEqual(await listed(), [
    ...["key", "line", "polls", "reports", "retried"].map((name) => `minor backlog ${name}`),
    "minor skipped-runs sweep",
  ]);
  t.notRegex(warnings.join(), /stuck|waiting|still retried/);
});

test("work problems: too many long jobs are a backlog, and a job that stops reporting is stuck [slow]", async (t) => {
  const { tasks, add, hangs, takes, expectAfter, listed } = await setUp(t);
  const video = defineTask("video", { holdMsMax: 60 * minute });
  await tasks.work(video, takes(30 * minute));
  await add(video, 5);
  await tasks.work("sweep", ({ progress }) =>
    takes(minute)()
      .then(() => progress(1))
      .then(hangs),
  );
  tasks.every("sweep", "*/5 * * * *", null, { overlap: "skip" });
  await expectAfter(80, "backlog video", "stuck sweep");
  t.deepEqual(await listed(), ["major stuck sweep", "minor backlog video", "minor skipped-runs sweep"]);
});

test("work problems: each cause in a queue is listed, and logged at once [slow]", async (t) => {
  const { cluster, tasks, hangs, expectAfter, problems, warnings } = await setUp(t);
  const validate = (value) => (value === "new" ? { issues: [{ message: "Unknown" }] } : { value });
  const input = { "~standard": { version: 1, vendor: "test", validate } };
  const hook = defineTask("hook", { input, attemptsMax: Number.POSITIVE_INFINITY });
  await tasks.work(hook, ({ input }) => (input === "hangs" ? hangs() : fail()), { concurrency: 5 });
  for (let i = 0; i < 2; i++) await tasks.add(hook, "down", { key: "k" });
  await tasks.add("hook", "new");
  await cluster.advance(10 * minute);
  await tasks.add(hook, "hangs");
  await expectAfter(61, "stuck hook");
  for (const text of [problems()[0].text, warnings.join()])
    for (const cause of [/the key "k"/, /no progress/, /have refused/, /still retried/]) t.regex(text, cause);
});

test("work problems: blocked runs hide no stuck ones, and only due runs warn of a missing worker", (t) => {
  const warnings = [];
  const problems = new WorkProblems({ clock: { now: () => 0 }, warn: (text) => warnings.push(text) });
  const counts = { workflow: "order", isWorkflow: true, failed: 0, blocked: 0, stranded: 0 };
  for (const found of [{ orphaned: 1 }, { stranded: 1 }, { blocked: 1, stuck: { count: 2, reason: "" } }])
    problems.update(undefined, [{ ...counts, ...found }]);
  t.regex(warnings.join("\n"), /^1 run of order is due.*\n1 run .* blocked.* 2 runs .* stuck/);
});

test("work problems: expired jobs are listed for an hour, and the list is bounded", async (t) => {
  const { cluster, add, expectAfter, problems, gauge } = await setUp(t);
  await add(defineTask("code", { ttlMs: 1_000 }), 3);
  await expectAfter(1, "expired code");
  t.deepEqual([problems()[0].count, gauge("expired_total", "code")], [3, 3]);
  await expectAfter(55, "expired code");
  await expectAfter(6);
  for (let i = 0; i < namesPerKindMax + 3; i++) await add(defineTask(`q${i}`), 1);
  await cluster.advance(2 * minute);
  t.like(problems().slice(namesPerKindMax), [{ kind: "no-worker", name: "(other)", count: 3 }]);
});

test("work problems: a run and a schedule that no process runs [slow]", async (t) => {
  const { cluster, tasks, expectAfter } = await setUp(t);
  const flow = defineWorkflow({ run: async (run) => await run.sleep("nap", minute) });
  const objects = await cluster.objects({ flow });
  await objects.get("flow", "f").start();
  tasks.every("report", "* * * * *", null);
  await cluster.advance(1_000);
  const closing = objects[Symbol.asyncDispose]();
  await expectAfter(3, "no-worker report", "stranded flow");
  await closing;
  await cluster.objects({ flow });
  await tasks.work("report", () => {});
  await expectAfter(1);
});

test("the log names a voter that fails or stays away, once, but not one that restarts", (t) => {
  const lines = [];
  let states = { a: "failed", b: "left", c: "left" };
  const log = new VoterLog(
    { member: (id) => ({ state: states[id] }) },
    { writeHere: (text) => lines.push(text.split(".")[0]) },
  );
  for (const now of [0, 19_999]) log.check(["a", "b", "c"], now);
  states = { a: "alive", b: "alive", c: "left" };
  for (const now of [20_000, 60_000]) log.check(["a", "b", "c"], now);
  t.deepEqual(lines, [
    "The voter a does not answer",
    "The voter a answers again",
    "The voter c does not answer",
  ]);
});

test("the metric follows failed jobs, although no reader asks for the list", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const queues = await cluster.queues();
  const queue = await queues.open("mail", { attemptsMax: 1 });
  await queue.put(1);
  await (await queue.get()).reject();
  await cluster.advance(20_000);
  t.regex(cluster.prometheus(), /coterie_problem\{kind="failed-jobs",name="mail"/);
  await queues.existing("mail.dead").purge();
  await cluster.advance(20_000);
  t.notRegex(cluster.prometheus(), /failed-jobs/);
});

test("work problems: each cause of a workflow's stuck runs is listed and logged [slow]", async (t) => {
  const { cluster, hangs, expectAfter, problems } = await setUp(t);
  const order = defineWorkflow({
    recoveryMs: minute,
    run: (run, isJob) => (isJob ? run.task("mail") : run.step("call", hangs, { holdMsMax: Infinity })),
  });
  const objects = await cluster.objects({ order });
  await objects.get("order", "a").start(false);
  await objects.get("order", "b").start(true);
  await expectAfter(20, "blocked order");
  t.regex(problems()[0].text, /"call" has been running.*"mail" cannot start/);
});
