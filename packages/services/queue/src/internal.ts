// For Coterie's own packages. Any release may change these exports.

export type { BaseQueues } from "./node/base-queues.ts";
export { type HeldMessage, onAcknowledged } from "./node/delivery/delivery.ts";
export { queuesFloor } from "./node/floor.ts";
export type { MessageOutcome, Outcomes } from "./node/history/outcomes.ts";
export { NamedQueue } from "./node/named-queue.ts";
export { dueDate, keepsTurn } from "./node/puts/put-commands.ts";
export { type QueuesNode, queuesMachine } from "./node/queues.ts";
