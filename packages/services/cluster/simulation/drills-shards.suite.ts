import type { Suite } from "@coterie/simulation";
import type { Process } from "./drills/processes.ts";
import { suite as drills } from "./drills.suite.ts";

/** The drills with more nodes than a shard has replicas, so that some nodes forward their writes. */
export const suite: Suite<Process> = {
  ...drills,
  name: "drills-shards",
  nodes: 5,
  settings: { ...drills.settings, shards: [2] },
};
