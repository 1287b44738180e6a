// The code is in two other packages: `log-engine` for any core that orders commands, and `raft/leader` for cores with a leader.
export * from "@coterie/log-engine";
export * from "@coterie/raft/leader";
/** @deprecated Use `storedVoteIn`. */
export { storedVoteIn as wordIn } from "@coterie/raft/leader";
export {
  appendMissing,
  becomeFollower,
  becomeLeader,
  isNewborn,
  LedState,
  leaderIsAlive,
  mayCampaign,
  restartElectionTimer,
} from "./legacy/earlier-cores.ts";
