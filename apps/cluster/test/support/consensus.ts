import { type ConsensusName, consensusNames } from "../../src/consensus.ts";

/** The consensus protocol of the tests' clusters: `COTERIE_CONSENSUS=paxos ava`. Child processes read the same variable. */
export const consensus: ConsensusName =
  consensusNames.find((name) => name === process.env.COTERIE_CONSENSUS) ?? "raft";
