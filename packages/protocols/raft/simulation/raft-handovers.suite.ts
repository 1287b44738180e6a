import type { Suite } from "@coterie/simulation";
import type { OperatedNode } from "../test/support/contract/operations/site.ts";
import { handoversSuite, type OperationCall } from "../test/support/contract/operations/suites.ts";
import { operated } from "./raft-histories.suite.ts";

/** Raft with lease reads under load, while the leadership moves. */
export const suite: Suite<OperatedNode, OperationCall> = handoversSuite(operated);
