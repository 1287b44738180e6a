import { getEventListeners } from "node:events";
import { collectionSizes, watchTimers } from "@coterie/simulation";
import test from "ava";
import { createBalancer, createTasks, leastLoaded } from "../../src/index.ts";
import { start } from "../support/small-world.ts";

const codeOf = (call) =>
  call.then(
    () => "done",
    (error) => error.code ?? error.name,
  );

/** The lowest number of timers within 30 seconds. Renewals of the lease and pings have timers only for a while. */
async function lastingOf(timers, world) {
  let lowest = timers.size;
  await world.until(() => {
    lowest = Math.min(lowest, timers.size);
    return false;
  }, 30_000);
  return lowest;
}

/** Runs tasks that succeed, fail and time out, and closes their worker. */
async function use(tasks, signal) {
  await tasks.configure("job", { attemptsMax: 1 });
  const handler = ({ input, progress }) => {
    progress(1);
    if (input === "fail") throw new Error("failed");
  };
  await using _ = await tasks.work("job", handler, { onError() {} });
  const wait = { signal, onProgress() {} };
  return await Promise.all([
    codeOf(tasks.run("job", "work", wait)),
    codeOf(tasks.run("job", "fail", wait)),
    codeOf(tasks.run("no worker", null, { ...wait, timeoutMs: 100 })),
  ]);
}

for (const [kind, options] of [
  ["workers", {}],
  ["assigned workers", { assign: leastLoaded }],
]) {
  test(`closed ${kind} and ended calls leave no entries and no timers`, async (t) => {
    const { world, ask } = await start(options);
    const { host, queues, tasks } = world.node("n1");
    const timers = watchTimers(host.clock);
    const { signal } = new AbortController();
    const left = [];
    for (let round = 0; round < 4; round++) {
      const [done, ...failed] = await ask(() => use(tasks, signal));
      t.deepEqual([done, failed.includes("done")], ["done", false]);
      await world.runFor(3_000);
      left.push(
        collectionSizes(tasks, [queues, queues.log, host, host.clock, host.transport, world.network]),
      );
      left.at(-1).timers = await lastingOf(timers, world);
    }
    const own = (sizes) =>
      Object.entries(sizes).filter(([name]) =>
        /^(timers|QueuedTasks|Waiting|Assigner|Controller)/.test(name),
      );
    t.deepEqual(own(left[3]), own(left[1]));
    t.is(getEventListeners(signal, "abort").length, 0);
  });

  test(`a worker among ${kind} stores nothing about tasks that have ended`, async (t) => {
    const { world, ask } = await start(options);
    const { host, queues, tasks } = world.node("n1");
    const worker = await ask(() => tasks.work("job", () => {}));
    const sizes = [];
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < 3; i++) await ask(() => tasks.run("job", i));
      await world.runFor(500);
      const all = collectionSizes(worker, [
        queues,
        queues.log,
        host,
        host.clock,
        host.transport,
        world.network,
      ]);
      sizes.push(Object.entries(all).filter(([name]) => /^(Attempts|\w*Worker)\./.test(name)));
    }
    t.deepEqual(sizes[1], sizes[0]);
  });
}

test("closed tasks leave no timer, listener or schedule, and the host can create tasks again", async (t) => {
  const { world, ask } = await start({}, 1, "n1");
  const { host, queues } = world.node("n1");
  const timers = watchTimers(host.clock);
  const left = [];
  for (let round = 0; round < 4; round++) {
    const tasks = await ask(() => createTasks(host, queues, { assign: leastLoaded }));
    await ask(() => tasks.work("job", ({ input }) => input));
    await ask(() => tasks.every("yearly", "0 0 1 1 *", null));
    t.is(await ask(() => tasks.run("job", round)), round);
    await ask(() => tasks.close());
    t.deepEqual(tasks.schedules(), []);
    await world.runFor(3_000);
    const sizes = collectionSizes(queues, [queues.log, host, host.clock, host.transport, world.network]);
    left.push([
      await lastingOf(timers, world),
      Object.entries(sizes).filter(([name]) => name.startsWith("Events.")),
    ]);
  }
  t.deepEqual(left[3], left[1]);
});

test("a balancer forgets calls that have ended, and aborts running calls when it is disposed of", async (t) => {
  const { world, ask, begin } = await start({}, 1, "n1");
  const balancer = createBalancer(world.host("n1"));
  await ask(async () => {
    for (let i = 0; i < 20; i++) await codeOf(balancer.run(() => {}, { timeoutMs: 1 }));
    balancer.join("a");
    for (let i = 0; i < 20; i++)
      await codeOf(balancer.run(() => (i % 2 ? i : Promise.reject(new Error("failed")))));
  });
  t.deepEqual(
    Object.entries(collectionSizes(balancer, [world.host("n1").clock])).filter(([, size]) => size >= 10),
    [],
  );
  const signals = [];
  const running = begin(() => balancer.run((_, signal) => new Promise(() => signals.push(signal))));
  await world.runFor(10);
  await ask(() => balancer[Symbol.dispose]());
  await world.runFor(10);
  t.like(running.error, { code: "COTERIE_STOPPED" });
  t.is(signals[0].reason, running.error);
});
