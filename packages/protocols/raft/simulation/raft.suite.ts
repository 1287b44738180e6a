import type { Suite } from "@coterie/simulation";
import { createRaft } from "../src/index.ts";
import type { Call, RegistersHandle, RegistersMember } from "../test/support/contract/calls.ts";
import { everythingSuite, type Tried } from "../test/support/contract/consensus-suites.ts";

export const tried: Tried<RegistersHandle> = { name: "raft", create: createRaft };

/** Raft with all faults. */
export const suite: Suite<RegistersMember, Call> = everythingSuite(tried);
