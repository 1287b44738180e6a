import { foldersSuite, type OperatedSuite } from "@coterie/raft/test/contract";
import { operated } from "./paxos-histories.suite.ts";

/** Multi-Paxos with folders that are emptied and restored. */
export const suite: OperatedSuite = foldersSuite(operated);
