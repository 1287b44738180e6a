// For Coterie's own packages. Any release may change these exports.
export { queuesMachine } from "./node/queues.ts";
