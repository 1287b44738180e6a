import { hostsSuite, type OperatedSuite } from "@coterie/consensus-suites";
import { operated } from "./zab-histories.suite.ts";

/** Zab on hosts with several groups, whose folders are lost. */
export const suite: OperatedSuite = hostsSuite(operated);
