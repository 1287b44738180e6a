// One process of the suite `idle`. It is JavaScript and imports the built packages, because stripping types costs memory.
import { openCluster } from "@coterie/cluster";

const cluster = await openCluster();
const [store, tasks] = await Promise.all([
  cluster.store(),
  cluster.tasks(),
  cluster.coordination(),
  cluster.documents(),
]);
await tasks.work("report", () => {});
tasks.every("report", "0 8 1 1 *", null);
await store.put(`started/${cluster.host.id}`, "yes");

const orders = {
  usage() {
    const { userCPUTime, systemCPUTime, voluntaryContextSwitches } = process.resourceUsage();
    const metrics = cluster.metrics();
    return {
      atMs: performance.now(),
      processorMs: (userCPUTime + systemCPUTime) / 1_000,
      wakeUps: voluntaryContextSwitches,
      frames: metrics.transport_frames_sent,
      syncs: metrics.raft_groups_journal_syncs_total,
      residentBytes: process.memoryUsage.rss(),
    };
  },
  leader: () => cluster.status().groups.store.leader,
  async write() {
    await store.put("after", "failure", { timeoutMs: 30_000 });
    return null;
  },
};

process.on("message", async (order) => process.send(await orders[order]()));
process.on("disconnect", () => process.exit());
process.send(null);
