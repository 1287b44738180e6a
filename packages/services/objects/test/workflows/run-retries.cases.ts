import test, { type ExecutionContext } from "ava";
import { WorkflowFailedError } from "../../src/workflows/index.ts";
import { bench, childAt, defined, marked, once, started, undoing } from "../support/retries.ts";

test.serial(
  "retry: the failed step runs again with its key, and the steps before it do not [slow]",
  async (t) => {
    const { broken, log, step, keysOf } = bench("b");
    const { objects, flow, inspect, result } = await started(t, {
      flow: async (run) => [await step(run, "a"), await step(run, "b"), await run.waitForEvent("go")],
    });
    await t.throwsAsync(result, { instanceOf: WorkflowFailedError });
    t.true(await flow.retry());
    t.is((await inspect()).status, "failed");
    broken.clear();
    t.true(await flow.retry());
    t.false(await flow.retry(), "the run is running");
    await objects.advance(8 * 86_400_000);
    await objects.restart();
    await flow.send("go", "c");
    t.deepEqual(await result(), ["a", "b", "c"]);
    t.deepEqual([log, keysOf("b")], [["a", "b", "b", "b"], 1]);
    t.like(await inspect(), { retries: 2, error: undefined });
    t.false(await flow.retry({ from: "a" }), "the run has completed");
    await t.throwsAsync(objects.get("flow", "2").retry(), { code: "WORKFLOW_NOT_FOUND" });
  },
);

test.serial(
  "retry: after compensation the caller chooses, and repeated steps get new keys and the same events",
  async (t) => {
    const { broken, log, step, keysOf } = bench("ship");
    const { objects, flow, result } = await started(t, {
      async flow(run) {
        await step(run, "charge");
        const address = await run.waitForEvent("address");
        try {
          await step(run, "ship");
        } catch (error) {
          await step(run, "refund");
          throw error;
        }
        return [address, await run.waitForEvent("address")];
      },
    });
    await Promise.all([flow.send("address", "Vienna"), flow.send("address", "Graz")]);
    await t.throwsAsync(result);
    await t.throwsAsync(flow.retry(), { code: "WORKFLOW_USAGE", message: /"refund".*from: "ship"/ });
    await t.throwsAsync(flow.retry({ from: "chrge" }), { message: /no step "chrge".*"charge"/ });
    await flow.retry({ from: "charge" });
    await t.throwsAsync(result);
    broken.clear();
    await objects.restart();
    await flow.retry({ from: "charge" });
    t.deepEqual(await result(), ["Vienna", "Graz"]);
    t.is(log.join(), "charge,ship,refund,charge,ship,refund,charge,ship");
    t.deepEqual(["charge", "ship", "refund"].map(keysOf), [3, 3, 2]);
  },
);

test.serial("retry: parallel steps that completed after the failure keep their results", async (t) => {
  const { broken, log, step } = bench("a", "c");
  const { flow, result } = await started(t, {
    async flow(run) {
      const ends = await Promise.allSettled(["a", "b", "c", "d"].map((name) => step(run, name)));
      if (ends.some(({ status }) => status === "rejected")) throw new Error("Some have failed.");
      return ends.map(({ value }) => value);
    },
  });
  broken.clear();
  await flow.retry();
  t.deepEqual(await result(), ["a", "b", "c", "d"]);
  t.is(log.join(), "a,b,c,d,a,c");
});

test.serial(
  "retry: a run that failed outside a step continues with a fix, also one in a new version",
  async (t) => {
    const { log, step } = bench();
    const faulty = async (run) => (await step(run, "a")).missing.field;
    const fixed = async (run) => (await step(run, "a")) + (await step(run, "b"));
    const { objects, flow, inspect, result } = await started(t, { flow: faulty });
    await objects.restart(defined({ flow: { version: 2, run: fixed, earlier: { 1: faulty } } }));
    await flow.retry();
    t.like(await inspect(), { status: "failed", version: 1 });
    await t.throwsAsync(flow.retry({ version: 3 }), { message: /no version 3/ });
    await flow.retry({ version: 2 });
    t.deepEqual([await result(), log], ["ab", ["a", "b"]]);
  },
);

