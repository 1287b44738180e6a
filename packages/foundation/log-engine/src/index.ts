export type { Closable } from "@coterie/node-kit";
export type * from "./consensus.ts";
export * from "./consensus-errors.ts";
export {
  bootstrap,
  type FirstMembers,
  firstMembersOf,
} from "./core/bootstrap.ts";
export { Log, logStart, type Position, sizeOf } from "./core/log.ts";
export { LogReader } from "./core/log-reader.ts";
export { type Folder, Members, MembersHistory, votersExcept } from "./core/members.ts";
export type * from "./core/ordering-core.ts";
export { Persistence } from "./core/persistence.ts";
export {
  electionQuorum,
  majority,
  type Quorum,
  reachedByQuorum,
  type Tally,
  tally,
  type Weights,
} from "./core/quorum.ts";
export { type RecoveredLog, Recovery } from "./core/recovery.ts";
export * from "./errors.ts";
export { hastenFirstElection } from "./first-election.ts";
export {
  type FollowChannels,
  openFollowChannels,
} from "./follow/channels.ts";
export { LogClient } from "./follow/client.ts";
export { type FollowedLog, type FollowOptions, followLog } from "./follow/follower.ts";
export {
  type ClientHandler,
  type FollowedMember,
  openFollowed,
  type Within,
} from "./follow/serve.ts";
export {
  type Bootstrap,
  Configuration,
  Entry,
  EntryKind,
  JournalRecord,
  type LogPosition,
  type Member,
  SnapshotMessage,
  SnapshotMeta,
} from "./gen/log.ts";
export { nextInstant } from "./groups/failure-detector.ts";
export { discardGroups } from "./groups/group-disk.ts";
export type { GroupsStatus } from "./groups/groups.ts";
export type { LogRecord, ReadLogOptions } from "./journal/read-log.ts";
export { inTurns } from "./long-tasks.ts";
export type { Pause, StateCopy } from "./node/applying/apply-pause.ts";
export { LogNode, type Ordering } from "./node/log-node.ts";
export { type Opened, type OpenParts, openLog } from "./node/open.ts";
export { Session } from "./node/proposals/session.ts";
export { presumeVersion } from "./node/repair/known-versions.ts";
export * from "./options.ts";
export { OutsiderError } from "./outsiders.ts";
export {
  type ConsensusErrors,
  type LogErrors,
  type Protocol,
  type ProtocolErrors,
  protocolErrors,
} from "./protocol.ts";
export { readmitVoters } from "./readmit.ts";
export type { LogEvents, LogStatus, ReplicatedLog, WriteTimes } from "./replicated-log.ts";
export type {
  Change,
  ChangesOptions,
  GroupCallOptions,
  GroupClient,
  GroupProposeOptions,
  ShardChoice,
} from "./service/group-client.ts";
export * from "./service/open-service.ts";
export type { ServiceOptions } from "./service/options.ts";
export { CommittedLog } from "./snapshots/committed-log.ts";
export type { ExportedSnapshot } from "./snapshots/exported.ts";
