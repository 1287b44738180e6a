import type { Suite } from "@coterie/simulation";
import { createRaft } from "../src/index.ts";
import { type Call, everythingSuite, type RegistersHandle, type RegistersMember, type Tried } from "@coterie/consensus-suites";

export const tried: Tried<RegistersHandle> = { name: "raft", create: createRaft };

/** Raft with all faults. */
export const suite: Suite<RegistersMember, Call> = everythingSuite(tried);
