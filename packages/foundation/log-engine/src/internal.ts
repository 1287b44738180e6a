export { groupsDescription } from "./groups/groups-metrics.ts";
export {
  type GroupMeasurement,
  groupGauges,
  logDescription,
  type MeasuredLog,
  measureGroup,
  refusedWritesMetric,
  writesMetric,
} from "./node/group-metrics.ts";
export { limitVersion } from "./node/repair/known-versions.ts";
export { FairQueue, type QueuedCall, shedReason } from "./overload/fair-queue.ts";
export { SendWindow } from "./overload/send-window.ts";
export type { TimeLimit } from "./overload/time-limit.ts";
