import type { Suite } from "@coterie/simulation";
import { faults, readCosts } from "@coterie/test-support/drills/costs";
import type { Process } from "./drills/processes.ts";
import { DrillScript, places } from "./drills/script.ts";

const costs = readCosts(new URL("../../../../docs/operations/outages.md", import.meta.url));

/** A cluster with its default settings gets one fault, which may cost only what the manual says. See drills/README.md. */
export const suite: Suite<Process> = {
  name: "drills",
  nodes: [3, 3, 3, 5],
  settings: { fault: faults, at: places },
  faults: "nothing",
  calls: 0,
  node() {
    throw new Error("A drill cannot run without its script.");
  },
  workload: { draw() {}, perform() {} },
  script: (plan) => new DrillScript(plan, costs),
};
