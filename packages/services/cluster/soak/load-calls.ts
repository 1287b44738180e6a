import { type ApplicationOptions, openApplication } from "../simulation/workload/application.ts";
import type { Call } from "../simulation/workload/calls.ts";
import type { ClusterHandle } from "../src/index.ts";

/** Starts the application of the suite `deployed`, and returns the calls that `Load` makes. */
export async function loadCalls(cluster: ClusterHandle, options: ApplicationOptions) {
  const { perform, read, finished } = await openApplication(cluster, options);
  return { perform: (call: Call) => perform(call, { timeoutMs: 2_000 }), read, finished };
}

export type LoadCalls = Awaited<ReturnType<typeof loadCalls>>;
