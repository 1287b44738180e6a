export { NewerDataError } from "@coterie/host";
export { ChangedReplayError, StateCorruptError } from "@coterie/log-engine";
export {
  AnswerForgottenError,
  NoJsonError,
  NotKeptError,
  ResultNotKeptError,
  SessionExpiredError,
  SnapshotFormatError,
} from "@coterie/state-machine";
export { ChannelInUseError } from "@coterie/transport";
export * from "./errors.ts";
export type { GroupCopies } from "@coterie/replication";
export * from "./node/raft.ts";
export type { RaftGroupsOptions, RaftOptions } from "./options.ts";
export type * from "@coterie/replication/types";
