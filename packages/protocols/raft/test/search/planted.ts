import { plant } from "@coterie/simulation/plant";
import { notFoundYet, planted } from "../../simulation/planted.ts";

/** Bugs from the table of the simulations, each with a scope that reveals it. */
export const bugs = {
  "vote-twice": "two-candidates",
  "late-votes-count": "late-votes",
  "vote-before-sync": "voter-crashes",
  "leader-counts-unsynced": "replication",
  "conflict-kept": "takeover",
  "commit-older-term": "figure-8",
  "read-without-quorum": "stale-read",
  "snapshot-cuts-acknowledged": "late-snapshot",
  "elected-by-majority": "commit-quorum",
};

export const plantBug = (name) => plant([...planted, ...notFoundYet].find((bug) => bug.name === name));
