// The `# HELP` text of each metric, by type and by its key in `metrics()`. A test compares these tables with docs/reference/metrics.md.
import { membershipDescription } from "@coterie/gossip/internal";
import { groupsDescription, logDescription } from "@coterie/log-engine/internal";
import { healthDescription, transportDescription } from "@coterie/node-kit/internal";
import { hostGauges } from "@coterie/service-kit/internal/node";
import { workerCounters } from "./worker-counters.ts";

/** The parts of a node that describe their own metrics. */
const parts = [
  healthDescription,
  transportDescription,
  membershipDescription,
  logDescription("raft"),
  groupsDescription("raft"),
];

const ofParts = (type: "gauges" | "counters"): Record<string, string> =>
  Object.fromEntries(
    parts.flatMap((part) => Object.entries(part[type]).map(([key, help]) => [`${part.prefix}_${key}`, help])),
  );

export const gauges: Readonly<Record<string, string>> = {
  ...hostGauges,
  ...ofParts("gauges"),
  gateway_clients: "Number of clients that are connected to this node.",
  tokens_expiring: "Number of tokens that expire soon, and that clients of this node still use.",
  cluster_ready:
    "1 if this node can do its work, otherwise 0. A scrape starts a read in each group, and later scrapes show the result.",
  cluster_nodes_with_problems: "Number of running nodes that report a problem, such as a disk that hangs.",
  cluster_work_problems: "Number of problems with work, such as a stuck queue or a lost worker.",
  cluster_voters: "Number of voters.",
  cluster_voters_up: "Number of voters that are up. Writes require a majority of the voters.",
  cluster_spares_up: "Number of non-voting nodes that are up and could replace a voter.",
  cluster_zones: "Number of zones that the nodes name.",
  cluster_zones_critical:
    "Number of zones whose loss would stop the cluster, because too few voters are up elsewhere.",
  disk_free_bytes: "Free space on the disk of the data folder.",
  disk_free_bytes_min: "With less free space than this, the node counts as full.",
  disk_state_bytes: "Size of the state files of the store and the queues, with their histories.",
  disk_write_ahead_bytes: "Size of the write-ahead logs of the state files.",
  disk_journal_bytes: "Size of the journal's files, which also hold the backup's backlog.",
  disk_copy_bytes: "Size of the snapshots, and of temporary copies of state files.",
  backup_age_seconds: "The continuous backup can restore all writes that are older than this.",
  backup_failing: "1 if the continuous backup is failing or stale, otherwise 0.",
  store_bytes: "Total size of the keys and values, in bytes.",
  store_bytes_max: "The limit for store_bytes. Writes that would exceed it fail.",
  store_keys: "Number of keys.",
  store_leases: "Number of leases.",
  store_revision: "Current revision.",
  store_compacted_revision: "Revision up to which the history has been discarded.",
  queue_queues: "Number of queues, including dead-letter queues.",
  queue_messages: "Number of stored messages in any state, including dead letters.",
  queue_bytes: "Total size of the stored messages, in bytes.",
  queue_id_bytes: "Total size of the remembered ids of puts, in bytes.",
  queue_history_bytes: "Total size of the history of messages, in bytes.",
  queue_used_bytes:
    "The size that counts towards queue_bytes_max: messages, and remembered ids once a limit is set.",
  queue_bytes_max: "The limit for queue_used_bytes. Puts that would exceed it wait or fail.",
  queue_fullest_ratio:
    "Size of the fullest queue as a fraction of that queue's size limit. When the value reaches 1, put calls on that queue wait or fail.",
  tasks_unserved: "Jobs that are ready, but that no worker takes.",
  queue_sessions: "Number of processes that have a session for consuming messages.",
  queue_held: "Messages that have been delivered but not yet acknowledged.",
  queue_abandoned_handlers: "Handlers in this process that still run after their attempt has ended.",
  queue_held_here: "Unacknowledged messages that this node holds.",
  objects_nodes: "Number of nodes that host objects.",
  objects_awake: "Number of objects that are loaded on this node.",
  objects_moving: "Objects that stay on this node only until their running work has ended.",
  objects_alarms_stranded: "Overdue alarms and workflow runs whose type or version no running node defines.",
  objects_alarms_parked:
    "Alarms that no longer run, because too many of their attempts were lost with a node.",
  objects_calls_waiting: "Calls made on this node that are waiting for a result.",
  objects_subscriptions: "Number of open subscriptions to broadcasts.",
  sync_connections: "Number of WebSocket connections from browsers.",
  sync_documents: "Number of documents that are open on this node.",
};

export const counters: Readonly<Record<string, string>> = {
  ...ofParts("counters"),
  backup_uploaded_bytes_total: "Size of the changes and bases that this node has uploaded, in bytes.",
  backup_gaps_total: "Gaps in the continuous backup that this node has noticed.",
  gateway_calls_total: "Calls that clients have sent to this node.",
  gateway_errors_total: "Calls of clients that have failed.",
  gateway_throttled_total: "Times that this node paused a client, because of its rate or its unread results.",
  gateway_dropped_total:
    "Connections that this node ended, because of malformed messages or too many unread results.",
  queue_put: "Messages added.",
  queue_acknowledged: "Messages acknowledged.",
  queue_refused: "Deliveries that consumers rejected.",
  queue_expired: "Messages whose time to live expired.",
  queue_lost: "Deliveries that were lost because their process crashed, was blocked or was disconnected.",
  queue_died: "Messages that failed permanently.",
  ...workerCounters,
};
