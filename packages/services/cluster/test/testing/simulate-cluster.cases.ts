import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { type Simulation, simulateCluster } from "../../src/testing/index.ts";
import { awaitsJob, chargesOnce, forgetsWorker, ordersOnce, shipsOnce } from "../support/simulated-apps.ts";

const code = "SIMULATION_FAILED";

import "../jobs/idempotency-keys.cases.ts";

test("the first seed catches one job that takes no time and is not idempotent [slow]", async (t) => {
  const { message, seed } = await t.throwsAsync(simulateCluster(chargesOnce(false)), { code });
  t.is(seed, 1);
  t.regex(message, /Job \d+ of "charge" ran on node (.), \1 crashed, and it ran again on node (?!\1)/);
  t.regex(message, /CRASHES before the cluster has recorded that job \d+ of "charge" is done/);
  t.regex(message, /\{ seed: 1 \}/);
  await t.throwsAsync(simulateCluster(chargesOnce(false), { seed }), { message });
  const summary = await simulateCluster(chargesOnce(true), { runs: 2 });
  t.true(summary.repeats > 0, JSON.stringify(summary));
});

test("a simulation catches a step that is not idempotent, and names the calls of fakes [slow]", async (t) => {
  const { message } = await t.throwsAsync(simulateCluster(ordersOnce(false)), { code });
  t.regex(message, /Step "charge" of order "o1" ran on node/);
  t.regex(message, /calls bank\.charge\(/);
});

test("a simulation crashes a job between two writes to the store [slow]", async (t) => {
  const { message } = await t.throwsAsync(simulateCluster(shipsOnce(false), { runs: 3 }), { code });
  t.regex(
    message,
    /recorded store\.put\('shipped\/1'\) of node (.)\.\n.* Node \1 CRASHES just after this write of job/,
  );
  t.is((await simulateCluster(shipsOnce(true), { runs: 2 })).repeats, 2);
});

test("a job that awaits another job ends after a crash of the only node", async (t) => {
  t.like(await simulateCluster(awaitsJob, { nodes: 1, runs: 2 }), { crashes: 2, partitions: 0 });
  await t.throwsAsync(simulateCluster(awaitsJob, { nodes: 2 as never }), { code: "CLUSTER_OPTION" });
});

test("a simulation fails if a fault leaves work stuck, and names only that work [slow]", async (t) => {
  const { message } = await t.throwsAsync(simulateCluster(forgetsWorker, { nodes: 1 }), { code });
  t.regex(message, /Work is stuck, .*\nThe queue mail has no worker.*\n\n/);
});

test("a simulation has virtual time and chance, and the code of a crashed node stops", async (t) => {
  const seen: string[] = [];
  const [RealDate, realTimeout, realSleep] = [Date, setTimeout, sleep];
  const summary = await simulateCluster(
    async (simulation) => {
      const ticks: number[] = [];
      const finished: number[] = [];
      const slow = simulation.outside(
        "slow",
        (id: number) => void sleep(5_000).then(() => finished.push(id)),
      );
      const app = await simulation.start(async (cluster) => {
        const life = ticks.push(0) - 1;
        setInterval(() => (ticks[life] = Date.now()), 1_000);
        const tasks = await cluster.tasks();
        await tasks.work("job", ({ attempt }) => slow(attempt));
        return tasks;
      });
      const began = Date.now();
      if (globalThis.Temporal) {
        const there = Temporal.Instant.fromEpochMilliseconds(began).toZonedDateTimeISO("Asia/Tokyo");
        t.is(Temporal.Now.instant().epochMilliseconds, began);
        t.is(Temporal.Now.zonedDateTimeISO().epochMilliseconds, began);
        for (const part of ["PlainDateTime", "PlainDate", "PlainTime"])
          t.true(Temporal.Now[`p${part.slice(1)}ISO`]("Asia/Tokyo").equals(there[`to${part}`]()), part);
      }
      await sleep(2_000);
      await new Promise((resolve) => AbortSignal.timeout(500).addEventListener("abort", resolve));
      seen.push(`${new Date().getUTCFullYear()} ${Date.now() - began} ${Math.random()} ${randomUUID()}`);
      await app.call((tasks) => tasks.add("job", null));
      await app.settle({ quietMs: 6_000 });
      t.is(ticks.filter((at) => at >= Date.now() - 1_000).length, 3);
      t.is(ticks.length, 3 + simulation.seed);
      t.deepEqual(finished, simulation.seed === 0 ? [1] : [1, 2]);
    },
    { seed: 1 },
  );
  t.is(summary.crashes, 1);
  t.regex(seen[0]!, /^2020 2500 0\.\d+ [0-9a-f-]{36}$/);
  t.not(seen[0], seen[1]);
  t.deepEqual([Date === RealDate, setTimeout === realTimeout, sleep === realSleep], [true, true, true]);
});

test("a simulation explains real I/O and other mistakes", async (t) => {
  const fails = (run: (simulation: Simulation) => unknown, message: RegExp, options = {}) =>
    t.throwsAsync(simulateCluster(run, options), { code, message });
  const working = (handler: () => unknown) => async (simulation: Simulation) => {
    const app = await simulation.start(async (cluster) => {
      const tasks = await cluster.tasks();
      await tasks.work("job", handler);
      return tasks;
    });
    await app.call((tasks) => tasks.add("job", null));
    await app.settle({ quietMs: 1_000 });
  };
  await fails(
    working(() => readFile(import.meta.filename)),
    /^Job \d+ of "job" uses a file:\n.*simulate-cluster\.cases/,
  );
  await fails(
    working(() => fetch("data:,")),
    /uses the network, through fetch/,
  );
  await fails(
    working(() => new Promise(() => {})),
    /Still running: job \d+ of "job"/,
    { timeoutMs: 20_000 },
  );
  let calls = 0;
  await fails(async (simulation) => {
    await working(() => calls++)(simulation);
    if (calls !== 1) throw new Error("too many calls");
  }, /Create your fakes inside the test function/);
  await fails(() => {}, /must call start/);
  await t.throwsAsync(
    simulateCluster(() => {}, { runs: -1 }),
    { code: "CLUSTER_OPTION" },
  );
  const signal = AbortSignal.abort(new Error("enough"));
  await t.throwsAsync(
    simulateCluster(() => {}, { signal }),
    { message: "enough" },
  );
});
