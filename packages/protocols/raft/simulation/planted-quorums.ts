import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs that let two quorums miss each other. */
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
    "../../../foundation/replication/src/core/membership/membership-changes.ts",
    {
      find: "difference === 0 ? before.commitQuorum === commitQuorum : ",
      replace: "difference === 0 ? true : ",
    },
    20,
    "raft-quorums",
  ),
  bug(
    "learners-promoted-in-one-step",
    "promotes several learners at once without a joint configuration",
    "../../../foundation/replication/src/core/membership/membership-changes.ts",
    {
      find: "const difference = differenceOf(before.voters, voters);",
      replace: `const keepsVoters = before.voters.every((id) => voters.some((voter) => voter.id === id));
  const isPromotion = keepsVoters && voters.every(({ id }) => before.all.includes(id));
  const difference = Math.min(differenceOf(before.voters, voters), isPromotion ? 1 : Infinity);`,
    },
    40,
    "raft-members",
  ),
  bug(
    "change-before-the-first-commit",
    "changes the members before it has committed an entry of its term",
    "../../../foundation/replication/src/core/membership/membership-changes.ts",
    {
      find: 's.members.index > s.commit || s.commit < s.termStart) return "in-progress";',
      replace: 's.members.index > s.commit) return "in-progress";',
    },
    200,
    "raft-members",
  ),
];
