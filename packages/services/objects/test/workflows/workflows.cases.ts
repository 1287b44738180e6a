import test, { type ExecutionContext } from "ava";
import {
  defineWorkflow,
  EventTimeoutError,
  NonRetryableError,
  StepFailedError,
  WorkflowCancelledError,
  WorkflowFailedError,
  WorkflowNotFoundError,
  type WorkflowRun,
  type WorkflowStep,
} from "../../src/workflows/index.ts";
import { resultOf, runsById } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const day = 86_400_000;
const never = () => new Promise<never>(() => {});
type Body = (run: WorkflowRun) => Promise<unknown>;

/** Starts the run "1" of a workflow, and lets it go as far as it can. */
async function started(t: ExecutionContext, run: Body, options = {}, others = {}) {
  const objects = await testObjects(
    { flow: defineWorkflow({ run, ...options }), ...others },
    { workWaitMs: 100 },
  );
  t.teardown(() => objects[Symbol.asyncDispose]());
  const flow = objects.get("flow", "1");
  await flow.start();
  await objects.advance(0);
  return {
    objects,
    flow,
    result: () => resultOf(objects, "flow", "1"),
    inspect: async () => (await flow.inspect())!,
  };
}

test("workflows: a run starts once, has a typed result, and is deleted after keepMs", async (t) => {
  const keys: string[] = [];
  const double = defineWorkflow({
    keepMs: 5_000,
    run: (run, n: number) => run.step("double", ({ idempotencyKey: key }) => keys.push(key) && n * 2),
  });
  await using objects = await testObjects({ double });
  const run = objects.get("double", "a");
  t.deepEqual(await Promise.all([run.start(1), run.start(2)]), [true, false]);
  const result: number = await resultOf(objects, "double", "a");
  t.is(result, 2);
  await objects.advance(4_000);
  t.false(await run.start(3));
  t.like(await runsById(objects, "double"), [{ id: "a", status: "completed", version: 1 }]);
  await objects.advance(1_100);
  t.is(await run.inspect(), null);
  t.deepEqual(await runsById(objects, "double"), []);
  await t.throwsAsync(resultOf(objects, "double", "a"), { instanceOf: WorkflowNotFoundError });
  await t.throwsAsync(run.send("late"), { code: "WORKFLOW_NOT_FOUND" });
  t.true(await run.start(4));
  await objects.restart();
  await objects.advance(3_000);
  t.is(await resultOf(objects, "double", "a"), 8);
  t.is(new Set(keys).size, 2);
});

test("workflows: a restart in every step repeats only that step, with its key, and ignores the old attempt", async (t) => {
  const attempts: { i: number; key: string; signal: AbortSignal }[] = [];
  let finishOld = (_: string) => {};
  const { objects, result, inspect } = await started(t, async (run: WorkflowRun) => {
    const results: string[] = [];
    for (let i = 0; i < 3; i++) {
      const work = ({ idempotencyKey: key, attempt, signal }: WorkflowStep) => {
        attempts.push({ i, key, signal });
        return attempt === 1 ? new Promise<string>((resolve) => (finishOld = resolve)) : `new ${i}`;
      };
      results.push(await run.step("part", work, { attemptsMax: 1 }));
    }
    return results;
  });
  for (let i = 0; i < 3; i++) {
    await objects.restart();
    t.true(attempts.at(-1)!.signal.aborted);
    finishOld("old");
    await objects.advance(2_500);
  }
  t.deepEqual(await result(), ["new 0", "new 1", "new 2"]);
  t.deepEqual(
    attempts.map(({ i }) => i),
    [0, 0, 1, 1, 2, 2],
  );
  t.is(new Set(attempts.map(({ key }) => key)).size, 3);
  t.like((await inspect()).steps, [{ attempts: 2 }, { attempts: 2 }, { attempts: 2 }]);
});

