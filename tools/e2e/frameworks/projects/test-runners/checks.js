// What each runner runs, with and without its fake timers.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { setTimeout as importedSleep } from "node:timers/promises";
import { defineWorkflow } from "@coterie/cluster";
import { simulateCluster, testCluster } from "@coterie/cluster/testing";

const day = 86_400_000;
/** Jest copies the exports of Node's modules when it links an ES module. */
const sleep = process.env.JEST_WORKER_ID
  ? (ms) => new Promise((resolve) => setTimeout(resolve, ms))
  : (ms) => importedSleep(ms);

/** `setTime` sets the runner's fake `Date`, if it has one. */
export async function movesTheClock(setTime) {
  const now = Date.UTC(2030, 0, 1);
  const cluster = await testCluster({ now, onTime: setTime, onWarning: () => {} });
  const days = [];
  const note = async () => {
    await readFile("package.json");
    days.push(Math.floor(((setTime ? Date.now() : cluster.now) - now) / day));
  };
  const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);
  await tasks.work("note", async ({ input, attempt }) => {
    if (input === "fails once" && attempt === 1) throw new Error("Not yet");
    await note();
    return "noted";
  });
  const trial = defineWorkflow({
    async run(run) {
      await run.sleep("trial", 3 * day);
      await run.step("note", note);
    },
  });
  await (await cluster.objects({ trial })).get("trial", "ada").start();
  assert.equal(await tasks.run("note", null), "noted");
  await tasks.add("note", "fails once", { delayMs: day });
  tasks.every("note", "0 2 3 * *", null, { timeZone: "UTC", stored: true });
  await coordination.withLock("import", async ({ signal }) => {
    await cluster.advance(4 * day);
    assert.equal(signal.aborted, false);
  });
  await cluster.close();
  assert.equal(days.join(), "0,1,2,3");
}

const charging = (keyOf) => async (simulation) => {
  const charges = new Set();
  const app = await simulation.start(async (cluster) => {
    const tasks = await cluster.tasks();
    await tasks.work("charge", async ({ id }) => {
      const began = Date.now();
      await sleep(2_000);
      assert.equal(Date.now() - began, 2_000);
      charges.add(await keyOf(id));
    });
    return tasks;
  });
  console.log("Logging is no real I/O.");
  await app.call((tasks) => tasks.add("charge", null));
  await app.settle({ quietMs: 5_000 });
  assert.equal(charges.size, 1);
};

export async function simulates() {
  const before = [Date, setTimeout, importedSleep];
  const { repeats } = await simulateCluster(charging(String), { runs: 2 });
  assert.ok(repeats > 0);
  await assert.rejects(simulateCluster(charging(() => Math.random())), /crashed, and it ran again/);
  await assert.rejects(simulateCluster(charging(() => readFile("package.json"))), /uses a file/);
  assert.ok([Date, setTimeout, importedSleep].every((one, i) => one === before[i]));
}
