import type { Suite } from "@coterie/simulation";
import { createMutex, type MutexOptions } from "../src/index.ts";
import { type Member, suite as mutex } from "./mutex.suite.ts";

/** Nodes of a token ring restart, some with a new disk, while a holder keeps the lock for seconds. No holder is cut off. */
export const suite: Suite<Member, number> = {
  ...mutex,
  name: "mutex-restarts",
  nodes: [2, 3, 5],
  settings: { algorithm: ["token-ring"] },
  node: async (host, nodes, settings) => {
    const options = { nodes, ...settings } as MutexOptions;
    return { mutex: await createMutex(host, options), clock: host.clock, isInside: false };
  },
  workload: { ...mutex.workload, draw: (random) => random.between(0, random.float() < 0.3 ? 4_000 : 50) },
  faults: ["crash", "wipe", "duplicate", "reorder"],
  calls: 60,
  callTimeoutMs: 15_000,
  livenessMs: 90_000,
};
