// Runs whose messages, commits and step results are lost or come late.
import { TimeoutError } from "@coterie/host";
import test from "ava";
import { UnknownMethodError } from "../../src/index.ts";
import { connectTasks, defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf } from "../support/runs.ts";
import { onObjects, upTo } from "../support/store.ts";

const fails = () => Promise.reject(new TimeoutError("There is no answer.", { mayCommit: true }));
const thenFails = (real) => real().then(fails);

/** Each function of `runs` is a workflow, and gets the scene as its input. `start` starts the run "1" of `flow`. */
function withRuns(runs, act, options = {}) {
  const define = (scene) =>
    Object.fromEntries(
      Object.entries(runs).map(([type, body]) => [
        type,
        defineWorkflow({ run: (run, input) => body(run, scene, input), ...options }),
      ]),
    );
  return onObjects(define, { lostAttemptsMax: 3 }, (scene) => {
    const log = [];
    const call = (method, ...args) => scene.objects.call("flow", "1", method, args);
    return act(
      Object.assign(scene, {
        log,
        call,
        note: (run, text, more) => run.step(text, () => void log.push(text), more),
        result: (timeoutMs = 20_000) =>
          resultOf(scene.objects, "flow", "1", { timeoutMs }).catch((error) => error.name),
        children: async () =>
          Promise.all(
            (await scene.objects.list("part")).map(
              async (id) => (await scene.objects.call("part", id, "inspect")).status,
            ),
          ),
      }),
    );
  });
}

/** It takes three seconds to stop. */
async function part(run, { note }) {
  try {
    await run.waitForEvent("never");
  } finally {
    await run.sleep("undo", 3_000, { cleanup: true });
    await note(run, "undone", { cleanup: true });
  }
}

for (const [how, instead, wanted] of [
  ["whose answer is lost", thenFails, ["undone", "refund"]],
  ["whose answer is slow", (real, pause) => real().then(() => pause(1_500)), ["undone", "refund"]],
  ["that is lost", fails, ["refund"]],
  [
    "that the cancellation overtakes",
    (_, pause, args, objects) => pause(1_500).then(() => objects.call(...args.slice(0, 4))),
    ["refund"],
  ],
])
  for (const end of ["timeout", "signal"])
    test(`runs: after a ${end}, a cleanup step waits for a child with a start ${how}`, (t) =>
      withRuns(
        {
          part,
          async flow(run, { note }) {
            const race = new AbortController();
            const options = end === "signal" ? { signal: race.signal } : { timeoutMs: 1_000 };
            await Promise.race([run.child("pay", "part", 0, options), run.sleep("limit", 1_100)]).catch(
              () => {},
            );
            race.abort();
            await note(run, "refund", { cleanup: true });
          },
        },
        async ({ call, result, onceCalled, pause, log, children, objects }) => {
          onceCalled(/_startChild/, (real, ...args) => instead(real, pause, args, objects));
          await call("start");
          t.is(await result(), undefined);
          await pause(5_000);
          t.deepEqual([log, await children()], [wanted, ["cancelled"]]);
        },
      ));

/** A queue of tasks that takes `addMs` to add a task. `report` passes the end of a task to its run. */
async function queueOf({ objects, pause }, addMs = 0) {
  const queue = { added: [], cancelled: [] };
  await connectTasks(objects, {
    configure: async () => {},
    async work(_, handler) {
      queue.report = (id, ended) => handler({ input: queue.added[id], children: [ended] });
    },
    async addFlow({ input }) {
      const id = queue.added.push(input) - 1;
      await pause(addMs);
      return { children: [{ id }] };
    },
    cancel: async (id) => queue.cancelled.push(id),
  });
  return queue;
}

for (const addMs of [0, 1_500])
  test(`runs: a task that times out is cancelled before a cleanup step, if adding it takes ${addMs} ms`, (t) =>
    withRuns(
      {
        flow: (run, { note }) =>
          run.task("pay", 0, { timeoutMs: 1_000 }).catch(() => note(run, "refund", { cleanup: true })),
      },
      async (scene) => {
        const { call, pause, log, result } = scene;
        const queue = await queueOf(scene, addMs);
        await call("start");
        await pause(5_000);
        t.deepEqual([queue.cancelled, log], [[0], []]);
        await queue.report(0, { status: "failed", error: "cancelled" });
        t.deepEqual([await result(100), log], [undefined, ["refund"]]);
      },
    ));

