import { openCluster } from "@coterie/cluster";

async function start() {
  const cluster = await openCluster();
  const tasks = await cluster.tasks();
  // Replace this with your own work.
  await tasks.work("email", ({ input }) => {
    console.log(`Sent to ${input.to}`);
  });
  return tasks;
}

let starting;

// `next build` also loads this file, so open the cluster at the first call.
export function jobs() {
  starting ??= start().catch((error) => {
    starting = undefined;
    throw error;
  });
  return starting;
}
