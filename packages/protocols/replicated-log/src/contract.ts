export * from "@coterie/log-engine/contract";
export * from "@coterie/raft/contract";
