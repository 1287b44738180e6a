import { type Call, type RegistersMember as Member, meddled, workload } from "@coterie/consensus-suites";
import type { RegisterCall, Suite, Workload } from "@coterie/simulation";
import { suite as lease } from "./raft-lease.suite.ts";

/** All calls use one register, so a read that is too stale misses a write. */
const one: Workload<Member, RegisterCall> = {
  ...workload,
  draw: (random, about) => ({ ...workload.draw(random, about), key: "k1" }),
};

/**
 * Many stale reads with a small bound, at members that are cut off or far behind, where the bound is most likely to be
 * violated.
 */
export const suite: Suite<Member, Call> = {
  ...lease,
  name: "raft-stale",
  nodes: 5,
  faults: ["partition", "loss", "crash", "disk-slow", "pause", "clock"],
  intensity: 3,
  calls: 1_500,
  callTimeoutMs: 1_000,
  workload: meddled(one, [
    { consistency: "stale", maxStalenessMs: 60 },
    { consistency: "stale", maxStalenessMs: 100 },
    { consistency: "stale", maxStalenessMs: 200 },
  ]),
};