test("workflows: retries back off, survive a restart, and end with the last error", async (t) => {
  let calls = 0;
  const fail = () => {
    throw Object.assign(new Error(`down ${++calls}`), { code: "E_DOWN" });
  };
  const { objects, result, inspect } = await started(t, (run: WorkflowRun) =>
    run.step("call", fail, { attemptsMax: 4, backoffMs: 10_000, backoffMsMax: 25_000 }).catch((error) => {
      return [error instanceof StepFailedError, error.cause.code, error.cause.message];
    }),
  );
  t.like((await inspect()).waitingFor, [{ name: "call", attempts: 1, error: { message: "down 1" } }]);
  for (const [i, delayMs] of [10_000, 20_000, 25_000].entries()) {
    const { until } = (await inspect()).waitingFor[0]!;
    await objects.restart();
    await objects.advance(until! - objects.host.clock.wall() - 1);
    t.is(calls, i + 1);
    t.true(until! - (await inspect()).startedAt >= delayMs);
    await objects.advance(1);
    t.is(calls, i + 2);
  }
  t.deepEqual(await result(), [true, "E_DOWN", "down 4"]);
  const { startedAt, endedAt } = await inspect();
  t.is(Math.round((endedAt! - startedAt) / 1_000), 55);
});

test("workflows: jitter spreads the retries of steps", async (t) => {
  const fail = () => Promise.reject(new Error("down"));
  const { inspect } = await started(t, (run: WorkflowRun) =>
    Promise.all(
      Array.from({ length: 20 }, () => run.step("call", fail, { backoffMs: 100_000, jitter: 0.5 })),
    ),
  );
  const { waitingFor, startedAt } = await inspect();
  const seconds = waitingFor.map(({ until }) => Math.floor((until! - startedAt) / 1_000));
  t.true(seconds.every((one) => one >= 50 && one <= 100) && new Set(seconds).size > 8);
});

test("workflows: an attempt that times out is aborted, and its late result is ignored", async (t) => {
  const work = ({ attempt, signal }: WorkflowStep) =>
    attempt > 1
      ? "second"
      : new Promise((resolve) => signal.addEventListener("abort", () => resolve("late")));
  const { objects, result, inspect } = await started(t, (run: WorkflowRun) =>
    run.step("slow", work, { holdMsMax: 9_000 }),
  );
  await objects.advance(8_900);
  t.like((await inspect()).waitingFor, [{ attempts: 1, error: undefined }]);
  await objects.advance(1_200);
  t.is(await result(), "second");
  t.like((await inspect()).steps, [{ status: "completed", attempts: 2, error: { name: "TimeoutError" } }]);
});

test("workflows: a sleep of 30 days ends on time across a restart, and resultOf can time out", async (t) => {
  const { objects, result, inspect } = await started(t, async (run: WorkflowRun) => {
    const start = run.now;
    await run.sleep("trial", 30 * day);
    return Math.round((run.now - start) / 1_000);
  });
  const early = t.throwsAsync(resultOf(objects, "flow", "1", { timeoutMs: 500 }), {
    code: "COTERIE_TIMEOUT",
  });
  await objects.advance(29 * day);
  await early;
  await objects.restart();
  t.like(await inspect(), { status: "running", waitingFor: [{ name: "trial", kind: "sleep" }] });
  const waiting = result();
  await objects.advance(day);
  t.is(await waiting, 30 * 86_400);
});

test("workflows: early events are kept in order, and a wait that has timed out takes none", async (t) => {
  const { objects, flow, result, inspect } = await started(t, async (run: WorkflowRun) => {
    const error = await run.waitForEvent("vote", { timeoutMs: 1_000 }).catch((error) => error);
    await run.waitForEvent("count");
    return [
      error instanceof EventTimeoutError,
      await run.waitForEvent("vote"),
      await run.waitForEvent("vote"),
    ];
  });
  await objects.advance(1_000);
  for (const vote of ["a", "b"]) t.true(await flow.send("vote", vote));
  await objects.restart();
  t.deepEqual((await inspect()).events, ["vote", "vote"]);
  await flow.send("count");
  t.deepEqual(await result(), [true, "a", "b"]);
  t.false(await flow.send("vote", "c"));
});

