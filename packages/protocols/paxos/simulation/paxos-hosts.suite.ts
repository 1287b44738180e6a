import { hostsSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./paxos-histories.suite.ts";

/** Multi-Paxos on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
