import type { QueuesGuard } from "@coterie/queue/remote";

/** The queues in which tasks keep schedules and replies. The dead letters of queues named `coterie` and `replies` are not among them. */
const reserved = /^(coterie|replies)\.(?!dead$)/;

export const isReserved = (queue: string): boolean => reserved.test(queue);

/** These queues concern tasks of all names, so only a token for all names may use them. */
export const guardReservedQueues: QueuesGuard = ({ caller, queue, use }) =>
  isReserved(queue) ? caller.access.allows("queues", use === "read" ? "read" : "write", "") : undefined;
