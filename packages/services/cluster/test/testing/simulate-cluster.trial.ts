// `SEEDS=500 ava test/testing/simulate-cluster.trial.ts` looks longer for false alarms.
import assert from "node:assert/strict";
import { once } from "node:events";
import test from "ava";
import { type Simulation, simulateCluster } from "../../src/testing/index.ts";
import { awaitsJob, chargesOnce, forgetsWorker, ordersOnce } from "../support/simulated-apps.ts";

const runs = Number(process.env.SEEDS ?? 40);
const code = "SIMULATION_FAILED";

for (const [name, app] of Object.entries({ chargesOnce, ordersOnce }))
  test.serial(`${name} passes on all seeds if it is idempotent`, async (t) => {
    const summary = await simulateCluster(app(true), { runs });
    t.log(summary);
    t.true(summary.crashes > 0 && summary.partitions > 0 && summary.repeats > 0);
    t.true((await simulateCluster(app(true), { runs, nodes: 1 })).repeats > 0);
  });

test.serial("a job that awaits another job passes with the default options", async (t) => {
  t.is((await simulateCluster(awaitsJob)).runs, 13 + 3);
});

test.serial("the default options find what only a single node shows, and the seed replays it", async (t) => {
  const { message, seed } = await t.throwsAsync(simulateCluster(forgetsWorker), { code });
  t.regex(message, /^The test fails on a single node with seed -1,/);
  await t.throwsAsync(simulateCluster(forgetsWorker, { seed }), { message });
});

test.serial("a test that needs three nodes passes with a warning", async (t) => {
  const warned = once(process, "warning");
  await simulateCluster(async (simulation) => {
    let starts = 0;
    await simulation.start(() => starts++);
    assert.equal(starts, 3);
  });
  t.regex((await warned)[0].message, /skips its runs on a single node/);
});

for (const how of ["run", "start", "queue"])
  test.serial(`the first seed catches work that comes from ${how}`, async (t) => {
    const chargesTwice = async (simulation: Simulation): Promise<void> => {
      let charges = 0;
      const app = await simulation.start(async (cluster) => {
        const { tasks, queues } = await cluster.services(["tasks", "queues"]);
        const queue = await queues.open("plain");
        queue.notify(() => void charges++);
        await tasks.work("charge", () => charges++);
        if (how === "start") await tasks.add("charge", null, { id: "one" });
        return { tasks, queue };
      });
      if (how === "run") await app.call(({ tasks }) => tasks.run("charge", null));
      if (how === "queue") await app.call(({ queue }) => queue.put("one"));
      await app.settle();
      assert.equal(charges, 1);
    };
    t.like(await t.throwsAsync(simulateCluster(chargesTwice)), { code, seed: 1 });
  });

test.serial(
  "a repeated call shows a missing id, and a failure keeps only the fault that it needs",
  async (t) => {
    const addsTwice = async (simulation: Simulation): Promise<void> => {
      const jobs = new Set<number>();
      const app = await simulation.start(async (cluster) => {
        const tasks = await cluster.tasks();
        await tasks.work("mail", ({ id }) => void jobs.add(id));
        return tasks;
      });
      await app.call((tasks) => tasks.add("mail", null), { repeat: true });
      await app.settle();
      assert.equal(jobs.size, 1);
    };
    await t.throwsAsync(simulateCluster(addsTwice), { message: /Call 1 of the test ran on node/ });
    let isShrunk = false;
    for (let seed = 10; seed < 60 && !isShrunk; seed++) {
      const { crashes, partitions, repeats } = await simulateCluster(ordersOnce(true), { seed });
      if (crashes + partitions < 2 || repeats === 0) continue;
      const ending = await simulateCluster(ordersOnce(false), { seed }).then(() => "", String);
      isShrunk = ending.includes("after one fault") && ending.match(/CRASHES|CUT OFF/g)?.length === 1;
    }
    t.true(isShrunk);
  },
);
