import type { Suite } from "@coterie/simulation";
import { createMutex, type MutexOptions } from "../src/index.ts";
import { type Member, suite as mutex } from "./mutex.suite.ts";
import { noStandstill } from "./standstill.ts";

/** No faults, so nothing explains a standstill. Some callers hold the lock for seconds, which makes the token's round long. */
export const suite: Suite<Member, number> = {
  ...mutex,
  name: "mutex-healthy",
  settings: { algorithm: ["token-ring", "ricart-agrawala", "maekawa"], lostAfterMs: [5_000, 1_000] },
  node: async (host, nodes, settings) => {
    const options = { nodes, ...settings } as MutexOptions;
    return { mutex: await createMutex(host, options), clock: host.clock, isInside: false };
  },
  workload: {
    ...mutex.workload,
    draw: (random) => random.between(0, random.float() < 0.1 ? 2_000 : 240),
    judge: noStandstill(700),
  },
  faults: "nothing",
  calls: 60,
  durationMs: 12_000,
  // Long enough for all calls to end, so that the history has every holder.
  callTimeoutMs: 120_000,
};
