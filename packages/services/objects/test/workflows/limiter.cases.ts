import test, { type ExecutionContext } from "ava";
import { limiterName } from "../../src/core/runtime.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf, runsById } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const start = 1_800_000_000_000;
const turn = () => new Promise((resolve) => setTimeout(resolve, 2));
async function until(holds: () => unknown) {
  while (!(await holds())) await turn();
}

/** Runs whose step notes its run, and waits until the test opens the gate. */
async function limited(t: ExecutionContext, limits, body = (run, work) => run.step("work", work)) {
  const began: string[] = [];
  const times: number[] = [];
  const gate = Promise.withResolvers<void>();
  const seen = { running: 0, most: 0 };
  const flow = defineWorkflow({
    ...limits,
    run: (run, input) =>
      body(
        run,
        async () => {
          began.push(run.id);
          times.push(objects.now - start);
          seen.most = Math.max(seen.most, ++seen.running);
          await gate.promise;
          await turn();
          seen.running--;
        },
        input,
      ),
  });
  const objects = await testObjects({ flow }, { now: start, workWaitMs: 300 });
  t.teardown(() => objects[Symbol.asyncDispose]());
  const keys = async (prefix: string) =>
    (await objects.store.range({ prefix: `$objects/${prefix}` })).entries;
  return {
    objects,
    began,
    times,
    seen,
    keys,
    open: gate.resolve,
    /** Starts each run once the limiter knows the one before. Its first letter is its key. */
    async queue(ids: string[]) {
      for (const id of ids) {
        await objects.get("flow", id).start(undefined, { key: id[0] });
        await until(
          async () =>
            began.includes(id) || (await keys("limits/")).some(({ value }) => value.includes(`"${id}"`)),
        );
      }
    },
    finish: (ids: string[]) => Promise.all(ids.map((id) => resultOf(objects, "flow", id))),
  };
}

test("limits: runs wait without alarms, keys take turns, and nothing stays behind", async (t) => {
  const { objects, began, seen, keys, open, queue, finish } = await limited(t, { concurrencyMax: 1 });
  const ids = ["a1", "a2", "a3", "a4", "b1", "b2", "c1"];
  await queue(ids);
  await until(async () => !(await keys("due/flow/")).some(({ key }) => /(a[2-4]|b.|c.)$/.test(key)));
  t.like(await objects.get("flow", "b1").inspect(), { status: "running", isQueued: true });
  open();
  await finish(ids);
  t.deepEqual([began.map((id) => id[0]).join(""), seen.most], ["aabcaba", 1]);
  await objects.advance(5_000);
  t.deepEqual(await keys("limits/"), []);
  t.deepEqual([await objects.list("flow"), (await runsById(objects, "flow")).length], [ids, 7]);
  await t.throwsAsync(objects.get("flow", limiterName).start(), { message: /reserved/ });
});

test("limits: a key at its limit does not delay other keys, or runs without a key", async (t) => {
  const { objects, began, open, queue, finish } = await limited(t, { keyConcurrencyMax: 2 });
  await queue(["a1", "a2", "a3", "b1"]);
  await objects.get("flow", "free").start();
  await until(() => began.length === 4);
  t.deepEqual(began.toSorted(), ["a1", "a2", "b1", "free"]);
  open();
  await finish(["a3"]);
});

test("limits: no window has more starts than the rate of the type or of a key", async (t) => {
  const limits = { rateMax: 3, rateWindowMs: 10_000, keyRateMax: 2, keyRateWindowMs: 60_000 };
  const { objects, began, times, keys, open, queue } = await limited(t, limits);
  open();
  await queue(["a1", "a2", "a3", "b1", "b2", "c1"]);
  await objects.advance(200_000);
  const at = Object.fromEntries(began.map((id, i) => [id, times[i] / 1_000]));
  t.deepEqual(at, { a1: 0, a2: 0, b1: 0, b2: 10, c1: 10, a3: 60 });
  t.deepEqual(await keys("limits/"), []);
});

test("limits: a forced cancellation frees a slot or a place in the queue, and a restart keeps them", async (t) => {
  const { objects, began, open, queue, finish } = await limited(t, { concurrencyMax: 1 });
  await queue(["a1", "b1", "c1", "d1"]);
  await objects.get("flow", "b1").cancel();
  await objects.get("flow", "a1").cancel("now", { force: true });
  await until(() => began.length === 2);
  await objects.restart();
  open();
  await objects.advance(10_000);
  await finish(["c1", "d1"]);
  t.deepEqual(began, ["a1", "c1", "c1", "d1"]);
});

test("limits: repeated and late messages neither take nor free a second slot", async (t) => {
  const { objects, began, seen, keys, open, queue, finish } = await limited(t, { concurrencyMax: 1 });
  await queue(["a1", "b1", "c1"]);
  const ticket = JSON.parse((await keys("limits/flow/held/"))[0].value);
  const repeat = async (method: string) => {
    await objects.call("flow", limiterName, method, [ticket]);
    await until(async () => (await keys(`data/flow/${limiterName}\0i`)).length === 0);
  };
  await repeat("_acquire");
  t.is((await keys("limits/flow/waiting/")).length, 2);
  open();
  await finish(["a1"]);
  for (const method of ["_release", "_acquire"]) await repeat(method);
  await finish(["b1", "c1"]);
  await objects.advance(5_000);
  t.deepEqual([began, seen.most, await keys("limits/")], [["a1", "b1", "c1"], 1, []]);
});

test("limits: a step that ignores its cancellation does not keep the slot from a cleanup child [slow]", async (t) => {
  const { objects, began, queue } = await limited(
    t,
    { concurrencyMax: 1, recoveryMs: 600_000 },
    (run, work, isChild) =>
      isChild
        ? run.step("undo", () => "undone")
        : Promise.all([
            run.step("work", work, { holdMsMax: 1e9 }),
            run.child("undo", "flow", true, { cleanup: true }),
          ]),
  );
  await queue(["a1"]);
  await until(() => began.length === 1);
  await objects.get("flow", "a1").cancel();
  await objects.advance(600_000);
  t.like(await objects.get("flow", "a1").inspect(), { status: "cancelled" });
});

test("limits: the slot of a run that has vanished is found", async (t) => {
  const { objects, began, open, queue } = await limited(t, { concurrencyMax: 1 });
  await queue(["a1", "b1"]);
  await until(() => began.length === 1);
  await objects.restart();
  await objects.store.delete({ prefix: "$objects/data/flow/a1\0" });
  for (const { key } of (await objects.store.range({ prefix: "$objects/due/" })).entries)
    if (key.endsWith("a1")) await objects.store.delete(key);
  open();
  await objects.advance(61_000);
  t.deepEqual(began, ["a1", "b1"]);
});

test("limits: a run that waits for a child, an event or a sleep holds no slot [slow]", async (t) => {
  const { objects, began, seen, open } = await limited(t, { concurrencyMax: 1 }, async (run, work, depth) => {
    await run.step("before", work);
    if (depth > 0) await Promise.all([1, 2].map(() => run.child("child", "flow", depth - 1, { key: "k" })));
    await run.sleep("pause", 1_000);
    await run.step("after", work);
  });
  open();
  await objects.get("flow", "root").start(2);
  await objects.advance(3_000);
  t.like(await objects.get("flow", "root").inspect(), { status: "completed" });
  t.deepEqual([began.length, seen.most], [14, 1]);
});
