// Runs across the releases of an application, and the rules that they share with jobs.
import { createObjects } from "@coterie/objects";
import test from "ava";
import {
  connectTasks,
  defineObject,
  defineTask,
  defineWorkflow,
  NonRetryableError,
  runsOf,
} from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";
import { sleep } from "../support/nodes.ts";
import { withClients } from "../support/token-clients.ts";
import "./settled-rules.cases.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const flow = (run, options = {}) => defineWorkflow({ run, ...options });
const fail = (error = new Error("down")) => {
  throw error;
};
const oneOf = (...values) => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value) => (values.includes(value) ? { value } : { issues: [{ message: "unknown" }] }),
  },
});
const close = (part) => part?.[Symbol.asyncDispose]();
const statusOf = async (objects, type, id = "1") => (await objects.get(type, id).inspect())?.status;
const startAll = async (objects) => {
  for (const type of Object.keys(objects.definitions)) await objects.get(type, "1").start();
};

async function open(t, options = {}) {
  const warnings = [];
  const cluster = await testCluster({ workWaitMs: 1, onWarning: (text) => warnings.push(text), ...options });
  t.teardown(() => close(cluster));
  let objects = null;
  const deploy = async (definitions) => {
    await Promise.all([close(objects), cluster.advance(6_000)]);
    objects = await cluster.objects(definitions);
    return objects;
  };
  const problems = () => (cluster.status().problems ?? []).map(({ text }) => text).join("\n");
  return { cluster, warnings, deploy, problems };
}

test("a passed deadline ends each kind of wait, also through async helpers [slow]", async (t) => {
  const { cluster, deploy } = await open(t);
  const nested = async (wait, depth) => await (depth > 0 ? nested(wait, depth - 1) : wait());
  const late = { timeoutMs: -day };
  const waits = flow(async (run) => {
    const calls = [
      () => run.waitForEvent("a", late),
      () => run.task("b", 0, late),
      () => run.child("c", "idle", 0, late),
    ];
    for (let depth = 0; depth < 12; depth++)
      await nested(() => run.waitForEvent("d", { timeoutMs: 500 }), depth).catch(() => {});
    return Promise.all(calls.map((call) => call().catch((error) => (error.cause ?? error).message)));
  });
  const run = (await deploy({ waits, idle: flow(async () => {}) })).get("waits", "1");
  await run.start();
  await cluster.advance(minute);
  t.deepEqual((await run.inspect()).result, [
    'No event "a" came in time.',
    "The job has not ended within 0 ms.",
    "The child has not ended within 0 ms.",
  ]);
});

test("work that has ended in time does not time out while its run has no worker", async (t) => {
  const { cluster, deploy } = await open(t);
  const tasks = await cluster.tasks();
  await tasks.work("book", ({ input }) => sleep(cluster, input), { concurrency: 2 });
  const limit = { timeoutMs: 10_000 };
  const parents = {
    job: flow((run, ms) => run.task("book", ms, limit)),
    parent: flow((run, ms) => run.child("book", "child", ms, limit)),
  };
  const child = flow((run, ms) => run.sleep("work", ms));
  const old = await deploy({ ...parents, child });
  const connection = await connectTasks(old, tasks);
  const runs = ["job", "parent"].flatMap((type) => [8_000, 12_000].map((ms) => [type, ms]));
  for (const [type, ms] of runs) await old.get(type, `${ms}`).start(ms);
  await cluster.advance(500);
  await close(connection);
  await deploy({ child });
  await cluster.advance(8_000);
  const objects = await deploy({ ...parents, child });
  await cluster.advance(1_000);
  await connectTasks(objects, tasks);
  await cluster.advance(5_000);
  const statuses = await Promise.all(runs.map(([type, ms]) => statusOf(objects, type, `${ms}`)));
  t.deepEqual(statuses, ["completed", "failed", "completed", "failed"]);
});

test("a job whose report is lost times out with a warning", async (t) => {
  const { cluster, deploy, warnings } = await open(t);
  const tasks = await cluster.tasks();
  const objects = await deploy({ job: flow((run) => run.task("book", 1, { timeoutMs: 5_000 })) });
  await connectTasks(objects, tasks);
  await objects.get("job", "1").start();
  await cluster.advance(500);
  await (await cluster.queues()).existing("coterie.workflow-results.job").purge();
  await tasks.work("book", () => 1);
  await cluster.advance(320_000);
  t.is(await statusOf(objects, "job", "1"), "failed");
  t.regex(warnings.join(), /"book" times out.*report has not arrived/);
});

