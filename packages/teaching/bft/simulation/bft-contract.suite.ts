import { logSuite } from "@coterie/log-engine/contract";
import { openMember } from "./members.ts";

/** The contract of all replicated logs, on BFT with honest members. */
export const suite = logSuite({
  name: "bft-contract",
  nodes: [1, 4, 7],
  settings: { forgets: [false, true] },
  node: (host, voters, options, { forgets }) =>
    openMember(host, voters, options, { forgets: forgets === true }),
  heals: "all",
});
