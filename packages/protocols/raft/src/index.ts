export {
  ChangedReplayError,
  connectGroup,
  MemberRefusedError,
  StateCorruptError,
  serveGroup,
} from "@coterie/log-engine";
export { NewerDataError } from "@coterie/node-kit";
export type { GroupCopies } from "@coterie/replication/internal";
export type * from "@coterie/replication/internal/types";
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
export * from "./node/raft.ts";
export type { RaftGroupsOptions, RaftOptions } from "./options.ts";