test.serial(
  "retry: a blocked run follows the new code, and drops steps only if the caller names one",
  async (t) => {
    const { log, step } = bench();
    const through = (names: string[]) => async (run) => {
      for (const name of names) await step(run, name);
      return run.waitForEvent("go");
    };
    const { objects, flow, inspect, result } = await started(t, { flow: through(["a", "b"]) });
    await objects.restart(defined({ flow: through(["a", "b", "c"]) }));
    t.true(await flow.retry());
    t.like(await inspect(), { status: "running" });
    await objects.restart(defined({ flow: through(["a", "x", "c"]) }));
    await t.throwsAsync(flow.retry(), { message: /would drop "b", "c".*from: "b"/ });
    await t.throwsAsync(flow.retry({ from: "c" }), { message: /earlier step than "c"/ });
    await flow.retry({ from: "b" });
    await objects.advance(0);
    await objects.restart();
    await flow.send("go", 1);
    t.deepEqual([await result(), log.join()], [1, "a,b,c,x,c"]);
  },
);

/** A parent with a child that fails, and one that its failure cancels. */
async function family(t: ExecutionContext) {
  const steps = bench("bad 2");
  const { step } = steps;
  const world = await started(t, {
    flow: (run) => run.child("parent", "parent"),
    parent: (run) => Promise.all(["bad", "slow"].map((name) => run.child(name, "child", name))),
    async child(run, name) {
      await step(run, `${name} 1`);
      await run.sleep("wait", name === "slow" ? 5_000 : 1_000);
      return step(run, `${name} 2`);
    },
  });
  await world.objects.advance(2_000);
  const {
    status,
    steps: [parent],
  } = await world.inspect();
  t.is(status, "failed");
  const [bad] = (await world.objects.get("parent", parent.child.id).inspect()).steps;
  steps.broken.clear();
  return { ...world, ...steps, bad: world.objects.get("child", bad.child.id) };
}

for (const who of ["bad", "flow"])
  test.serial(
    `retry: a retry of the ${who === "bad" ? "child" : "parent"} continues the whole family`,
    async (t) => {
      const world = await family(t);
      t.true(await world[who].retry());
      await world.objects.advance(5_000);
      t.like(await world.inspect(), { status: "completed", result: ["bad 2", "slow 2"] });
      t.is(world.log.toSorted().join(), "bad 1,bad 2,bad 2,slow 1,slow 2");
      t.is(world.keysOf("bad 2"), 1);
    },
  );

test.serial(
  "retry: a parent that has compensated refuses its child's retry, and does not continue by itself",
  async (t) => {
    const { broken, log, step } = bench("work");
    const { objects, flow, inspect, result } = await started(t, {
      flow: (run) =>
        run.child("child", "child").catch(async (error) => {
          await step(run, "undo");
          throw error;
        }),
      child: (run) => step(run, "work"),
    });
    broken.clear();
    const child = objects.get("child", (await inspect()).steps[0].child.id);
    await t.throwsAsync(child.retry(), {
      code: "WORKFLOW_USAGE",
      message: /"undo" since.*Retry that run.*from: "work"/,
    });
    await child.retry({ from: "work" });
    t.is((await inspect()).status, "failed");
    t.regex(objects.warnings.join(), /does not continue with its retried child/);
    await flow.retry({ from: "child" });
    t.deepEqual([await result(), log.join()], ["work", "work,undo,work"]);
  },
);

test.serial(
  "retry: the advice has the number of the namesake that has failed the run, and names what it repeats",
  async (t) => {
    const { step } = bench();
    const paid: number[] = [];
    let isFixed = false;
    const pay = (to: number) => () => {
      if (to % 2 === 1 && !isFixed) throw new Error(`${to} is closed`);
      paid.push(to);
    };
    const { flow, result } = await started(t, {
      async flow(run) {
        const ends = await Promise.allSettled([0, 1, 2, 3, 4].map((to) => run.step("pay", pay(to), once)));
        const failed = ends.find(({ status }) => status === "rejected");
        if (failed) await undoing(() => step(run, "notify"))(failed.reason);
      },
    });
    isFixed = true;
    await t.throwsAsync(flow.retry(), { message: /from: 3 }\. .*new idempotency keys.*"notify"\.$/ });
    await flow.retry({ from: 1 });
    await result();
    t.deepEqual(paid, [0, 2, 4, 1, 3]);
  },
);

