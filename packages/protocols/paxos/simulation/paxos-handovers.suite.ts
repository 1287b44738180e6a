import { handoversSuite, type OperatedNode, type OperationCall } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { operated } from "./paxos-histories.suite.ts";

/** Paxos with lease reads under load, while the leadership moves. */
export const suite: Suite<OperatedNode, OperationCall> = handoversSuite(operated);
