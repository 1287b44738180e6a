// For a service that kept results in its own way before the history existed. `queues` must be a result of `createQueues`.
import type { Queues } from "../base-queues.ts";
import type { QueuesNode } from "../queues.ts";

/** Whether the group records a history. Tries the upgrade that this needs, which fails while a member runs an earlier release. */
export async function recordsHistory(queues: Queues): Promise<boolean> {
  const { upgradeTo7 } = (queues as QueuesNode).view;
  await upgradeTo7.request();
  return upgradeTo7.isDone;
}

/** The number of the message that was put with this id, as far as this node knows. */
export function numberOfPut(queues: Queues, queue: string, id: string): number | undefined {
  return (queues as QueuesNode).machine.state.queues.get(queue)?.numberOf(id);
}
