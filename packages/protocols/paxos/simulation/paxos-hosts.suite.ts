import { hostsSuite, type OperatedSuite } from "@coterie/raft/test/contract";
import { operated } from "./paxos-histories.suite.ts";

/** Multi-Paxos on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
