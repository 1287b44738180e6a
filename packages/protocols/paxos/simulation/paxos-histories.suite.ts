import {
  historiesSuite,
  type Operated,
  type OperatedNode,
  type OperationCall,
} from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { beginFrom, createPaxos, createPaxosGroups, recoverQuorum } from "../src/index.ts";

export const operated: Operated = {
  name: "paxos",
  create: createPaxos,
  createGroups: createPaxosGroups,
  recoverQuorum,
  beginFrom,
};

/** Paxos with ids that return, restores and recoveries. */
export const suite: Suite<OperatedNode, OperationCall> = historiesSuite(operated);
