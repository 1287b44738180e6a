import { type Call, everythingSuite, type RegistersMember, type Tried } from "@coterie/raft/contract";
import type { Suite } from "@coterie/simulation";
import { createPaxos } from "../src/index.ts";

export const tried: Tried = { name: "paxos", create: createPaxos };

/** Paxos with all faults. */
export const suite: Suite<RegistersMember, Call> = everythingSuite(tried);
