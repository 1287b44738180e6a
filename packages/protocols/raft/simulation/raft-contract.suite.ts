import { logSuite } from "@coterie/log-engine/contract";
import { createRaft } from "../src/index.ts";

/** The suite for all replicated logs, with Raft. */
export const suite = logSuite({
  name: "raft-contract",
  nodes: [3, 5],
  hints: true,
  node: (host, voters, options) => createRaft(host, { ...options, voters, electionTimeoutMs: 500 }),
  isChief: (member) => member.status().role === "leader",
});
