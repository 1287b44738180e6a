// What each operation costs the cluster. The INTERNALS of the services state these counts.
import { defineObject } from "@coterie/objects";
import { defineWorkflow, resultOf } from "@coterie/objects/workflows";
import test from "ava";
import { began, founders, sleep } from "./nodes.ts";

const counter = defineObject({ initial: { count: 0 }, methods: { add: ({ state }) => ++state.count } });
const threeSteps = defineWorkflow({
  async run(run) {
    for (const name of ["first", "second", "third"]) await run.step(name, () => name);
  },
});

/** Returns the operations of one node, each with the group that it uses. Only the last node has a worker. */
async function operationsOf(cluster, isWorker) {
  const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);
  const objects = await cluster.objects({ counter, threeSteps });
  if (isWorker) await tasks.work("job", () => 1, { concurrency: 64 });
  let runs = 0;
  return {
    run: ["queues", () => tasks.run("job", 1)],
    add: ["queues", () => tasks.add("job", 1)],
    lock: ["coordination", () => coordination.withLock("lock", () => {})],
    object: ["store", () => objects.get("counter", "one").add()],
    workflow: [
      "store",
      async () => {
        const id = String(runs++);
        await objects.get("threeSteps", id).start();
        await resultOf(objects, "threeSteps", id);
      },
    ],
  };
}

test("commits: jobs, locks, calls and workflows take no more log entries, reads and syncs than they must", async (t) => {
  const nodes = await began("commits");
  const operations = await nodes.ask("a", (cluster) => operationsOf(cluster, false));
  for (const id of ["b", "c"]) await nodes.ask(id, (cluster) => operationsOf(cluster, id === "c"));
  await nodes.world.runFor(3_000);
  const sum = (name) => founders.reduce((sum, id) => sum + nodes.world.node(id).metrics()[name], 0);
  const costOf = async (name, callers, rounds) => {
    const [group, act] = operations[name];
    const repeat = (count) =>
      nodes.ask("a", async (cluster) => {
        const caller = async () => {
          for (let i = 0; i < count; i++) await act();
        };
        await Promise.all(Array.from({ length: callers }, caller));
        await sleep(cluster, 30);
      });
    const totals = () =>
      [`${group}_proposals`, `${group}_reads`, "groups_journal_syncs"].map((name) =>
        sum(`raft_${name}_total`),
      );
    await repeat(2);
    const before = totals();
    await repeat(rounds);
    const [entries, reads, syncs] = totals().map((total, i) => (total - before[i]) / rounds / callers);
    return { entries, reads, syncs: syncs / founders.length };
  };
  // For each operation: log entries, reads, and syncs of one node. Leases and the scheduler add fractions.
  const limits = [
    ["run", 1, { entries: 2.3, reads: 0.8, syncs: 2.3 }],
    ["run", 64, { entries: 0.9, reads: 0.3, syncs: 0.3 }],
    ["add", 1, { entries: 2.3, reads: 0.8, syncs: 2.3 }],
    ["add", 64, { entries: 0.3, reads: 0.3, syncs: 0.3 }],
    ["lock", 1, { entries: 2.5, reads: 0.5, syncs: 2.5 }],
    ["object", 1, { entries: 1.5, reads: 0.5, syncs: 1.5 }],
    // The only read is from the node's own copy.
    ["workflow", 1, { entries: 4.5, reads: 1.7, syncs: 4.5 }],
    ["workflow", 64, { entries: 0.9, reads: 1.5, syncs: 0.7 }],
  ];
  for (const [name, callers, limit] of limits) {
    const cost = await costOf(name, callers, callers === 1 ? 30 : 2);
    t.log(name, callers, JSON.stringify(cost));
    t.true(cost.entries > 0);
    for (const [what, max] of Object.entries(limit))
      t.true(cost[what] <= max, `${name}, ${callers} callers: ${cost[what]} ${what}`);
  }
});
