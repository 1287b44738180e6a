// For tools and tests that run a node on a host of their own, such as a simulated one.
export { startCluster } from "./node/start-cluster.ts";
export type { StartOptions } from "./node/start-options.ts";
