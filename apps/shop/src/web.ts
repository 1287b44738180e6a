import { openCluster } from "@coterie/cluster";
import { createHttp } from "./http.ts";
import { printingProviders } from "./providers.ts";
import { startShop } from "./shop.ts";

const cluster = await openCluster();
cluster.host.failed.addEventListener("abort", () => process.exit(1));
const app = createHttp(cluster, await startShop(cluster, printingProviders, "web"));
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, () => app.close().then(() => cluster.close()));

const address = await app.listen({ host: "127.0.0.1", port: Number(process.env.PORT ?? 8080) });
console.log(`The shop is open at ${address}`);
