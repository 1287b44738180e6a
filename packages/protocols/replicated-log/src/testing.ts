export * from "@coterie/log-engine/testing";
export * from "@coterie/raft/testing";
