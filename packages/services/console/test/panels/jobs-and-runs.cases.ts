import { connectTasks, defineTask, defineWorkflow } from "@coterie/cluster";
import { testCluster } from "@coterie/cluster/testing";
import test, { type ExecutionContext } from "ava";
import { userOf } from "../support/workflows.ts";

const quiet = { onError() {} };

async function started(t: ExecutionContext) {
  const cluster = await testCluster({ onWarning() {} });
  t.teardown(() => cluster[Symbol.asyncDispose]());
  return { cluster, tasks: await cluster.tasks(), user: userOf(cluster) };
}

/** The job of run 1 has failed. */
async function declined(t: ExecutionContext, isCaught: boolean) {
  const { cluster, tasks, user } = await started(t);
  const bank = { isDown: true, charges: 0 };
  const charge = defineTask("charge", { attemptsMax: 1, onFailure() {} });
  await tasks.work(
    charge,
    async ({ write }) => {
      await write("Asking the bank");
      if (bank.isDown) throw new Error("Declined");
      bank.charges++;
    },
    quiet,
  );
  const order = defineWorkflow({
    async run(run) {
      for (const word of ["Hel", "lo"]) await run.step("greet", ({ write }) => write(word));
      await run.task(charge, 5).catch((error) => isCaught || Promise.reject(error));
    },
  });
  const objects = await cluster.objects({ order });
  await connectTasks(objects, tasks);
  await objects.get("order", "1").start();
  await cluster.advance(5_000);
  const { id } = (await tasks.search({ name: charge })).tasks[0]!;
  return { cluster, tasks, user, bank, id };
}

test("a job and its run link to each other, and have one retry [slow]", async (t) => {
  const { cluster, user, bank, id } = await declined(t, false);
  t.is((await user.open()).html.match(/>Retry<\/button>/g)?.length, 1);
  await user.open("Runs", { item: "order/1" });
  t.regex((await user.follow(`job #${id}`)).text, /also continues its run.*Input 5 /);
  t.notRegex(user.text, /Parent|Flow/);
  bank.isDown = false;
  await user.press("Retry");
  await cluster.advance(5_000);
  await user.open("All jobs", { item: `${id}` });
  t.regex((await user.follow("order 1")).text, new RegExp(`1 completed.*completed charge job #${id}`));
  t.is(bank.charges, 1);
});

test("a failure that the run has handled has no retry", async (t) => {
  const { user, id } = await declined(t, true);
  t.regex((await user.open("All jobs", { item: `${id}` })).text, /Its run has handled this failure/);
  t.notRegex(user.html, />Retry</);
});

test("internal queues are neither listed nor counted, unlike a job with a similar name [slow]", async (t) => {
  const { cluster, tasks, user } = await declined(t, false);
  await tasks.work("count.failures", () => {});
  await tasks.add("count.failures", null);
  await tasks.add("charge", 1, { tags: ["a"] });
  await cluster.advance(5_000);
  t.regex((await user.open()).text, /Completed jobs 1 /);
  for (const panel of ["Queues", "All jobs", "History"])
    for (const search of ["", "r"]) {
      t.notRegex((await user.open(panel, { search })).text, /charge\.failures|workflow-results|replies/);
      t.regex(user.rows.join(), /count\.failures/);
    }
  t.deepEqual(
    (await tasks.search()).tasks.map(({ name }) => name),
    ["charge", "count.failures", "charge"],
  );
});

test("trouble in an internal queue is reported under its job", async (t) => {
  const { cluster, tasks, user } = await started(t);
  const fail = (): Promise<void> => Promise.reject(new Error("No"));
  const worker = await tasks.work(defineTask("mail", { attemptsMax: 1, onFailure: fail }), fail, quiet);
  await tasks.add("mail", null, { tags: ["a"] });
  await cluster.advance(5_000);
  t.regex((await user.open()).text, /onFailure calls of mail, 1 has thrown/);
  t.is((await tasks.search({ tags: ["a"] })).tasks.length, 1);
  await worker[Symbol.asyncDispose]();
  await cluster.advance(300_000);
  t.like(cluster.status().problems, [{ kind: "no-worker", name: "mail" }]);
  t.is((await user.open()).text.match(/onFailure calls of mail/g)?.length, 1);
});

test("the pages of a job and a run show their streams", async (t) => {
  const { user, id } = await declined(t, false);
  t.regex((await user.open("Runs", { item: "order/1" })).text, /Stream \[greet\] Hello/);
  await user.open("All jobs", { item: `${id}` });
  t.regex((await user.follow("Show the stream")).text, /Stream Asking the bank/);
});

test("a schedule shows its last run, and can be run now", async (t) => {
  const { cluster, tasks, user } = await started(t);
  const times = [];
  await tasks.work("digest", ({ scheduledAt }) => void times.push(scheduledAt));
  tasks.every("digest", "* * * * *", undefined, { id: "ann", catchUp: "latest" });
  t.regex((await user.open("Schedules")).text, /none yet/);
  await cluster.advance(60_000);
  t.notRegex((await user.open("Schedules")).text, /none yet/);
  await (await user.press("Run now digest: ann")).press("Run now");
  await cluster.advance(100);
  t.deepEqual(
    times.map((at) => at instanceof Date),
    [true, true],
  );
});

test("a stored schedule is found and removed", async (t) => {
  const { cluster, tasks, user } = await started(t);
  for (const id of ["ann", "bob"]) tasks.every("digest", "0 8 * * *", id, { id, stored: true });
  await cluster.advance(1_000);
  t.is((await user.open("Schedules")).rows.length, 2);
  t.is((await user.open("Schedules", { search: "bob" })).rows.length, 1);
  await (await user.press("Remove digest: bob")).press("Remove");
  t.deepEqual(
    (await tasks.storedSchedules()).map(({ id }) => id),
    ["ann"],
  );
});
