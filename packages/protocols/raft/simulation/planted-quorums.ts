import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs of groups that commit with other quorums than majorities. */
export const quorums: readonly PlantedBug[] = [
  bug(
    "elected-by-majority",
    "elects by majorities although a commit needs less than a majority",
    "../../../foundation/log-engine/src/core/quorum.ts",
    {
      find: "const needed = electionQuorum(voters.length, commitQuorum);",
      replace: "const needed = majority(voters.length);",
    },
    20,
    "raft-quorums",
  ),
  bug(
    "other-quorum-in-one-step",
    "changes the commit quorum without a joint configuration",
    "core/membership/membership-changes.ts",
    {
      find: "difference === 0 ? before.commitQuorum === commitQuorum : ",
      replace: "difference === 0 ? true : ",
    },
    150,
    "raft-quorums",
  ),
];