test("only cleanup follows a cancellation, and a refused call fails the run [slow]", async (t) => {
  const { cluster, deploy } = await open(t);
  const log = [];
  const bulk = async (run, rows) => {
    await run.sleep("first", day).catch(() => {});
    for (let row = 0; row !== rows; row++)
      await run.step("send", () => log.push(`send ${run.id}`)).catch(() => {});
    await run.sleep("last", hour).catch(() => {});
    await run.step("undo", () => log.push(`undo ${run.id}`), { cleanup: true });
  };
  const cancel = async (objects, id, rows) => {
    await objects.get("bulk", id).start(rows);
    await objects.get("bulk", id).cancel();
    await cluster.advance(1_000);
  };
  const objects = await deploy({ bulk: flow(bulk) });
  await cancel(objects, "new", 2);
  await cancel(objects, "endless", -1);
  await cluster.advance(2 * hour);
  t.deepEqual(log, ["undo new"]);
  for (const id of ["new", "endless"]) t.is(await statusOf(objects, "bulk", id), "failed");
});

test("a failed run stays with its cancelled child, unless keepMs is set [slow]", async (t) => {
  const { cluster, deploy } = await open(t);
  let [charges, isFixed] = [0, false];
  const child = flow((run) => run.step("charge", () => charges++).then(() => run.sleep("wait", hour)));
  const ship = (run) => run.step("ship", () => isFixed || fail());
  const order = flow((run) => Promise.all([run.child("pay", child), ship(run)]));
  const objects = await deploy({ order, child, brief: flow(ship, { keepMs: 7 * day }) });
  for (const type of ["order", "brief"]) await objects.get(type, "1").start();
  await cluster.advance(30 * day);
  isFixed = true;
  await objects.get("order", "1").retry();
  await cluster.advance(day);
  t.deepEqual(
    [await statusOf(objects, "order"), await statusOf(objects, "brief"), charges],
    ["completed", undefined, 1],
  );
});

test("a start replaces a failed run once a completed one would be gone [slow]", async (t) => {
  const { cluster, deploy } = await open(t);
  const bill = async (_, input) => fail(new Error(input));
  const definitions = { bill: flow(bill), long: flow(bill, { keepMs: 30 * day }) };
  const objects = await deploy(definitions);
  const start = (from, input) =>
    Promise.all(["bill", "long"].map((type) => from.get(type, "1").start(input, { tags: [input] })));
  await start(objects, "first");
  await cluster.advance(6 * day);
  t.deepEqual(await start(objects, "early"), [false, false]);
  await cluster.advance(2 * day);
  t.deepEqual(await start(objects, "second"), [true, false]);
  t.like((await runsOf(objects).search({ tags: ["second"] })).runs, [{ error: { message: "second" } }]);
  await cluster.advance(8 * day);
  await deploy({ other: flow(bill) });
  const web = await createObjects(cluster.host, await cluster.store(), definitions, { runs: false });
  t.deepEqual((await Promise.all([start(web, "third"), cluster.advance(5_000)]))[0], [true, false]);
  await close(web);
});

for (const [title, limits, options, expected] of [
  ["a job frees its run's slot until its retry, which exceeds no limit", {}, {}, "a1 b1 / a2 c1"],
  ["a retry with a time limit keeps its time", {}, { timeoutMs: day }, "a1 a2 / b1 c1"],
  ["a retry keeps its place in its key", {}, { key: "k" }, "a1 a2 / b1 c1"],
  ["a retry uses up no rate of its workflow", { rateMax: 3, rateWindowMs: day }, {}, "a1 a2 / b1 c1"],
])
  test(`${title} [slow]`, async (t) => {
    const log = await callsOf(t, limits, options, async (cluster, { input, attempt }) =>
      input === "a" && attempt === 1 ? fail() : sleep(cluster, 2 * minute),
    );
    t.is(log, expected);
  });

