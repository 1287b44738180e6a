import { logSuite } from "@coterie/log-engine/contract";
import { createZab } from "../src/index.ts";

/** The suite for all replicated logs, with Zab. */
export const suite = logSuite({
  name: "zab-contract",
  nodes: [3, 5],
  hints: true,
  node: (host, voters, options) => createZab(host, { ...options, voters, electionTimeoutMs: 500 }),
  isChief: (member) => member.status().role === "leader",
});