test("workflows: a replay has the same winner of a race, and unchanged results", async (t) => {
  const slow = Promise.withResolvers<string>();
  const { objects, flow, result } = await started(t, async (run: WorkflowRun) => {
    const both = [run.step("slow", () => slow.promise), run.step("quick", () => "quick")];
    const winner = await Promise.race(both);
    const list = await run.step(`after ${winner}`, () => [1]);
    list.push(2);
    await run.waitForEvent("go");
    return [winner, await Promise.all(both), list];
  });
  slow.resolve("slow");
  await objects.advance(0);
  await objects.restart();
  await flow.send("go");
  t.deepEqual(await result(), ["quick", ["slow", "quick"], [1, 2]]);
});

test("workflows: cancelling interrupts a long step, reaches children, and lets both compensate", async (t) => {
  const log: string[] = [];
  const compensating = (who: string, wait: Body) => async (run: WorkflowRun) => {
    try {
      await wait(run);
    } finally {
      await run.sleep("pause", 1_000, { cleanup: true });
      await run.step("undo", () => void log.push(`${who} ${run.isCancelled}`), { cleanup: true });
    }
  };
  const long = ({ signal }: WorkflowStep) => {
    signal.addEventListener("abort", () => log.push(signal.reason.message));
    return never();
  };
  const part = defineWorkflow({ run: compensating("child", (run: WorkflowRun) => run.sleep("wait", day)) });
  const parent = compensating("parent", (run: WorkflowRun) =>
    Promise.all([run.step("long", long), run.child("one", "part")]),
  );
  const { objects, flow, result, inspect } = await started(t, parent, {}, { part });
  const { child } = (await inspect()).waitingFor[1]!;
  t.deepEqual([await flow.cancel("no money"), await flow.cancel()], [true, false]);
  await objects.restart();
  await objects.advance(5_000);
  await t.throwsAsync(result(), { instanceOf: WorkflowCancelledError, message: "no money" });
  t.deepEqual(log.toSorted(), ["child true", "no money", "parent true"]);
  t.like(await objects.call("part", child!.id, "inspect"), { status: "cancelled" });
});

test("workflows: children return results and errors across a restart, and time out", async (t) => {
  const part = defineWorkflow({
    async run(run, n: number) {
      await run.sleep("wait", n * 10_000);
      if (n === 2) throw new RangeError("two");
      return n;
    },
  });
  const parent = (run: WorkflowRun) =>
    Promise.all(
      [
        run.child("a", "part", 1),
        run.child("b", "part", 2),
        run.child("c", "part", 9, { timeoutMs: 30_000 }),
        run.child("d", "typo"),
      ].map((child) => child.catch((error) => error.cause.name)),
    );
  const { objects, result } = await started(t, parent, {}, { part });
  await objects.restart();
  await objects.advance(31_000);
  t.deepEqual(await result(), [1, "RangeError", "TimeoutError", "UnknownMethodError"]);
  const statuses = (await runsById(objects, "part" as never)).map(({ status }) => status);
  t.deepEqual(statuses.toSorted(), ["cancelled", "completed", "failed"]);
});

for (const [change, steps, message] of [
  ["renamed", ["a", "x", "wait"], /After "a", the history has step "b", but the code starts step "x"/],
  ["reordered", ["b", "a", "wait"], /At the start, the history has step "a", but the code starts step "b"/],
  ["removed", ["a", "wait"], /has step "b", but the code starts event "wait"/],
  ["added", ["a", "b", "x", "wait"], /has event "wait", but the code starts step "x"/],
  ["missing last", ["a", "b"], /has event "wait", but the code returns/],
] as const)
  test(`workflows: changed code blocks the run until the old code is back: ${change} step`, async (t) => {
    let code: readonly string[] = ["a", "b", "wait"];
    const done: string[] = [];
    const { objects, flow, result, inspect } = await started(t, async (run: WorkflowRun) => {
      let last: unknown;
      for (const name of code)
        last = await (name === "wait" ? run.waitForEvent(name) : run.step(name, () => done.push(name)));
      return last;
    });
    code = steps;
    await objects.restart();
    const { status, error } = await inspect();
    await flow.send("wait", "kept");
    t.deepEqual([status, error?.code], ["blocked", "WORKFLOW_CHANGED"]);
    t.regex(error!.message, message);
    code = ["a", "b", "wait"];
    await objects.advance(3_000);
    t.is(await result(), "kept");
    t.deepEqual(done, ["a", "b"]);
  });

