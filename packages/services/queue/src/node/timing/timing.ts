import type { Queues } from "../base-queues.ts";

/** Learns of the attempts of all processes, apart from those on dead letters. The methods must not throw. */
export interface JobListener {
  /** `waitMs`: the time since the message became ready. */
  onStarted(queue: string, waitMs: number): void;
  /** `runMs` is undefined if the attempt was lost, or began before this node's state was restored. */
  onEnded(queue: string, isCompleted: boolean, runMs: number | undefined): void;
  /** A message has failed permanently. */
  onDied(queue: string): void;
  /** A message was deleted, because its time to live has ended. */
  onExpired?(queue: string): void;
  /** The lease of a process has ended. The process consumed these queues, and held this many messages. */
  onConsumerLost?(client: string, queues: readonly string[], held: number): void;
}

export interface QueueLoad {
  readonly name: string;
  /** Includes the messages for which their key has room. */
  readonly ready: number;
  /** Messages that wait for a time, for their key or for their children. */
  readonly delayed: number;
  readonly held: number;
  readonly consumers: number;
  readonly isPaused: boolean;
  /** For how long the oldest ready message has been ready. */
  readonly oldestWaitMs: number;
}

/** Messages that have waited longer than a delay, a pause or a rate limit explains. */
export interface LongWait {
  /** `stuck`: nothing starts. `backlog`: messages start, but too few. */
  readonly kind: "no-worker" | "stuck" | "backlog";
  readonly queue: string;
  /** With `key`: the messages behind any key of the queue. */
  readonly count: number;
  readonly waitMs: number;
  readonly key?: string;
  /** A message that is in the way. Without `runMs`, it waits for a retry. */
  readonly blocker?: { readonly id: number; readonly runMs?: number } | undefined;
  /** Whether the messages are for another cluster. */
  readonly isOutgoing?: boolean;
  /** Set for messages that are in no waiting line. `blocker` is then one of them. */
  readonly cause?: "silent" | "declined" | "failing" | "not-due";
  /** Whether the program's own delays and limits explain the wait. */
  readonly isPlanned?: boolean;
  /** Why the blocker's last attempt has ended. */
  readonly reason?: string;
}

export interface JobTiming {
  /** False until the node has caught up after its start. The listener does not learn of earlier attempts. */
  readonly isCounting: boolean;
  /** The present load of all queues, except those for dead letters. */
  loads(): QueueLoad[];
}

export interface JobWatch extends JobTiming {
  /** A queue has one for each cause. Must be called every few seconds, because it also notes which queues are paused. */
  longWaits(): LongWait[];
  hasSession(client: string): boolean;
  failureQueueOf?(queue: string): string | null | undefined;
}

/** Measures waiting and run times. `queues` must be a result of `createQueues`, on a member. Replaces an earlier listener. */
export function timeJobs(queues: Queues, listener: JobListener): JobWatch {
  return (queues as Queues & { timeJobs(listener: JobListener): JobWatch }).timeJobs(listener);
}