test.serial(
  "retry: the advice has the number of an earlier namesake, and is plain if it repeats nothing",
  async (t) => {
    const { step } = bench("a", "b");
    const { objects, flow } = await started(t, {
      flow: (run) => step(run, "a").catch(undoing(() => run.step("a", () => {}))),
      other: (run) => step(run, "a").catch(undoing(() => step(run, "b").catch(() => run.sleep("s", 0)))),
    });
    await t.throwsAsync(flow.retry(), { message: /from: 0 }.*new idempotency keys/ });
    await objects.get("other", "1").start();
    await objects.advance(0);
    await t.throwsAsync(objects.get("other", "1").retry(), { message: /"a" } if nothing was undone\.$/ });
  },
);

/** A failure after a second cancels the grandchild, which has charged, and refunds. */
async function cancelledFamily(t: ExecutionContext, refundMs = 0) {
  const steps = bench("check");
  const { step } = steps;
  const world = await started(t, {
    flow: (run) =>
      Promise.all([run.child("c", "middle"), run.sleep("s", 1_000).then(() => step(run, "check"))]),
    middle: (run) => run.child("c", "child"),
    async child(run) {
      await step(run, "charge");
      await run
        .sleep("wait", 5_000)
        .catch(undoing(() => run.sleep("s", refundMs, marked).then(() => step(run, "refund", marked))));
    },
  });
  await world.objects.advance(1_000);
  steps.broken.clear();
  return { ...world, ...steps };
}

for (const isLate of [false, true])
  test.serial(
    `retry: only from starts a child over that ${isLate ? "is still being" : "was"} cancelled`,
    async (t) => {
      const { objects, flow, inspect, keysOf } = await cancelledFamily(t, isLate ? 500 : 0);
      if (isLate) await flow.retry();
      await objects.advance(10_000);
      await t.throwsAsync(flow.retry(), {
        code: "WORKFLOW_USAGE",
        message: /cancelled child.*"charge".*from: "/,
      });
      t.is(keysOf("charge"), 1);
      await flow.retry({ from: isLate ? "c" : "check" });
      await objects.advance(10_000);
      t.deepEqual([(await inspect()).status, keysOf("charge")], ["completed", 2]);
    },
  );

const cancellations = {
  "a caller's cancellation": [(flow) => flow.cancel(), "child", false],
  "a caller's cancellation of a failed child": [(_, child) => child.cancel(), "flow", false],
  "no cancellation that the parent's failure has caused": [(flow) => flow.send("fail"), "flow", true],
  "no such cancellation in the child's own retry": [(flow) => flow.send("fail"), "child", true],
};
for (const [title, [cancel, who, ships]] of Object.entries(cancellations))
  test.serial(`retry: a plain retry keeps ${title}`, async (t) => {
    const { broken, log, step } = bench("check");
    const bug = (error) => Promise.reject(broken.size > 0 ? new Error("bug") : error);
    const { objects, flow, inspect } = await started(t, {
      flow: (run) =>
        Promise.all([run.child("c", "child"), run.waitForEvent("fail").then(() => step(run, "check"))]),
      child: (run) => run.sleep("wait", 5_000).then(() => step(run, "ship"), bug),
    });
    const child = objects.get("child", (await inspect()).waitingFor[0].child.id);
    await cancel(flow, child);
    await objects.advance(0);
    broken.clear();
    t.true(await { flow, child }[who].retry());
    await objects.advance(10_000);
    t.deepEqual(
      [log.includes("ship"), (await child.inspect()).status],
      [ships, ships ? "completed" : "cancelled"],
    );
  });

test.serial("retry: a run that stays cancelled does not start its compensated child over", async (t) => {
  const { log, step } = bench();
  let hasBug = true;
  const { objects, flow, inspect } = await started(t, {
    flow: (run) =>
      run.child("c", "child").catch((error) => Promise.reject(hasBug ? new Error("bug") : error)),
    child: (run) =>
      step(run, "charge")
        .then(() => run.sleep("s", 5_000))
        .catch(undoing(() => step(run, "refund", marked))),
  });
  await flow.cancel();
  await objects.advance(0);
  hasBug = false;
  t.true(await flow.retry());
  t.deepEqual([(await inspect()).status, log], ["cancelled", ["charge", "refund"]]);
});

