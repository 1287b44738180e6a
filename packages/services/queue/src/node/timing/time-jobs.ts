import type { Queues } from "../base-queues.ts";
import type { QueuesNode } from "../queues.ts";
import type { JobListener, JobTiming } from "./timing.ts";

/** Measures waiting and run times. `queues` must be a result of `createQueues`, on a member. Replaces an earlier listener. */
export function timeJobs(queues: Queues, listener: JobListener): JobTiming {
  return (queues as QueuesNode).timeJobs(listener);
}
