import {
  type Application,
  type ApplicationOptions,
  openApplication,
} from "../simulation/workload/application.ts";
import type { Call } from "../simulation/workload/calls.ts";
import type { ClusterHandle } from "../src/index.ts";

/** The calls that `Load` makes. */
export interface LoadCalls extends Pick<Application, "read" | "finished"> {
  perform(call: Call): Promise<unknown>;
}

export function callsOf({ perform, read, finished }: Application): LoadCalls {
  return { perform: (call) => perform(call, { timeoutMs: 2_000 }), read, finished };
}

/** Starts the application of the suite `deployed`. */
export async function loadCalls(cluster: ClusterHandle, options: ApplicationOptions): Promise<LoadCalls> {
  return callsOf(await openApplication(cluster, options));
}
