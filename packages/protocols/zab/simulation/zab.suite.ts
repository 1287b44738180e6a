import {
  type Call,
  everythingSuite,
  type RegistersHandle,
  type RegistersMember,
  type Tried,
} from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { createZab } from "../src/index.ts";

export const tried: Tried<RegistersHandle> = { name: "zab", create: createZab };

/** Zab with all faults. Replacing a very slow leader can take 35 seconds. */
export const suite: Suite<RegistersMember, Call> = { ...everythingSuite(tried), livenessMs: 45_000 };
