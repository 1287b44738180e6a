// Rules on which reasonable programs disagree. Each table has the programs of both sides, so that a change meets them all.
import { Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { connectTasks, defineTask, defineWorkflow, runsOf } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";
import { Nodes, sleep } from "../support/nodes.ts";
import { dialerOf, loggerInto } from "../support/token-clients.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const fail = () => Promise.reject(new Error("down"));

test("rules: start repeats no completed work, and replaces other failed runs", async (t) => {
  const warnings = [];
  await using cluster = await testCluster({ workWaitMs: 1, onWarning: (text) => warnings.push(text) });
  const ship = (run) => run.step("ship", fail, { attemptsMax: 1 });
  const after = (first) => (run) => first(run).then(() => ship(run));
  const charge = (run) => run.step("charge", () => 1);
  const order = after(charge);
  const continuing = (run, input) => (input ? charge(run).then(() => run.continueAsNew(null)) : ship(run));
  const [first, other] = [
    { cents: 1, at: 0 },
    { cents: 1, at: 8 * day },
  ];
  const kept = {
    charged: { run: order },
    otherInput: { run: order, next: other },
    chargedByJob: { run: after((run) => run.task("charge", 1)) },
    chargedByFailedChild: { run: (run) => run.child("pay", "charged", 1) },
    interruptedChild: { run: (run) => Promise.all([run.child("pay", "charged", 1), ship(run)]) },
    continued: { run: continuing },
  };
  const replaced = {
    recurring: { run: order, keepMs: 7 * day },
    recurringWithOtherInput: { run: order, keepMs: 7 * day, next: other },
    nothingDone: { run: ship },
    onlySlept: { run: after((run) => run.sleep("wait", 10)) },
    nothingDoneByChild: { run: (run) => run.child("pay", "nothingDone", 1) },
  };
  const programs = Object.entries({ ...kept, ...replaced });
  const objects = await cluster.objects(
    Object.fromEntries(programs.map(([type, { next, ...rest }]) => [type, defineWorkflow(rest)])),
  );
  const tasks = await cluster.tasks();
  await tasks.work("charge", () => 1);
  await connectTasks(objects, tasks);
  for (const [type] of programs) await objects.get(type, "1").start(first);
  await cluster.advance(8 * day);
  const started = [];
  for (const [type, { next = first }] of programs)
    for (let i = 0; i < 2; i++) if (await objects.get(type, "1").start(next)) started.push(type);
  t.deepEqual(started, Object.keys(replaced));
  const warned = warnings.flatMap((text) => /not replace .* of (\w+),.*retry.*keepMs/.exec(text)?.[1] ?? []);
  t.deepEqual(warned, Object.keys(kept));
});

test("rules: a waiting job keeps its slot, which is a problem only if nothing moves [slow]", async (t) => {
  await using cluster = await testCluster({ workWaitMs: 1, onWarning() {} });
  const [one, two] = [{ concurrencyMax: 1 }, { concurrencyMax: 2 }];
  // The limits, and what the job of each run does.
  const listed = {
    deadReceivers: [two, "fails:a fails:b ends"],
    oneDeadReceiver: [two, "fails:a fails:a ends"],
    withRate: [{ ...one, rateMax: 10 }, "fails ends"],
    tenant: [{ keyConcurrencyMax: 1 }, "postpones ends"],
  };
  const healthy = {
    noWaiter: [one, "postpones"],
    longJob: [two, "postpones works ends"],
    movingBacklog: [one, "polls polls polls polls"],
    movingAtRate: [{ rateMax: 1, rateWindowMs: 15 * minute }, "postpones ends ends ends"],
    recentWaiter: [one, "postpones late"],
    freedSlot: [one, "fails ends"],
  };
  const [tasks, ended] = [await cluster.tasks(), new Set()];
  const job = defineTask("job", {
    attemptsMax: 9,
    backoffMs: 3 * hour,
    backoffMsMax: 3 * hour,
    holdMsMax: day,
  });
  const work = async ({ input: [type, what], attempt, postpone }) => {
    if (what === "fails") await fail();
    if (what === "postpones" || (what === "polls" && attempt === 1)) postpone(14 * minute);
    if (what === "works") await sleep(cluster, 36 * minute);
    ended.add(type);
  };
  await tasks.work(job, work, { concurrency: 5 });
  const run = async (run, [type, what, key]) => {
    if (what === "late") await run.sleep("wait", 20 * minute);
    await run.task(job, [type, what], key ? { key: type + key } : {});
  };
  const programs = Object.entries({ ...listed, ...healthy });
  const objects = await cluster.objects(
    Object.fromEntries(programs.map(([type, [limits]]) => [type, defineWorkflow({ ...limits, run })])),
  );
  await connectTasks(objects, tasks);
  for (const [type, [, jobs]] of programs)
    for (const [i, what] of jobs.split(" ").entries()) {
      await objects.get(type, `${i}`).start([type, ...what.split(":")], { key: "tenant" });
      await cluster.advance(100);
    }
  const problemsAfter = async (ms) => {
    await cluster.advance(ms);
    return (await cluster.inspector.problems()).filter(({ kind }) => kind === "held-slots");
  };
  t.deepEqual(await problemsAfter(29 * minute), []);
  const problems = await problemsAfter(3 * minute);
  t.deepEqual(
    problems.map(({ name }) => name),
    Object.keys(listed).sort(),
  );
  t.regex(problems[0].text, /such as "2".*postponed: "0", "1"\..*defineTask/);
  t.deepEqual([...ended].sort(), ["freedSlot", "movingAtRate", "movingBacklog"]);
  for (const type of Object.keys(listed)) await objects.get(type, "0").cancel();
  t.deepEqual(await problemsAfter(5 * minute), []);
});

// The sizes are in thousandths of the quota.
for (const [title, { keys, each, jobs, isClient, done = 0, shards }] of [
  ["a backlog deletes no failed run", { keys: 0, each: 50, jobs: 710 }],
  ["a backlog deletes no failed run of a client [slow]", { keys: 0, each: 50, jobs: 710, isClient: true }],
  ["a backlog deletes no failed run of shards [slow]", { keys: 200, each: 1, jobs: 780, shards: 2 }],
  ["a store that alone fills the quota keeps its failed runs", { keys: 800, each: 20, jobs: 0, done: 10 }],
])
  test(`rules: ${title}`, async (t) => {
    const nodes = new Nodes("backlog", ["a"]);
    const disk = { kind: "disk", bytes: 2 ** 30 };
    const measure = async () => ({ store: disk, queues: disk });
    await nodes.start("a", { founders: ["a"], measure, quotaBytes: 2 ** 20, store: { shards }, log() {} });
    await nodes.up("a");
    await nodes.ask("a", async (node) => {
      const data = (size) => "x".repeat(1_049 * size);
      const [store, tasks] = [await node.store(), await node.tasks()];
      const { token } = await node.tokens.create({
        name: "worker",
        scopes: ["objects:write", "store:write"],
      });
      const { clock, random } = node.host;
      using link = new Link({ clock, random, dial: (signal) => dialerOf(node)(signal, token) });
      const worker = isClient ? await openClient(link, { logger: loggerInto([]) }) : node;
      const run = (_, [fails, text]) => (fails ? fail() : text);
      const objects = await worker.objects({ order: defineWorkflow({ run }) });
      for (let i = 0; i < 6; i++) {
        await objects.get("order", `${i}`).start([i < 5, data(i < 5 ? each : done)]);
        await sleep(node, 1);
      }
      await sleep(node, 3_000);
      await Promise.all([store.put("key", data(keys)), tasks.add("waiting", data(jobs))]);
      await sleep(node, 7_000);
      // The completed run is deleted in each case.
      const { runs } = await runsOf(objects).search({ type: "order" });
      t.deepEqual(
        runs.map(({ status }) => status),
        Array(5).fill("failed"),
      );
      if (jobs > 0) return;
      const { code, message } = await t.throwsAsync(async () => {
        for (let i = 0; i < 20; i++) await objects.get("order", `new ${i}`).start([true, data(20)]);
      });
      t.is(code, "OBJECTS_LIMIT");
      t.regex(message, /Failed runs stay.*keepMs/);
      // A release that accepts the loss makes room.
      await objects[Symbol.asyncDispose]();
      const next = await worker.objects({ order: defineWorkflow({ run, keepMs: 1_000 }) });
      await sleep(node, 7_000);
      t.true(await next.get("order", "next").start([false, data(20)]));
      t.is(await runsOf(next).get("order", "0"), null);
    });
  });

test("rules: a full store keeps a cancelled child for the retry of its parent", async (t) => {
  const nodes = new Nodes("child", ["a"]);
  const disk = { kind: "disk", bytes: 2 ** 30 };
  const measure = async () => ({ store: disk, queues: disk });
  await nodes.start("a", { founders: ["a"], measure, quotaBytes: 2 ** 20, log() {} });
  await nodes.up("a");
  await nodes.ask("a", async (node) => {
    let [charges, isBroken] = [0, true];
    const book = (run) => run.step("book", () => isBroken && fail(), { attemptsMax: 2 });
    const pay = (run) => run.step("charge", () => charges++).then(() => run.sleep("settle", 10_000));
    const objects = await node.objects({
      order: defineWorkflow({ run: (run) => Promise.all([run.child("pay", "pay"), book(run)]) }),
      pay: defineWorkflow({ run: pay }),
    });
    await objects.get("order", "1").start();
    await sleep(node, 5_000);
    await (await node.store()).put("key", "x".repeat(970_000));
    await sleep(node, 7_000);
    isBroken = false;
    t.true(await objects.get("order", "1").retry({ from: "book" }));
    await runsOf(objects).result("order", "1");
    t.is(charges, 1);
  });
});
