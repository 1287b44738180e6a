import {
  type Call,
  everythingSuite,
  type RegistersHandle,
  type RegistersMember,
  type Tried,
} from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { createRaft } from "../src/index.ts";

export const tried: Tried<RegistersHandle> = { name: "raft", create: createRaft };

/** Raft with all faults. */
export const suite: Suite<RegistersMember, Call> = everythingSuite(tried);
