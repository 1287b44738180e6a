import type { Subject } from "../console.ts";
import type { ConsoleCluster } from "../console-cluster.ts";
import { chartsPanels } from "./charts.ts";
import { documentsPanel } from "./documents.ts";
import { failedPanel } from "./failed-jobs.ts";
import { jobsPanels, schedulesPanel } from "./jobs.ts";
import { keysPanel } from "./keys.ts";
import { locksPanel, sessionsPanel } from "./locks.ts";
import { groupsPanel, healthOf, membersPanel } from "./members.ts";
import { QueueReader } from "./queue-reader.ts";
import { messagesPanel, queuesPanel } from "./queues.ts";

/** The pages of a cluster, in the order of the menu. */
export function clusterSubject(cluster: ConsoleCluster): Subject {
  const reader = new QueueReader(cluster);
  return {
    clock: cluster.host.clock,
    panels: [
      failedPanel(reader),
      ...jobsPanels(reader),
      schedulesPanel(cluster),
      queuesPanel(reader),
      messagesPanel(reader),
      ...chartsPanels(cluster),
      ...[locksPanel, sessionsPanel, keysPanel, documentsPanel, membersPanel, groupsPanel].map((create) =>
        create(cluster),
      ),
    ],
    summary: () => healthOf(cluster),
    decisions: () => cluster.status().decisions,
  };
}
