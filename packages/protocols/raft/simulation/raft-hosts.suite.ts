import { hostsSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./raft-histories.suite.ts";

/** Raft on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