test("workflows: old runs end with their version, and new runs take the newest", async (t) => {
  const version = (name: string) => async (run: WorkflowRun) => {
    await run.waitForEvent("go");
    return run.step(name, () => name);
  };
  const { objects, flow, inspect } = await started(t, version("one"));
  await objects.get("flow", "forced").start();
  await objects.restart({ flow: defineWorkflow({ version: 2, run: version("two") }) });
  await flow.send("go");
  t.regex((await inspect()).error!.message, /version 1, which is not registered/);
  await objects.get("flow", "forced").cancel("stuck", { force: true });
  await t.throwsAsync(resultOf(objects, "flow", "forced"), { message: "stuck" });
  await objects.restart({
    flow: defineWorkflow({ version: 2, run: version("two"), earlier: { 1: version("one") } }),
  });
  await objects.get("flow", "2").start();
  await objects.get("flow", "2").send("go");
  t.is((await inspect()).status, "running");
  t.deepEqual([await resultOf(objects, "flow", "1"), await resultOf(objects, "flow", "2")], ["one", "two"]);
});

test("workflows: a long history replays, and inspect pages through it [slow]", async (t) => {
  const { objects, flow, result } = await started(t, async (run: WorkflowRun) => {
    let length = 0;
    // Together, the results are larger than the state of an object may be.
    for (let i = 0; i < 150; i++) length += (await run.step(`${i}`, () => "x".repeat(2_000))).length;
    await Promise.all(Array.from({ length: 100 }, (_, i) => run.sleep(`${150 + i}`, 0)));
    await run.waitForEvent("250");
    return length;
  });
  await objects.restart();
  await flow.send("250");
  t.is(await result(), 300_000);
  const all: string[] = [];
  let before: number | undefined;
  do {
    const page = (await flow.inspect({ before }))!;
    all.unshift(...page.steps.map(({ name }) => name));
    before = page.before;
  } while (before !== undefined);
  t.deepEqual(
    all,
    Array.from({ length: 251 }, (_, i) => `${i}`),
  );
});

for (const [mistake, run, message] of [
  [
    "a NonRetryableError",
    (run: WorkflowRun) => run.step("a", () => Promise.reject(new NonRetryableError("no"))),
    /"a" has failed: no/,
  ],
  ["a large result", (run: WorkflowRun) => run.step("a", () => "x".repeat(65_535)), /has 65537 bytes/],
  [
    "a result that cannot be stored",
    (run: WorkflowRun) => run.step("a", (): unknown => /a/),
    /was done.* step "a"/,
  ],
  [
    "a step in a step",
    (run: WorkflowRun) => run.step("a", () => run.step("b", () => 1)),
    /"b" was started inside a step/,
  ],
  ["a wait outside steps", never, /awaits something that is not a step/],
  [
    "a sleep without a name",
    (run: WorkflowRun) => run.sleep(5 as never, undefined as never),
    /sleep takes a name/,
  ],
  ["a bad option", (run: WorkflowRun) => run.step("a", () => 1, { attemptsMax: 0 }), /attemptsMax must/],
  [
    "too many open steps",
    (run: WorkflowRun) => Promise.all(Array.from({ length: 501 }, () => run.sleep("a", 1))),
    /500 steps at a time/,
  ],
  [
    "an endless loop",
    async (run: WorkflowRun) => {
      for (;;) await run.sleep("a", 0);
    },
    /limit of 600 steps/,
  ],
] as const)
  test(`workflows: ${mistake} fails the run with a clear error`, async (t) => {
    const { result } = await started(t, run, { stepsMax: 600 });
    await t.throwsAsync(result(), { instanceOf: WorkflowFailedError, message });
  });

