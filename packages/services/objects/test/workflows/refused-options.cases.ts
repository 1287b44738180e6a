import { readFileSync } from "node:fs";
import { until } from "@coterie/test-support";
import test from "ava";
import { defineWorkflow, runsOf } from "../../src/workflows/index.ts";
import { testObjects } from "../support/test-objects.ts";

const hour = 3_600_000;
const part = defineWorkflow({ run: async () => "done" });
const done = () => "done";

/** Deploys a workflow that compensates for any error of `call`, first with its mistake. */
async function deployed(t, call, before = (run, log) => run.step("reserve", () => log.push("reserve"))) {
  const log: string[] = [];
  const definitions = (isWrong: boolean) => ({
    part,
    flow: defineWorkflow({
      onFailure: () => log.push("onFailure"),
      async run(run) {
        const first = await before(run, log);
        try {
          return [first, await call(run, isWrong, log)];
        } catch {
          await run.step("undo", () => log.push("undo"));
        }
      },
    }),
  });
  const objects = await testObjects(definitions(true), { workWaitMs: 60_000 });
  t.teardown(() => objects[Symbol.asyncDispose]());
  await objects.get("flow", "1").start();
  return {
    objects,
    log,
    get: () => runsOf(objects).get("flow", "1"),
    async correct() {
      await objects.restart(definitions(false));
      await objects.advance(hour);
    },
  };
}

const step = (options) => (run, isWrong) => run.step("x", done, isWrong ? options : {});

for (const [title, message, call] of [
  ["a step's retries", /At "x", run.step has no option "retries". Use attemptsMax/, step({ retries: 0 })],
  ["a step's timeoutMs", /Use holdMsMax/, step({ timeoutMs: 5 })],
  ["a step's key", /idempotencyKey/, step({ key: "k" })],
  [
    "a sleep's timeoutMs",
    /run.sleep has no/,
    (run, isWrong) => run.sleep("x", 5, isWrong ? { timeoutMs: 1 } : {}),
  ],
  [
    "a child's typo",
    /Did you mean tags/,
    (run, isWrong) => run.child("x", "part", 1, isWrong ? { tag: [] } : {}),
  ],
  [
    "a job's jobId",
    /run.task has no option "jobId"/,
    (run, isWrong) => isWrong && run.task("x", 1, { jobId: 1 }),
  ],
  [
    "a wait's typo",
    /Did you mean timeoutMs/,
    (run, isWrong) => run.waitForEvent("x", { [isWrong ? "timeOutMs" : "timeoutMs"]: 5 }).catch(done),
  ],
  [
    "work that reads key",
    /step "x" reads key. Use idempotencyKey/,
    (run, isWrong) =>
      run.step(
        "x",
        (context) => {
          try {
            return isWrong ? context.key : { ...context }.idempotencyKey;
          } catch {
            throw new Error("The payment has failed.");
          }
        },
        { attemptsMax: 1 },
      ),
  ],
] as const)
  test(`refused options: ${title} blocks the run, until the corrected code continues it`, async (t) => {
    const { objects, log, get, correct } = await deployed(t, call);
    await objects.advance(20_000);
    const blocked = await get();
    t.like(blocked, { status: "blocked", error: { code: "WORKFLOW_CHANGED" } });
    t.regex(blocked.error.message, message);
    t.true(blocked.waitingFor.every(({ attempts }) => attempts <= 1));
    t.is(objects.warnings.filter((text) => text.includes("is blocked")).length, 1);
    await correct();
    t.like(await get(), { status: "completed", error: undefined });
    t.deepEqual(log, ["reserve"]);
  });

test("refused options: the event, failure or timeout before the mistake is kept", async (t) => {
  const fail = (log) => () => Promise.reject(new Error(`Failure ${log.push("attempt")}`));
  for (const [before, expected] of [
    [(run) => run.waitForEvent("paid"), 7],
    [
      (run, log) => run.step("a", fail(log), { attemptsMax: 1 }).catch(({ cause }) => cause.message),
      "Failure 1",
    ],
    [(run) => run.waitForEvent("never", { timeoutMs: 5 }).catch(({ name }) => name), "EventTimeoutError"],
  ]) {
    const { objects, get, correct } = await deployed(t, step({ retries: 0 }), before);
    await objects.get("flow", "1").send("paid", 7);
    await objects.advance(5_000);
    t.like(await get(), { status: "blocked" });
    await correct();
    t.like(await get(), { status: "completed", output: [expected, "done"] });
  }
});

test("refused options: the outcomes of parallel steps that end behind the mistake are kept", async (t) => {
  const log: string[] = [];
  const gate = Promise.withResolvers<void>();
  const late = (name: string) => async () => {
    await gate.promise;
    log.push(name);
    if (name === "decline") throw new Error("Declined");
  };
  const definitions = (options) => ({
    flow: defineWorkflow({
      async run(run) {
        const ends = await Promise.allSettled([
          run.step("first", done).then(() => run.step("x", done, options)),
          ...["charge", "decline"].map((name) => run.step(name, late(name), { attemptsMax: 1 })),
        ]);
        return ends.map(({ status }) => status);
      },
    }),
  });
  await using objects = await testObjects(definitions({ retries: 0 }), { workWaitMs: 60_000 });
  await objects.get("flow", "1").start();
  await until(() => objects.warnings.some((text) => text.includes("is blocked")));
  gate.resolve();
  await objects.advance(20_000);
  await objects.restart(definitions({}));
  await objects.advance(hour);
  t.deepEqual(await runsOf(objects).result("flow", "1"), ["fulfilled", "fulfilled", "rejected"]);
  t.deepEqual(log, ["charge", "decline"]);
});

test("refused options: a mistake in the cleanup delays a cancellation, and force ends the run", async (t) => {
  const cleanUp = (run, isWrong, log) =>
    run.step("refund", () => log.push("refund"), isWrong ? { cleanUp: true } : { cleanup: true });
  for (const force of [false, true]) {
    const { objects, log, get, correct } = await deployed(t, cleanUp, (run) =>
      run.sleep("s", 9 * hour).catch(done),
    );
    await objects.get("flow", "1").cancel();
    t.like(await get(), { status: "blocked" });
    if (force) await objects.get("flow", "1").cancel("Stop.", { force });
    await correct();
    t.like(await get(), { status: "cancelled" });
    t.deepEqual(log, force ? [] : ["refund"]);
  }
});

// b574dab63 has stored this run, whose completed step had `retries`, `timeoutMs` and an unknown option, and has returned its `key`.
test("refused options: a stored run waits for the corrected code, and keeps its history", async (t) => {
  const stored = JSON.parse(
    readFileSync(new URL("../stored/run-with-retries.json", import.meta.url), "utf8"),
  );
  const definitions = (options) => ({
    flow: defineWorkflow({
      run: async (run) => [
        await run.step("reserve", () => t.fail(), options),
        await run.waitForEvent("paid"),
      ],
    }),
  });
  await using objects = await testObjects(definitions({ retries: 0 }), { now: 1_800_000_100_000 });
  await objects.store.txn({ do: Object.entries(stored).map(([put, value]) => ({ put, value })) });
  await objects.get("flow", "1").send("paid", 7);
  t.like(await runsOf(objects).get("flow", "1"), { status: "blocked" });
  await t.throwsAsync(objects.get("flow", "1").retry(), { message: /Use attemptsMax/ });
  await objects.restart(definitions({ attemptsMax: 1 }));
  await objects.advance(hour);
  t.regex((await runsOf(objects).result("flow", "1")).join(), /^\w{32},7$/);
});
