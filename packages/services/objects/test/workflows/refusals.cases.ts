// A run refuses or fails where it would repeat or skip work. The tests are serial, because each gives its steps little real time.
import { readFileSync } from "node:fs";
import test from "ava";
import { defineWorkflow, type StepOptions } from "../../src/workflows/index.ts";
import { bench, childAt, defined, marked, once, started, undoing } from "../support/retries.ts";
import { resultOf } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

test.serial(
  "retry: a deleted child that was not asked in time fails the step, and does not start over",
  async (t) => {
    const { broken, step, keysOf } = bench("ship");
    const flows = {
      flow: (run) => run.child("order", "order"),
      order: { keepMs: 1_000, run: async (run) => [await step(run, "charge"), await step(run, "ship")] },
    };
    const { objects, flow, result } = await started(t, flows);
    await objects.advance(2_000);
    broken.clear();
    await objects.restart(defined({ flow: flows.flow }));
    t.true(await flow.retry());
    await objects.restart(defined(flows));
    await objects.advance(5_000);
    await t.throwsAsync(result, { message: /no record.*pass from/ });
    await t.throwsAsync(flow.retry(), { message: /no record/ });
    t.is(keysOf("charge"), 1);
  },
);

test.serial(
  "retry: a plain retry needs no record of a child that has completed or never started",
  async (t) => {
    const { log, step } = bench();
    const flows = {
      async flow(run) {
        const [late] = await Promise.allSettled([run.child("late", "late"), run.child("brief", "brief")]);
        if (late.status === "rejected") throw late.reason;
      },
      brief: { keepMs: 1_000, run: (run) => run.sleep("s", 100).then(() => step(run, "brief")) },
    };
    const { objects, flow, result } = await started(t, flows);
    await objects.advance(5_000);
    await objects.restart(defined({ ...flows, late: (run) => step(run, "late") }));
    t.true(await flow.retry());
    await result();
    t.deepEqual(log, ["brief", "late"]);
  },
);

test.serial("retry: from refuses a shared name, and takes a number", async (t) => {
  const paid: string[] = [];
  let isFixed = false;
  const pay = (to: string) => () =>
    to === "bob" && !isFixed ? Promise.reject(new Error("No")) : paid.push(to);
  const { flow, result } = await started(t, {
    async flow(run) {
      let hasFailed = false;
      for (const to of ["ann", "bob", "eve"])
        await run.step("pay", pay(to), once).catch(() => (hasFailed = true));
      if (hasFailed) throw new Error("Some are not paid.");
    },
  });
  isFixed = true;
  await t.throwsAsync(flow.retry({ from: "pay" }), {
    code: "WORKFLOW_USAGE",
    message: /0, 2 \(completed\) and 1 \(failed\).*from: 1 }.*new idempotency keys/,
  });
  await t.throwsAsync(flow.retry({ from: 3 }), { message: /no step 3/ });
  for (const from of [-1, 0.5, null])
    await t.throwsAsync(flow.retry({ from }), { message: /name or the number/ });
  t.deepEqual(paid, ["ann", "eve"]);
  await flow.retry({ from: 1 });
  await result();
  t.deepEqual(paid, ["ann", "eve", "bob", "eve"]);
});

/** How each changes the workflows while the grandchild sleeps before its failure. */
const unsettled = {
  "its report is unsent": ({ middle, ...others }) => others,
  "its parent's report is unsent": ({ flow, ...others }) => others,
  "its parent has not taken the report": (flows) => ({ ...flows, middle: (run) => run.sleep("changed", 1) }),
  "an ancestor waits before its cleanup": (flows) => flows,
};
for (const [title, change] of Object.entries(unsettled))
  test.serial(`retry: a child is refused while ${title}`, async (t) => {
    const { broken, log, step } = bench("ship");
    const refund = (run) => run.sleep("s", 5_000).then(() => step(run, "refund"));
    const flows = {
      flow: (run) => run.child("c", "middle").catch(undoing(() => refund(run))),
      middle: (run) => run.child("c", "child"),
      child: (run) => run.sleep("s", 1_000).then(() => step(run, "ship")),
    };
    const { objects, flow, result } = await started(t, flows);
    const below = async (run, type) => objects.get(type, (await run.inspect()).waitingFor[0].child.id);
    const child = await below(await below(flow, "middle"), "child");
    await objects.restart(defined(change(flows)));
    await objects.advance(1_000);
    broken.clear();
    await t.throwsAsync(child.retry(), { code: "WORKFLOW_USAGE", message: /may still react/ });
    await objects.restart(defined(flows));
    await objects.advance(20_000);
    t.deepEqual(log, ["ship", "refund"]);
    await flow.retry({ from: "c" });
    t.is(await result(), "ship");
  });

