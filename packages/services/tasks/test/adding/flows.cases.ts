import test from "ava";
import { leastLoaded } from "../../src/index.ts";
import { start } from "../support/small-world.ts";

const quiet = { onError: () => {} };

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
}))
  test(`${how}: a parent starts after its children, and gets their outputs in order`, async (t) => {
    const { ask, sleep } = await start(options);
    const leaf = (input) => ({ name: "leaf", input, key: "shared" });
    const output = await ask(async ({ host, tasks }) => {
      await tasks.work("leaf", ({ input }) => sleep(host, input).then(() => input));
      await tasks.work("join", ({ input, children, progress }) => {
        progress(input);
        return [input, ...children.map(({ output }) => output)];
      });
      const inner = { name: "join", input: "inner", children: [leaf(300), leaf(100)] };
      const heard = [];
      const flow = { name: "join", input: "outer", children: [inner, leaf(1)] };
      return [await tasks.runFlow(flow, { onProgress: (what) => heard.push(what) }), heard];
    });
    t.deepEqual(output, [["outer", ["inner", 300, 100], 1], ["outer"]]);
  });

test("a child that has failed fails all tasks above it, without starting them", async (t) => {
  const { ask } = await start();
  const flow = { name: "parent", children: [{ name: "parent", children: [{ name: "bad" }] }] };
  await ask(async ({ tasks }) => {
    await tasks.configure("bad", { attemptsMax: 1 });
    await tasks.work("bad", () => Promise.reject(new Error("no disk")), quiet);
    await tasks.work("parent", () => t.fail());
  });
  await t.throwsAsync(
    ask(({ tasks }) => tasks.runFlow(flow)),
    {
      name: "TaskFailedError",
      message: /its child \d+ is not done: its child \d+ is not done: no disk$/,
    },
  );
  t.like(await ask(({ tasks }) => tasks.counts("parent")), { failed: 2, waiting: 0 });
});

test("a parent that continues learns which children were cancelled, and which outputs were too large", async (t) => {
  const { world, ask } = await start();
  const seen = [];
  const { id, children } = await ask(async ({ tasks }) => {
    await tasks.work("large", () => "x".repeat(2_000_000));
    await tasks.work("parent", ({ children }) => void seen.push(...children));
    const children = [{ name: "idle" }, { name: "large" }];
    return tasks.addFlow({ name: "parent", onChildFailure: "continue", children });
  });
  await world.runFor(500);
  t.like(await ask(({ tasks }) => tasks.get(id)), {
    status: "waiting",
    childrenLeft: 1,
    parent: undefined,
  });
  t.like(await ask(({ tasks }) => tasks.get(children[0].id)), { name: "idle", parent: id });
  await ask(({ tasks }) => tasks.cancel(children[0].id));
  await world.runFor(500);
  t.deepEqual(seen[0], {
    id: children[0].id,
    status: "cancelled",
    output: undefined,
    error: "deleted",
  });
  t.like(seen[1], { id: children[1].id, status: "completed", output: undefined });
  t.regex(seen[1].error, /bytes/);
});

test("a parent fails if it reads an output that was not kept, and otherwise completes", async (t) => {
  const { ask } = await start();
  await ask(async ({ tasks }) => {
    await tasks.work("large", () => "x".repeat(300_000));
    await tasks.work("reads", ({ children }) => children[0].output?.length ?? 0);
    await tasks.work("counts", ({ children }) => children.length);
  });
  const run = (name, more) =>
    ask(({ tasks }) => tasks.runFlow({ name, children: [{ name: "large" }], ...more }));
  await t.throwsAsync(run("reads"), { code: "TASK_FAILED", message: /after 1 attempt.*was not kept/ });
  t.deepEqual([await run("counts"), await run("reads", { onChildFailure: "continue" })], [1, 0]);
});

test("addAll adds all tasks or none, each with its own options", async (t) => {
  const { ask } = await start();
  const addAll = (list, options) => ask(({ tasks }) => tasks.addAll(list, options));
  const first = { name: "a", input: 1, id: "once", priority: 3 };
  const added = await addAll([first, { name: "b", input: 2, delayMs: 60_000 }]);
  const found = await ask(({ tasks }) => Promise.all(added.map(({ id }) => tasks.get(id))));
  t.like(found, [
    { name: "a", input: 1, priority: 3, status: "waiting" },
    { name: "b", input: 2, status: "delayed" },
  ]);
  t.deepEqual(await addAll([first]), [{ id: added[0].id, children: [] }]);
  t.deepEqual(await addAll([]), []);
  await ask(({ tasks }) => tasks.configure("small", { bytesMax: 400 }));
  const tooMany = [{ name: "a" }, { name: "small" }, { name: "small" }];
  await t.throwsAsync(addAll(tooMany, { whenFull: "refuse" }), { name: "QueueFullError" });
  const cycle = { name: "a", children: [] };
  cycle.children.push(cycle);
  const invalid = [
    null,
    { input: 1 },
    { name: "a", children: 1 },
    { name: "a", onChildFailure: "skip" },
    cycle,
  ];
  for (const list of [
    "a",
    Array(10_001).fill({ name: "a" }),
    ...invalid.map((task) => [{ name: "a" }, task]),
  ])
    await t.throwsAsync(addAll(list), { name: "OptionError" });
  await t.throwsAsync(
    ask(({ tasks }) => tasks.runFlow(first)),
    { name: "OptionError", message: /no id/ },
  );
  t.like(await ask(({ tasks }) => tasks.counts("a")), { waiting: 1 });
});
