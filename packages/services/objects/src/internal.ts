// For the other packages of Coterie. Any release may change these exports.

export { allowsReports, reportQueueOf } from "./workflows/report-queues.ts";
