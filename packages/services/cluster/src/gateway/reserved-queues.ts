import { allowsReports } from "@coterie/objects/internal";
import type { QueuesGuard } from "@coterie/queue/remote";
import { isReservedQueue as isReserved } from "@coterie/service-blocks/internal";

export { isReserved };

/** Reports belong to their workflow. The other queues concern jobs of all names, so they need a token for all names. */
export const guardReservedQueues: QueuesGuard = ({ caller: { access }, queue, use }) => {
  if (!isReserved(queue)) return undefined;
  const right = use === "read" ? "read" : "write";
  return access.allows("queues", right, "") || allowsReports(access, right, queue);
};
