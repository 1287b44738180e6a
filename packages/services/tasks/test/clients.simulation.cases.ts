import test from "ava";
import * as fc from "fast-check";
import { defineTask, leastLoaded } from "../src/index.ts";
import { remoteTasks } from "../src/remote.ts";
import { start } from "./support/client-world.ts";

const double = ({ input, progress }) => {
  progress("begun");
  return 2 * input;
};

test("a token for one name adds, runs and works it, with progress and flows, and leaves no queue behind", async (t) => {
  const { world, ask } = await start({ prefixes: { n2: "email", n3: "email" } });
  await ask("n3", ({ tasks }) => tasks.work("email", double));
  await ask("n3", ({ tasks }) => tasks.work("email.sum", ({ children }) => children[0].output + 1));
  await ask("n1", ({ tasks }) => tasks.work("email.node", double));
  const heard = [];
  const onProgress = (progress) => heard.push(progress);
  const flow = { name: "email.sum", children: [{ name: "email", input: 4 }] };
  const outputs = [
    await ask("n2", ({ tasks }) => tasks.run("email", 1, { onProgress })),
    await ask("n1", ({ tasks }) => tasks.run("email", 2, { onProgress })),
    await ask("n2", ({ tasks }) => tasks.run("email.node", 3, { onProgress })),
    await ask("n2", ({ tasks }) => tasks.runFlow(flow)),
  ];
  t.deepEqual([outputs, heard], [[2, 4, 6, 9], Array(3).fill("begun")]);
  await world.runFor(500);
  const names = await ask("n1", ({ queues }) => queues.names());
  t.deepEqual(
    names.filter((name) => !name.startsWith("email")),
    [],
  );
  const calls = () => world.node("n2").link.metrics().calls_open;
  t.is(calls(), 1, "the poll for outcomes");
});

test("a full group refuses new tasks, and workers still finish runs and flows", async (t) => {
  const { world, ask } = await start();
  const outputs = [];
  const keep = (call) => void call.then((output) => outputs.push(output), t.fail);
  world.on("n1", ({ tasks }) => keep(tasks.run("double", 1)));
  world.on("n2", ({ tasks }) =>
    keep(tasks.runFlow({ name: "sum", children: [{ name: "double", input: 2 }] })),
  );
  await ask("n1", ({ tasks }) => tasks.add("bad", 0));
  await world.runFor(500);
  await ask("n1", ({ queues }) => queues.setLimit(1));
  await t.throwsAsync(
    ask("n2", ({ tasks }) => tasks.add("double", 3, { whenFull: "refuse" })),
    { code: "QUEUE_FULL", message: /group is full/ },
  );
  await ask("n3", async ({ tasks }) => {
    await tasks.configure("bad", { attemptsMax: 2, backoffMs: 1 });
    await tasks.work("bad", () => Promise.reject(new Error("no")), { onError() {} });
    await tasks.work("double", double);
    await tasks.work("sum", ({ children }) => children[0].output + 1);
  });
  await world.runFor(1_000);
  t.deepEqual(outputs.sort(), [2, 5]);
  t.like(await ask("n1", ({ tasks }) => tasks.counts("bad")), { failed: 1, waiting: 0 });
});

test("a client refuses assign, and its workers get tasks while the nodes use it", async (t) => {
  const { ask } = await start({ clients: 1, assign: leastLoaded });
  await ask("n1", ({ tasks }) => tasks.work("job", () => new Promise(() => {})));
  await ask("n1", ({ tasks }) => tasks.add("job", "keeps the node busy"));
  await ask("n2", async ({ tasks }) => {
    for (let tries = 0; (await tasks.counts("job")).running === 0; tries++) t.true(tries < 10_000);
    await tasks.work("job", double);
  });
  t.is(await ask("n1", ({ tasks }) => tasks.run("job", 2)), 4);
  await t.throwsAsync(
    ask("n2", ({ host, link, queues }) => remoteTasks(host, link, queues, { assign: leastLoaded })),
    { name: "OptionError", message: /assign works only on nodes/ },
  );
});

test("no malformed call stops a node or its stored schedules", async (t) => {
  const { world, ask, messages } = await start({ clients: 1 });
  const spoiled = (valid) =>
    fc
      .tuple(fc.constantFrom(...Object.keys(valid)), fc.anything({ maxDepth: 1 }))
      .map(([field, value]) => ({ ...valid, [field]: value }));
  const declaration = {
    name: "other",
    pattern: "0 8 * * *",
    input: 1,
    localZone: "UTC",
    timeZone: "UTC",
    id: "a",
    overlap: "skip",
    catchUp: "all",
    key: "k",
    priority: 1,
    ttlMs: 5,
  };
  const calls = fc.oneof(
    fc.tuple(fc.constantFrom("change", "remove", "schedules"), fc.anything({ maxDepth: 1 })),
    spoiled(declaration).map((one) => ["change", { action: "store", declarations: [one] }]),
  );
  const names = await ask("n2", async ({ link, tasks }) => {
    const all = new Set();
    for (const [method, argument] of await fc.sample(calls, { numRuns: 150 }))
      all.add(
        await link.call(`tasks.${method}`, argument).then(
          () => "done",
          ({ name }) => name,
        ),
      );
    await tasks.every("job", "* * * * * *", 1).stored;
    await tasks.storedSchedules();
    return all;
  });
  await world.runFor(2_000);
  t.deepEqual(
    [[...names].sort(), (await messages("job")).length, world.failures],
    [["OptionError", "UnsupportedError", "done"], 2, []],
  );
});

test("onFailure runs although the last attempt and the first call of the hook kill their processes", async (t) => {
  const { world, ask } = await start({ clients: 3 });
  const calls = [];
  const never = (what) => new Promise(() => calls.push(what));
  const work = (at, onFailure) =>
    ask(at, ({ tasks }) => tasks.work(defineTask("crash", { onFailure }), () => never("handler")));
  await work("n2", () => never("hook of a dead process"));
  const id = await ask("n1", ({ tasks }) => tasks.add("crash", 7, { attemptsMax: 1 }));
  await world.until(() => calls.length === 1, 5_000);
  world.crash("n2");
  await work("n3", () => never("first hook"));
  await world.until(() => calls.length === 2, 30_000);
  world.crash("n3");
  await work("n4", (task) => calls.push(task));
  await world.runFor(30_000);
  t.deepEqual(calls.slice(0, -1), ["handler", "first hook"]);
  t.like(calls[2], { id, input: 7 });
  t.regex(calls[2].error.message, /the attempt was lost/);
});

test("a client's stored schedule tags its jobs", async (t) => {
  const { world, ask } = await start({ clients: 1 });
  const tags = ["nightly"];
  await ask("n2", ({ tasks }) => tasks.every("report", "* * * * * *", 1, { tags, stored: true }));
  await world.runFor(3_000);
  t.like((await ask("n2", ({ tasks }) => tasks.search({ tags }))).tasks[0], { name: "report", tags });
});
