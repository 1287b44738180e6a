import type { Subject } from "../console.ts";
import type { ConsoleCluster } from "../console-cluster.ts";
import { chartsPanels } from "./charts.ts";
import { clientsPanel, tokensPanel } from "./clients.ts";
import { documentsPanel } from "./documents.ts";
import { failedPanel } from "./failed-jobs.ts";
import { errorsPanel } from "./job-errors.ts";
import { jobsPanels } from "./jobs.ts";
import { internalKeysPanel, keysPanel } from "./keys.ts";
import { locksPanel, sessionsPanel } from "./locks.ts";
import { groupsPanel, healthOf, membersPanel } from "./members.ts";
import { objectsPanels } from "./objects.ts";
import { clusterProblems } from "./problems.ts";
import { QueueReader } from "./queue-reader.ts";
import { messagesPanel, queuesPanel } from "./queues.ts";
import { runsPanels } from "./runs.ts";
import { schedulesPanel } from "./schedules.ts";

/** The pages of a cluster, in the order of the menu. */
export function clusterSubject(cluster: ConsoleCluster): Subject {
  const reader = new QueueReader(cluster);
  return {
    clock: cluster.host.clock,
    panels: [
      failedPanel(reader),
      errorsPanel(reader),
      ...jobsPanels(reader),
      schedulesPanel(cluster),
      ...runsPanels(cluster),
      ...objectsPanels(cluster),
      queuesPanel(reader),
      messagesPanel(reader),
      ...chartsPanels(cluster),
      ...[
        locksPanel,
        sessionsPanel,
        keysPanel,
        internalKeysPanel,
        documentsPanel,
        membersPanel,
        groupsPanel,
        clientsPanel,
        tokensPanel,
      ].map((create) => create(cluster)),
    ],
    problems: (signal) => clusterProblems(cluster, signal),
    summary: () => healthOf(cluster),
    decisions: () => cluster.status().decisions,
  };
}
