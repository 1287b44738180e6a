import type { Suite } from "@coterie/simulation";
import type { RegistersMember } from "../test/support/contract/calls.ts";
import { type QuorumsCall, quorumsSuite } from "../test/support/contract/members-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with constant changes of the members and quorums. */
export const suite: Suite<RegistersMember, QuorumsCall> = quorumsSuite(tried);
