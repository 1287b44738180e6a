import { createPaxos, createPaxosGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/paxos";
import { lifeSuite } from "./shards/life/suite.ts";

/** The ordinary life of a sharded stack, with Multi-Paxos. See shards/life/suite.ts. */
export const suite: ReturnType<typeof lifeSuite> = lifeSuite("shards-life-paxos", {
  create: createPaxos,
  createGroups: createPaxosGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
