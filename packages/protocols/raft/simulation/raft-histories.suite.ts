import type { Suite } from "@coterie/simulation";
import { beginFrom, createRaft, createRaftGroups, recoverQuorum } from "../src/index.ts";
import type { Operated, OperatedNode } from "../test/support/contract/operations/site.ts";
import { historiesSuite, type OperationCall } from "../test/support/contract/operations/suites.ts";

export const operated: Operated = {
  name: "raft",
  create: createRaft,
  createGroups: createRaftGroups,
  recoverQuorum,
  beginFrom,
};

/** Raft with ids that return, restores and recoveries. */
export const suite: Suite<OperatedNode, OperationCall> = historiesSuite(operated);