test("workflows: a branch that fails while the function awaits another one is no unhandled rejection", async (t) => {
  const { objects, flow, result } = await started(t, async (run) => {
    const branch = async (name: string) =>
      void (await run.waitForEvent(name, { timeoutMs: name === "a" ? 1 : day }));
    const branches = [branch("a"), branch("b")];
    await run.waitForEvent("never");
    await Promise.all(branches);
  });
  await objects.advance(10);
  await objects.restart();
  await flow.cancel();
  await t.throwsAsync(result(), { instanceOf: WorkflowCancelledError });
});

test("workflows: a full inbox rejects events, except the one that the run waits for", async (t) => {
  const { flow, result } = await started(t, (run: WorkflowRun) => run.waitForEvent("go"));
  await Promise.all(Array.from({ length: 200 }, () => flow.send("other")));
  await t.throwsAsync(flow.send("other"), { code: "WORKFLOW_USAGE" });
  await flow.send("go", 1);
  t.is(await result(), 1);
});

test("workflows: after a pause, timers end in the order of their times, and a late event does not count", async (t) => {
  let first = "late";
  const { objects, flow, result } = await started(t, (run) =>
    Promise.all([
      Promise.race([
        run.sleep(first, 2_000).then(() => "late"),
        run.sleep("early", 1_000).then(() => "early"),
      ]),
      run.waitForEvent("bid", { timeoutMs: 1_000 }).catch(() => "timed out"),
    ]),
  );
  first = "renamed";
  await objects.restart();
  await objects.advance(5_000);
  await flow.send("bid", "too late");
  first = "late";
  await objects.advance(5_000);
  t.deepEqual(await result(), ["early", "timed out"]);
});

test("workflows: a turn whose write is rejected leaves no trace in the function", async (t) => {
  const { objects, flow, result } = await started(t, async (run) => [
    await run.waitForEvent("n"),
    await run.waitForEvent("n"),
  ]);
  // New revisions make the next transaction fail, as if another node had written.
  const { entries } = await objects.store.range({ prefix: `${objects.prefix}data/` });
  for (const { key, value } of entries) await objects.store.put(key, value);
  for (const n of [1, 2]) await flow.send("n", n);
  t.deepEqual(await result(), [1, 2]);
  t.is(objects.metrics().objects_conflicts, 1);
});

test("workflows: the clock of a test waits for a step that takes real time", async (t) => {
  const charge = () => new Promise<void>((resolve) => setTimeout(resolve, 500));
  const flow = defineWorkflow({ run: (run) => run.step("charge", charge, { holdMsMax: 1_000 }) });
  await using objects = await testObjects({ flow });
  await objects.get("flow", "1").start();
  await objects.advance(day);
  t.like(await objects.get("flow", "1").inspect(), { status: "completed", steps: [{ attempts: 1 }] });
  await t.throwsAsync(testObjects({ flow }, { workWaitMs: -1 }), { code: "OBJECTS_OPTION" });
});

test("workflows: a run may return before its sleeps and the losers of a race", async (t) => {
  const { objects, result } = await started(t, async (run) => {
    void run.sleep("pause", day);
    const branch = async () => void (await run.step("branch", never));
    await Promise.race([run.step("loser", never), branch(), run.step("winner", () => 1)]);
  });
  await result();
  t.deepEqual(objects.warnings, []);
});

test("workflows: resultOf names the mismatch of a blocked run when it times out", async (t) => {
  let name = "old";
  const { objects } = await started(t, (run) => run.waitForEvent(name));
  name = "new";
  await objects.restart();
  await t.throwsAsync(resultOf(objects, "flow", "1", { timeoutMs: 20 }), {
    code: "COTERIE_TIMEOUT",
    message: /is blocked.*has event "old", but the code starts event "new"/,
  });
});
