// The console asks only for the members of a cluster that it uses.
import type { ClusterHandle } from "@coterie/cluster";
import { type ConsoleCluster, createConsole } from "../src/index.ts";

const options = { authorize: () => undefined };
declare const fitting: [ClusterHandle, Omit<ClusterHandle, "leave" | "on" | "close">];
for (const cluster of fitting) createConsole(cluster, options);

declare const used: ConsoleCluster;
createConsole({ ...used, close: async () => {} }, options);
// @ts-expect-error The console needs `authorize`.
createConsole(used, {});

declare const incomplete: Omit<ConsoleCluster, "status">;
// @ts-expect-error The console needs `status`.
createConsole(incomplete, options);