test.serial("retry: a child whose ancestor was deleted needs from", async (t) => {
  const { broken, log, step } = bench("ship");
  const { objects, flow } = await started(t, {
    flow: { keepMs: 1_000, run: (run) => run.child("c", "child").catch(() => step(run, "refund")) },
    child: (run) => step(run, "ship"),
  });
  const child = await childAt(objects, flow, "child");
  await objects.advance(2_000);
  broken.clear();
  await t.throwsAsync(child.retry(), { code: "WORKFLOW_USAGE", message: /was deleted.*from: "ship"/ });
  t.deepEqual(log, ["ship", "refund"]);
  t.true(await child.retry({ from: "ship" }));
});

const compensations = {
  step: (run, step, options) => step(run, "refund", options),
  child: (run, _, options) => run.child("refund", "refund", undefined, options),
  sleep: (run, step, options) => run.sleep("refund", 10, options).then(() => step(run, "refund", marked)),
  event: (run, step, options) => run.waitForEvent("refund", options).then(() => step(run, "refund", marked)),
};
for (const [kind, compensate] of Object.entries(compensations))
  test.serial(
    `cancel: an unmarked ${kind} fails the run, and a retry finishes the cleanup once it is marked`,
    async (t) => {
      const { log, step } = bench();
      let options = {};
      const { objects, flow, inspect } = await started(t, {
        flow: (run) =>
          run.sleep("s", 5_000).then(
            () => step(run, "ship"),
            () => compensate(run, step, options),
          ),
        refund: (run) => step(run, "refund"),
      });
      await flow.send("refund");
      await flow.cancel();
      const { status, error } = await inspect();
      t.deepEqual([status, error.code, log], ["failed", "WORKFLOW_USAGE", []]);
      t.regex(error.message, new RegExp(`${kind} "refund".* has not started.*cleanup: true`));
      options = marked;
      t.true(await flow.retry());
      await objects.advance(10_000);
      t.deepEqual([(await inspect()).status, log], ["cancelled", ["refund"]]);
    },
  );

test.serial(
  "cancel: a loop that swallows the cancellation does no more work, and can end as cancelled",
  async (t) => {
    const { log, step } = bench();
    let onError = (_) => {};
    const { objects, flow, inspect } = await started(t, {
      async flow(run) {
        for (;;) {
          await step(run, "charge");
          await run.sleep("a day", 1_000).catch(onError);
        }
      },
    });
    await flow.cancel();
    await objects.advance(5_000);
    t.is((await inspect()).status, "failed");
    onError = (error) => Promise.reject(error);
    await flow.retry();
    t.deepEqual([(await inspect()).status, log], ["cancelled", ["charge"]]);
  },
);

for (const cleanup of [false, true])
  for (const unlocks of [false, true])
    test.serial(
      `cancel: a step that follows a failure gets no further attempt, until cleanup is ${cleanup}${unlocks ? ", before other cleanup" : ""}`,
      async (t) => {
        const { broken, log, step, keysOf } = bench("card", "bank");
        const options: StepOptions = { attemptsMax: 5, backoffMs: 5_000 };
        const { objects, flow, inspect } = await started(t, {
          flow: (run) =>
            step(run, "card")
              .catch(() => step(run, "bank", options))
              .then(() => run.sleep("s", 60_000))
              .finally(() => unlocks && step(run, "unlock", marked)),
        });
        broken.clear();
        await flow.cancel();
        await objects.advance(20_000);
        const { status, error } = await inspect();
        const charges = () => log.filter((name) => name === "bank").length;
        t.deepEqual([status, charges(), log.includes("unlock")], ["failed", 1, unlocks]);
        t.regex(error.message, /stopped step "bank".*cleanup: true.*cleanup: false/);
        Object.assign(options, { cleanup });
        if (cleanup && unlocks) await t.throwsAsync(flow.retry(), { message: /"bank".*from: "unlock"/ });
        await flow.retry(cleanup && unlocks ? { from: "unlock" } : {});
        await objects.advance(20_000);
        t.deepEqual([(await inspect()).status, charges(), keysOf("bank")], ["cancelled", cleanup ? 2 : 1, 1]);
      },
    );

test.serial(
  "cancel: a compensation ends its attempt, and its next unmarked step fails the run",
  async (t) => {
    const { log, step } = bench("ship");
    const unbooked = Promise.withResolvers<void>();
    let options = {};
    const { objects, flow, inspect } = await started(
      t,
      {
        flow: (run) =>
          step(run, "ship").catch(async () => {
            await run.step("unbook", () => unbooked.promise);
            await step(run, "refund", options);
            await run.sleep("s", 5_000);
          }),
      },
      undefined,
      { workWaitMs: 500 },
    );
    await flow.cancel();
    unbooked.resolve();
    await objects.advance(1_000);
    t.regex((await inspect()).error.message, /stopped step "refund"/);
    options = marked;
    await flow.retry();
    await objects.advance(1_000);
    t.deepEqual([(await inspect()).status, log], ["cancelled", ["ship", "refund"]]);
  },
);

