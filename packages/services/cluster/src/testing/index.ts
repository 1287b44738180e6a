export { SimulationFailedError } from "./errors.ts";
export { simulateCluster } from "./simulation/simulate-cluster.ts";
export type * from "./simulation/simulation.ts";
export {
  type TestCluster,
  type TestClusterOptions,
  type TestServicesOptions,
  testCluster,
} from "./test-cluster.ts";
