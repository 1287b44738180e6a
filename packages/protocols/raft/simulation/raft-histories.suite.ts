import {
  historiesSuite,
  type Operated,
  type OperatedNode,
  type OperationCall,
} from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { beginFrom, createRaft, createRaftGroups, recoverQuorum } from "../src/index.ts";

export const operated: Operated = {
  name: "raft",
  create: createRaft,
  createGroups: createRaftGroups,
  recoverQuorum,
  beginFrom,
};

/** Raft with ids that return, restores and recoveries. */
export const suite: Suite<OperatedNode, OperationCall> = historiesSuite(operated);
