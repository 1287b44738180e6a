import type { Queues } from "../base-queues.ts";
import type { QueuesNode } from "../queues.ts";

/** The number of the message that was put with this id, as far as this node knows. `queues` must be a result of `createQueues`. */
export function numberOfPut(queues: Queues, queue: string, id: string): number | undefined {
  return (queues as QueuesNode).machine.state.queues.get(queue)?.numberOf(id);
}
