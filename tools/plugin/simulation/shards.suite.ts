import { createRaft, createRaftGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/raft";
import { shardsSuite } from "./shards/suite.ts";

/** Sharded services in a stack, with Raft. See shards/suite.ts. */
export const suite: ReturnType<typeof shardsSuite> = shardsSuite("shards", {
  create: createRaft,
  createGroups: createRaftGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
