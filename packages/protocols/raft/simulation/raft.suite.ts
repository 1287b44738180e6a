import type { Suite } from "@coterie/simulation";
import type { Call, RegistersHandle, RegistersMember } from "../src/contract/calls.ts";
import { everythingSuite, type Tried } from "../src/contract/consensus-suites.ts";
import { createRaft } from "../src/index.ts";

export const tried: Tried<RegistersHandle> = { name: "raft", create: createRaft };

/** Raft with all faults. */
export const suite: Suite<RegistersMember, Call> = everythingSuite(tried);
