import { type BankCommand, type BankMember, deploymentsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with each kind of change to a state machine, and with mistaken ones. */
export const suite: Suite<BankMember, BankCommand> = deploymentsSuite(tried);
