import { type BankCommand, type BankNode, deploymentsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { operated } from "./raft-histories.suite.ts";

/** Raft in an ordinary life: new releases, their mistakes, and the operator's routine steps. */
export const suite: Suite<BankNode, BankCommand> = deploymentsSuite(operated);
