import test from "ava";
import { defineTask, eventStream } from "../../src/index.ts";
import { start } from "../support/small-world.ts";

const quiet = { onError() {} };
const render = defineTask("render");

async function all(events) {
  const list = [];
  for await (const event of events) list.push(event);
  return list;
}

test("another process reads a task's progress, attempts and output, and waits for it", async (t) => {
  const { ask, begin, world, sleep } = await start({}, 2);
  const id = await ask(({ tasks }) => tasks.add(render, "page", { tags: ["user:7"] }));
  const get = () => ask(({ tasks }) => tasks.get(render, id));
  t.like(await get(), {
    id,
    name: "render",
    status: "waiting",
    input: "page",
    tags: ["user:7"],
    attempts: [],
  });
  const result = begin(({ tasks }) => tasks.result(render, id));
  const handler =
    (host) =>
    async ({ attempt, progress }) => {
      if (attempt === 1) throw new Error("No font");
      progress(0.5);
      await sleep(host, 5_000);
      progress(0.9);
      await sleep(host, 1);
      progress(1);
      return new Date(5);
    };
  await ask(({ tasks, host }) => tasks.work(render, handler(host), quiet), "n2");
  await world.runFor(4_000);
  t.like(await get(), { status: "running", progress: 0.5 });
  await world.runFor(6_000);
  t.deepEqual(result.value, new Date(5));
  const done = await get();
  t.like(done, { status: "completed", progress: 1, output: new Date(5), error: undefined });
  t.deepEqual(
    done.attempts.map(({ outcome }) => outcome),
    ["failed", "done"],
  );
  t.regex(done.attempts[0].cause.stack, /No font\n.*history\.cases/);
  t.is(await ask(({ queues }) => queues.inspect(id)), null);
  t.deepEqual(await ask(({ tasks }) => tasks.result(id)), new Date(5));
});

test("result says why there is no output", async (t) => {
  const { ask } = await start();
  const result = (...args) => ask(({ tasks }) => tasks.result(...args));
  const add = (...args) => ask(({ tasks }) => tasks.add(...args));
  const waiting = await add("unserved", null);
  await t.throwsAsync(result(waiting, { timeoutMs: 100 }), { name: "TimeoutError" });
  await t.throwsAsync(result(render, waiting), { code: "TASK_NOT_FOUND" });
  await t.throwsAsync(
    ask(({ tasks }) => all(tasks.stream(render, waiting))),
    { code: "TASK_NOT_FOUND" },
  );
  t.is(await ask(({ tasks }) => tasks.get(render, waiting)), null);
  await t.throwsAsync(result(999), { code: "TASK_NOT_FOUND" });
  await t.throwsAsync(
    ask(({ tasks }) => all(tasks.stream(999))),
    { code: "TASK_NOT_FOUND" },
  );
  await t.throwsAsync(result(String(waiting)), { message: /the number that add has returned, not "\d+"/ });
  await ask(({ tasks }) => tasks.cancel(waiting));
  await t.throwsAsync(result(waiting), { code: "TASK_CANCELLED" });
  await t.throwsAsync(result(await add("unserved", null, { ttlMs: 50 })), { message: /expired/ });
  await ask(({ tasks }) => tasks.work(render, () => "x".repeat(300_000)));
  t.true((await t.throwsAsync(result(await add(render, null)), { code: "TASK_FAILED" })).isDone);
});

test("search finds tasks of add, batches and schedules, newest first", async (t) => {
  const { ask, world } = await start();
  await ask(async ({ tasks }) => {
    await tasks.work(render, ({ input }) => input ?? new Promise(() => {}));
    await tasks.run(render, 1, { tags: ["a", "b"] });
    await tasks.addAll([render.with(2, { tags: ["a"] }), { name: "other", input: 3, tags: ["a"] }]);
    await tasks.add(render, null);
    tasks.every("tick", "*/5 * * * * *", 4);
  });
  await world.runFor(5_200);
  const search = (options) => ask(({ tasks }) => tasks.search(options));
  const inputs = async (options) => (await search(options)).tasks.map(({ input }) => input);
  t.deepEqual(await inputs({ tags: ["a"] }), [3, 2, 1]);
  t.deepEqual(await inputs({ tags: ["a", "b"] }), [1]);
  t.deepEqual(await inputs({ name: render, status: "completed" }), [2, 1]);
  t.deepEqual(await inputs({ status: "running" }), [null]);
  t.is((await inputs({ name: "tick" }))[0], 4);
  t.deepEqual(await inputs({ tags: ["a"], after: (await search({ tags: ["a"], limit: 2 })).next }), [1]);
  await t.throwsAsync(search({ status: "done" }), { message: /status must be one of/ });
});