test.serial("cancel: a retry from a step of the cleanup keeps the cancellation", async (t) => {
  const { log, step } = bench();
  let options = {};
  const { objects, flow, inspect } = await started(t, {
    flow: (run) =>
      run.sleep("s", 5_000).then(
        () => step(run, "ship"),
        () => step(run, "refund", options).finally(() => step(run, "unlock", marked)),
      ),
  });
  await flow.cancel();
  t.is((await inspect()).status, "failed");
  options = marked;
  await t.throwsAsync(flow.retry(), { message: /from: "unlock" }\. With it/ });
  await flow.retry({ from: "unlock" });
  await objects.advance(10_000);
  t.deepEqual([(await inspect()).status, log], ["cancelled", ["unlock", "refund", "unlock"]]);
});

test.serial("cancel: a child finishes its refused cleanup after its parent has gone on", async (t) => {
  const { log, step } = bench();
  let options = {};
  const { objects, flow } = await started(t, {
    flow: (run) => run.child("c", "child", undefined, { timeoutMs: 1_000 }).catch(() => step(run, "mail")),
    child: (run) =>
      run.sleep("s", 5_000).then(
        () => step(run, "ship"),
        () => step(run, "refund", options),
      ),
  });
  await objects.advance(1_000);
  const child = await childAt(objects, flow, "child");
  options = marked;
  t.true(await child.retry());
  await objects.advance(10_000);
  t.deepEqual([(await child.inspect()).status, log], ["cancelled", ["mail", "refund"]]);
});

test.serial("cancel: a run that has begun its unmarked compensation under 1.2.0 finishes it", async (t) => {
  const { log, step } = bench();
  const flow = async (run) => {
    try {
      await step(run, "charge");
      await run.waitForEvent("shipped");
    } catch (error) {
      await step(run, "unbook");
      await run.sleep("pause", 5_000);
      await step(run, "refund");
      throw error;
    }
  };
  const stored = JSON.parse(
    readFileSync(new URL("../stored/compensating-run.json", import.meta.url), "utf8"),
  );
  await using objects = await testObjects(defined({ flow }), { now: 1_800_000_000_000 });
  await objects.store.txn({ do: Object.entries(stored).map(([put, value]) => ({ put, value })) });
  await objects.advance(10_000);
  t.deepEqual([(await objects.get("flow", "1").inspect()).status, log], ["cancelled", ["refund"]]);
});

test.serial("cancel: afterCancel is accepted only if it asks for the rule", (t) => {
  const run = async () => {};
  t.notThrows(() => defineWorkflow({ run, afterCancel: "cleanup" }));
  t.throws(() => defineWorkflow({ run, afterCancel: "warn" }), { message: /afterCancel.*cleanup: true/ });
});

const forgettings = {
  "a step": (ship) => ship(),
  "a child": (_, run) => run.child("ship", "child"),
  "an async function": async (ship) => void (await ship()),
  "Promise.all": (ship) => Promise.all([ship()]),
};
for (const [title, begin] of Object.entries(forgettings))
  for (const continues of [false, true])
    test.serial(
      `await: a run that ${continues ? "continues" : "returns"} without ${title} fails, and a retry does that work`,
      async (t) => {
        const { log, step } = bench();
        let isFixed = false;
        const { flow, result } = await started(t, {
          async flow(run, isOver) {
            if (isOver) return;
            await step(run, "charge");
            const shipping = begin(() => step(run, "ship"), run);
            if (isFixed) await shipping;
            if (continues) return run.continueAsNew(true);
          },
          child: (run) => step(run, "ship"),
        });
        await t.throwsAsync(result, { message: /without awaiting \w+ "ship"/ });
        isFixed = true;
        await flow.retry();
        await result();
        t.deepEqual(log, ["charge", "ship"]);
      },
    );

test.serial("await: an earlier step without await fails the run unless it has completed", async (t) => {
  const { broken, step } = bench("ship");
  const { objects, flow, result } = await started(t, {
    async flow(run, attemptsMax = 1) {
      const shipping = step(run, "ship", { attemptsMax, backoffMs: 60_000 });
      await run.sleep("s", 1_000);
      if (broken.size === 0) await shipping;
    },
  });
  await objects.get("flow", "2").start(2);
  await objects.advance(1_000);
  broken.clear();
  for (const id of ["1", "2"])
    await t.throwsAsync(resultOf(objects, "flow", id), { message: /without awaiting step "ship"/ });
  await flow.retry();
  await objects.advance(1_000);
  await result();
});
