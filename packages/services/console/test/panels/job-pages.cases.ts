import { until } from "@coterie/test-support";
import test from "ava";
import { patternOf } from "../../src/panels/job-text.ts";
import { fail, visited } from "../support/clusters.ts";
import { finished, type Visitor } from "../support/visitor.ts";
import { served, userOf } from "../support/workflows.ts";

const quiet = { onError: () => {} };
const job = (user: Visitor, id: number): Promise<Visitor> => user.open("All jobs", { item: String(id) });

/** The numbers of the jobs on all pages of a list. */
async function idsIn(user: Visitor, panel: string, more: Record<string, string> = {}): Promise<number[]> {
  const rows = [...(await finished(user.open(panel, more))).rows];
  while (user.text.includes("Next page")) rows.push(...(await finished(user.follow("Next page"))).rows);
  return rows.map((row) => Number(/#(\d+)/.exec(row)![1]));
}

test("the page of a job shows its stack and attempts, and after a retry its result [slow]", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  await tasks.configure("charge", { attemptsMax: 2, backoffMs: 1 });
  let isBroken = true;
  function chargeCard(): object {
    if (isBroken)
      throw new RangeError("No money", { cause: Object.assign(new Error("Bank"), { code: "E1" }) });
    return { receipt: 77 };
  }
  await tasks.work("charge", chargeCard, quiet);
  const id = await tasks.add("charge", { customer: "ann" }, { tags: ["shop:1"] });
  await t.throwsAsync(tasks.result(id));
  await (await user.open("Failed jobs")).follow("charge #1");
  t.regex(user.text, /charge #1 failed Retry Move Delete .*Last worker a Attempts 2 Tags shop:1/);
  t.regex(
    user.text,
    /Error No money: Bank RangeError: No money at .*chargeCard .*Caused by: Error: Bank .*Code: E1/,
  );
  t.regex(user.text, /Input \{ customer: 'ann' \} .*Attempt 1 failed on a .*Attempt 2 failed on a/);
  isBroken = false;
  await user.press("Retry");
  await tasks.result(id);
  t.regex(
    (await job(user, id)).text,
    /charge #1 completed Added .*Output \{ receipt: 77 \} .*Attempt 3 completed/,
  );
  t.regex((await user.follow("shop:1")).rows.join(), /^charge #1 completed/);
  for (const item of ["2", "x", "-1", "1e99"]) t.is((await user.open("All jobs", { item })).status, 404);
});

test("a running job shows its progress and its worker, and is cancelled", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  await tasks.work("report", ({ progress, signal }) => {
    progress(0.4);
    return new Promise((resolve) => signal.addEventListener("abort", resolve));
  });
  const caller = t.throwsAsync(tasks.run("report", 1), { name: "TaskCancelledError" });
  await until(async () => (await tasks.get(1))?.progress !== undefined);
  t.regex((await user.open("Running jobs")).rows[0]!, /^report #1 a 40 % 1/);
  t.regex((await user.follow("report #1")).text, /running Cancel Progress 40 % .*Worker a/);
  t.regex((await (await user.press("Cancel")).press("Cancel")).text, /1 job was cancelled/);
  await caller;
});

test("each job of a flow shows the tree of its own flow [slow]", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  await tasks.configure("leaf", { attemptsMax: 1 });
  await tasks.work("leaf", ({ input }) => (input === "bad" ? Promise.reject(new Error("Torn")) : 1), quiet);
  const leaf = (input: string) => ({ name: "leaf", input });
  const branch = { name: "branch", input: 0, children: [leaf("bad"), leaf("good")] };
  const idle = (input: number) => ({ name: "idle", input });
  await tasks.addAll([
    { name: "root", input: 0, children: [branch, idle(0)] },
    { name: "root", input: 1, children: Array.from({ length: 150 }, (_, i) => idle(i)) },
    idle(1),
  ]);
  await Promise.allSettled([tasks.result(3), tasks.result(4)]);
  const tree = (): string =>
    [
      ...user.html
        .split('<ul class="tree">')
        .slice(1)
        .join("<ul>")
        .matchAll(/<\/?ul>|#\d+</g),
    ]
      .map(([part]) => ({ "<ul>": "(", "</ul>": ")" })[part] ?? part.slice(0, -1))
      .join("");
  for (const id of [1, 3, 5]) {
    await job(user, id);
    t.is(tree(), "#1(#2(#3#4)#5))", `from job ${id}`);
  }
  t.regex(user.text, /leaf #3 failed Torn leaf #4 completed/);
  await job(user, 6);
  t.regex(user.text, /waits for 150 jobs of its flow/);
  t.regex(tree(), /^#6\(#7#8.*#107\)\)$/);
  await user.follow("More jobs of this flow");
  t.regex(tree(), /^#6\(#107#108.*#156\)\)$/);
  t.notRegex(user.text, /More jobs/);
  t.notRegex((await job(user, 157)).text, /Flow/);
});

test("a search finds each job by its input, error, tag or number, however far back it is [slow]", async (t) => {
  const { cluster, user } = await visited(t);
  await fail(cluster, "mails", [{ to: new Map([["who", ["Zoë Old"]]]), order: 640 }], "Mailbox full");
  const tasks = await cluster.tasks();
  await tasks.add("mails", "x", { tags: ["vip"] });
  const inputs = Array.from({ length: 700 }, (_, i) => (i % 7 === 0 ? "seventh" : "other"));
  await tasks.addAll(inputs.map((input) => ({ name: "bulk", input })));
  const found = (search: string, panel = "All jobs") => idsIn(user, panel, { search });
  for (const search of ["zoë old", '"order": 640', "MAILBOX"]) t.deepEqual(await found(search), [1], search);
  t.deepEqual(await found("zoë", "Failed jobs"), [1]);
  t.deepEqual([await found("vip"), await found("640"), await found("#640")], [[2], [640, 1], [640]]);
  t.deepEqual(
    await found("seventh", "Waiting jobs"),
    Array.from({ length: 100 }, (_, i) => 696 - 7 * i),
  );
  t.deepEqual(await found("zoë vip"), []);
  t.regex(user.text, /Nothing matches “zoë vip”/);
  t.deepEqual(await found("#2", "Failed jobs"), []);
  t.regex((await user.follow("Open job 2")).text, /mails #2 waiting/);
});

test("all jobs are listed once, queued or ended, and filtered by name, state, tag and time [slow]", async (t) => {
  const { cluster, user } = await visited(t);
  const [queues, tasks] = [await cluster.queues(), await cluster.tasks()];
  await tasks.configure("kept", { attemptsMax: 1 });
  await tasks.work("kept", ({ input }) => input || Promise.reject(new Error("No")), quiet);
  const added = await tasks.addAll(Array.from({ length: 70 }, (_, i) => ({ name: "kept", input: i % 35 })));
  await Promise.allSettled(added.map(({ id }) => tasks.result(id)));
  await (await queues.open("plain")).putAll(Array.from({ length: 60 }, () => "x"));
  await new Promise((go) => setTimeout(go, 5));
  const time = (await tasks.get(await tasks.add("late", 1, { tags: ["a"] })))!.addedAt!.toISOString();
  const all = Array.from({ length: 131 }, (_, i) => 131 - i);
  const found = (more: Record<string, string>) => idsIn(user, "All jobs", more);
  t.deepEqual(await found({}), all);
  t.deepEqual(await found({ within: "kept" }), all.slice(61));
  t.deepEqual(await found({ "filter.tag": "a" }), [131]);
  t.deepEqual(
    [await found({ "filter.since": time }), await found({ "filter.until": time })],
    [[131], all.slice(1)],
  );
  await tasks.cancel(1);
  t.deepEqual(await found({ "filter.state": "failed" }), [36, 1]);
  t.deepEqual(await idsIn(user, "Failed jobs"), [36], "a deleted job is no longer to be retried");
  t.regex((await job(user, 1)).text, /kept #1 failed This job .* cannot be retried/);
});

test("equal errors are counted, and a group is opened and retried", async (t) => {
  const { cluster, user } = await visited(t);
  await fail(cluster, "mails", [1, 2], "550 No mailbox ann@example.com");
  await fail(cluster, "mails", [3], "552 No mailbox ann@example.com");
  await fail(cluster, "other", [4], "550 No mailbox ann@example.com");
  await fail(cluster, "mails", [5], "550 No mailbox bob@example.org\nSecond line");
  await finished(user.open("Errors of jobs"));
  t.regex(user.text, /5 failed jobs have 3 kinds of error/);
  t.regex(user.rows[0]!, /^550 No mailbox … mails 3 /);
  t.regex(
    (await finished(user.follow("550 No mailbox …"))).rows.join("|"),
    /^mails #5 [^|]*\|mails #2 [^|]*\|mails #1 [^|]*$/,
  );
  t.notRegex(user.text, /Delete all/);
  await (await finished(user.open("Errors of jobs"))).press("Retry all mails: 550 No mailbox …");
  t.regex(user.text, /3 jobs were queued again/);
  t.deepEqual(
    [await idsIn(user, "Waiting jobs"), await idsIn(user, "Failed jobs")],
    [
      [5, 2, 1],
      [4, 3],
    ],
  );
  const reason = "Order 123456 of 0a1b2c3d-0000-4000-8000-00000000abcd: 502";
  t.is(patternOf({ reason }), "Order … of …: 502");
});

test("the page of a job names its trace, and a plain message has a page too", async (t) => {
  const { cluster, user } = await visited(t);
  const traceId = "0af7651916cd43dd8448eb211c80319c";
  const trace = { traceparent: `00-${traceId}-b7ad6b7169203331-01` };
  await (await (await cluster.queues()).open("q")).putAll([
    { input: 1, trace },
    null,
    { trace: { traceparent: 5 } },
  ]);
  t.regex((await job(user, 1)).text, new RegExp(`Trace ${traceId} Input 1 `));
  t.regex((await job(user, 2)).text, /Attempts 0 Input null/);
  t.regex((await job(user, 3)).text, /Attempts 0 Input \{ trace/);
});

test("a console on a client finds, shows and retries a job [slow]", async (t) => {
  const { node, connect } = await served(t);
  await fail(node, "mails", ["ann", "bob"]);
  const user = userOf(await connect());
  t.deepEqual(await idsIn(user, "Failed jobs", { search: "ann" }), [1]);
  t.regex((await user.follow("mails #1")).text, /Error no such address .*Input 'ann'/);
  t.regex((await user.press("Retry")).text, /mails #1 waiting .*1 job was queued again/);
});

test("the text of a job stays text on its page, in its flow and in the groups", async (t) => {
  const x = `'"><x-evil>`;
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  await tasks.configure(x, { attemptsMax: 1 });
  const error = Object.assign(new AggregateError([new Error(x)], x, { cause: x }), { name: x, code: x });
  await tasks.work(
    x,
    ({ input, progress }) => {
      progress({ [x]: x });
      return input === x ? x : Promise.reject(error);
    },
    quiet,
  );
  const children = [x, { [x]: x }].map((input) => ({ name: x, input, tags: [x], key: x }));
  await t.throwsAsync(tasks.result((await tasks.addFlow({ name: x, input: x, children })).id));
  const pages = [
    ...[1, 2, 3].map((id) => () => job(user, id)),
    () => user.follow("All jobs with this error"),
    () => user.open("All jobs", { within: x, search: x, "filter.tag": x }),
    () => user.open("Errors of jobs"),
  ];
  for (const open of pages) {
    await finished(open());
    t.true(user.status === 200 && user.text.includes(`${x} #`) !== user.text.includes("newest job"));
    t.false(user.html.includes("<x-evil"));
  }
});

test("retrying the error of a flow's parent retries its failed child", async (t) => {
  const { cluster, user } = await visited(t);
  const tasks = await cluster.tasks();
  let calls = 0;
  await tasks.work("child", () => calls++ || Promise.reject(new Error("down")), { onError() {} });
  await tasks.work("parent", () => "done");
  const { id } = await tasks.addFlow({ name: "parent", children: [{ name: "child", attemptsMax: 1 }] });
  await t.throwsAsync(tasks.result(id));
  await finished(user.open("Errors of jobs"));
  await user.press(/Retry all parent: [^"]*/.exec(user.html)![0]);
  t.regex(user.text, /1 job was queued again/);
  t.is(await tasks.result(id), "done");
});
