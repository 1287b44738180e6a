import type { Suite } from "@coterie/simulation";
import { type Call, OpenRun } from "./open-run.ts";
import type { Site } from "./site.ts";

const folderSteps = ["back up", "wipe", "restore", "copy"] as const;

/** Servers that change a set and a counter through `open`, while their folders are wiped, restored and copied. */
export const suite: Suite<Site, Call> = {
  name: "crdt-open",
  nodes: [2, 3, 3],
  faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash", "disk-full"],
  settings: { copyOnWrite: [false, true, true, true] },
  calls: 100,
  livenessMs: 60_000,
  node() {
    throw new Error("crdt-open cannot run without its script.");
  },
  workload: {
    draw: (random, { index }) =>
      random.float() < 0.06
        ? { op: folderSteps[random.between(0, folderSteps.length - 1)]! }
        : { op: "add", number: index + 1, cutsPower: random.float() < 0.02 },
    perform: (site, call) => call.op === "add" && site.add(call.number),
  },
  exceptions: {
    "only-copy-destroyed": "An acknowledged change is missing, and the only disk that had it was destroyed.",
    "full-disk": "A change failed in a process whose disk had been full.",
  },
  script: (plan) => new OpenRun(plan),
};
