export { FairQueue, type QueuedCall, shedReason } from "./overload/fair-queue.ts";
export { SendWindow } from "./overload/send-window.ts";
export type { TimeLimit } from "./overload/time-limit.ts";