test.serial(
  "retry: a child is refused after a grandparent's cleanup, even one that has waited for it",
  async (t) => {
    const { step } = bench("check", "ship");
    const { objects, flow } = await started(t, {
      flow: (run) =>
        Promise.all([run.child("c", "middle"), step(run, "check")]).catch(() =>
          step(run, "refund", { cleanup: true }),
        ),
      middle: (run) => run.child("c", "child"),
      child: (run) => run.sleep("s", 1_000).then(() => step(run, "ship")),
    });
    await objects.advance(1_000);
    const child = await childAt(objects, await childAt(objects, flow, "middle"), "child");
    await t.throwsAsync(child.retry(), {
      message: /"1" of flow has started "refund".*steps\. That run is completed\..*from: "ship"/,
    });
  },
);

test.serial("retry: the advice of from names a cancelled child and what it would repeat", async (t) => {
  const { step } = bench("ship");
  const { objects, flow } = await started(t, {
    flow: (run) =>
      Promise.all([run.child("pay", "child"), run.sleep("s", 1_000).then(() => step(run, "ship"))]).catch(
        undoing(() => step(run, "mail")),
      ),
    child: (run) =>
      step(run, "charge")
        .then(() => run.sleep("s", 5_000))
        .catch(undoing(() => step(run, "notice", marked))),
  });
  await objects.advance(1_000);
  await t.throwsAsync(flow.retry(), { message: /from: "ship".*"mail".*start over.*"pay".*repeat "charge"/ });
});

test.serial(
  "retry: a child is refused for work that has followed another failure, and outlasts the child",
  async (t) => {
    const { broken, step } = bench("ship", "flaky");
    const { objects, flow, inspect } = await started(t, {
      flow: (run) =>
        Promise.all([run.child("c", "child"), step(run, "flaky").catch(() => run.child("fallback", "slow"))]),
      child: (run) => run.sleep("s", 1_000).then(() => step(run, "ship")),
      slow: (run) => run.sleep("s", 3_000),
    });
    await objects.advance(3_000);
    broken.clear();
    const child = await childAt(objects, flow, "child");
    await t.throwsAsync(child.retry(), { message: /has started "fallback"/ });
    t.true(await child.retry({ from: "ship" }));
    t.is((await inspect()).status, "completed");
  },
);

for (const hasCharged of [true, false])
  for (const fails of [true, false])
    test.serial(
      `retry: a child ${hasCharged ? "with" : "without"} work before a cleanup that ${fails ? "fails" : "completes"} starts over only with from`,
      async (t) => {
        const { broken, log, step, keysOf } = bench("ship", fails ? "unlock" : "");
        const { objects, flow, inspect } = await started(t, {
          flow: (run) =>
            Promise.all([run.child("c", "child"), run.sleep("s", 1_000).then(() => step(run, "ship"))]),
          async child(run) {
            if (hasCharged) await step(run, "charge");
            await run
              .sleep("s", 5_000)
              .catch(undoing(() => step(run, "release", marked).then(() => step(run, "unlock", marked))));
          },
        });
        await objects.advance(1_000);
        broken.clear();
        log.length = 0;
        const message = hasCharged ? /repeat "charge".*from: "ship"/ : /repeat .*"unlock".*from: "ship"/;
        await t.throwsAsync(flow.retry(), { message });
        t.deepEqual(log, []);
        await flow.retry({ from: "ship" });
        await objects.advance(5_000);
        t.deepEqual([(await inspect()).status, keysOf("charge")], ["completed", hasCharged ? 2 : 0]);
      },
    );

test.serial("continueAsNew: a run lasts beyond stepsMax in bounded space, and loses no event", async (t) => {
  const keys = new Set();
  const { objects, flow, inspect, result } = await started(
    t,
    {
      flow: {
        stepsMax: 3,
        async run(run, seen: number[]) {
          const value = await run.waitForEvent("number");
          if (value === null) return [seen, await run.waitForEvent("late")];
          await run.step("note", ({ idempotencyKey: key }) => void keys.add(key));
          return run.continueAsNew([...seen, value]);
        },
      },
    },
    [],
  );
  await flow.send("late", "kept");
  const numbers = Array.from({ length: 30 }, (_, i) => i);
  await Promise.all(numbers.map((number) => flow.send("number", number)));
  t.like(await inspect(), { continuations: 30, steps: [], events: ["late"] });
  const { entries } = await objects.store.range({ prefix: "$objects/data/flow/1\0i" });
  t.is(entries.length, 3, "the input, the event and the first turn");
  await objects.restart();
  await flow.send("number", null);
  t.deepEqual([await result(), keys.size], [[numbers, "kept"], 30]);
});

