import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

// Numbers in parentheses are issues of ZooKeeper, which has had the same bug.

export const planted: readonly PlantedBug[] = [
  bug(
    "broadcasts-too-early",
    "broadcasts new commands before earlier ones are committed",
    "core/state.ts",
    { find: "return this.delivered === this.term;", replace: "return true;" },
    20,
    "zab-order",
  ),
  bug(
    "survivors-behind-a-loss",
    "continues with the commands after a lost one",
    "core/state.ts",
    { find: "[...ids, ...this.proposals.takeWaiting()]", replace: "ids" },
    200,
    "zab-order",
  ),
  bug(
    "history-acknowledged-before-sync",
    "acknowledges NEWLEADER before the leader's history is durable (3911, 4646)",
    "../../../foundation/replication/src/core/member-state.ts",
    { find: "if (index <= this.persistence.stable) return", replace: "return" },
    60,
    "zab-elections",
  ),
  bug(
    "epoch-promised-before-sync",
    "promises an epoch before it is durable (2307)",
    "../../../foundation/replication/src/core/member-state.ts",
    { find: "if (this.persistence.stateIsDurable) this.outbox", replace: "if (this.outbox) this.outbox" },
    60,
    "zab-elections",
  ),
  bug(
    "commit-without-proposal",
    "tells followers to commit entries that they may lack (4394, 4925)",
    "../../../foundation/replication/src/core/heartbeats.ts",
    {
      find: "const leaderCommit = Math.min(s.commit, progress.match);",
      replace: "const leaderCommit = s.commit;",
    },
    60,
    "zab-elections",
  ),
  bug(
    "truncation-forgotten",
    "truncates transactions in memory but not on disk (3701, 2845)",
    "../../../foundation/replication/src/core/replication/replication.ts",
    { find: "s.persistence.truncated(entry.index);", replace: "" },
    60,
    "zab-elections",
  ),
];
