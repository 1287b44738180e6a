// For the other packages of Coterie. Any release may change these exports.

export { reachJobs } from "./node/cancelled-work.ts";
export { allowsReports, reportQueueOf } from "./workflows/report-queues.ts";
