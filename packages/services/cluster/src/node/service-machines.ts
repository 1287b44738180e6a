import { createCoordination } from "@coterie/coordination";
import type { Host } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import type { AnyStateMachine } from "@coterie/state-machine";
import { createStore } from "@coterie/store";
import type { ShardCounts } from "../core/shard-nodes.ts";
import { type ServicesParts, withFolder } from "./services.ts";

export type ServiceMachine = AnyStateMachine<never, unknown, never, unknown>;

/** New state machines for the groups of a service, as a node with these options has them. Opens nothing. */
export async function machinesOf(
  host: Host,
  service: string,
  counts: ShardCounts | undefined,
  { store, queues, stateFolder }: ServicesParts["options"] = {},
): Promise<Map<string, ServiceMachine>> {
  const machines = new Map<string, ServiceMachine>();
  // A service shows its state machine only to the function that opens its log.
  const log = async (
    _: Host,
    options: { readonly group: string; readonly stateMachine: unknown },
  ): Promise<never> => {
    machines.set(options.group, options.stateMachine as ServiceMachine);
    throw new Error("Only the state machine is needed.");
  };
  const common = { log, voters: [host.id] };
  try {
    if (service === "coordination") await createCoordination(host, common);
    else if (service === "queues")
      await createQueues(host, { ...withFolder(service, queues, stateFolder), ...common });
    else if (service === "store") {
      const { folder } = withFolder(service, store, stateFolder);
      const layout = counts
        ? { groups: counts.shards, members: () => [] }
        : { servesCopies: store?.folder === undefined };
      await createStore(host, { ...(folder !== undefined && { folder }), ...layout, ...common });
    }
  } catch (error) {
    if (machines.size === 0) throw error;
  }
  return machines;
}

/** The version of a replicated service's state machine in this release. */
export async function versionOfService(host: Host, name: string, hasShards = false): Promise<number> {
  const [machine] = (
    await machinesOf(host, name, hasShards ? { shards: 2, replicas: 1 } : undefined)
  ).values();
  return machine?.version ?? 0;
}
