import { sleep } from "@coterie/host";
import { connectTasks, defineWorkflow, runsOf, type WorkflowRun } from "@coterie/objects/workflows";
import test from "ava";
import type { ClusterHandle } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const now = Date.UTC(2030, 0, 1, 0, 0, 30);

test("instances share jobs and schedules, and each stops alone [slow]", async (t) => {
  await using cluster = await testCluster({ now, onWarning: t.fail });
  const ticks: number[] = [];
  const start = async (instance: ClusterHandle, name: string): Promise<void> => {
    const { tasks } = await instance.services(["tasks"]);
    await tasks.work("who", () => name);
    await tasks.work("tick", () => void ticks.push(cluster.now));
    tasks.every("tick", "* * * * *", null);
  };
  const [old, next] = [cluster.instance(), cluster.instance()];
  await Promise.all([start(old, "old"), start(next, "next")]);
  const tasks = await next.tasks();
  const ask = async (): Promise<Set<unknown>> =>
    new Set(await Promise.all([1, 2, 3, 4].map(() => tasks.run("who", null))));
  await cluster.advance(2 * minute);
  t.deepEqual(await ask(), new Set(["old", "next"]));
  await old.close();
  t.is(cluster.now, now + 2 * minute);
  t.deepEqual(await ask(), new Set(["next"]));
  await cluster.advance(2 * minute);
  t.is(ticks.length, 4);
  await t.throwsAsync(old.objects({}), { name: "StoppedError" });
  await cluster.close();
  t.throws(() => cluster.instance(), { name: "StoppedError" });
});

test("instances with different workflows run side by side, and pass their runs on [slow]", async (t) => {
  await using cluster = await testCluster({ now, onWarning: t.fail });
  const versionOf = (name: string) => async (run: WorkflowRun) => {
    await run.sleep(name, 14 * day);
    return run.task("echo", name);
  };
  const first = defineWorkflow({ run: versionOf("first") });
  const second = defineWorkflow({ version: 2, run: versionOf("second"), earlier: { 1: versionOf("first") } });
  const start = async (trial: typeof first, id: string): Promise<ClusterHandle> => {
    const instance = cluster.instance();
    const [objects, tasks] = [await instance.objects({ trial }), await instance.tasks()];
    await connectTasks(objects, tasks);
    await tasks.work("echo", ({ input }) => `${input} on day ${Math.floor((cluster.now - now) / day)}`);
    await objects.get("trial", id).start();
    await cluster.advance(hour);
    return instance;
  };
  const old = await start(first, "1");
  await start(second, "2");
  await (await old.objects({ trial: first })).get("trial", "3").start();
  await old.close();
  await cluster.advance(20 * day);
  const runs = runsOf(await cluster.objects({ trial: second }, { runs: false }));
  t.deepEqual(await Promise.all(["1", "2", "3"].map((id) => runs.result("trial", id))), [
    "first on day 14",
    "second on day 14",
    "second on day 14",
  ]);
  t.deepEqual(await cluster.inspector.problems(), []);
});

test("closing an instance lets short jobs end, and passes long ones on, also during advance [slow]", async (t) => {
  await using cluster = await testCluster({ now, workWaitMs: 5, onWarning() {} });
  const [old, tasks] = [cluster.instance(), await cluster.tasks()];
  await (await old.tasks()).work<number, string>(
    "wait",
    ({ input, signal }) => sleep(old.host.clock, input, signal).then(() => "old"),
    { concurrency: 2 },
  );
  const outputs = Promise.all([tasks.run("wait", 2_000), tasks.run("wait", day)]);
  await cluster.advance(0);
  await tasks.work("wait", () => "next");
  await Promise.all([old.close(), cluster.advance(minute)]);
  t.deepEqual(await outputs, ["old", "next"]);
  t.true(cluster.now < now + 2 * minute);
});

test("a test sees the problems of a bad release, and their end after the rollback [slow]", async (t) => {
  await using cluster = await testCluster({ now, onWarning() {} });
  const start = async (step: string): Promise<ClusterHandle> => {
    const instance = cluster.instance();
    const trial = defineWorkflow({ run: (run) => run.sleep(step, 14 * day) });
    const [objects, tasks] = [await instance.objects({ trial }), await instance.tasks()];
    await objects.get("trial", "1").start();
    await tasks.work("report", () => {});
    if (step === "wait") tasks.every("report", "0 8 * * *", null);
    await cluster.advance(minute);
    return instance;
  };
  const problemsWithout = async (instance: ClusterHandle): Promise<string[]> => {
    await instance.close();
    await cluster.advance(hour);
    return (await cluster.inspector.problems()).map(({ kind }) => kind).sort();
  };
  const [good, bad] = [await start("wait"), await start("renamed")];
  t.deepEqual(await problemsWithout(good), ["blocked", "undeclared-schedule"]);
  await start("wait");
  t.deepEqual(await problemsWithout(bad), []);
});
