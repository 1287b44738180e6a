import type { Suite } from "@coterie/simulation";
import type { RegistersMember } from "../test/support/contract/calls.ts";
import { type MembersCall, membersSuite } from "../test/support/contract/members-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with constant changes of the members. */
export const suite: Suite<RegistersMember, MembersCall> = membersSuite(tried);
