import { handoversSuite, type OperatedNode, type OperationCall } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { operated } from "./raft-histories.suite.ts";

/** Raft with lease reads under load, while the leadership moves. */
export const suite: Suite<OperatedNode, OperationCall> = handoversSuite(operated);