test("runs: each task's first report counts, and none reaches a later run with the same id", (t) =>
  withRuns(
    { flow: (run) => Promise.all(upTo(4).map((i) => run.task(`${i}`).catch((error) => error.cause.name))) },
    async (scene) => {
      const { call, pause, result } = scene;
      const queue = await queueOf(scene);
      const report = (id, output, more) => queue.report(id, { status: "completed", output, ...more });
      await call("start");
      await pause(100);
      await call("cancel", "", { force: true });
      await pause(2_000);
      t.deepEqual([queue.cancelled, await call("start")], [upTo(4), true]);
      await pause(100);
      await report(0, "earlier run");
      await Promise.all([report(4, "first"), report(4, "second")]);
      await report(5, "x".repeat(65_536));
      await report(6, undefined, { error: "" });
      await report(7, undefined, { status: "failed" });
      t.deepEqual(await result(), ["first", "WorkflowUsageError", "TaskFailedError", "TaskFailedError"]);
    },
    { keepMs: 1_000 },
  ));

test("runs: a start and a report are repeated until they arrive, even after keepMs", (t) =>
  withRuns(
    { flow: (run) => run.child("one", "part"), part: (run, { note }) => note(run, "worked").then(() => 7) },
    async ({ call, result, onceCalled, log, children }) => {
      const refused = () => Promise.reject(new UnknownMethodError("The type is not known yet."));
      onceCalled(/_startChild/, fails);
      for (const instead of [fails, refused, fails]) onceCalled(/_report/, instead);
      await call("start");
      t.deepEqual([await result(), log], [7, ["worked"]]);
      t.true((await children()).length <= 1);
    },
    { keepMs: 1_000 },
  ));

for (const end of ["returns", "throws", "is cancelled by force"])
  test(`runs: a run that ${end} stops each child and step, although messages fail and keepMs passes`, (t) =>
    withRuns(
      {
        part: (run) => run.waitForEvent("never"),
        async flow(run, { log }) {
          const work = ({ signal }) =>
            new Promise(() => signal.addEventListener("abort", () => log.push("aborted")));
          const open = [run.child("a", "part"), run.child("b", "part"), run.step("long", work)];
          await Promise.race([...open, run.waitForEvent("end")]);
          if (end === "throws") throw new Error("No");
        },
      },
      async ({ call, pause, onceCalled, log, children, metric }) => {
        for (const _ of upTo(3)) onceCalled(/_cancelChild/, fails);
        await call("start");
        await pause(100);
        await (end === "is cancelled by force" ? call("cancel", "", { force: true }) : call("send", "end"));
        await pause(9_000);
        t.deepEqual(
          [log, await children(), await call("inspect"), metric("works") < 20],
          [["aborted"], [], null, true],
        );
      },
      { keepMs: 1_000 },
    ));

test("runs: a failed commit before or after a step neither repeats the step nor counts it as lost", async (t) => {
  const flow = async (run, { log, pause }) => {
    for (const name of "ab")
      await run.step(name, ({ attempt }) => pause(10).then(() => log.push(`${name}${attempt}`)));
  };
  for (const [pattern, instead] of [
    ...[fails, thenFails].flatMap((how) =>
      [/"start"|\\"start\\"/, /\\"step \\\\\\"b/].map((pattern) => [pattern, how]),
    ),
    [/_resume/, fails],
  ])
    await withRuns({ flow }, async ({ call, once, onceCalled, result, log, metric }) => {
      // Only a failed commit leads to this call.
      if (pattern.source === "_resume") onceCalled(pattern, instead);
      once("txn", pattern.source === "_resume" ? /completed/ : pattern, instead);
      await call("start");
      t.deepEqual(
        [await result(), log, metric("steps_lost")],
        [undefined, ["a1", "b1"], 0],
        `${pattern} ${instead}`,
      );
    });
});

test("runs: steps make no calls, and a run leaves the memory once its caller has the result", (t) =>
  withRuns(
    {
      async flow(run, { pause }) {
        for (const name of "abc") await run.step(name, () => pause(10));
        return "done";
      },
    },
    async ({ call, pause, result, metric }) => {
      await call("start");
      t.is(await result(), "done");
      await pause(1);
      t.deepEqual(["calls", "commits", "awake"].map(metric), [2, 4, 0]);
      t.deepEqual([await call("start"), await result(), metric("awake")], [false, "done", 1]);
    },
  ));

