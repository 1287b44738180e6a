import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs of witnesses, priorities and stale reads. */
export const roles: readonly PlantedBug[] = [
  bug(
    "witness-leads",
    "lets a witness begin elections, and win them",
    "../../../foundation/replication/src/core/leadership.ts",
    {
      find: "s.options.isWitness || s.members.isWitness(s.id) || ",
      replace: "",
    },
    100,
    "raft-members",
  ),
  bug(
    "withheld-from-all",
    "withholds commands from full members as well",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "const entries = s.members.isWitness(peer) ? held.map(withheld) : held;",
      replace: "const entries = s.members.witness !== null ? held.map(withheld) : held;",
    },
    50,
    "raft-members",
  ),
  bug(
    "low-priority-never-goes",
    "never lets members of lower priority campaign",
    "../../../foundation/replication/src/core/election/election-timeout.ts",
    {
      find: "Math.min(s.members.prioritiesAbove(s.id) + turnsBefore(s), 2) / 2;",
      replace: "s.members.prioritiesAbove(s.id) * 1_000;",
    },
    400,
    "raft-lease",
  ),
  bug(
    "stale-before-applied",
    "considers its state current before the entries are applied",
    "../../../foundation/replication/src/core/reads/freshness.ts",
    {
      find: "    const fact = this.#facts[0];\n    return fact !== undefined && fact.index <= applied ? fact.at",
      replace: "    const fact = this.#facts.at(-1);\n    return fact !== undefined ? fact.at",
    },
    200,
    "raft-stale",
  ),
];

/**
 * Bugs that tests of the core and the walks find, but simulations do not. A deposed leader steps down at about the time when the next one
 * can be elected, and a follower that forgets a live leader hears of it again with the next heartbeat. Random
 * false hints seldom meet a leader that is cut off and holds a lease.
 */
export const rolesNotFoundYet: readonly PlantedBug[] = [
  bug(
    "stale-by-any-member",
    "trusts a leader's commit index before a quorum has confirmed the leader",
    "../../../foundation/replication/src/core/reads/freshness.ts",
    { find: "round: reads.round + 1 }", replace: "round: 0 }" },
    300,
    "raft-stale",
  ),
  bug(
    "forgetting-ends-loyalty",
    "lets a follower that forgets its leader vote at once, in spite of the leader's lease",
    "../../../foundation/replication/src/core/leadership.ts",
    {
      find: "  if (!s.options.leaseReads) s.leaderContact = Number.NEGATIVE_INFINITY;\n",
      replace: "  s.leaderContact = Number.NEGATIVE_INFINITY;\n",
    },
    2_000,
    "raft-lease",
  ),
  bug(
    "hint-ends-promise",
    "lets a follower act on a hint at once, in spite of the leader's lease",
    "../../../foundation/replication/src/core/election/suspicion.ts",
    { find: "if (round > freeRound && s.options.leaseReads)", replace: "if (false)" },
    2_000,
    "raft-lease",
  ),
];
