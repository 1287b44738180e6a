// biome-ignore lint/suspicious/noTsIgnore: whether the import fails depends on what the user has installed
/** @ts-ignore The cluster is an optional peer. Only this form of comment is kept in the declaration file. */
import type { ClusterHandle } from "@coterie/cluster";

/** The members of a cluster that the console uses. */
export type ConsoleCluster = Pick<
  ClusterHandle,
  | "host"
  | "status"
  | "reports"
  | "coordination"
  | "store"
  | "queues"
  | "tasks"
  | "documents"
  | "remove"
  | "transferLeadership"
  | "backup"
  | "prometheus"
> &
  Partial<Pick<ClusterHandle, "inspector" | "metricsHistory" | "tokens">>;
