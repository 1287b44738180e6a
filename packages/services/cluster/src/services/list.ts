import { type Host, NewerDataError } from "@coterie/node-kit";
import type { ClusterRecord } from "../core/record.ts";
import type { ShardCounts } from "../core/shard-nodes.ts";
import { coordinationService } from "./coordination.ts";
import type { ServiceDescription } from "./description.ts";
import { documentsService } from "./documents.ts";
import { queuesService } from "./queues.ts";
import { storeService } from "./store.ts";

/** Descriptions by name. */
export type ServiceList = ReadonlyMap<string, ServiceDescription>;

/** The services of this release. */
export const nodeServices: ServiceList = new Map(
  [coordinationService, storeService, queuesService, documentsService].map((one) => [one.name, one]),
);

/** Throws `NewerDataError` if the cluster uses a service that only a later release has. */
export function demandKnownServices(
  { services, releases }: ClusterRecord,
  list: ServiceList = nodeServices,
): void {
  const name = Object.keys(services).find((one) => !list.has(one));
  if (name !== undefined)
    throw new NewerDataError(
      `The cluster uses the service ${name}, which this release does not have`,
      releases?.[name],
    );
}

/** The version of a service's state machine in this release, or 0 if it has none. */
export function versionOfService(
  host: Host,
  { replication }: ServiceDescription,
  counts?: ShardCounts,
): number {
  const [machine] = replication?.machines(host, {}, counts).values() ?? [];
  return machine?.version ?? 0;
}
