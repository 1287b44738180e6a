import { openCluster } from "@coterie/cluster";

const cluster = await openCluster();
const tasks = await cluster.tasks();
console.log(await tasks.add("email", { to: process.argv[2] }));
await cluster.close();
