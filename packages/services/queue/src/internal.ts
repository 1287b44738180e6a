// For Coterie's own packages. Any release may change these exports.
export { onAcknowledged } from "./node/delivery.ts";
export { queuesMachine } from "./node/queues.ts";