test("a reader sees the restart of a retry, resumes behind a cursor, and costs few commits", async (t) => {
  const { ask, begin, world, sleep } = await start({}, 2);
  const id = await ask(({ tasks }) => tasks.add(render, null));
  const live = begin(({ tasks }) => all(tasks.stream(render, id)));
  const applied = () => world.node(world.ids.at(-1)).queues.log.status().appliedIndex;
  const before = applied();
  const handler =
    (host) =>
    async ({ attempt, write, progress }) => {
      const chunk = { attempt };
      for (chunk.i = 0; chunk.i < 500; chunk.i++) {
        void write(chunk);
        progress(chunk.i);
        await sleep(host, 2);
      }
      if (attempt === 1) throw new Error("The model is busy");
    };
  await ask(({ tasks, host }) => tasks.work(render, handler(host), quiet), "n2");
  await world.until(() => live.isOver, 20_000);
  t.true(applied() - before < 80, `${applied() - before} commits`);
  const restart = live.value.findIndex(({ type }) => type === "restart");
  t.like(live.value[restart], { attempt: 2 });
  const chunks = (attempt) => Array.from({ length: 500 }, (_, i) => ({ attempt, i }));
  t.deepEqual(
    live.value.slice(0, restart).map(({ value }) => value),
    chunks(1),
  );
  t.deepEqual(
    live.value.slice(restart + 1).map(({ value }) => value),
    chunks(2),
  );
  const after = live.value.at(-2).cursor;
  t.is(
    await ask(({ tasks }) => eventStream(tasks.stream(id, { after })).text()),
    `:\n\nid: ${live.value.at(-1).cursor}\ndata: ${JSON.stringify(live.value.at(-1))}\n\ndata: {"type":"end","status":"completed"}\n\n`,
  );
});

test("a stream tells a program and a browser how its job has ended", async (t) => {
  const { ask } = await start();
  const ids = await ask(async ({ tasks }) => {
    await tasks.work(render, ({ input }) => input && Promise.reject(new Error("secret")), quiet);
    const cancelled = await tasks.add("unserved", null);
    await tasks.cancel(cancelled);
    const held = Promise.withResolvers<void>();
    const replaced = Promise.withResolvers<void>();
    await tasks.work("index", ({ input }) => input && (held.resolve() ?? replaced.promise), quiet);
    const superseded = await tasks.add("index", true, { id: "a", replace: true });
    await held.promise;
    await tasks.add("index", false, { id: "a", replace: true });
    replaced.reject(new Error("busy"));
    return {
      superseded,
      cancelled,
      completed: await tasks.add(render, false),
      failed: await tasks.add(render, true, { attemptsMax: 1 }),
      expired: await tasks.add("unserved", null, { ttlMs: 500 }),
    };
  });
  const sent = (...args) => ask(({ tasks }) => eventStream(tasks.stream(...args)).text());
  for (const [status, id] of Object.entries(ids)) {
    const stream = await ask(async ({ tasks }) => tasks.stream(id));
    t.deepEqual([await ask(() => all(stream)), stream.status], [[], status]);
    t.is(await sent(id), `:\n\ndata: {"type":"end","status":"${status}"}\n\n`);
  }
  for (const args of [[999], [render, ids.expired], [ids.completed, { after: "7" }]])
    t.regex(await sent(...args), /retry: \d+\n\ndata: {"type":"end","status":"unknown"}\n\n$/);
});

test("bad chunks throw, and progress that cannot be stored or a late chunk is reported", async (t) => {
  const { ask, warnings } = await start();
  const tasksSeen = [];
  await ask(({ tasks }) =>
    tasks.work(render, (task) => {
      t.throws(() => task.write("x".repeat(70_000)), { message: /Write smaller chunks/ });
      t.throws(() => task.write(() => {}), { name: "NotKeptError" });
      task.progress(() => {});
      tasksSeen.push(task);
    }),
  );
  await ask(({ tasks }) => tasks.run(render, null));
  await ask(() => tasksSeen[0].write("late"));
  t.regex(warnings.join("\n"), /^The progress of render is dropped.*\n.*called write after it had ended/);
});
