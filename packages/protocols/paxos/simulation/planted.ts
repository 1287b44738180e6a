import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

export const planted: readonly PlantedBug[] = [
  bug(
    "leads-with-its-own-log",
    "leads once a quorum has promised, without the entries that the quorum has accepted",
    "core/log/prepare.ts",
    { find: "if (!isFurther(furthest, s.log.last)) return", replace: "return" },
    20,
    "paxos-elections",
  ),
  bug(
    "longest-log-counts",
    "compares logs only by length",
    "core/log/prepare.ts",
    {
      find: "return one.term === other.term ? one.index > other.index : one.term > other.term;",
      replace: "return one.index > other.index;",
    },
    60,
    "paxos-elections",
  ),
  bug(
    "promise-not-recovered",
    "forgets its promise in a restart",
    "../../../foundation/replication/src/core/replication-state.ts",
    { find: "{ term, vote: vote || null }", replace: "{ term, vote: null }" },
    60,
    "paxos-elections",
  ),
  bug(
    "log-before-sync",
    "acknowledges entries before they are durable",
    "../../../foundation/replication/src/core/member-state.ts",
    { find: "if (index <= this.persistence.stable) return", replace: "return" },
    60,
    "paxos-elections",
  ),
  bug(
    "survey-without-ends",
    "reads without a leader although other members have longer logs",
    "../../../foundation/replication/src/core/reads/quorum-reads.ts",
    { find: ".filter(([, end]) => end.index <= commit)", replace: "" },
    60,
    "paxos",
  ),
  bug(
    "late-transfer-honoured",
    "lets the successor of an abandoned transfer pass the next leader's lease",
    "../../../foundation/replication/src/core/election/leadership-transfer.ts",
    { find: "return !isLate ? body :", replace: "return true ? body :" },
    200,
    "paxos-handovers",
  ),
];
