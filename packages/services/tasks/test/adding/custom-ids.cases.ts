import test from "ava";
import { defineTask } from "../../src/index.ts";
import { start } from "../support/small-world.ts";

const quiet = { onError() {} };

/** A worker whose jobs take `input` milliseconds, or fail. */
async function startSync(options = {}) {
  const scene = await start();
  const [seen, failed] = [[], []];
  const onFailure = ({ customId }) => failed.push(customId);
  const sync = defineTask("sync", { attemptsMax: 1, onFailure, ...options });
  await scene.ask(({ tasks, host }) => {
    const handler = async ({ id, input, customId, write }) => {
      seen.push({ id, customId, at: host.clock.now() });
      if (input === "fail") throw new Error("No");
      await write(input);
      await scene.sleep(host, input);
      return input;
    };
    return tasks.work(sync, handler, { concurrency: 50, ...quiet });
  });
  const call = (method, ...args) => scene.ask(({ tasks }) => tasks[method](sync, ...args));
  const add = (input, own = {}) => call("add", input, { id: "a", ...own });
  return { ...scene, sync, seen, failed, call, add };
}

test("the caller's id finds its job for as long as the job exists", async (t) => {
  const { world, ask, seen, call, add } = await startSync({ rememberMs: 100, keepMs: 70_000 });
  const id = await add(5, { delayMs: 9_000 });
  await world.runFor(8_000);
  t.like(await call("get", "a"), { id, customId: "a", status: "delayed" });
  t.is(await call("result", "a"), 5);
  t.like(await ask(({ tasks }) => Array.fromAsync(tasks.stream("sync", "a"))), [{ value: 5 }]);
  t.like(await call("get", id), { customId: "a", status: "completed" });
  t.like(seen, [{ id, customId: "a" }]);
  t.is(await ask(({ tasks }) => tasks.get("other", "a")), null);
  t.false(await ask(({ tasks }) => tasks.cancel("other", "a")));
  await t.throwsAsync(
    ask(({ tasks }) => tasks.cancel("a")),
    { message: /call cancel\(name, id\)/ },
  );
  await world.runFor(71_000);
  await t.throwsAsync(call("result", "a"), { code: "TASK_NOT_FOUND", message: /with the id "a"/ });
});

test("with rememberMs: 0, an id is free once its job has ended in any way", async (t) => {
  const { world, failed, call, add } = await startSync({ rememberMs: 0 });
  const ways = { completed: [0], failed: ["fail"], expired: [0, { ttlMs: 1_500 }], cancelled: [0] };
  for (const [status, [input, own]] of Object.entries(ways)) {
    const id = await add(input, { delayMs: 2_000, ...own });
    t.is(await add(0), id);
    if (status === "cancelled") t.true(await call("cancel", "a"));
    await world.runFor(3_000);
    t.like(await call("get", "a"), { id, status, customId: "a" });
  }
  t.deepEqual(failed, ["a"]);
  const running = await add(9_000);
  t.false(await call("cancel", "a"));
  t.true(await call("cancel", "a", { running: true }));
  t.like(await call("get", "a"), { id: running, status: "running" });
  t.not(await add(0), running);
});

for (const [name, queue, own] of [
  ["queue", { rememberMs: 1 }],
  ["job", {}, { rememberMs: 0 }],
])
  test(`a short rememberMs of a ${name} ends on time`, async (t) => {
    const { call, add } = await startSync(queue);
    const id = await add(10, own);
    await call("result", id);
    t.not(await add(10), id);
  });

test("a retried job takes its id back unless another has it, and cancel reaches both", async (t) => {
  const { world, ask, call, add } = await startSync({ rememberMs: 0 });
  const [a, b, c] = [await add("fail"), await add("fail", { id: "b" }), await add("fail", { id: "c" })];
  await world.runFor(1_000);
  await call("pause");
  t.false(await ask(({ tasks }) => tasks.cancel("other", c)));
  t.true(await call("cancel", "c"));
  const later = await add(0);
  t.is(await call("retryAll"), 2);
  t.deepEqual([await add(0), await add(0, { id: "b" })], [later, b]);
  t.true(await call("cancel", "a"));
  for (const id of [a, later]) t.like(await call("get", id), { status: "cancelled", customId: "a" });
});

test("cancel by id reaches a running job and its replacement", async (t) => {
  const { world, call, add } = await startSync();
  const ids = [await add(3_000), await add(3_000, { replace: true })];
  t.not(...ids);
  t.true(await call("cancel", "a", { running: true }));
  await world.runFor(5_000);
  for (const id of ids) t.like(await call("get", id), { status: "cancelled", customId: "a" });
});

test("a flow holds its id until its root has ended", async (t) => {
  const { ask, sync, call } = await startSync({ rememberMs: 0 });
  const add = (...children) => ask(({ tasks }) => tasks.addFlow(sync.with(1, { id: "a", children })));
  const { id } = await add(sync.with(2_000));
  t.like(await add(sync.with(2_000)), { id });
  await call("result", "a");
  t.not((await add(sync.with(0), sync.with(0))).id, id);
});

test("a schedule tags its jobs, and its ids outlast them in a queue that frees ids", async (t) => {
  const { world, seen, call, add } = await startSync({ rememberMs: 0 });
  await t.throwsAsync(call("every", "* * * * *", 0, { tags: [""] }), { message: /^tags must be/ });
  await call("every", "*/2 * * * * *", 0, { tags: ["nightly"] });
  await world.runFor(5_000);
  const [{ id, customId }] = seen;
  t.like(await call("get", id), { status: "completed", tags: ["nightly"] });
  t.is(await add(0, { id: customId }), id);
});

test("jitter spreads the retries of jobs that have failed together", async (t) => {
  const { world, ask, sync, seen } = await startSync({ attemptsMax: 2, backoffMs: 20_000, jitter: 0.5 });
  await ask(({ tasks }) => tasks.addAll(Array(40).fill(sync.with("fail"))));
  await world.runFor(22_000);
  const delays = [...Map.groupBy(seen, ({ id }) => id).values()].map(([a, b]) => b.at - a.at);
  t.true(delays.every((ms) => ms >= 10_000 && ms < 21_000));
  t.true(new Set(delays.map((ms) => Math.floor(ms / 1_000))).size >= 8);
});

test("an option from configure holds until the definition changes it", async (t) => {
  const { ask, call } = await startSync({ rateMax: 10 });
  const options = () => ask(({ queues }) => queues.existing("sync").options());
  await call("configure", { rateMax: 3 });
  await call("configure", { attemptsMax: 7 });
  await call("work", () => {});
  t.like(await options(), { rateMax: 3, attemptsMax: 7, declared: undefined });
  await call("configure", { rateMax: 10 });
  t.like(await options(), { rateMax: 10, attemptsMax: 7 });
  await ask(({ tasks }) => tasks.work(defineTask("sync", { rateMax: 20, attemptsMax: 1 }), () => {}));
  t.like(await options(), { rateMax: 20, attemptsMax: 7 });
  await call("configure");
  t.like(await options(), { rateMax: 10, attemptsMax: 1 });
});
