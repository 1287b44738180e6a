import type { NodeId, Wait } from "@coterie/ports";

/** An hour has steps of a minute, a day steps of 5 minutes, and a week steps of 30 minutes. */
export type MetricsPeriod = "hour" | "day" | "week";

/** Options of `metricsHistory`. */
export interface MetricsHistoryOptions extends Wait {
  /** Default: `hour`. */
  readonly period?: MetricsPeriod | undefined;
  /** Limits `steps` to the jobs with this name. Default: all jobs. */
  readonly queue?: string | undefined;
}

/** The durations that were measured in one step. All three numbers are 0 if there were none. */
export interface Durations {
  readonly count: number;
  readonly meanMs: number;
  readonly maxMs: number;
}

export interface MetricsStep {
  /** The start of the step, in milliseconds since 1970. */
  readonly at: number;
  /** For how much of the step the node was running and in contact with its cluster. */
  readonly seenMs: number;
  readonly completed: number;
  readonly failedAttempts: number;
  /** Jobs that have failed permanently. */
  readonly failed: number;
  /** The highest number of ready jobs. The node looks once a minute. */
  readonly backlog: number;
  /** The longest time for which one of these jobs had been ready. */
  readonly oldestWaitMs: number;
  /** The waiting times of the attempts that have started. */
  readonly wait: Durations;
  /** The run times of the attempts that have ended. */
  readonly run: Durations;
  /** The writes of this node, in all services. `maxMs` is rounded up to the next bound of a histogram. */
  readonly write: Durations;
}

/** A queue that was active in the period. */
export interface QueueActivity {
  /** `(other)` stands for all queues beyond the limit. */
  readonly name: string;
  readonly completed: number;
  readonly failedAttempts: number;
  /** The `backlog` of each step. */
  readonly backlog: readonly number[];
  /** The longest waiting time in the period, and the start of its step. */
  readonly longestWait: { readonly ms: number; readonly at: number };
}

/** What one node has seen of the whole cluster's jobs, and of its own writes. */
export interface MetricsHistory {
  readonly node: NodeId;
  readonly period: MetricsPeriod;
  readonly stepMs: number;
  /** Oldest first. The last step is still running. */
  readonly steps: readonly MetricsStep[];
  /** Sorted by name. */
  readonly queues: readonly QueueActivity[];
}
