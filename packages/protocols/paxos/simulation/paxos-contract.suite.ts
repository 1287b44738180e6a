import { logSuite } from "@coterie/log-engine/contract";
import { createPaxos } from "../src/index.ts";

/** The suite for all replicated logs, with Paxos. */
export const suite = logSuite({
  name: "paxos-contract",
  nodes: [3, 5],
  hints: true,
  node: (host, voters, options) => createPaxos(host, { ...options, voters, electionTimeoutMs: 500 }),
  isChief: (member) => member.status().role === "leader",
});
