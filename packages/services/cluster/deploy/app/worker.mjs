// Runs the jobs that web.mjs adds.
import { openCluster } from "@coterie/cluster";

const cluster = await openCluster();
const tasks = await cluster.tasks();
await tasks.work("welcome", ({ input }) => console.log(`Welcome, ${input.to}`));

process.once("SIGTERM", () => cluster.close());
cluster.host.failed.addEventListener("abort", () => process.exit(1));
