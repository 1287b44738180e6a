import type { ConsoleCluster } from "../console-cluster.ts";
import type { Page } from "../panel.ts";

type Service = "coordination" | "queues" | "store" | "documents";

/** The panels read the copy of the state on this node. That costs the other nodes nothing, and works without a majority. */
export const here = (
  signal: AbortSignal,
): { readonly consistency: "stale"; readonly signal: AbortSignal } => ({
  consistency: "stale",
  signal,
});

/** Whether the cluster uses a service. Looking at the console must not open it. */
export function isOpen(cluster: ConsoleCluster, service: Service): boolean {
  return cluster.status().services.includes(service);
}

/** Reads a page of a service, and says if the service is not in use or its data may be old. */
export async function pageFrom(
  cluster: ConsoleCluster,
  service: Service,
  read: () => Promise<Page>,
): Promise<Page> {
  if (!isOpen(cluster, service))
    return {
      rows: [],
      empty: `The service ${service} is not open on this node. It opens when a program first uses it.`,
    };
  const page = await read();
  const warning = warningOf(cluster, service);
  return warning === undefined ? page : { ...page, warning };
}

/** Says that the data of a service may be old. */
export function warningOf(cluster: ConsoleCluster, service: Service): string | undefined {
  if (cluster.status().groups[service]?.leader !== null) return undefined;
  return `The group ${service} has no leader. This is the last state that this node knows.`;
}

/** The service for an action. A forged or outdated form must not open it either. */
export function checkOpen(cluster: ConsoleCluster, service: Service): ConsoleCluster {
  if (isOpen(cluster, service)) return cluster;
  throw new Error(`Nothing was changed, because the service ${service} is not open on this node.`);
}