test("a postponed job keeps its run's slot, also after a failure [slow]", async (t) => {
  for (const failures of [0, 1]) {
    const log = await callsOf(t, {}, {}, (_, { input, attempt, postpone }) => {
      if (input === "a" && attempt <= failures) fail();
      if (input === "a" && attempt < 3) postpone(3 * minute);
    });
    t.is(log, failures ? "a1 b1 a2 / a3 c1" : "a1 / a2 a3 b1 c1");
  }
});

/** Three runs share one slot, and each has one job. The last one starts after the first retry. Returns the attempts, with "/" for that start. */
async function callsOf(t, limits, options, work) {
  const { cluster, deploy } = await open(t);
  const tasks = await cluster.tasks();
  const log = [];
  const call = defineTask("call", { backoffMs: minute });
  await tasks.work(call, (job) => log.push(job.input + job.attempt) && work(cluster, job), {
    concurrency: 3,
  });
  const notify = flow((run) => run.task(call, run.id, options), { concurrencyMax: 1, ...limits });
  const objects = await deploy({ notify });
  await connectTasks(objects, tasks);
  for (const [id, ms] of Object.entries({ a: 1_000, b: 100_000, c: 8 * minute })) {
    if (id === "c") log.push("/");
    await objects.get("notify", id).start();
    await cluster.advance(ms);
  }
  return log.join(" ");
}

test("middleware sees each failure of a step and of a run once [slow]", async (t) => {
  const seen = [];
  const report = (call, next) =>
    next().catch(
      () => void (call.isCancelled || seen.push(`${call.name} ${call.kind} ${call.isLastAttempt}`)),
    );
  const { cluster, deploy } = await open(t, { middleware: [report] });
  const limited = { holdMsMax: 1_000, attemptsMax: 1 };
  const step = (work, options?) => flow((run) => run.step("work", work, options));
  const failing = {
    large: step(() => "x".repeat(70_000)),
    final: step(() => fail(new NonRetryableError("no"))),
    hung: step(() => new Promise(() => {}), limited),
    late: step(() => sleep(cluster, 2_000), limited),
    later: step(() => sleep(cluster, 20_000).then(() => fail()), limited),
  };
  const objects = await deploy({
    ...failing,
    cancelled: step(({ signal }) => sleep(cluster, 500).then(() => signal.throwIfAborted())),
  });
  await startAll(objects);
  await objects.get("cancelled", "1").cancel();
  await cluster.advance(minute);
  t.deepEqual(
    seen.sort(),
    Object.keys(failing)
      .sort()
      .flatMap((name) => [`${name} run-failure true`, `${name} step true`]),
  );
});

test("steps that cannot start, keep failing or hang are listed until they end [slow]", async (t) => {
  const { cluster, deploy, problems } = await open(t);
  const [endless, calm] = [Number.POSITIVE_INFINITY, { recoveryMs: minute }];
  const objects = await deploy({
    unsent: flow((run) => run.task("mail"), calm),
    failing: flow((run) => run.step("call", () => fail(), { attemptsMax: endless })),
    hanging: flow((run) => run.step("call", () => new Promise(() => {}), { holdMsMax: endless }), calm),
  });
  await startAll(objects);
  await cluster.advance(20 * minute);
  for (const text of [/unsent is stuck.*connectTasks/, /failing is stuck.*down/, /hanging is stuck/])
    t.regex(problems(), text);
  for (const type of Object.keys(objects.definitions))
    await objects.get(type, "1").cancel("", { force: true });
  await cluster.advance(5 * minute);
  t.is(problems(), "");
});

test("the open runs of a removed workflow are listed before they are due [slow]", async (t) => {
  const { cluster, deploy, problems } = await open(t);
  await startAll(await deploy({ gone: flow((run) => run.waitForEvent("never")) }));
  await deploy({ other: flow(async () => {}) });
  await cluster.advance(hour);
  t.regex(problems(), /gone is open.*runs cancel NAME ID --force/);
});

const openIn = async (client, definitions, options?) =>
  (await client("objects:write")).objects(definitions, options);

