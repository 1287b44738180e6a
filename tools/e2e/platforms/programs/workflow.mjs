// One branch of a workflow fails before the workflow awaits it. The process must not end with an unhandled rejection.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import { defineWorkflow, runsOf } from "@coterie/objects/workflows";

const order = defineWorkflow({
  async run(run) {
    const charge = async () =>
      await run.step("charge", () => Promise.reject(new Error("declined")), { attemptsMax: 1 });
    const charged = charge();
    await run.step("reserve", () => sleep(300));
    await run.sleep("pause", 10);
    return await charged.catch((error) => error.message);
  },
});

const cluster = await openCluster();
const objects = await cluster.objects({ order });
await objects.get("order", "7").start();
assert.match(await runsOf(objects).result("order", "7"), /declined/);

// A restore reads every row of the state, including the empty ones that a workflow leaves.
await writeFile("workflow.backup", cluster.backup());
await cluster.close();
const restored = await openCluster({ directory: "restored", restore: "workflow.backup" });
assert.match(await runsOf(await restored.objects({ order })).result("order", "7"), /declined/);
await restored.close();
