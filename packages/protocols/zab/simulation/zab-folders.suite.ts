import { foldersSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./zab-histories.suite.ts";

/** Zab with folders that are emptied and restored. */
export const suite: OperatedSuite = foldersSuite(operated);
