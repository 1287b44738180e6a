export { firstEntryHeadBytes, weightOf } from "./core/bootstrap.ts";
export { anyFolder } from "./core/members.ts";
export { FirstEntry } from "./gen/log.ts";
export type { HostContact } from "./groups/failure-detector.ts";
export { GroupDisk } from "./groups/group-disk.ts";
export { type GroupMember, type Groups, type GroupsParts, openGroups } from "./groups/groups.ts";
export { groupsDescription } from "./groups/groups-metrics.ts";
export { beginGroup } from "./journal/begin-group.ts";
export { destroyLog } from "./journal/destroyed.ts";
export { LogFiller } from "./journal/log-filler.ts";
export { readStoredLog } from "./journal/read-log.ts";
export { SharedJournal } from "./journal/shared/shared-journal.ts";
export { inStoredGroup, type StoredGroup } from "./journal/stored-group.ts";
export { Links, linksOf, urgent } from "./links.ts";
export { inPieces } from "./long-tasks.ts";
export {
  describeMember,
  type GroupMeasurement,
  groupGauges,
  logDescription,
  type MeasuredLog,
  measureGroup,
  refusedWritesMetric,
  writesMetric,
} from "./node/group-metrics.ts";
export { limitVersion } from "./node/repair/known-versions.ts";
export { costOfCall, FairQueue, type QueuedCall, shedReason } from "./overload/fair-queue.ts";
export { type Flight, SendWindow } from "./overload/send-window.ts";
export type { TimeLimit } from "./overload/time-limit.ts";
export { groupsFolder } from "./protocol.ts";
export { groupClient } from "./service/group-client.ts";
export { serviceTable } from "./service/options.ts";
export { ServedReplicas, type ServiceLog } from "./service/replicas.ts";
export { Route } from "./service/route.ts";
export { ShardClient } from "./service/shard-client.ts";
export { openServiceCalls } from "./service/wire.ts";
export { hasLeftShard, noteLeftShard } from "./shards/left-shards.ts";
export { ReplicaMoves } from "./shards/replica-moves.ts";
export * from "./shards/voters.ts";
