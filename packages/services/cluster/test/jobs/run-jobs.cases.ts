// A run owns its jobs: retries, cancellations, and the order of effects and their cleanup.
import test from "ava";
import { connectTasks, defineWorkflow } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";
import { sleep } from "../support/nodes.ts";
import { withClients } from "../support/token-clients.ts";

/** A job `charge` takes as many milliseconds as its input says, ignores its signal, and fails while the bank is down. */
async function shopOf(cluster, pass, warnings, flows, queueOptions = {}) {
  const tasks = await cluster.tasks();
  const shop = {
    tasks,
    pass,
    warnings,
    isDown: true,
    log: [],
    ids: new Set(),
    keys: new Set(),
    addFlow: (add) => add(),
  };
  await tasks.configure("charge", { attemptsMax: 1, ...queueOptions });
  const charge = async ({ id, idempotencyKey, input }) => {
    shop.ids.add(id);
    shop.keys.add(idempotencyKey);
    if (input) await sleep(cluster, input);
    else if (shop.isDown) throw new Error("The bank is down.");
    shop.log.push("charge");
  };
  await tasks.work("charge", charge, { concurrency: 4 });
  const refund = (run, options) => async (error) => {
    await run.step("refund", () => void shop.log.push("refund"), options);
    throw error;
  };
  const define = (flow) => defineWorkflow({ run: (run, input) => flow(run, refund.bind(null, run), input) });
  const objects = await cluster.objects(
    Object.fromEntries(Object.entries(flows).map(([type, flow]) => [type, define(flow)])),
  );
  await connectTasks(objects, {
    work: tasks.work.bind(tasks),
    configure: tasks.configure.bind(tasks),
    cancel: tasks.cancel.bind(tasks),
    addFlow: (...args) => shop.addFlow(() => tasks.addFlow(...args)),
  });
  const order = objects.get("order", "7");
  const start = async () => {
    await order.start();
    await pass(1_000);
    return [...shop.ids][0];
  };
  const status = async () => (await order.inspect()).status;
  return Object.assign(shop, { order, start, status, queues: await cluster.queues() });
}

async function openShop(t, flows, queueOptions?) {
  const warnings = [];
  const cluster = await testCluster({ workWaitMs: 1, onWarning: (text) => warnings.push(text) });
  t.teardown(() => cluster[Symbol.asyncDispose]());
  return shopOf(cluster, (ms) => cluster.advance(ms), warnings, flows, queueOptions);
}

const pay = (run) => run.task("charge", 0);
const marked = { cleanup: true };
const refusals = ({ warnings }) => warnings.filter((text) => /not retried|skipped/.test(text));

const retries = {
  "the job": ({ tasks }, id) => tasks.retry(id),
  "all dead letters": ({ queues }) => queues.existing("charge.dead").moveTo("charge"),
  "the run": ({ order }) => order.retry(),
  "the job and the run": ({ tasks, order }) => tasks.retryAll("charge").then(() => order.retry()),
  "both at once": ({ tasks, order }, id) => Promise.all([order.retry(), tasks.retry(id)]),
};

/** Each way of retrying gives the job one more attempt. */
async function retryInAllWays(t, shop) {
  const id = await shop.start();
  for (const [name, retry] of Object.entries(retries)) {
    const before = (await shop.tasks.get(id)).attempts.length;
    shop.isDown = name !== "both at once";
    await retry(shop, id);
    await shop.pass(2_000);
    t.is((await shop.tasks.get(id)).attempts.length, before + 1, name);
  }
  t.deepEqual(
    [await shop.status(), shop.log, shop.ids.size, shop.keys.size],
    ["completed", ["charge"], 1, 1],
  );
  t.deepEqual(refusals(shop), []);
  return id;
}

test("run's jobs: every retry continues one job and its run, with the narrowest token [slow]", (t) =>
  withClients(async ({ node, client, warnings }) => {
    const cluster = await client("workflows:write:order", "jobs:write:charge");
    const shop = await shopOf(cluster, (ms) => sleep(node, ms), warnings, { order: pay });
    const id = await retryInAllWays(t, shop);
    t.like(await shop.tasks.get(id), { run: { type: "order", id: "7" } });
    t.deepEqual((await shop.order.inspect()).steps.at(-1).job, { name: "charge", id });
  }));

test("run's jobs: every retry of a child's job continues the parent [slow]", async (t) => {
  await retryInAllWays(t, await openShop(t, { order: (run) => run.child("pay", "pay"), pay }));
});

const handlings = {
  compensated: (run, refund) => pay(run).catch(refund()),
  completed: (run) => pay(run).catch(() => {}),
  "gone on": (run) => pay(run).catch(() => run.waitForEvent("card")),
  "a parent that has compensated": (run, refund) => run.child("pay", "pay").catch(refund()),
};
for (const [name, order] of Object.entries(handlings))
  test(`run's jobs: a retry is refused if the run has ${name}`, async (t) => {
    const shop = await openShop(t, { order, pay });
    const id = await shop.start();
    shop.isDown = false;
    const answers = [
      await shop.tasks.retry(id),
      await shop.tasks.retryAll("charge"),
      await retries["all dead letters"](shop),
    ];
    await shop.pass(1_000);
    t.deepEqual([answers, shop.log.includes("charge"), refusals(shop).length], [[false, 0, 0], false, 2]);
    if (name !== "compensated") return;
    await shop.order.retry({ from: "charge" });
    await shop.pass(1_000);
    t.deepEqual([await shop.status(), shop.ids.size], ["completed", 1]);
  });

