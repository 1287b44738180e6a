import { type MembersCall, membersSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with constant changes of the members. */
export const suite: Suite<RegistersMember, MembersCall> = membersSuite(tried);
