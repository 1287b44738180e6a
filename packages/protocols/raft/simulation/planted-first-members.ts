import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs of members that do not notice that they were given different first members. */
export const firstMembers: readonly PlantedBug[] = [
  bug(
    "votes-for-strangers",
    "votes for candidates with other first members",
    "../../../foundation/replication/src/core/leader-core.ts",
    {
      find: ": isFromAnotherGroup(s, from, message, there, isLeader);",
      replace: ": body.$case !== 'voteRequest' && isFromAnotherGroup(s, from, message, there, isLeader);",
    },
    20,
    "raft-first-members",
  ),
  bug(
    "follows-strangers",
    "follows leaders with other first members",
    "../../../foundation/replication/src/core/leader-core.ts",
    {
      find: ": isFromAnotherGroup(s, from, message, there, isLeader);",
      replace: ": !isLeader && isFromAnotherGroup(s, from, message, there, isLeader);",
    },
    20,
    "raft-first-members",
  ),
];
