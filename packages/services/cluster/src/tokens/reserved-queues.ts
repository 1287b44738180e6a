import { allowsReports } from "@coterie/objects/internal";
import type { QueuesGuard } from "@coterie/queue/internal/remote";
import { isReservedQueue } from "@coterie/service-kit/internal";

/** Reports belong to their workflow. The other queues concern jobs of all names, so they need a token for all names. */
export const guardReservedQueues: QueuesGuard = ({ caller: { access }, queue, use }) => {
  if (!isReservedQueue(queue)) return undefined;
  const right = use === "read" ? "read" : "write";
  return access.allows("queues", right, "") || allowsReports(access, right, queue);
};