test("runs: a step that ends during the commit of another one is recorded without waiting for the alarm", (t) =>
  withRuns(
    {
      flow: (run, { pause }) =>
        Promise.all([10, 20].map((ms) => run.step(`${ms}`, () => pause(ms).then(() => ms)))),
    },
    async ({ call, once, pause, result }) => {
      await call("start");
      once("txn", /completed/, (real) => pause(30).then(real));
      t.deepEqual(await result(200), [10, 20]);
    },
  ));

test("runs: large results and errors of many steps at once stay within the limits of an object", (t) =>
  withRuns(
    {
      async flow(run) {
        const large = await Promise.all(upTo(7).map((i) => run.step(`${i}`, () => "x".repeat(60_000))));
        const work = ({ attempt }) => {
          if (attempt === 1) throw new Error("x".repeat(7_000));
          return 1;
        };
        return [
          large.join("").length,
          (await Promise.all(upTo(70).map((i) => run.step(`${i}`, work)))).length,
        ];
      },
    },
    async ({ call, result, warnings }) => {
      await call("start");
      t.deepEqual([await result(1_500), warnings], [[420_000, 70], []]);
    },
  ));

test("runs: lost attempts do not use up retries, and a parked run can be resumed or cancelled", (t) =>
  withRuns(
    {
      flow: (run, { log, note }) =>
        run
          .step("work", ({ attempt }) => (log.push(attempt) === 2 ? fails() : new Promise(() => {})), {
            attemptsMax: 2,
            backoffMs: 1,
          })
          .finally(() => note(run, "undone", { cleanup: true })),
    },
    async ({ call, restart, pause, log, result }) => {
      const lose = async (times) => {
        for (const _ of upTo(times)) await restart().then(() => pause(2_500));
        return [(await call("inspect")).status, log.splice(0, log.length, ...log).length];
      };
      await call("start");
      await pause(100);
      t.deepEqual(
        [await lose(2), await lose(2)],
        [
          ["running", 4],
          ["blocked", 4],
        ],
      );
      await call("resume");
      await pause(100);
      t.deepEqual(
        [await lose(2), await lose(1)],
        [
          ["running", 7],
          ["blocked", 7],
        ],
      );
      await call("cancel");
      t.deepEqual([await result(), log], ["WorkflowCancelledError", [...upTo(7, 1), "undone"]]);
    },
  ));

