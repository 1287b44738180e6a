// The queues for a process without a node, and the methods with which a gateway serves it.

export { occupySlot } from "./node/delivery/delivery.ts";
export { numberOfPut } from "./node/history/put-numbers.ts";
export { endFormerSessions } from "./node/sessions/former-sessions.ts";
export {
  type JobListener,
  type JobTiming,
  type JobWatch,
  type LongWait,
  type QueueLoad,
  timeJobs,
} from "./node/timing/timing.ts";
export { type RemoteQueuesOptions, remoteQueues } from "./remote/client/remote-queues.ts";
export type { QueuesGuard, QueueUse } from "./remote/gateway/permissions.ts";
export { type QueuesMethodsOptions, queuesMethods } from "./remote/gateway/queues-methods.ts";
