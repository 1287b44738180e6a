// The metrics that every kind of node has, so that one dashboard and one set of alert rules serve all of them.
import type { Host } from "@coterie/host";
import type { ConsensusStatus, LogStatus, ReplicatedLog } from "@coterie/log-engine";
import { type HistogramData, labelsOf, type MetricsText } from "./prometheus.ts";
import { addRoundTrips, measureRoundTrips } from "./round-trips.ts";

/** This node's member of a group, under any protocol. */
export type MeasuredLog = Pick<
  ReplicatedLog<never, never, never, never>,
  "status" | "metrics" | "writeTimes"
>;

/** What a member knows of its group, as plain data. */
export interface GroupMeasurement {
  readonly group: string;
  readonly gauges: Readonly<Record<keyof typeof groupGauges, number>>;
  readonly writes: HistogramData | undefined;
  readonly refusedWrites?: number;
}

const groupGauges = {
  has_leader: "1 if this node knows the group's leader, otherwise 0.",
  is_leader: "1 if this node leads the group, otherwise 0.",
  term: "Current term, which increases with each election.",
  voters: "Number of the group's voters.",
  commit_index: "Index of the last entry that this node knows to be committed.",
  applied_index: "Index of the last entry that this node has applied.",
  pending_writes: "Writes of this node that are waiting for a result.",
} as const;

export function measureGroup(log: MeasuredLog): GroupMeasurement {
  const status: LogStatus & Partial<ConsensusStatus> = log.status();
  const { pending_proposals = 0, proposals_refused_total: refusedWrites = 0 } = log.metrics();
  const gauges = {
    has_leader: Number(status.leader !== null),
    is_leader: Number(status.leader === status.id),
    term: status.term ?? 0,
    voters: status.voters?.length ?? 0,
    commit_index: status.commitIndex,
    applied_index: status.appliedIndex,
    pending_writes: pending_proposals,
  };
  return { group: status.group, gauges, writes: log.writeTimes?.(), refusedWrites };
}

export function addGroupMetrics(text: MetricsText, groups: readonly GroupMeasurement[]): void {
  for (const [name, help] of Object.entries(groupGauges))
    text.gauge(
      `coterie_group_${name}`,
      groups.map(({ group, gauges }) => [labelsOf({ group }), gauges[name as keyof typeof gauges]]),
      help,
    );
  text.counter(
    "coterie_group_refused_writes_total",
    groups.map(({ group, refusedWrites = 0 }) => [labelsOf({ group }), refusedWrites]),
    "Writes that this node has refused because the group was overloaded.",
  );
  text.histogram(
    "coterie_write_duration_seconds",
    groups.flatMap(({ group, writes }) => (writes ? [[labelsOf({ group }), writes] as const] : [])),
    "Time from proposing a write on this node until its result or its timeout.",
  );
}

/** The descriptions of the host's metrics that the dashboard and the alert rules use. */
export const hostGauges: Readonly<Record<string, string>> = {
  transport_certificate_expiry_timestamp_seconds:
    "When the certificate for links between nodes, its chain or its authority expires, in Unix time.",
  transport_certificate_expiring:
    "1 if the certificate for links between nodes is overdue for renewal or not valid, otherwise 0.",
  listener_certificate_expiry_timestamp_seconds:
    "When the first certificate or authority of the ports for clients expires, in Unix time.",
  listener_certificate_expiring:
    "1 if a certificate of the ports for clients is overdue for renewal or not valid, otherwise 0.",
  health_problems: "Number of problems that this node has at the moment, such as damaged data.",
};

export const hostCounters: Readonly<Record<string, string>> = {
  health_damage_found: "Number of times this node found damaged data.",
  health_repairs: "Number of times this node repaired damaged data.",
  health_scrub_passes: "Completed passes of the background check of stored data.",
  transport_bytes_sent: "Bytes sent.",
  transport_dropped_outbox_full: "Outgoing messages dropped because the peer's outbox was full.",
  transport_refused_here:
    "Links that this node rejected, for example because the peer belongs to another cluster.",
  transport_refused_there: "Links that a peer rejected.",
};

/** Adds all of the common metrics, for a server that does not export the host's metrics itself. */
export function addServerMetrics(
  text: MetricsText,
  host: Partial<Pick<Host, "metrics" | "transport">>,
  log: MeasuredLog,
): void {
  const values = host.metrics?.() ?? {};
  for (const [type, descriptions] of [
    ["gauge", hostGauges],
    ["counter", hostCounters],
  ] as const)
    for (const [name, help] of Object.entries(descriptions))
      if (name in values) text[type](`coterie_${name}`, values[name]!, help);
  addGroupMetrics(text, [measureGroup(log)]);
  addRoundTrips(text, measureRoundTrips(host, [log]));
}
