import type { Suite } from "@coterie/simulation";
import type { BankMember, Command } from "../test/support/contract/deployments/changes.ts";
import { deploymentsSuite } from "../test/support/contract/deployments/suite.ts";
import { tried } from "./raft.suite.ts";

/** Raft with each kind of change to a state machine, and with mistaken ones. */
export const suite: Suite<BankMember, Command> = deploymentsSuite(tried);
