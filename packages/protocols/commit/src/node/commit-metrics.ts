import type { Metric, MetricsDescription } from "@coterie/node-kit";

export const commitDescription: MetricsDescription = {
  prefix: "commit",
  gauges: {
    open: "Transactions of this coordinator that have not ended.",
    undelivered: "Decisions that a participant has not confirmed yet.",
    in_doubt: "Transactions that are prepared at this node's participants, and wait for their decision.",
  },
  counters: {
    committed_total: "Transactions of this coordinator that have committed.",
    aborted_total: "Transactions of this coordinator that were aborted.",
    one_phase_total: "Transactions that needed only one phase.",
    two_phase_total: "Transactions that ran two-phase commit.",
    three_phase_total: "Transactions that ran three-phase commit.",
    paxos_total: "Transactions that ran Paxos Commit.",
    replicated_total: "Transactions whose decision went to the replicated log.",
    damage_total: "Wrong manual decisions and lost prepared transactions at this node's participants.",
  },
};

/** A busy node always has some transactions in doubt, so an alert needs their age. */
export const oldestDoubtMetric: Metric = {
  name: "commit_in_doubt_oldest_seconds",
  type: "gauge",
  help: "For how long the oldest transaction at this node's participants has been in doubt. 0 if there is none.",
};
