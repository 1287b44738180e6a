export {
  ChangedReplayError,
  connectGroup,
  MemberRefusedError,
  StateCorruptError,
  serveGroup,
} from "@coterie/log-engine";
export { NewerDataError } from "@coterie/node-kit";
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
export * from "./node/paxos.ts";
export { createSynod, type Synod, type SynodHandle } from "./node/synod.ts";
export type { PaxosGroupsOptions, PaxosOptions, SynodOptions } from "./options.ts";
