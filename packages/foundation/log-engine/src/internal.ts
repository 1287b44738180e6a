export { drawGroupId, firstEntryHeadBytes, groupIdIn, withoutGroupId } from "./core/bootstrap.ts";
export { FirstEntry } from "./gen/log.ts";
export { limitVersion } from "./node/agreement.ts";
export { FairQueue, type QueuedCall, shedReason } from "./overload/fair-queue.ts";
export { SendWindow } from "./overload/send-window.ts";
export { SignalLimits, type TimeLimit } from "./overload/time-limit.ts";
export { beginGroup } from "./snapshots/begin-group.ts";
