import { getEventListeners } from "node:events";
import { type Clock, seededRandom, systemClock } from "@coterie/host";
import test from "ava";
import { createBalancer, leastLoaded, oneQueue, roundRobin, workStealing } from "../../src/index.ts";

const host = { clock: systemClock(), random: seededRandom(1) };

test("calls go to free workers, and return their results and errors", async (t) => {
  using balancer = createBalancer(host);
  const doubled = Promise.all([1, 2, 3, 4].map((n) => balancer.run((worker) => `${worker} ${n * 2}`)));
  t.is(balancer.waiting, 4);
  balancer.join("a");
  balancer.join("b", { concurrency: 2 });
  t.deepEqual(
    (await doubled).map((text) => text.slice(2)),
    ["2", "4", "6", "8"],
  );
  await t.throwsAsync(
    balancer.run(() => Promise.reject(new Error("no such photo"))),
    {
      message: "no such photo",
    },
  );
});

test("waiting calls of a worker that leaves go to others, and its running calls continue", async (t) => {
  using balancer = createBalancer(host, { policy: roundRobin() });
  balancer.join("a");
  const gate = Promise.withResolvers<void>();
  const slow = balancer.run((worker) => gate.promise.then(() => worker));
  const next = balancer.run((worker) => worker);
  balancer.join("b");
  balancer.leave("a");
  t.is(await next, "b");
  gate.resolve();
  t.is(await slow, "a");
});

test("a call whose caller has stopped waiting is not started, or aborted", async (t) => {
  const balancer = createBalancer(host, { waitingMax: 1 });
  balancer.join("a");
  const caller = new AbortController();
  const begun = Promise.withResolvers<AbortSignal>();
  const first = balancer.run(
    (_, signal) => {
      begun.resolve(signal);
      return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    },
    { signal: caller.signal },
  );
  const signal = await begun.promise;
  const late = t.throwsAsync(
    balancer.run(() => t.fail(), { timeoutMs: 5 }),
    { name: "TimeoutError", message: /No worker was free/ },
  );
  await t.throwsAsync(
    balancer.run(() => t.fail()),
    { name: "BusyError" },
  );
  await late;
  caller.abort(new Error("gone"));
  await t.throwsAsync(first, { message: "gone" });
  t.true(signal.aborted);
  t.is(await balancer.run((worker) => worker), "a");
  const last = t.throwsAsync(
    balancer.run(() => new Promise(() => {})),
    { name: "StoppedError" },
  );
  balancer[Symbol.dispose]();
  await last;
  await t.throwsAsync(
    balancer.run(() => 1),
    { name: "StoppedError" },
  );
});

test("reported loads are used, and invalid ones refused", async (t) => {
  using balancer = createBalancer(host, { policy: leastLoaded() });
  for (const name of ["a", "b"]) balancer.join(name);
  balancer.report("a", 3);
  for (let i = 0; i < 5; i++) t.is(await balancer.run((worker) => worker), "b");
  for (const wrong of [
    () => balancer.report("a", Number.NaN),
    () => balancer.join("", {}),
    () => balancer.join("c", { concurrency: 0 }),
    () => createBalancer(host, { policy: "leastLoaded" as never }),
  ])
    t.throws(wrong, { name: "OptionError" });
});

test("after thousands of calls that ended in any way, all workers are free, and nothing is left", async (t) => {
  const random = seededRandom(5);
  let now = 0;
  const alarms = new Set<{ readonly at: number; readonly act: () => void }>();
  const clock: Clock = {
    now: () => now,
    wall: () => now,
    wake(at, act) {
      const alarm = { at, act };
      alarms.add(alarm);
      return () => alarms.delete(alarm);
    },
  };
  const pass = async (ms: number): Promise<void> => {
    now += ms;
    for (const alarm of [...alarms]) if (alarm.at <= now && alarms.delete(alarm)) alarm.act();
    await new Promise(setImmediate);
  };
  for (const policy of [leastLoaded(), workStealing(), roundRobin(), oneQueue()]) {
    const balancer = createBalancer({ clock, random }, { policy, waitingMax: 20 });
    const names = ["a", "b", "c"];
    for (const name of names) balancer.join(name, { concurrency: 2 });
    const running = new Map(names.map((name) => [name, 0]));
    const caller = new AbortController();
    const calls: Promise<unknown>[] = [];
    for (let i = 0; i < 1_000; i++) {
      const stop = new AbortController();
      const signal = random.float() < 0.5 ? stop.signal : caller.signal;
      const act = async (worker: string, over: AbortSignal): Promise<void> => {
        running.set(worker, running.get(worker)! + 1);
        t.true(running.get(worker)! <= 2);
        const ms = random.between(1, 20);
        await new Promise<void>((resolve) => {
          const cancel = clock.wake(now + ms, resolve);
          const end = (): void => {
            cancel();
            resolve();
          };
          // Most calls end when they are aborted.
          if (i % 5) over.addEventListener("abort", end, { once: true });
        });
        running.set(worker, running.get(worker)! - 1);
        if (random.float() < 0.2) throw new Error("failed");
      };
      calls.push(balancer.run(act, { signal, timeoutMs: random.between(1, 40) }).catch(() => {}));
      if (random.float() < 0.3) stop.abort();
      if (random.float() < 0.5) await pass(random.between(1, 5));
    }
    for (let i = 0; i < 10; i++) await pass(20);
    await Promise.all(calls);
    t.is(getEventListeners(caller.signal, "abort").length, 0);
    t.is(balancer.waiting, 0);
    // Six calls run at a time, so all workers have room again.
    const gate = Promise.withResolvers<void>();
    const begun: string[] = [];
    const last = names
      .flatMap(() => [1, 2])
      .map(() =>
        balancer.run(async (worker) => {
          begun.push(worker);
          await gate.promise;
        }),
      );
    await pass(1);
    t.deepEqual(begun.sort(), ["a", "a", "b", "b", "c", "c"]);
    gate.resolve();
    await Promise.all(last);
    balancer[Symbol.dispose]();
    await pass(1_000);
    t.is(alarms.size, 0);
  }
});

test("calls continue if a policy throws", async (t) => {
  const warnings: string[] = [];
  const choose = (): never => {
    throw new Error("no idea");
  };
  using balancer = createBalancer({ ...host, warn: (text) => warnings.push(text) }, { policy: { choose } });
  balancer.join("a");
  for (let i = 0; i < 2; i++) t.is(await balancer.run((worker) => worker), "a");
  t.is(warnings.length, 1);
  t.regex(warnings[0]!, /no idea/);
});

test("a worker's name, options and reports are checked, and unknown workers ignored", async (t) => {
  using balancer = createBalancer(host, { waitingMax: 1 });
  balancer.report("unknown", 5);
  balancer.leave("unknown");
  for (const load of [-1, Number.POSITIVE_INFINITY])
    t.throws(() => balancer.report("a", load), { name: "OptionError" });
  await t.throwsAsync(balancer.run("a" as never), { name: "OptionError" });
  await t.throwsAsync(
    balancer.run(() => 1, { signal: AbortSignal.abort(new Error("too late")) }),
    { message: "too late" },
  );
  t.is(balancer.waiting, 0);
  const first = balancer.run((worker) => worker);
  await t.throwsAsync(
    balancer.run(() => 1),
    { name: "BusyError" },
  );
  balancer.join("a");
  // Joining again changes nothing.
  balancer.join("a", { concurrency: 5 });
  t.is(await first, "a");
});
