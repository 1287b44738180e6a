import { openCluster } from "@coterie/cluster";
import { printingProviders } from "./providers.ts";
import { startShop } from "./shop.ts";

const cluster = await openCluster();
cluster.host.failed.addEventListener("abort", () => process.exit(1));
await startShop(cluster, printingProviders, "worker");
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => cluster.close());
console.log("The worker is ready");
