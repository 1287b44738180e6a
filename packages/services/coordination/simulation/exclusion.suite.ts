import type { Suite } from "@coterie/simulation";
import { suite as everything } from "./coordination.suite.ts";
import { whileAllRun } from "./invariants.ts";
import type { Member } from "./member.ts";
import type { Call } from "./workload.ts";

/** The same while no process stops or dies: then there is one holder at any time, even without tokens. */
export const suite: Suite<Member, Call> = {
  ...everything,
  name: "exclusion",
  invariants: whileAllRun,
  // Holders of locks are cut off more often than others.
  isChief: ({ acts }) => acts.findLast((act) => "lock" in act)?.type === "entered",
  intensity: 3,
  faults: ["loss", "duplicate", "reorder", "delay", "partition", "slow", "clock", "disk-slow"],
};
