import test from "ava";
import { backupTo, restored, TestBucket } from "../support/backups.ts";
import { founders, greeting, Nodes, together } from "../support/nodes.ts";

const networkOf = (mbit, roundTripMs) => ({
  delay: { minMs: roundTripMs / 2, meanMs: 1 },
  bytesPerMs: 125 * mbit,
  openingRoundTrips: 4,
});
const wait = { timeoutMs: 120_000 };

for (const [mbit, roundTripMs, shards] of [
  [20, 1_200, 1],
  [2, 400, 2],
])
  test(`at ${mbit} Mbit/s and ${roundTripMs} ms, a cluster starts, serves, backs up and lets a node leave`, async (t) => {
    const bucket = new TestBucket();
    const ids = [...founders, "d"];
    const nodes = new Nodes("far apart", ids, networkOf(mbit, roundTripMs));
    for (const id of ids) await nodes.start(id, { ...together, ...backupTo(bucket), store: { shards } });
    t.true(await nodes.world.until(() => ids.every((id) => nodes.world.node(id)), 180_000));
    await nodes.ask("b", async (cluster) => {
      await cluster.services(["store", "queues"], wait);
      await cluster.ready({ ...wait, allVoters: true });
      const store = await cluster.store();
      for (let i = 0; i < 20; i++) await store.put(`file/${i}`, "x".repeat(100_000), wait);
      await store.put("greeting", "hello", wait);
      t.is((await cluster.reports()).size, 4);
    });
    await nodes.ask("c", async (cluster) => (await cluster.tasks()).work("double", ({ input }) => 2 * input));
    t.is(await nodes.ask("b", async (cluster) => (await cluster.tasks()).run("double", 2, wait)), 4);
    await nodes.world.runFor(60_000);
    for (const roundTrips of [10, 3.5])
      for (const id of ids)
        await nodes.ask(id, (cluster) => cluster.ready({ timeoutMs: roundTrips * roundTripMs }));
    t.is(await (await restored(bucket)).ask("a", greeting), "hello");
    await nodes.ask("c", (cluster) => cluster.leave());
    t.false(nodes.votersOf("a").includes("c"));
  });
