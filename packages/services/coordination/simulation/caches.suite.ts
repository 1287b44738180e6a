import type { Suite } from "@coterie/simulation";
import { faultsWithRunningClocks } from "@coterie/test-support/faults";
import { suite as everything } from "./coordination.suite.ts";
import { whileClocksRun } from "./invariants.ts";
import type { Member } from "./member.ts";
import type { Call } from "./workload.ts";

/** The same while no clock stands still with its machine: then no cached read is stale. */
export const suite: Suite<Member, Call> = {
  ...everything,
  name: "caches",
  invariants: whileClocksRun,
  faults: faultsWithRunningClocks,
};
