import { defineTask } from "@coterie/cluster";
import { until } from "@coterie/test-support";
import test from "ava";
import { fail, visited } from "../support/clusters.ts";
import { finished } from "../support/visitor.ts";

test("the first page leads to failed jobs, which are retried one by one, by selection, or all", async (t) => {
  const { cluster, user } = await visited(t);
  await fail(
    cluster,
    "mails",
    [1, 2, 3, 4, 5].map((order) => ({ order })),
  );
  await fail(cluster, "other", ["x"]);
  const queues = await cluster.queues();
  const ready = async (name: string) => (await queues.existing(name).list()).messages.map(({ id }) => id);
  await (await user.open()).follow(
    '5 jobs have failed for good in mails. Remove the cause, then retry. The commands are "jobs retry NAME --all" and "jobs purge NAME --status failed".',
  );
  t.regex(user.rows[0]!, /^mails #5 no such address 1 .*\{ order: 5 \}/);
  t.regex((await user.press("Retry job 2")).text, /1 job was queued again/);
  t.deepEqual(await ready("mails"), [2]);
  await user.press("Retry", { select: ["job 1", "job 4"] });
  t.deepEqual(await ready("mails"), [1, 2, 4]);
  await user.press("Retry all");
  t.deepEqual([await ready("mails"), await ready("other")], [[1, 2, 3, 4, 5], []]);
  await (await user.open()).press("Retry");
  t.regex(user.text, /All is well.*1 job was queued again/);
  t.regex((await user.open("Done here")).rows.at(-1)!, /ann Retry: job 2 1 job was queued again/);
});

test("jobs that share a dead-letter queue return to their own queues", async (t) => {
  const { cluster, user } = await visited(t);
  const queues = await cluster.queues();
  for (const name of ["a", "b"]) {
    await queues.open(name, { deadLetters: "graveyard" });
    await fail(cluster, name, [name]);
  }
  t.regex((await user.open("Failed jobs", { within: "a" })).text, /failed jobs of a, b/);
  await user.press("Retry all");
  for (const name of ["a", "b"]) t.deepEqual((await queues.existing(name).peek())[0]?.body, { input: name });
});

test("a job that has moved on since the page was shown is left alone", async (t) => {
  const { cluster, user } = await visited(t);
  await fail(cluster, "mails", ["x"]);
  await (await user.open("Failed jobs")).press("Delete job 1");
  await (await cluster.tasks()).retry(1);
  t.regex((await user.press("Delete")).text, /Nothing was changed/);
  t.is((await (await cluster.queues()).inspect(1))?.queue, "mails");
});

test("a form from before a restore does not delete another job with the same number [slow]", async (t) => {
  const [lost, restored] = [await visited(t), await visited(t)];
  await fail(lost.cluster, "mails", ["lost"]);
  await (await (await lost.user.open("Failed jobs")).press("Delete job 1")).press("Delete");
  await fail(restored.cluster, "mails", ["new"]);
  Object.assign(restored.user.headers, lost.user.headers);
  const { address, fields } = lost.user.sent!;
  t.regex((await restored.user.go(address, fields)).text, /Nothing was changed/);
  t.deepEqual((await (await restored.cluster.queues()).inspect(1))?.body, { input: "new" });
});

test("pages of jobs continue across queues, the newest first, and a number finds its job [slow]", async (t) => {
  const { cluster, user } = await visited(t);
  const queues = await cluster.queues();
  for (const [name, length] of Object.entries({ a: 100, b: 130, c: 5 }))
    await (await queues.open(name)).putAll(Array.from({ length }, () => name));
  const seen = [...(await finished(user.open("Waiting jobs"))).rows];
  t.regex(user.text, /Failed 0 Errors Waiting 235/);
  while (user.text.includes("Next page")) seen.push(...(await finished(user.follow("Next page"))).rows);
  t.deepEqual(
    seen.map((row) => Number(/#(\d+)/.exec(row)![1])),
    Array.from({ length: 235 }, (_, i) => 235 - i),
  );
  t.regex((await finished(user.follow("Previous page"))).rows[0]!, /^a #85 /);
  t.regex((await finished(user.open("Waiting jobs", { search: "233" }))).rows.join(), /^c #233 [^#]*$/);
});

test("jobs are rescheduled, started, moved and cancelled, and their caller is told", async (t) => {
  const { cluster, user } = await visited(t);
  const [queues, tasks] = [await cluster.queues(), await cluster.tasks()];
  await queues.open("slow");
  await tasks.add("mails", "x");
  await (await user.open("Waiting jobs")).press("Reschedule job 1");
  t.regex((await user.press("Reschedule", { value: "tomorrow" })).text, /Enter a date and a time/);
  await user.press("Reschedule", { value: new Date(Date.now() + 7_300_000).toISOString().slice(0, 19) });
  t.regex((await user.open("Delayed jobs")).rows[0]!, /in 2 h/);
  await user.press("Run now job 1");
  await (await user.open("Waiting jobs")).press("Move job 1");
  t.regex((await user.press("Move", { value: "slwo" })).text, /There is no queue slwo/);
  await user.press("Move", { value: "slow" });
  t.like(await queues.inspect(1), { queue: "slow", state: "ready" });
  t.false((await queues.names()).includes("slwo"));
  const running = t.throwsAsync(tasks.run("mails", "y"), { name: "TaskCancelledError" });
  await until(async () => (await user.open("Waiting jobs")).rows.length >= 2);
  for (const job of ["job 1", "job 2"]) await (await user.press(`Cancel ${job}`)).press("Cancel");
  await running;
  t.is(await queues.inspect(1), null);
});

test("queues are paused, resumed, moved and purged", async (t) => {
  const { cluster, user } = await visited(t);
  const queues = await cluster.queues();
  const [a, b] = [await queues.open("a"), await queues.open("b")];
  await a.putAll([1, 2]);
  await (await user.open("Queues")).press("Pause a");
  t.is(await a.poll(), null);
  t.regex((await user.open()).text, /The queue a is paused, and 2 jobs wait/);
  await user.press("Resume");
  t.false((await a.counts()).isPaused);
  await (await (await user.open("Queues")).press("Move a")).press("Move", { value: "b" });
  t.is((await user.follow("b")).rows.length, 2);
  await (await user.open("Queues")).press("Purge b");
  t.is((await b.counts()).ready, 2);
  t.regex((await user.press("Purge")).text, /2 messages were deleted/);
  t.is((await b.counts()).ready, 0);
});

test("the job outputs that runs wait for are not purged", async (t) => {
  const { cluster, user } = await visited(t);
  const reports = await (await cluster.queues()).open("coterie.workflow-results.order");
  await reports.put(1);
  await (await user.open("Queues", { search: reports.name })).press(`Purge ${reports.name}`);
  t.regex((await user.press("Purge")).text, /runs wait for the job outputs/);
  t.is((await reports.counts()).ready, 1);
});

test("a queue shows the settings in force, and counts its jobs like the page Jobs", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  await (await tasks.work(defineTask("hook", { rateMax: 3 }), () => {})).close();
  await tasks.configure("hook", { concurrencyMax: 2 });
  for (const delayMs of [0, 0, 600_000]) await tasks.add("hook", null, { key: "k", delayMs });
  t.regex((await user.open("Queues")).rows[0]!, /^hook no worker 2 at a time, 3 per 1.0 s 2 1 0/);
  t.regex((await user.press("Move hook")).text, /their expiry, and delayed jobs keep their times/);
  t.regex(
    (await user.open("Messages", { within: "hook" })).text,
    /definition: rateMax 3\. .*configure or open: concurrencyMax 2/,
  );
});

test("retrying the parent of a flow retries its failed child", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  let calls = 0;
  await tasks.work("child", () => calls++ || Promise.reject(new Error("down")), { onError() {} });
  await tasks.work("parent", () => "done");
  const { id } = await tasks.addFlow({ name: "parent", children: [{ name: "child", attemptsMax: 1 }] });
  await t.throwsAsync(tasks.result(id));
  await (await user.open("Failed jobs")).press(`Retry job ${id}`);
  t.is(await tasks.result(id), "done");
});
