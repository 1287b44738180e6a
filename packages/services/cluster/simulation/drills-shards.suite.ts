import type { Suite } from "@coterie/simulation";
import { faults } from "@coterie/test-support/drills/costs";
import type { Process } from "./drills/processes.ts";
import { suite as drills } from "./drills.suite.ts";

/** The drills with more nodes than a shard has replicas, so that some nodes forward their writes. */
export const suite: Suite<Process> = {
  ...drills,
  name: "drills-shards",
  nodes: 5,
  // A known issue: nodes keep forwarding to a member whose disk is full. `drills.trial.ts` shows it.
  settings: { ...drills.settings, fault: faults.filter((fault) => fault !== "full disk"), shards: [2] },
};
