import { createZab, createZabGroups, readLog, recoverGroups, recoverQuorum } from "@coterie/zab";
import { lifeSuite } from "./shards/life/suite.ts";

/** The ordinary life of a sharded stack, with Zab. See shards/life/suite.ts. */
export const suite: ReturnType<typeof lifeSuite> = lifeSuite("shards-life-zab", {
  create: createZab,
  createGroups: createZabGroups,
  readLog,
  recoverGroups,
  recoverQuorum,
});