test("runs: a repeated attempt tells the objects that it calls how old its ids are", (t) =>
  withRuns(
    {
      flow: (run) =>
        run.step("call", async ({ objects, idempotencyKey: key, attempt }) => {
          await objects.call("flow", "other", "inspect", [], { id: key });
          if (attempt === 1) await fails();
        }),
    },
    async ({ call, onceCalled, result }) => {
      onceCalled(/"inspect",\[\],\{"ageMs":10\d\d\b/, (real) => real());
      await call("start");
      t.is(await result(), undefined);
    },
  ));

test("runs: a step that has ended is recorded before a cancellation, which the function cannot turn into a result", (t) =>
  withRuns(
    {
      async flow(run, { note, pause }) {
        try {
          await run.step("book", () => pause(10));
          await run.waitForEvent("go").catch(() => note(run, "release", { cleanup: true }));
        } catch {}
        return "done";
      },
    },
    async ({ call, once, onceCalled, pause, result, log }) => {
      once("txn", /completed/, fails);
      onceCalled(/_resume/, (real) => pause(100).then(real));
      await call("start");
      await pause(50);
      await call("cancel");
      t.deepEqual([await result(), log], ["WorkflowCancelledError", ["release"]]);
    },
  ));

test("runs: a replay sees the input and events unchanged, and one event ends one wait", (t) =>
  withRuns(
    {
      async flow(run, _, input) {
        input.push("run");
        const late = await run.sleep("never", 1e6, { signal: AbortSignal.abort("aborted") }).catch(String);
        const events = await Promise.all(
          upTo(3).map(() => run.waitForEvent("go").then((list) => list.push(0) && list)),
        );
        return [input, late, events];
      },
    },
    async ({ call, restart, result }) => {
      await call("start", []);
      for (const i of [1, 2, 3]) await call("send", "go", [i]).then(restart);
      t.deepEqual(await result(), [
        ["run"],
        "aborted",
        [
          [1, 0],
          [2, 0],
          [3, 0],
        ],
      ]);
    },
  ));

test("runs: resultOf outlasts failed calls, misses no end, and leaves no subscription", (t) =>
  withRuns(
    { flow: (run) => run.waitForEvent("go") },
    async ({ call, objects, onceCalled, result, metric, pause }) => {
      t.is(await result(), "WorkflowNotFoundError");
      await call("start");
      const abort = new AbortController();
      const aborted = resultOf(objects, "flow", "1", { signal: abort.signal, timeoutMs: 1e6 }).catch(String);
      await pause(10);
      abort.abort("aborted");
      t.deepEqual([await aborted, await result(10)], ["aborted", "TimeoutError"]);
      onceCalled(/_summary/, (real) => real().finally(() => call("send", "go", 7)));
      onceCalled(/_summary/, fails);
      onceCalled(/_summary/, fails);
      t.deepEqual([await result(), metric("subscriptions")], [7, 0]);
    },
  ));

test("runs: resultOf needs no subscription for a short run, and takes one for a run that is long or waits", (t) =>
  withRuns(
    {
      flow: (run, { pause }, ms) =>
        ms ? run.step("work", () => pause(ms).then(() => ms)) : run.sleep("rest", 100),
    },
    async ({ objects, metric, pause }) => {
      const subscriptionsAfter = async (workMs, waitMs) => {
        const id = String(workMs);
        await objects.call("flow", id, "start", [workMs]);
        const result = resultOf(objects, "flow", id);
        await pause(waitMs);
        return [metric("subscriptions"), await result];
      };
      t.deepEqual(await subscriptionsAfter(100, 50), [0, 100]);
      t.deepEqual(await subscriptionsAfter(1_000, 500), [1, 1_000]);
      t.deepEqual(await subscriptionsAfter(0, 50), [1, undefined]);
    },
  ));

test("runs: calls of resultOf leave room for the run's own calls", (t) =>
  onObjects(
    ({ pause }) => ({ flow: defineWorkflow({ run: (run) => run.step("work", () => pause(100)) }) }),
    { queueMax: 4 },
    async ({ objects, pause }) => {
      await objects.call("flow", "1", "start");
      const results = [];
      for (let i = 0; i < 4; i++) {
        results.push(resultOf(objects, "flow", "1"));
        await pause(15);
      }
      await pause(200);
      t.is((await objects.call("flow", "1", "inspect")).status, "completed");
      await Promise.all(results);
    },
  ));

test("runs: a start that has read an outdated copy of the store does not start the run again", (t) =>
  withRuns(
    { flow: (run, { note }, text) => note(run, text) },
    async ({ call, result, restart, once, log, metric }) => {
      await call("start", "first");
      await result();
      await restart();
      once("get", /stale/, async () => null);
      t.deepEqual([await call("start", "second"), metric("conflicts"), log], [false, 1, ["first"]]);
    },
  ));

test("runs: an attempt that waits for its turn is not lost, has no time limit yet, and does not begin after a cancellation", async (t) => {
  for (const how of ["restart", "failed begin", "slow begin", "cancel"]) {
    const work =
      ({ log }) =>
      ({ attempt }) =>
        attempt > 2 ? void log.push("worked") : new Promise(() => {});
    await withRuns(
      { flow: (run, scene) => run.step("work", work(scene), { attemptsMax: 1, holdMsMax: 5_000 }) },
      async ({ call, restart, pause, onceCalled, result, log, metric }) => {
        await call("start");
        await restart().then(() => pause(2_500));
        await restart();
        onceCalled(/_begin/, (real) => (how === "failed begin" ? fails() : pause(9_000).then(real)));
        await pause(2_500);
        if (how === "restart") await restart();
        if (how === "cancel") await call("cancel");
        t.is(await result(), how === "cancel" ? "WorkflowCancelledError" : undefined, how);
        await pause(10_000);
        t.deepEqual(
          [log, metric("steps_lost")],
          [how === "cancel" ? [] : ["worked"], how === "restart" ? 0 : 1],
          how,
        );
      },
    );
  }
});

test("runs: an attempt that its node reports as interrupted after it was taken for lost no longer counts", (t) =>
  withRuns(
    { flow: (run) => run.step("work", () => new Promise(() => {})) },
    async ({ call, restart, pause, store }) => {
      await call("start");
      for (const _ of upTo(3)) await restart().then(() => pause(2_500));
      t.like(await call("inspect"), { status: "blocked", waitingFor: [{ lostAttempts: 3 }] });
      const { key } = JSON.parse((await store.get("$objects/data/flow/1\0")).value.split("\n")[1]).run;
      await call("_interrupted", { runKey: "earlier", step: 0 }, 1);
      t.like(await call("inspect"), { status: "blocked" });
      await call("_interrupted", { runKey: key, step: 0 }, 1);
      t.like(await call("inspect"), { status: "running", waitingFor: [{ lostAttempts: 2, attempts: 4 }] });
    },
  ));

test("runs: a cleanup step waits for each of several attempts and children that have timed out", async (t) => {
  const work = ({ pause, log }, ms) => pause(ms).then(() => log.push(ms));
  for (const kind of ["step", "child"])
    await withRuns(
      {
        part: (run, scene, ms) => run.step("work", () => work(scene, ms)),
        async flow(run, scene) {
          for (const ms of [7_000, 1_000]) {
            await (kind === "child"
              ? run.child("work", "part", ms, { timeoutMs: 100 })
              : run.step("work", () => work(scene, ms), { holdMsMax: 100, attemptsMax: 1 })
            ).catch(() => {});
          }
          await scene.note(run, "refund", { cleanup: true });
        },
      },
      async ({ call, result, log }) => {
        await call("start");
        t.deepEqual([await result(), log], [undefined, [1_000, 7_000, "refund"]]);
      },
    );
});

test("runs: a result that is too large fails the run, and a wait that is cancelled at once starts nothing", (t) =>
  withRuns(
    {
      part,
      async flow(run) {
        await run.child("never", "part", 0, { signal: AbortSignal.abort() }).catch(() => {});
        return "x".repeat(65_535);
      },
    },
    async ({ call, result, children, pause }) => {
      await call("start");
      await pause(100);
      t.deepEqual([await result(), await children()], ["WorkflowFailedError", []]);
    },
  ));

test("runs: reports of tasks are never given up, and a task waits while its node is not connected to tasks", (t) =>
  withRuns({ flow: (run) => run.task("pay") }, async (scene) => {
    const { objects, call, pause, result, log } = scene;
    const tasks = {
      addFlow: () => t.fail(),
      configure: async (_, options) => log.push(Math.min(options.attemptsMax, options.lostAttemptsMax)),
      work: async () => ({ [Symbol.asyncDispose]: async () => log.push("closed") }),
    };
    const [first, second] = [await connectTasks(objects, tasks), await connectTasks(objects, { ...tasks })];
    await second[Symbol.asyncDispose]();
    await call("start");
    await pause(100);
    const queue = await queueOf(scene);
    await first[Symbol.asyncDispose]();
    await pause(3_000);
    await queue.report(0, { status: "completed", output: 7 });
    t.deepEqual([await result(), log], [7, [...Array(4).fill(1e6), ...Array(4).fill("closed")]]);
  }));

test("runs: the limiter grants many slots although its reads together outlast a method's time limit [slow]", (t) =>
  onObjects(
    () => ({
      flow: defineWorkflow({
        keyRateMax: 1,
        keyRateWindowMs: 10_000,
        run: (run) => run.step("work", () => 1),
      }),
    }),
    { methodTimeoutMs: 2_000 },
    async ({ objects, store, pause }) => {
      // The second runs of all keys become due together.
      const ids = upTo(80).map(String);
      await Promise.all(ids.map((id) => objects.get("flow", id).start(undefined, { key: `${id % 40}` })));
      await pause(5_000);
      const range = store.range.bind(store);
      let slowReads = 0;
      store.range = async (keys, options) => {
        if (keys.prefix?.includes("/waiting/") && ++slowReads) await pause(100);
        return range(keys, options);
      };
      const results = await Promise.all(
        ids.map((id) => resultOf(objects, "flow", id, { timeoutMs: 60_000 })),
      );
      t.true(results.every((result) => result === 1) && slowReads >= 40);
    },
  ));

test("runs: an alarm that is set during a reading of the index causes another reading only if it is due soon", (t) =>
  withRuns({ flow: (run, _, ms) => run.sleep("rest", ms) }, async ({ objects, once, pause }) => {
    /** Starts a run during a slow reading. Returns its status, and whether the next reading has come, 200 ms later. */
    const startDuringReading = async (ms) => {
      const { promise, resolve } = Promise.withResolvers();
      let isReadAgain = false;
      once("range", /due.*stale/, async (real) => {
        const page = await real();
        await objects.call("flow", String(ms), "start", [ms]);
        once("range", /due.*stale/, (real) => real().finally(() => (isReadAgain = true)));
        resolve();
        return page;
      });
      await promise;
      await pause(200);
      return [(await objects.call("flow", String(ms), "inspect")).status, isReadAgain];
    };
    await pause(1_500);
    t.deepEqual(await startDuringReading(60_000), ["running", false]);
    await pause(1_000);
    t.deepEqual(await startDuringReading(100), ["completed", true]);
  }));
