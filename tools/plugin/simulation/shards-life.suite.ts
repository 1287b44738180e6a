import { createRaft, createRaftGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/raft";
import { lifeSuite } from "./shards/life/suite.ts";

/** The ordinary life of a sharded stack, with Raft. See shards/life/suite.ts. */
export const suite: ReturnType<typeof lifeSuite> = lifeSuite("shards-life", {
  create: createRaft,
  createGroups: createRaftGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