test("run's jobs: a retry that overtakes the report of the failure is refused afterwards", async (t) => {
  const shop = await openShop(t, { order: handlings.compensated });
  const reports = shop.queues.existing("coterie.workflow-results.order");
  await reports.pause();
  const id = await shop.start();
  shop.isDown = false;
  t.true(await shop.tasks.retry(id));
  await shop.pass(1_000);
  await reports.resume();
  await shop.pass(1_000);
  t.deepEqual([shop.log, refusals(shop).length, await shop.tasks.retry(id)], [["refund"], 1, false]);
  t.like(await shop.tasks.get(id), { status: "failed", cause: { message: "The bank is down." } });
});

test("run's jobs: a job that was purged fails its step, and returns with the same key", async (t) => {
  const shop = await openShop(t, { order: pay });
  await shop.start();
  await shop.queues.existing("charge.dead").purge();
  await shop.tasks.pause("charge");
  await shop.order.retry();
  await shop.pass(1_000);
  t.is(await shop.queues.existing("charge").purge(), 1);
  await shop.tasks.resume("charge");
  await shop.pass(1_000);
  shop.isDown = false;
  t.true(await shop.order.retry());
  await shop.pass(1_000);
  t.deepEqual([await shop.status(), shop.log, shop.keys.size], ["completed", ["charge"], 1]);
});

test("run's jobs: a retry from an earlier step deletes the failed job", async (t) => {
  const shop = await openShop(t, { order: (run) => run.step("quote", () => 1).then(() => pay(run)) });
  const id = await shop.start();
  shop.isDown = false;
  await shop.order.retry({ from: "quote" });
  await shop.pass(1_000);
  t.deepEqual([await shop.tasks.retry(id), shop.log, shop.keys.size], [false, ["charge"], 2]);
});

for (const isEarly of [false, true])
  test(`run's jobs: a retry ${isEarly ? "before" : "after"} a late report takes the job's output`, async (t) => {
    const check = ({ attempt }) => attempt > 1 || Promise.reject(new Error("The check has failed."));
    const failOnce = (run) => run.sleep("wait", 500).then(() => run.step("check", check, { attemptsMax: 1 }));
    const shop = await openShop(t, { order: (run) => Promise.all([run.task("charge", 1), failOnce(run)]) });
    const reports = shop.queues.existing("coterie.workflow-results.order");
    await reports.pause();
    await shop.start();
    if (isEarly) t.true(await shop.order.retry());
    await reports.resume();
    await shop.pass(100);
    if (!isEarly) t.true(await shop.order.retry());
    await shop.pass(1_000);
    t.deepEqual([await shop.status(), shop.log], ["completed", ["charge"]]);
  });

const slow = (run, options?) => run.task("charge", 4_000, options);
const withSibling = (run) => Promise.all([slow(run), pay(run)]);
const stops = {
  "a cancellation": { order: (run, refund) => slow(run, { timeoutMs: 2_000 }).catch(refund(marked)) },
  "a cancellation of the parent": {
    order: (run, refund) => run.child("pay", "pay").catch(refund(marked)),
    pay: (run) => slow(run),
  },
  "a timeout": { order: (run, refund) => slow(run, { timeoutMs: 500 }).catch(refund()) },
  holdMsMax: { order: (run, refund) => slow(run).catch(refund()) },
  "a failed sibling": { order: (run, refund) => withSibling(run).catch(refund(marked)) },
  "a failed sibling in a child": {
    order: (run, refund) => run.child("pay", "pay").catch(refund()),
    pay: withSibling,
  },
  "a lost race and continueAsNew": {
    async order(run, refund, isNew) {
      if (isNew) return refund(marked)(new Error("Too slow."));
      await Promise.race([slow(run), run.sleep("patience", 500)]);
      return run.continueAsNew(true);
    },
  },
};
for (const [name, flows] of Object.entries(stops))
  test(`run's jobs: after ${name}, cleanup waits for the handler [slow]`, async (t) => {
    const shop = await openShop(t, flows, name === "holdMsMax" ? { holdMsMax: 500 } : {});
    await shop.start();
    if (name.includes("cancellation")) await shop.order.cancel();
    await shop.pass(6_000);
    t.deepEqual(shop.log, ["charge", "refund"]);
  });

test("run's jobs: a cancellation waits for a handler beyond ten minutes, and warns", async (t) => {
  const shop = await openShop(t, {
    order: (run, refund) => run.task("charge", 620_000).catch(refund(marked)),
  });
  const id = await shop.start();
  await shop.order.cancel();
  await shop.pass(630_000);
  t.deepEqual([shop.log, (await shop.tasks.get(id)).status], [["charge", "refund"], "cancelled"]);
  t.is(shop.warnings.filter((text) => text.includes("has not stopped")).length, 1);
});

for (const isLate of [false, true])
  test(`run's jobs: a forced end cancels a job whose start ${isLate ? "arrives later" : "was not confirmed"}`, async (t) => {
    const shop = await openShop(t, { order: pay });
    await shop.tasks.pause("charge");
    let addLate: () => Promise<unknown>;
    shop.addFlow = async (add) => {
      shop.addFlow = (add) => add();
      addLate = add;
      if (!isLate) await add();
      throw Object.assign(new Error("The answer was lost."), { mayCommit: true });
    };
    await shop.start();
    t.is((await shop.tasks.counts("charge")).waiting, isLate ? 0 : 1);
    await shop.order.cancel("", { force: true });
    await shop.pass(1_000);
    await addLate();
    t.like(await shop.tasks.counts("charge"), { waiting: 0, delayed: 0 });
  });
