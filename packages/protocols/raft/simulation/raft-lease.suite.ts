import type { Suite } from "@coterie/simulation";
import type { Call, RegistersMember } from "../test/support/contract/calls.ts";
import { leaseSuite } from "../test/support/contract/consensus-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with reads by leases. */
export const suite: Suite<RegistersMember, Call> = leaseSuite(tried);
