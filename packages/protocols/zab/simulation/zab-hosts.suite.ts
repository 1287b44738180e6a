import { hostsSuite, type OperatedSuite } from "@coterie/raft/test/contract";
import { operated } from "./zab-histories.suite.ts";

/** Zab on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
