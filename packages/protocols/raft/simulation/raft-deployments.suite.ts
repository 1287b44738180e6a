import type { Suite } from "@coterie/simulation";
import type { RegistersHandle } from "../test/support/contract/calls.ts";
import { deploymentsSuite } from "../test/support/contract/deployments/suite.ts";
import { tried } from "./raft.suite.ts";

/** Raft with each kind of change to a state machine, and with mistaken ones. */
export const suite: Suite<RegistersHandle, never> = deploymentsSuite(tried);
