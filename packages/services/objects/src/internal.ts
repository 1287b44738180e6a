// For the other packages of Coterie. Any release may change these exports.

export { HeldSlots } from "./inspect/held-slots.ts";
export { inspectObjects } from "./inspect/inspect-objects.ts";
export { Reading } from "./inspect/reading.ts";
export { pausedKey, pauseObjects, resumeAdvice } from "./node/pause.ts";
export { allowsReports, reportQueueOf } from "./workflows/jobs/report-queues.ts";
export { reachJobs } from "./workflows/without-worker/cancelled-work.ts";
