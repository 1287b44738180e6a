import { type Call, leaseSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with reads by leases. */
export const suite: Suite<RegistersMember, Call> = leaseSuite(tried);
