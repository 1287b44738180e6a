import type { Queues } from "../base-queues.ts";

/** Learns of the attempts of all processes, apart from those on dead letters. The methods must not throw. */
export interface JobListener {
  /** `waitMs`: the time since the message became ready. */
  onStarted(queue: string, waitMs: number): void;
  /** `runMs` is undefined if the attempt was lost, or began before this node's state was restored. */
  onEnded(queue: string, isCompleted: boolean, runMs: number | undefined): void;
  /** A message has failed permanently. */
  onDied(queue: string): void;
}

export interface QueueLoad {
  readonly name: string;
  readonly ready: number;
  /** Messages that wait for a time, for their key or for their children. */
  readonly delayed: number;
  readonly held: number;
  readonly consumers: number;
  readonly isPaused: boolean;
  /** For how long the oldest ready message has been ready. */
  readonly oldestWaitMs: number;
}

export interface JobTiming {
  /** False until the node has caught up after its start. The listener does not learn of earlier attempts. */
  readonly isCounting: boolean;
  /** The present load of all queues, except those for dead letters. */
  loads(): QueueLoad[];
}

/** Measures waiting and run times. `queues` must be a result of `createQueues`, on a member. Replaces an earlier listener. */
export function timeJobs(queues: Queues, listener: JobListener): JobTiming {
  return (queues as Queues & { timeJobs(listener: JobListener): JobTiming }).timeJobs(listener);
}
