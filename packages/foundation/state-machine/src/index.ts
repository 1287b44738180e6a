export { firstWhere } from "./collections/binary-search.ts";
export { sortedPage } from "./collections/sorted-page.ts";
export { Topics } from "./collections/topics.ts";
export { decodeCommand, encodeCommand, type LoggedCommand } from "./command.ts";
export * from "./errors.ts";
export type * from "./on-disk.ts";
export { type AnyStateMachine, type Outcome, Replica } from "./replica.ts";
export type { Staged } from "./service/shard-access.ts";
export type { SessionOptions } from "./sessions/session-limits.ts";
export {
  type DefinedStateMachine,
  type Emit,
  type SimpleStateMachine,
  stateMachine,
} from "./simple/simple.ts";
export { SnapshotReader } from "./snapshots/snapshot-reader.ts";
export {
  batches,
  type SnapshotRecords,
  snapshotRecords,
  withHead,
} from "./snapshots/snapshot-records.ts";
export {
  type ByteCodec,
  bytes,
  json,
  type LogPosition,
  type StateMachine,
  type Urgency,
} from "./state-machine.ts";
export { decodeWithin, encodePooled, values } from "./values/values.ts";
