// The behavior of leaders and followers, to which Raft, Multi-Paxos and Zab each add an election.
export type { ConsensusProtocol, MessageBody } from "./consensus-protocol.ts";
export { leaderIsAlive, restartElectionTimer } from "./core/election/election-timeout.ts";
export { giveWay } from "./core/election/suspicion.ts";
export { countVotes, hasVotedFor } from "./core/folders/counting.ts";
export { LeaderCore } from "./core/leader-core.ts";
export { checkLeaderOptions, defaultLeaderOptions, type LeaderOptions } from "./core/leader-options.ts";
export { becomeFollower, becomeLeader, mayCampaign } from "./core/leadership.ts";
export { MemberState } from "./core/member-state.ts";
export type { ChangeRefusal, WantedMembers } from "./core/membership/membership-changes.ts";
export { flushProposals, onProposeRequest } from "./core/proposals/proposals.ts";
export { flushReads, onQuorumRead } from "./core/reads/reads.ts";
export { appendMissing } from "./core/replication/replication.ts";
export {
  type HandoverFailure,
  type LeaderBody,
  type LeaderEffect,
  type LeaderMessage,
  storedVoteIn,
} from "./core/replication-state.ts";
export { isOverdue } from "./core/timeouts.ts";
export {
  AppendRequest,
  AppendResponse,
  Continuation,
  HardState,
  Heartbeat,
  HeartbeatResponse,
  IdleTime,
  Introduction,
  Proposal,
  ProposeRequest,
  ProposeResponse,
  ReadRequest,
  ReadResponse,
  Removed,
  RollCall,
  TimeoutNow,
  TransferRefused,
} from "./gen/leader.ts";
export { committedLogOf, holdProposals, refuseForwarded } from "./node/backup-access.ts";
export * from "./node/consensus-groups.ts";
export { type ConsensusOptions, consensusOptionNames } from "./node/consensus-options.ts";
export { openConsensus } from "./node/open-member.ts";
export * from "./node/recovery/recover-groups.ts";
export {
  type QuorumRecovery,
  type QuorumRecoveryReport,
  recoverQuorum,
} from "./node/recovery/recover-quorum.ts";
