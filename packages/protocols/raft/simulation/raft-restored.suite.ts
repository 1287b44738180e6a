import type { RegisterCall, Suite } from "@coterie/simulation";
import type { RegistersMember } from "../test/support/contract/calls.ts";
import { restoredSuite } from "../test/support/contract/consensus-suites.ts";
import { tried } from "./raft.suite.ts";

/** Raft with members that are restored from backups. */
export const suite: Suite<RegistersMember, RegisterCall> = restoredSuite(tried);
