export { SimulationFailedError } from "./errors.ts";
export { simulateCluster } from "./simulate-cluster.ts";
export type * from "./simulation.ts";
export {
  type TestCluster,
  type TestClusterOptions,
  type TestServicesOptions,
  testCluster,
} from "./test-cluster.ts";
