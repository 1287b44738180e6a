// A node with two workflows. Environment variables configure it, and its argument is the version of `order`.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { defineObject } from "@coterie/objects";
import { defineWorkflow, runsOf, type WorkflowRun } from "@coterie/objects/workflows";
import { openCluster } from "../../src/index.ts";
import { serveCalls } from "../serve-calls.ts";

const stepsFile = join(process.env.COTERIE_DATA!, "..", "steps");
const version = Number(process.argv[2]);
const cluster = await openCluster({ steadyMs: 500 });
const { store, tasks } = await cluster.services(["store", "tasks"]);
await tasks.work("mail", () => {});

/** Each step notes that it has begun, takes its time, and then uses an object and the tasks. */
async function order(run: WorkflowRun, durations: readonly number[]): Promise<void> {
  for (const [i, ms] of durations.entries())
    await run.step(`step ${i}`, async ({ objects, idempotencyKey: key }) => {
      appendFileSync(stepsFile, `${run.id} ${i}\n`);
      await sleep(ms);
      await objects.call("stock", `${i}`, "take", [], { id: key });
      await tasks.add("mail", run.id);
    });
}

const earlier = Object.fromEntries(Array.from({ length: version - 1 }, (_, i) => [i + 1, order]));
const objects = await cluster.objects({
  order: defineWorkflow({ run: order, version, earlier }),
  brief: defineWorkflow({ keepMs: 1_000, run: (run) => run.step("charge", () => "paid") }),
  stock: defineObject({ initial: 0, methods: { take: (object) => --object.state } }),
});

const calls = {
  ready: () => cluster.ready({ timeoutMs: 60_000, allVoters: true }),
  order: async (id: string, durations: readonly number[]) => {
    await objects.get("order", id).start(durations);
    await runsOf(objects).result("order", id);
  },
  /** Starts short runs, 64 at a time. */
  async brief(count: number) {
    let left = count;
    const start = async (): Promise<void> => {
      while (left-- > 0) await objects.get("brief", crypto.randomUUID()).start();
    };
    await Promise.all(Array.from({ length: 64 }, start));
  },
  async usage() {
    const { user, system } = process.cpuUsage();
    const { store_bytes: bytes, store_keys: keys } = store.metrics();
    return { processorMs: (user + system) / 1_000, bytes: bytes!, keys: keys! };
  },
};
export type Calls = typeof calls;

serveCalls(calls, () => cluster.close());
