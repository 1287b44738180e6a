import { hostsSuite, type OperatedSuite } from "../test/support/contract/operations/suites.ts";
import { operated } from "./raft-histories.suite.ts";

/** Raft on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
