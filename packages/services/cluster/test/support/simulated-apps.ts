// Tests for `simulateCluster`, as users write them.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { defineWorkflow } from "@coterie/objects/workflows";
import type { Simulation } from "../../src/testing/index.ts";

export const chargesOnce = (isIdempotent: boolean) => async (simulation: Simulation) => {
  const charges: number[] = [];
  const app = await simulation.start(async (cluster) => {
    const tasks = await cluster.tasks();
    await tasks.work("charge", ({ id }) => {
      if (!(isIdempotent && charges.includes(id))) charges.push(id);
    });
    return tasks;
  });
  await app.call((tasks) => tasks.add("charge", { cents: 500 }));
  await app.settle();
  assert.equal(charges.length, 1);
};

/** The job marks itself as done. Only with a transaction does the mark prevent a second shipment. */
export const shipsOnce = (isAtomic: boolean) => async (simulation: Simulation) => {
  const app = await simulation.start(async (cluster) => {
    const { tasks, store } = await cluster.services(["tasks", "store"]);
    await tasks.work("ship", async ({ id, attempt }) => {
      if (await store.get(`done/${id}`)) return;
      await sleep(200);
      const steps = [`shipped/${attempt}`, `done/${id}`].map((put) => ({ put, value: "" }));
      if (isAtomic) await store.txn({ do: steps });
      else for (const { put, value } of steps) await store.put(put, value);
    });
    return { tasks, store };
  });
  await app.call(({ tasks }) => tasks.add("ship", null));
  await app.settle();
  assert.equal((await app.call(({ store }) => store.range({ prefix: "shipped/" }))).entries.length, 1);
};

/** Workflows, jobs with results, a lock, the store and a schedule. */
export const ordersOnce = (isIdempotent: boolean) => async (simulation: Simulation) => {
  const charges = new Map<unknown, string>();
  const bank = simulation.outside("bank", {
    async charge(order: string, key: string) {
      await sleep(50);
      charges.set(isIdempotent ? key : charges.size, order);
    },
  });
  const app = await simulation.start(async (cluster) => {
    const { tasks, store, coordination } = await cluster.services(["tasks", "store", "coordination"]);
    const order = defineWorkflow({
      async run(run) {
        await run.step("charge", ({ idempotencyKey: key }) => bank.charge(run.id, key));
        await run.sleep("pause", 2_000);
        await run.step("note", async () => {
          await coordination.withLock("orders", () => store.put(`orders/${run.id}`, "paid"));
        });
      },
    });
    await tasks.work<number, number>("double", ({ input }) => 2 * input);
    await tasks.work("tidy", () => sleep(100));
    tasks.every("tidy", "* * * * *", null);
    return { tasks, store, objects: await cluster.objects({ order }) };
  });
  await app.call(({ objects }) => objects.get("order", "o1").start());
  await app.call(({ objects }) => objects.get("order", "o2").start(), { repeat: true });
  assert.equal(await app.call(({ tasks }) => tasks.run("double", 21)), 42);
  await app.settle();
  assert.deepEqual([...charges.values()].sort(), ["o1", "o2"]);
  assert.equal((await app.call(({ store }) => store.get("orders/o2")))?.value, "paid");
};

/** One job waits for another. The test asserts nothing, so only a lack of progress can fail it. */
export async function awaitsJob(simulation: Simulation): Promise<void> {
  const app = await simulation.start(async (cluster) => {
    const tasks = await cluster.tasks();
    await tasks.work("mail", () => {});
    await tasks.work("render", () => "a page");
    await tasks.work("report", () => tasks.run("render", null));
    return tasks;
  });
  await app.call((tasks) => tasks.add("report", null));
  await sleep(500);
  await app.call((tasks) => tasks.add("mail", null));
  await app.settle();
}

/** Each node starts its worker only in its first life. No worker ever takes the jobs of "unserved". */
export async function forgetsWorker(simulation: Simulation): Promise<void> {
  const started = new Set<string>();
  const app = await simulation.start(async (cluster) => {
    const tasks = await cluster.tasks();
    if (!started.has(cluster.host.id)) await tasks.work("mail", () => {});
    started.add(cluster.host.id);
    return tasks;
  });
  await app.call((tasks) => tasks.add("unserved", null));
  await app.call((tasks) => tasks.add("mail", null));
  await app.settle();
}
