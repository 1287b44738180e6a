import { defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { defineTask } from "@coterie/tasks";
import test from "ava";
import { testCluster } from "../../src/testing/index.ts";

const fail = (): never => {
  throw new Error("declined");
};

test("a step counts its attempts like a job", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const failing = defineWorkflow({
    run: (run, options) => run.step("a", fail, { backoffMs: 0, ...options }),
  });
  const objects = await cluster.objects({ failing });
  const runs = runsOf(objects);
  const endOf = async (options) => {
    const id = JSON.stringify(options);
    await objects.get("failing", id).start(options);
    await t.throwsAsync(runs.result("failing", id), { code: "WORKFLOW_FAILED" });
    return runs.get("failing", id);
  };
  const given = [{}, { attemptsMax: 1 }, { attemptsMax: 3 }];
  const ended = await Promise.all(given.map((options) => endOf(options)));
  t.deepEqual(
    ended.map(({ steps }) => steps[0].attempts),
    [4, 1, 3],
  );
});

test("jobs and runs are read with the same names", async (t) => {
  await using cluster = await testCluster();
  const tasks = await cluster.tasks();
  const work = ({ write }) => write("chunk").then(() => 7);
  const objects = await cluster.objects({ a: defineWorkflow({ run: (run) => run.step("a", work) }) });
  await tasks.work("a", work);
  await objects.get("a", "1").start();
  for (const [reader, id] of [
    [tasks, await tasks.add("a", null)],
    [runsOf(objects), "1"],
  ]) {
    t.is(await reader.result("a", id), 7);
    t.like(await reader.get("a", id), { id, status: "completed", output: 7 });
    t.like(await Array.fromAsync(reader.stream("a", id)), [{ value: "chunk" }]);
    for (const [status, count] of [
      ["completed", 1],
      ["failed", 0],
      [["running", "completed"], 1],
    ]) {
      const page = await reader.search({ status });
      t.is((page.tasks ?? page.runs).length, count);
    }
  }
  await t.throwsAsync(tasks.search({ state: "done" }), { name: "OptionError", message: /status/ });
});

test("get and search know waiting jobs, also without a history", async (t) => {
  await using cluster = await testCluster();
  const tasks = await cluster.tasks();
  await tasks.configure("part", { keepMs: 0 });
  const { id } = await tasks.addFlow({ name: "whole", children: [{ name: "part", delayMs: 7_200_000 }] });
  await cluster.advance(3_600_000);
  t.like(await tasks.get(id), { status: "waiting", childrenLeft: 1 });
  const [part] = (await tasks.search({ name: "part", status: "delayed" })).tasks;
  t.is(Math.round(part.dueInMs / 3_600_000), 1);
});

test("a worker calls the onFailure of its definition, and warnings speak of the job", async (t) => {
  const [warnings, failed] = [[], []];
  await using cluster = await testCluster({ onWarning: (text) => warnings.push(text) });
  const tasks = await cluster.tasks();
  const charge = defineTask("charge", { attemptsMax: 1, onFailure: ({ input }) => failed.push(input) });
  await t.throwsAsync(tasks.work(charge, fail, { onFailure() {} }), { name: "OptionError" });
  await tasks.work(charge, fail);
  const id = await tasks.add(charge, 5);
  await cluster.advance(2_000);
  t.deepEqual(failed, [5]);
  t.regex(warnings.join(), new RegExp(`Job ${id} of charge has failed`));
  t.notRegex(warnings.join(), /(message|task) \d/i);
});

test("an option that means something else for a workflow is refused", async (t) => {
  const warnings = [];
  const listener = ({ message }) => warnings.push(message);
  process.on("warning", listener);
  t.teardown(() => process.off("warning", listener));
  await using cluster = await testCluster({ onWarning: (text) => warnings.push(text) });
  const tasks = await cluster.tasks();
  t.throws(() => defineTask("a", { retries: 2 }), { name: "OptionError", message: /"retries".*attemptsMax/ });
  await t.throwsAsync(tasks.configure("a", { timeoutMs: 60_000 }), { message: /configure waits.*holdMsMax/ });
  await tasks.configure("lone", { keyRateMax: 5 });
  await tasks.configure("paired", { keyRateMax: 5, keyConcurrencyMax: 1 });
  await tasks.configure("paired", { keyRateMax: 6 });
  await cluster.advance(0);
  t.regex(warnings.join(), /lone got keyRateMax/);
  t.notRegex(warnings.join(), /paired got/);
});
