import { type QuorumsCall, quorumsSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with constant changes of the members and quorums. */
export const suite: Suite<RegistersMember, QuorumsCall> = quorumsSuite(tried);
