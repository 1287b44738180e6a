import { electionsSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { RegisterCall, Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with constant elections. */
export const suite: Suite<RegistersMember, RegisterCall> = { ...electionsSuite(tried), clients: 20 };
