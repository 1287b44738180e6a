import { type MembersCall, membersSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./zab.suite.ts";

/** Zab with constant changes of the members. */
export const suite: Suite<RegistersMember, MembersCall> = membersSuite(tried);
