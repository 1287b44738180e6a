import { type RegistersMember, restoredSuite } from "@coterie/raft/test/contract";
import type { RegisterCall, Suite } from "@coterie/simulation";
import { tried } from "./paxos.suite.ts";

/** Multi-Paxos with members that are restored from backups. */
export const suite: Suite<RegistersMember, RegisterCall> = restoredSuite(tried);
