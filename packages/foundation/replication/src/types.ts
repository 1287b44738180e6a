// Types that `@coterie/raft`, `@coterie/paxos` and `@coterie/zab` share.
export type {
  Change,
  ChangeOptions,
  ChangesOptions,
  ConnectedGroup,
  DestroyOptions,
  Entry,
  FollowerSummary,
  GroupCallOptions,
  GroupClient,
  GroupProposeOptions,
  LeaderInspection as Inspection,
  Leadership,
  LeaderWork,
  LogRecord,
  MembersChange,
  OnceOptions,
  ProposeOptions,
  ReadLogOptions,
  ReadOptions,
  Role,
  ServedGroup,
  ServeGroupOptions,
  Session,
  ShardChoice,
} from "@coterie/log-engine";
export type { GroupOptions } from "./node/consensus-groups.ts";
export type { GroupsRecovery } from "./node/recovery/recover-groups.ts";
export type { QuorumRecovery, QuorumRecoveryReport } from "./node/recovery/recover-quorum.ts";
