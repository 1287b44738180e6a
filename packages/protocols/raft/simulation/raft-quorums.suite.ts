import type { Suite } from "@coterie/simulation";
import type { RegistersMember } from "../src/contract/calls.ts";
import { type QuorumsCall, quorumsSuite } from "../src/contract/members-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with constant changes of the members and quorums. */
export const suite: Suite<RegistersMember, QuorumsCall> = quorumsSuite(tried);
