import test from "ava";
import * as v from "valibot";
import { z } from "zod";
import { defineTask, InvalidInputError } from "../src/index.ts";
import { start } from "./support/small-world.ts";

const email = defineTask("email", { input: z.object({ to: z.array(z.string()) }) });
const invalid = { instanceOf: InvalidInputError, code: "COTERIE_INVALID_INPUT" };

test("each way to add a defined task refuses an invalid input, and adds nothing", async (t) => {
  const { ask } = await start();
  const resize = defineTask("resize", { input: v.object({ size: v.object({ width: v.number() }) }) });
  const isTaken = v.checkAsync(async (name) => name !== "taken", "is taken");
  const signUp = defineTask("sign-up", { input: v.pipeAsync(v.string(), isTaken) });
  const wrong = { to: ["ada", 5] };
  const error = await t.throwsAsync(
    ask(({ tasks }) => tasks.add(email, wrong)),
    invalid,
  );
  t.regex(error.message, /^The input of email does not match its schema: to\.1: .*string/);
  t.deepEqual(error.issues[0].path, ["to", 1]);
  for (const [message, act] of [
    [/to\.1/, (tasks) => tasks.run(email, wrong)],
    [/to\.1/, (tasks) => tasks.every(email, "* * * * * *", wrong)],
    [/to\.1/, (tasks) => tasks.addAll([email.with({ to: [] }), signUp.with("taken"), email.with(wrong)])],
    [
      /size\.width/,
      (tasks) => tasks.addFlow(email.with({ to: [] }, { children: [resize.with({ size: {} })] })),
    ],
    [/is taken/, (tasks) => tasks.add(signUp, "taken")],
    [/is taken/, (tasks) => tasks.runFlow(email.with({ to: [] }, { children: [signUp.with("taken")] }))],
  ])
    await t.throwsAsync(
      ask(({ tasks }) => act(tasks)),
      { ...invalid, message },
    );
  await ask(({ tasks }) => tasks.add(signUp, "free"));
  const waiting = (task) => ask(async ({ tasks }) => (await tasks.counts(task)).waiting);
  t.deepEqual([await waiting(email), await waiting(resize), await waiting(signUp)], [0, 0, 1]);
});

test("a schema that transforms runs once between the caller's value and the handler", async (t) => {
  const { ask } = await start();
  const input = z.object({
    link: z.string().transform((text) => new URL(text)),
    times: z.number().default(2),
  });
  const visit = defineTask("visit", { input, output: z.object({ text: z.string() }) });
  await ask(({ tasks }) =>
    tasks.work(visit, ({ input }) => ({ text: input.link.host.repeat(input.times), secret: 1 })),
  );
  t.deepEqual(await ask(({ tasks }) => tasks.run(visit, { link: "http://a/" })), { text: "aa" });
  t.deepEqual(await ask(({ tasks }) => tasks.run("visit", { link: "http://b/", times: 1 })), { text: "b" });
});

test("an invalid input that was added by name fails in the end, and an invalid output at once", async (t) => {
  const { ask, world } = await start();
  const count = defineTask("count", { input: z.string(), output: z.number() });
  const [seen, errors] = [[], []];
  const onError = (error) => errors.push(error.code);
  await ask(({ tasks }) => tasks.work(count, ({ input }) => void seen.push(input), { onError }));
  const run = (input) => ask(({ tasks }) => tasks.run("count", input));
  const id = await ask(({ tasks }) => tasks.add("count", 5));
  for (let i = 0; i < 60; i++) {
    await world.runFor(100);
    await ask(({ tasks }) => tasks.reschedule(id, 0));
  }
  await t.throwsAsync(
    ask(({ tasks }) => tasks.result(id)),
    { code: "TASK_FAILED", message: /after 60 attempts:.*input of count/ },
  );
  await t.throwsAsync(run("a"), { code: "TASK_FAILED", message: /after 1 attempt:.*output of count/ });
  t.deepEqual(seen, ["a"]);
  t.deepEqual(errors, [invalid.code, invalid.code]);
});

test("a definition gives defaults to its tasks, and its worker sets the options of the queue", async (t) => {
  const { ask, world } = await start();
  const report = defineTask("report", { attemptsMax: 2, priority: 7, key: "a" });
  await ask(async ({ tasks }) => {
    await tasks.add(report, 1, { key: undefined });
    await tasks.add(report, 2, { priority: 6 });
    await tasks.addAll([report.with(3, { key: "b" })]);
    tasks.every(report, "* * * * * *", 4);
  });
  await world.runFor(1_200);
  const page = await ask(({ tasks }) => tasks.search({ name: report, status: "waiting" }));
  t.deepEqual(
    [...new Set(page.tasks.map(({ input, priority, key }) => `${input}${key}${priority}`))].sort(),
    ["1a7", "2a6", "3b7", "4a7"],
  );
  await ask(({ tasks }) => tasks.work(report, () => Promise.reject(new Error("no")), { onError() {} }));
  await t.throwsAsync(
    ask(({ tasks }) => tasks.run(report, 5, { key: "c" })),
    { message: /after 2 attempts/ },
  );
});

test("defineTask explains a missing name, and an input that is no schema", (t) => {
  t.throws(() => defineTask({ name: "email" }), { message: /needs a name/ });
  t.throws(() => defineTask("email", { input: { to: "string" } }), { message: /must be a Standard Schema/ });
});

test("a definition's rememberMs of 0 and its keyOrder apply before a worker has started", async (t) => {
  const { ask } = await start();
  const job = defineTask("early", { rememberMs: 0, key: "k", keyOrder: "priority" });
  await ask(async ({ tasks }) => {
    await tasks.add(job, "first", { id: "a" });
    t.true(await tasks.cancel(job, "a"));
    await tasks.addAll([job.with("second", { id: "a" })]);
    t.true(await tasks.cancel(job, "a"));
    await tasks.add(job, "low", { id: "a" });
    await tasks.add(job, "high", { priority: 1 });
    const started = [];
    await tasks.work(job, ({ input }) => void started.push(input));
    await tasks.result(job, "a");
    t.deepEqual(started, ["high", "low"]);
  });
});

test("reschedule, retry and onCompleted know a job by its own id", async (t) => {
  const { ask } = await start();
  const job = defineTask("own", { attemptsMax: 1 });
  await ask(async ({ tasks }) => {
    const { promise: completed, resolve: onCompleted } = Promise.withResolvers();
    let calls = 0;
    await tasks.work(job, () => calls++ || Promise.reject(new Error("no")), { onCompleted, onError() {} });
    const id = await tasks.add(job, 1, { id: "a", delayMs: 1e9 });
    t.false(await tasks.reschedule("other", id, 0));
    t.true(await tasks.reschedule(job, "a", 0));
    await t.throwsAsync(tasks.result(id), { code: "TASK_FAILED" });
    t.false(await tasks.retry(job, "b"));
    await t.throwsAsync(tasks.retry("a"), { message: /retry\(name, id\)/ });
    t.true(await tasks.retry(job, "a"));
    t.like(await completed, { id, customId: "a" });
  });
});
