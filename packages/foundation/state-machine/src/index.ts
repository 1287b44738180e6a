export { firstWhere } from "./binary-search.ts";
export { decodeCommand, encodeCommand, type LoggedCommand } from "./command.ts";
export * from "./errors.ts";
export type * from "./on-disk.ts";
export { type AnyStateMachine, type Outcome, Replica } from "./replica.ts";
export { reserveOf, reserveStartOf } from "./reserve.ts";
export { isResultFailure, isThenable } from "./results.ts";
export { mergeChanges } from "./session-records.ts";
export type { SessionOptions } from "./sessions.ts";
export { type SimpleStateMachine, stateMachine } from "./simple.ts";
export { SnapshotReader } from "./snapshot-reader.ts";
export {
  batches,
  beginSnapshot,
  type SnapshotRecords,
  snapshotRecords,
  withHead,
} from "./snapshot-records.ts";
export { sortedPage } from "./sorted-page.ts";
export {
  type ByteCodec,
  bytes,
  json,
  type LogPosition,
  type StateMachine,
  type Urgency,
} from "./state-machine.ts";
export { Topics } from "./topics.ts";
export { decodeWithin, encodePooled, values } from "./values.ts";
