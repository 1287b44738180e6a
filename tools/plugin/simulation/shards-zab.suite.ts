import { createZab, createZabGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/zab";
import { shardsSuite } from "./shards/suite.ts";

/** Sharded services in a stack, with Zab. See shards/suite.ts. */
export const suite: ReturnType<typeof shardsSuite> = shardsSuite("shards-zab", {
  create: createZab,
  createGroups: createZabGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
