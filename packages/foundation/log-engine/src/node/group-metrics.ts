// The metrics of a group under any protocol. One dashboard and one set of alert rules use them for every kind of node.
import type { Metric, MetricsDescription } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ConsensusStatus } from "../consensus.ts";
import type { LogStatus, ReplicatedLog, WriteTimes } from "../replicated-log.ts";

/** This node's member of a group, under any protocol. */
export type MeasuredLog = Pick<
  ReplicatedLog<never, never, never, never>,
  "status" | "metrics" | "writeTimes"
>;

type GroupGauge =
  "has_leader" | "is_leader" | "term" | "voters" | "commit_index" | "applied_index" | "pending_writes";

/** What a member knows of its group, as plain data. */
export interface GroupMeasurement {
  readonly group: string;
  readonly gauges: Readonly<Record<GroupGauge, number>>;
  readonly writes: WriteTimes | undefined;
  readonly refusedWrites?: number;
}

const gauge = (key: string, help: string, combine?: Metric["combine"]): Metric => ({
  name: `group_${key}`,
  type: "gauge",
  help,
  ...(combine && { combine }),
});

export const groupGauges: Readonly<Record<GroupGauge, Metric>> = {
  has_leader: gauge("has_leader", "1 if this node knows the group's leader, otherwise 0.", Math.min),
  is_leader: gauge("is_leader", "1 if this node leads the group, otherwise 0.", Math.max),
  term: gauge("term", "Current term, which increases with each election.", Math.max),
  voters: gauge("voters", "Number of the group's voters.", Math.min),
  commit_index: gauge("commit_index", "Index of the last entry that this node knows to be committed."),
  applied_index: gauge("applied_index", "Index of the last entry that this node has applied."),
  pending_writes: gauge("pending_writes", "Writes of this node that are waiting for a result."),
};

const lagMetric: Metric = gauge(
  "follower_lag_entries",
  "On the leader: committed entries that the member in the label peer has not confirmed.",
  Math.max,
);

const answersMetric: Metric = gauge(
  "member_answers",
  "On the leader: 1 if the member in the label peer answers, otherwise 0.",
  Math.min,
);

export const refusedWritesMetric: Metric = {
  name: "group_refused_writes_total",
  type: "counter",
  help: "Writes that this node has refused because the group was overloaded.",
};

export const writesMetric: Metric = {
  name: "write_duration_seconds",
  type: "histogram",
  help: "Time from proposing a write on this node until its result or its timeout.",
};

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

const logGauges: Readonly<Record<string, string>> = {
  is_leader: "1 if this node leads the group, otherwise 0.",
  term: "Current term, which increases with each election.",
  last_index: "Index of the last entry in this node's log.",
  commit_index: "Index of the last entry that this node knows to be committed.",
  applied_index: "Index of the last entry that this node has applied.",
  snapshot_index: "Index of the last entry included in the latest snapshot.",
  sessions: "Number of open client sessions, which the log uses to detect duplicate commands.",
  pending_proposals: "Commands proposed on this node that are waiting for a result.",
  pending_bytes: "Total size of the pending commands, in bytes.",
  pending_reads: "Reads that are waiting for the leader's confirmation or for this node to catch up.",
};

const logCounters: Readonly<Record<string, string>> = {
  elections_total: "Number of times this node has become a candidate.",
  restored_total: "Number of times this node has restored its state from another member's snapshot.",
  proposals_refused_total: "Commands that this node has refused with BusyError.",
  proposals_total: "Commands proposed on this node.",
  reads_total: "Read requests served by this node.",
};

/** Describes the values of a member's `metrics()`. */
export function logDescription(protocol: string): MetricsDescription {
  return { prefix: protocol, gauges: logGauges, counters: logCounters };
}

/** The values that the metrics of every kind of node have under other names. */
const repeats = [
  "is_leader",
  "term",
  "commit_index",
  "applied_index",
  "pending_proposals",
  "proposals_refused_total",
];

const withoutRepeats = (texts: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(texts).filter(([key]) => !repeats.includes(key)));

/** What a protocol knows of its member, besides the status. */
export interface DescribedMember {
  readonly protocol: string;
  readonly group: string;
  readonly members: () => readonly NodeId[];
  /** Missing for a protocol without a leader. */
  readonly leadership?: {
    /** A member that has stopped still names its last leader. */
    readonly hasStopped: () => boolean;
    /** On a leader: how many committed entries another member has not confirmed. */
    readonly lagOf: (member: NodeId) => number;
  };
}

/** Describes a member for `host.measure`. */
export function describeMember(log: MeasuredLog, member: DescribedMember): MetricsDescription {
  const { protocol, group, members, leadership } = member;
  return {
    prefix: protocol,
    gauges: withoutRepeats(logGauges),
    counters: withoutRepeats(logCounters),
    label: ["group", group],
    peers: members,
    more(add) {
      const { gauges, writes, refusedWrites = 0 } = measureGroup(log);
      for (const key of ["commit_index", "applied_index", "pending_writes"] as const)
        add(groupGauges[key], gauges[key]);
      add(refusedWritesMetric, refusedWrites);
      if (writes) add(writesMetric, writes);
      if (leadership === undefined) return;
      const runs = !leadership.hasStopped();
      add(groupGauges.has_leader, runs ? gauges.has_leader : 0);
      add(groupGauges.is_leader, runs ? gauges.is_leader : 0);
      add(groupGauges.term, gauges.term);
      add(groupGauges.voters, gauges.voters);
      if (!runs || gauges.is_leader === 0) return;
      const { id, answering = {} }: LogStatus & Partial<ConsensusStatus> = log.status();
      for (const [peer, answers] of Object.entries(answering)) add(answersMetric, Number(answers), { peer });
      for (const peer of members()) if (peer !== id) add(lagMetric, leadership.lagOf(peer), { peer });
    },
  };
}
