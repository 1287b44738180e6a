import type { Suite } from "@coterie/simulation";
import type { Call, RegistersMember } from "../src/contract/calls.ts";
import { leaseSuite } from "../src/contract/consensus-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with reads by leases. */
export const suite: Suite<RegistersMember, Call> = leaseSuite(tried);
