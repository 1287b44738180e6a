import { createPaxos, createPaxosGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/paxos";
import { shardsSuite } from "./shards/suite.ts";

/** Sharded services in a stack, with Multi-Paxos. See shards/suite.ts. */
export const suite: ReturnType<typeof shardsSuite> = shardsSuite("shards-paxos", {
  create: createPaxos,
  createGroups: createPaxosGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
