import type { Suite } from "@coterie/simulation";
import { faultsWithRunningClocks } from "@coterie/test-support/faults";
import { queueInvariants } from "./invariants.ts";
import type { Member } from "./member.ts";
import { suite as everything } from "./queue.suite.ts";
import type { Call } from "./workload.ts";

/** Without suspended clocks: then no consumer starts a message that others may have. */
export const suite: Suite<Member, Call> = {
  ...everything,
  name: "queue-steady",
  invariants: () => queueInvariants(false),
  faults: faultsWithRunningClocks,
};
