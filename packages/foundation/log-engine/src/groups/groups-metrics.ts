import type { MetricsDescription } from "@coterie/node-kit";

/** Describes the values of `groups.metrics()`. */
export function groupsDescription(protocol: string): MetricsDescription {
  return {
    prefix: `${protocol}_groups`,
    gauges: {
      groups: "Number of groups that are open on this node.",
      groups_leading: "Number of groups that this node leads.",
      groups_quiet: "Number of idle groups that have paused their heartbeats.",
      peers: "Number of other nodes that share a group with this node.",
      peers_lost: "Number of nodes that share a group with this node and are not responding.",
      timers: "Number of timers that the groups have scheduled.",
      journal_kept_bytes: "Size of the records that the journal currently retains, in bytes.",
      journal_sync_now_seconds: "How long the current write of the journal has been running.",
      journal_segments: "Number of segment files in the journal.",
    },
    counters: {
      messages_sent_total: "Messages sent.",
      messages_received_total: "Messages received.",
      batches_sent_total: "Batches of messages sent.",
      batches_received_total: "Batches of messages received.",
      unknown_group_total: "Messages received for a group that is not open on this node.",
      journal_syncs_total: "Number of times the journal was synced to disk.",
      journal_bytes_total: "Bytes written to the journal.",
      journal_moved_total: "Records that compaction has copied to the end of the journal.",
      journal_moved_bytes_total: "Bytes that compaction has copied to the end of the journal.",
    },
  };
}
