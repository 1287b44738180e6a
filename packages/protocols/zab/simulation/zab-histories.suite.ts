import {
  historiesSuite,
  type Operated,
  type OperatedNode,
  type OperationCall,
} from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { beginFrom, createZab, createZabGroups, recoverQuorum } from "../src/index.ts";

export const operated: Operated = {
  name: "zab",
  create: createZab,
  createGroups: createZabGroups,
  recoverQuorum,
  beginFrom,
};

/** Zab with ids that return, restores and recoveries. */
export const suite: Suite<OperatedNode, OperationCall> = historiesSuite(operated);
