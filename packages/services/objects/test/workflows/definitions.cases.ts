import { keyedBy, keyOption } from "@coterie/service-kit/internal";
import test from "ava";
import { z } from "zod";
import { connectTasks, defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf, searchRuns } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const greet = defineWorkflow({
  input: z.object({ name: z.string(), times: z.number().default(2) }),
  run: async (_, { name, times }) => name.repeat(times),
});

test("input: a schema refuses a start, and fails a child whose parent then learns why", async (t) => {
  const parent = defineWorkflow({
    run: (run, input) => run.child("greet", greet, input, { tags: ["child"] }),
  });
  await using objects = await testObjects({ greet, parent });
  await t.throwsAsync(objects.get("greet", "1").start({ name: 5 }), {
    code: "COTERIE_INVALID_INPUT",
    message: /name:/,
  });
  t.true(await objects.get("greet", "1").start({ name: "a" }));
  t.is(await resultOf(objects, "greet", "1"), "aa");
  await objects.get("parent", "good").start({ name: "b" });
  t.is(await resultOf(objects, "parent", "good"), "bb");
  await objects.get("parent", "bad").start({});
  await t.throwsAsync(resultOf(objects, "parent", "bad"), { message: /input of greet does not match/ });
  t.is((await searchRuns(objects, { tags: ["child"] })).runs.length, 2);
});

test("a child whose definition is not registered fails its parent with advice", async (t) => {
  await using objects = await testObjects({
    parent: defineWorkflow({ run: (run) => run.child("greet", greet) }),
  });
  await objects.get("parent", "1").start();
  await t.throwsAsync(resultOf(objects, "parent", "1"), { message: /must be registered/ });
});

test("a task is added through its definition, and again when its run is retried", async (t) => {
  const added = [];
  const email = {
    name: "email",
    with: (input, options) => ({ name: "email", input, priority: 3, ...options }),
  };
  await using objects = await testObjects({
    flow: defineWorkflow({ run: (run) => run.task(email, "ada", { key: "k" }) }),
  });
  let report: (task: unknown) => Promise<void>;
  await connectTasks(objects, {
    configure: async () => {},
    work: async (_, handler) => {
      report = handler;
    },
    addFlow: async (flow) => ({ children: [{ id: added.push(flow) }] }),
  });
  const end = async (i: number, ending: object) => {
    await objects.advance(0);
    await report({ input: added[i].input, children: [ending] });
  };
  await objects.get("flow", "1").start();
  await end(0, { status: "failed", error: "bounced" });
  await objects.get("flow", "1").retry();
  await end(0, { status: "failed", error: "a late copy" });
  await end(1, { status: "completed", output: "sent" });
  t.is(await resultOf(objects, "flow", "1"), "sent");
  const sameKey = keyedBy(keyOption(added[0].children[0]));
  t.deepEqual(added[1].children, [{ name: "email", input: "ada", priority: 3, key: "k", ...sameKey }]);
  t.not(added[0].id, added[1].id);
});

test("onFailure: it runs after a crash and after it has thrown, and the run waits for it", async (t) => {
  const calls = [];
  const flow = defineWorkflow({
    keepMs: 1_000,
    async run(run, input) {
      await run.waitForEvent("fail");
      throw new Error(`no ${input}`);
    },
    onFailure({ id, input, error, idempotencyKey: key, attempt }) {
      calls.push({ text: `${id} ${input} ${error.message} ${attempt}`, key });
      if (attempt === 1) return new Promise(() => {});
      if (attempt === 2) throw new Error("pager is down");
    },
  });
  await using objects = await testObjects({ flow }, { workWaitMs: 50 });
  for (const id of ["1", "2"]) await objects.get("flow", id).start("milk");
  await objects.get("flow", "2").cancel();
  await objects.get("flow", "1").send("fail");
  await objects.advance(0);
  await objects.restart();
  await objects.advance(60_000);
  t.deepEqual(
    calls.map(({ text }) => text),
    [1, 2, 3].map((attempt) => `1 milk no milk ${attempt}`),
  );
  t.is(new Set(calls.map(({ key }) => key)).size, 1);
  t.regex(objects.warnings.join(), /onFailure of run "1".*pager is down/);
  t.is(await objects.get("flow", "1").inspect(), null);
});

test("onFailure: a hook that always throws is given up with a warning", async (t) => {
  let calls = 0;
  const fail = () => Promise.reject(new Error(`broken ${calls++}`));
  await using objects = await testObjects({ flow: defineWorkflow({ run: fail, onFailure: fail }) });
  await objects.get("flow", "1").start();
  await objects.advance(3_600_000);
  t.is(calls, 1 + 10);
  t.regex(objects.warnings.join(), /is given up. broken 10/);
});

test("postpone: a step waits without using up retries, even if it catches the signal to stop", async (t) => {
  const times: number[] = [];
  const work = ({ postpone, attempt }) => {
    times.push(objects.now);
    if (attempt === 1) postpone(5_000);
    try {
      if (attempt === 2) postpone(new Date(60_000));
    } catch {}
    if (attempt === 3) t.throws(() => postpone("soon"), { name: "OptionError" });
    return attempt;
  };
  const flow = defineWorkflow({ run: (run) => run.step("call", work, { attemptsMax: 1 }) });
  await using objects = await testObjects({ flow }, { now: 0 });
  await objects.get("flow", "1").start();
  await objects.advance(60_000);
  t.deepEqual([await resultOf(objects, "flow", "1"), times], [3, [0, 5_000, 60_000]]);
  t.is(objects.metrics().objects_step_failures, 0);
});
