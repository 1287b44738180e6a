import { foldersSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./raft-histories.suite.ts";

/** Raft with folders that are emptied and restored. */
export const suite: OperatedSuite = foldersSuite(operated);
