import type { RegisterCall, Suite } from "@coterie/simulation";
import type { RegistersMember } from "../test/support/contract/calls.ts";
import { electionsSuite } from "../test/support/contract/consensus-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with constant elections. */
export const suite: Suite<RegistersMember, RegisterCall> = { ...electionsSuite(tried), clients: 20 };
