import type { Suite } from "@coterie/simulation";
import { type Member, suite as mutex } from "./mutex.suite.ts";
import { noStandstill } from "./standstill.ts";

/** The faults that the token ring tolerates: messages lost, late and out of order. A silent node may have the token. */
export const suite: Suite<Member, number> = {
  ...mutex,
  name: "token-ring",
  settings: { algorithm: ["token-ring"] },
  faults: ["loss", "duplicate", "reorder"],
  // Lost messages explain a few resends, but not a token that has to be replaced.
  workload: { ...mutex.workload, judge: noStandstill(4_500) },
  // If two nodes have each joined the other's token, both wait until the token seems lost again.
  livenessMs: 90_000,
};
