// Fakes that were written against earlier releases must still compile.
import type { Cluster, ClusterHandle, ClusterWithObjects, openCluster, startCluster } from "../src/index.ts";

type Same<A, B> = [A, B] extends [B, A] ? true : false;

type Released =
  | "host"
  | "membership"
  | "coordination"
  | "store"
  | "queues"
  | "tasks"
  | "documents"
  | "services"
  | "status"
  | "reports"
  | "ready"
  | "leave"
  | "remove"
  | "transferLeadership"
  | "backup"
  | "metrics"
  | "prometheus"
  | "on"
  | "close"
  | typeof Symbol.asyncDispose;

// If one of these fails, move the new member into `ClusterHandle`.
true satisfies Same<keyof Cluster, Released>;
true satisfies Same<keyof ClusterWithObjects, Released | "objects">;

true satisfies Same<Awaited<ReturnType<typeof openCluster>>, ClusterHandle>;
true satisfies Same<Awaited<ReturnType<typeof startCluster>>, ClusterHandle>;

export const annotated = (handle: ClusterHandle): [Cluster, ClusterWithObjects] => [handle, handle];

declare const inspector: Omit<ClusterHandle["inspector"], "problems">;
({ inspector }) satisfies Pick<ClusterHandle, "inspector">;
