// What a job whose input the workers refuse costs other jobs and callers.
import { sleep } from "@coterie/host";
import test from "ava";
import { connectTasks, defineTask, defineWorkflow } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";
import { Nodes } from "../support/nodes.ts";
import { clientOf, describeTally, listWith } from "../support/tally.ts";

const minute = 60_000;
const day = 1_440 * minute;
const oneOf = (...known) => ({
  "~standard": { validate: (value) => (known.includes(value) ? { value } : { issues: [{ message: "no" }] }) },
});
const newer = defineTask("mail", { input: oneOf("old", "slow", "new") });

async function setUp(t, options = {}) {
  const cluster = await testCluster({ workWaitMs: 0, onWarning() {} });
  t.teardown(() => cluster.close());
  const tasks = await cluster.tasks();
  const [done, failed] = [[], []];
  const onFailure = ({ input, error }) => void failed.push(`${input} ${error.cause.name}`);
  const older = defineTask("mail", { input: oneOf("old", "slow"), onFailure, ...options });
  const send = async ({ input }) => {
    if (input === "slow") await sleep(cluster.host.clock, 15 * minute);
    done.push(input);
  };
  const work = (task = older) => tasks.work(task, send, { concurrency: 4 });
  const add = (...inputs) => tasks.addAll(inputs.map((input) => ({ name: "mail", input, key: "k" })));
  return { cluster, tasks, done, failed, work, add, pass: (minutes) => cluster.advance(minutes * minute) };
}

for (const rate of [
  { rateMax: 2, rateWindowMs: day },
  { keyRateMax: 2, keyRateWindowMs: day, keyConcurrencyMax: 1 },
  { keyRateMax: 2, keyRateWindowMs: day, keyConcurrencyMax: 3 },
])
  test(`only accepted jobs count towards ${JSON.stringify(rate)}`, async (t) => {
    const { done, work, add, pass } = await setUp(t, rate);
    await work();
    await add("a", "old", "b", "old", "old");
    await pass(11);
    t.deepEqual(done, ["old", "old"]);
  });

test("a refused job fails at its expiry, and others still expire", async (t) => {
  const { tasks, failed, work, pass } = await setUp(t);
  const refused = await tasks.add("mail", "a", { ttlMs: minute });
  const postponed = await tasks.add("mail", "new", { ttlMs: minute });
  const worker = await work();
  await pass(0.1);
  await tasks.work(newer, ({ postpone }) => postpone(day));
  await worker.close();
  await pass(0.5);
  await work();
  await pass(1);
  t.like(
    [await tasks.get(refused), await tasks.get(postponed)],
    [{ status: "failed" }, { status: "expired" }],
  );
  t.deepEqual(failed, ["a InvalidInputError"]);
});

test("the refused jobs of a key share ten minutes across restarts, and later jobs get their own [slow]", async (t) => {
  const { done, failed, work, add, pass } = await setUp(t);
  const worker = await work();
  await add("a", "b", "old", "c", "slow");
  await pass(9.9);
  t.deepEqual(failed, []);
  await worker.close();
  await work();
  await pass(0.2);
  t.deepEqual([failed.length, done], [3, ["old"]]);
  await add("d", "old");
  await pass(24);
  t.is(failed.length, 3);
  await pass(2);
  t.deepEqual([failed.length, done], [4, ["old", "slow", "old"]]);
});

test("a job that is accepted after all takes no time from the next of its key [slow]", async (t) => {
  const { failed, work, add, pass } = await setUp(t);
  await work();
  await add("new", "slow", "a", "old");
  await pass(0.1);
  await work(newer);
  await pass(24);
  t.deepEqual(failed, []);
});

test("callers, parents and workflows wait ten minutes for an unchecked job [slow]", async (t) => {
  const { cluster, tasks, failed, work, pass } = await setUp(t);
  await work();
  const order = defineWorkflow({ run: (run, input) => run.task(input === "new" ? newer : "mail", input) });
  const objects = await cluster.objects({ order });
  await connectTasks(objects, tasks);
  for (const input of ["a", "new"]) await objects.get("order", input).start(input);
  await tasks.addFlow({ name: "parent", children: [{ name: "mail", input: "b" }] });
  const calls = [
    tasks.result(await tasks.add("mail", "c")),
    tasks.run(defineTask("mail"), "d"),
    tasks.runFlow({ name: "mail", input: "e" }),
  ];
  for (const call of calls) call.catch(() => {});
  await pass(11);
  t.is(
    failed
      .map(([input]) => input)
      .sort()
      .join(""),
    "abcde",
  );
});

test("jobs keep waiting if they were checked, come from an earlier release, or hold up no caller [slow]", async (t) => {
  const { cluster, tasks, failed, work, pass } = await setUp(t);
  await work();
  await tasks.add(newer, "new", { key: "a" });
  await tasks.addAll([newer.with("new", { key: "b" })]);
  await (await cluster.queues()).existing("mail").put({ input: "new" }, { key: "c" });
  for (const key of ["a", "b", "c", "alone", undefined]) await tasks.add("mail", "new", { key });
  tasks.run(newer, "new").catch(() => {});
  await pass(30);
  t.deepEqual(failed, []);
});

test("a client's result and a long poll count as callers, also for a worker in another client [slow]", async (t) => {
  const nodes = new Nodes("refused inputs", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  const ids = await nodes.ask("a", async (node) => {
    const connect = async () => (await clientOf(node, listWith(describeTally()))).tasks();
    const [worker, caller] = [await connect(), await connect()];
    await worker.work(newer, () => {}, { onError() {} });
    const ids = await Promise.all(["a", "b", "c"].map((input) => caller.add("mail", input)));
    const { history } = await node.queues();
    void Promise.allSettled([
      caller.result(ids[0]),
      history.waitFor(ids[1], { timeoutMs: day }),
      history.waitFor(ids[2], { timeoutMs: minute }),
    ]);
    return ids;
  });
  await nodes.world.runFor(11 * minute);
  const jobs = await nodes.ask("a", (node) =>
    Promise.all(ids.map(async (id) => (await node.tasks()).get(id))),
  );
  t.like(jobs, [{ status: "failed" }, { status: "failed" }, { status: "delayed" }]);
});

test("a schedule without a schema waits ten minutes for its refused job [slow]", async (t) => {
  const { tasks, failed, work, pass } = await setUp(t);
  await work();
  for (const overlap of ["skip", "allow"])
    tasks.every("mail", "* * * * *", overlap, { id: overlap, overlap });
  tasks.every(newer, "* * * * *", "new", { id: "checked", overlap: "skip" });
  await pass(12);
  t.deepEqual(failed, ["skip InvalidInputError"]);
});
