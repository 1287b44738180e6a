// The behavior of leaders and followers, for protocols with a different leader election: Multi-Paxos and Zab.
export type { ConsensusProtocol } from "./consensus-protocol.ts";
export { isUnconfirmed } from "./core/disk-identity.ts";
export { leaderIsAlive, restartElectionTimer } from "./core/election-timeout.ts";
export { LeaderCore } from "./core/leader-core.ts";
export { checkLeaderOptions, defaultLeaderOptions, type LeaderOptions } from "./core/leader-options.ts";
export { becomeFollower, becomeLeader, mayCampaign } from "./core/leadership.ts";
export { MemberState } from "./core/member-state.ts";
export type { ChangeRefusal, WantedMembers } from "./core/membership-changes.ts";
export { flushProposals, onProposeRequest } from "./core/proposals.ts";
export { flushReads, onQuorumRead } from "./core/reads.ts";
export { appendMissing } from "./core/replication.ts";
export {
  type HandoverFailure,
  type LeaderBody,
  type LeaderEffect,
  type LeaderMessage,
  /** @deprecated Use `LeaderMessage`. */
  type LeaderMessage as LedMessage,
  storedVoteIn,
} from "./core/replication-state.ts";
export { mayVoteFor } from "./core/restored-folder.ts";
export { giveWay } from "./core/suspicion.ts";
export { isOverdue } from "./core/timeouts.ts";
export {
  AppendRequest,
  AppendResponse,
  Greeting,
  GreetingAnswer,
  HardState,
  Heartbeat,
  HeartbeatResponse,
  Proposal,
  ProposeRequest,
  ProposeResponse,
  ReadRequest,
  ReadResponse,
  TimeoutNow,
  TransferRefused,
} from "./gen/leader.ts";
export { committedLogOf, holdProposals } from "./node/backup-access.ts";
export * from "./node/consensus-groups.ts";
export {
  /** @deprecated Only Coterie's own packages need it. Use a cluster's `preferredZone`, or a group's `priorities`. */
  placeLeaders,
} from "./node/consensus-groups.ts";
export { type ConsensusOptions, consensusOptionNames } from "./node/consensus-options.ts";
export { openConsensus } from "./node/member.ts";
export { type GroupsRecovery, type GroupsRecoveryReport, recoverGroups } from "./node/recover-groups.ts";
export { type QuorumRecovery, type QuorumRecoveryReport, recoverQuorum } from "./node/recover-quorum.ts";
