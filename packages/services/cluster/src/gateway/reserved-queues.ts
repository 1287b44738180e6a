import { allowsReports } from "@coterie/objects/internal";
import type { QueuesGuard } from "@coterie/queue/remote";

/** The queues in which Coterie keeps schedules, replies and reports. The dead letters of queues named `coterie` and `replies` are not among them. */
const reserved = /^(coterie|replies)\.(?!dead$)/;

export const isReserved = (queue: string): boolean => reserved.test(queue);

/** Reports belong to their workflow. The other queues concern tasks of all names, so they need a token for all names. */
export const guardReservedQueues: QueuesGuard = ({ caller: { access }, queue, use }) => {
  if (!isReserved(queue)) return undefined;
  const right = use === "read" ? "read" : "write";
  return access.allows("queues", right, "") || allowsReports(access, right, queue);
};
