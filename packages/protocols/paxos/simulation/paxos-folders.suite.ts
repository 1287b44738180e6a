import { foldersSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./paxos-histories.suite.ts";

/** Multi-Paxos with folders that are emptied and restored. */
export const suite: OperatedSuite = foldersSuite(operated);
