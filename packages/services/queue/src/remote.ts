// The queues for a process without a node, and the methods with which a gateway serves it.

export { occupySlot } from "./node/delivery.ts";
export { endFormerSessions } from "./node/former-sessions.ts";
export { numberOfPut, recordsHistory } from "./node/history/readiness.ts";
export {
  type JobListener,
  type JobTiming,
  type JobWatch,
  type LongWait,
  type QueueLoad,
  timeJobs,
} from "./node/timing/timing.ts";
export type { QueuesGuard, QueueUse } from "./remote/permissions.ts";
export { type QueuesMethodsOptions, queuesMethods } from "./remote/queues-methods.ts";
export { type RemoteQueuesOptions, remoteQueues } from "./remote/remote-queues.ts";
