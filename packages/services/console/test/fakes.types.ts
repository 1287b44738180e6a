// The console asks only for the members of a cluster that it uses.
import type { ClusterHandle } from "@coterie/cluster";
import { type ConsoleCluster, createConsole } from "../src/index.ts";

declare const fitting: [ClusterHandle, Omit<ClusterHandle, "leave" | "on" | "close">];
for (const cluster of fitting) createConsole(cluster, {});

declare const used: ConsoleCluster;
createConsole({ ...used, close: async () => {} });

declare const incomplete: Omit<ConsoleCluster, "status">;
// @ts-expect-error The console needs `status`.
createConsole(incomplete);