test("a client's release lists the runs that it breaks, until the rollback [slow]", (t) =>
  withClients(async ({ node, client }) => {
    let steps = 0;
    for (const [name, blocked] of [
      ["mail", 0],
      ["renamed", 1],
      ["mail", 0],
    ]) {
      const objects = await openIn(client, {
        trial: flow((run) => run.step(name, () => steps++).then(() => run.sleep("trial", day))),
      });
      if (steps === 0) await startAll(objects);
      await sleep(node, 5_000);
      t.like(await node.inspector.health(), [{ blocked }]);
      await close(objects);
    }
    t.is(steps, 1);
  }));

test("the check of a starting worker keeps no run awake, unlike a call [slow]", (t) =>
  withClients(async ({ node, client }) => {
    let replays = 0;
    const chat = flow((run) => ++replays && run.waitForEvent("message"));
    const old = await openIn(client, { chat });
    await startAll(old);
    await close(old);
    const objects = await openIn(client, { chat });
    await sleep(node, 5_000);
    t.deepEqual([replays, objects.metrics().objects_awake], [2, 0]);
    await statusOf(objects, "chat");
    t.is(objects.metrics().objects_awake, 1);
  }));

test("without the code, a node deletes ended runs, and an operator ends open ones [slow]", (t) =>
  withClients(async ({ node, client }) => {
    const gone = flow((run, ms) => run.sleep("wait", ms), { keepMs: 5_000 });
    const old = await openIn(client, { gone });
    const objects = await openIn(client, {
      parent: flow((run) => run.child("c", "gone", 9_000).catch(() => {})),
    });
    await old.get("gone", "done").start(0);
    await old.get("gone", "open").start(9_000);
    await startAll(objects);
    await sleep(node, 3_000);
    await close(old);
    await sleep(node, minute);
    const runs = async () => (await node.inspector.runs({ type: "gone", limit: 10 })).runs;
    t.like(await node.inspector.health(), [{ stranded: 2 }]);
    t.is((await runs()).length, 2);
    for (const { prefix, type, name } of await runs())
      await node.inspector.act({ prefix, type, name, action: "end" });
    await sleep(node, minute);
    t.is(await statusOf(objects, "parent"), "completed");
    t.like(await node.inspector.health(), [{ stranded: 0 }]);
    t.false((await runs()).some(({ name }) => name === "open"));
  }));

test("a valid start replaces a run that is blocked on its input, and keeps its events [slow]", (t) =>
  withClients(async ({ node, client }) => {
    const release = (...plans) => ({
      bill: flow(async (run, plan) => [plan, await run.waitForEvent("paid")], { input: oneOf(...plans) }),
    });
    await openIn(client, release("pro"));
    const run = (await openIn(client, release("free", "pro"), { runs: false })).get("bill", "1");
    t.deepEqual([await run.start("free"), await run.start("free")], [true, false]);
    await run.send("paid", 7);
    t.deepEqual([await run.start("pro"), await run.start("pro")], [true, false]);
    await sleep(node, 1_000);
    t.deepEqual((await run.inspect()).result, ["pro", 7]);
  }));

test("an old worker fails no start, child or call that the new code accepts [slow]", (t) =>
  withClients(async ({ node, client }) => {
    const release = (plans, methods) => ({
      bill: flow(async (_, plan) => plan, { input: oneOf(...plans) }),
      room: defineObject({ initial: {}, methods }),
    });
    const old = await openIn(client, release(["free"], {}));
    const next = {
      ...release(["free", "pro"], { ping: () => "pong" }),
      parent: flow((run) => run.child("c", "bill", "pro")),
    };
    const objects = await openIn(client, next);
    await t.throwsAsync(objects.get("bill", "bad").start("gold"), { code: "COTERIE_INVALID_INPUT" });
    const ids = [..."12345678"];
    const pings = Promise.all(ids.map((id) => objects.get("room", id).ping()));
    for (const id of ids)
      for (const type of ["bill", "parent"]) t.true(await objects.get(type, id).start("pro"));
    await sleep(node, 3_000);
    t.true((await node.inspector.health())[0].blocked > 0);
    await close(old);
    await sleep(node, 5_000);
    t.deepEqual(new Set(await pings), new Set(["pong"]));
    for (const id of ids)
      for (const type of ["bill", "parent"]) t.is(await statusOf(objects, type, id), "completed");
  }));