test.serial(
  "continueAsNew: the next round has the latest version, and can be retried and cancelled",
  async (t) => {
    const { broken, step, keysOf } = bench("new");
    const round = (name: string) => async (run) => {
      await step(run, name);
      await run.sleep("pause", 1_000);
      return run.continueAsNew();
    };
    const { objects, flow, inspect } = await started(t, { flow: round("old") });
    await objects.restart(defined({ flow: { version: 2, run: round("new"), earlier: { 1: round("old") } } }));
    await objects.advance(1_000);
    t.like(await inspect(), { status: "failed", version: 2 });
    broken.clear();
    await flow.retry();
    await objects.advance(2_000);
    await flow.cancel();
    t.deepEqual([(await inspect()).status, keysOf("new")], ["cancelled", 3]);
  },
);

test.serial("a run that reaches stepsMax can still run cleanup steps", async (t) => {
  const { log, step } = bench();
  const run = async (run) => {
    try {
      for (;;) await step(run, "book");
    } finally {
      await step(run, "release", { cleanup: true });
    }
  };
  const { result } = await started(t, { flow: { run, stepsMax: 2 } });
  await t.throwsAsync(result, { message: /limit of 2 steps/ });
  t.is(log.join(), "book,book,release");
});

test.serial(
  "retry: a child gets the input that its parent passes now, and keeps its completed steps",
  async (t) => {
    const { log, step } = bench();
    let [to, checks] = ["wrong", 0];
    const validate = (value) =>
      value.to === "" ? { issues: [{ message: "is empty" }] } : { value: { ...value, check: ++checks } };
    const { objects, flow, inspect, result } = await started(t, {
      flow: (run) => run.child("child", "child", { to }),
      child: {
        input: { "~standard": { version: 1, vendor: "test", validate } },
        async run(run, input) {
          await step(run, "render");
          const send = () => {
            log.push(`${input.to} ${input.check}`);
            if (input.to !== "ada") throw new Error("unknown");
          };
          await run.step("send", send, once);
          await run.waitForEvent("go");
          return input.to;
        },
      },
    });
    const child = objects.get("child", (await inspect()).steps[0].child.id);
    const retry = async (next: string) => {
      to = next;
      await flow.retry();
      return (await inspect()).error?.message;
    };
    await retry("wrong");
    t.regex(await retry(""), /is empty/);
    await retry("bob");
    await retry("bob");
    t.is(await retry("ada"), undefined);
    await objects.restart();
    await child.send("go");
    t.is(await result(), "ada");
    t.deepEqual(log, ["render", "wrong 1", "wrong 1", "bob 2", "bob 2", "ada 3"]);
  },
);

for (const isDeleted of [true, false])
  test.serial(
    `retry: a failed child ${isDeleted ? "starts over only with from after" : "continues within"} its keepMs`,
    async (t) => {
      const { broken, step, keysOf } = bench("ship");
      const { objects, flow, result } = await started(t, {
        flow: (run) => run.child("order", "order"),
        order: { keepMs: 600_000, run: async (run) => [await step(run, "charge"), await step(run, "ship")] },
      });
      await t.throwsAsync(result, { instanceOf: WorkflowFailedError });
      await objects.advance(isDeleted ? 700_000 : 0);
      broken.clear();
      if (isDeleted)
        await t.throwsAsync(flow.retry(), { code: "WORKFLOW_USAGE", message: /no record.*from: "order"/ });
      await flow.retry(isDeleted ? { from: "order" } : {});
      t.deepEqual(await result(), ["charge", "ship"]);
      t.is(keysOf("charge"), isDeleted ? 2 : 1);
      t.is(/new idempotency keys/.test(objects.warnings.join()), isDeleted);
    },
  );
