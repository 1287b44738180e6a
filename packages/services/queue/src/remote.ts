// The queues for a process without a node, and the methods with which a gateway serves it.
export { endFormerSessions } from "./node/former-sessions.ts";
export { numberOfPut, recordsHistory } from "./node/history/readiness.ts";
export { timeJobs } from "./node/timing/time-jobs.ts";
export type { JobListener, JobTiming, QueueLoad } from "./node/timing/timing.ts";
export type { QueuesGuard, QueueUse } from "./remote/permissions.ts";
export { type QueuesMethodsOptions, queuesMethods } from "./remote/queues-methods.ts";
export { type RemoteQueuesOptions, remoteQueues } from "./remote/remote-queues.ts";
