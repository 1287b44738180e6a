import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs of groups that share a host: of quiescence, and of the shared journal. */
export const groups: readonly PlantedBug[] = [
  bug(
    "rests-while-behind",
    "goes quiet although a follower lacks an entry, and tells it to go quiet too",
    "../../../foundation/replication/src/core/heartbeats.ts",
    { find: 'return state === "replicate" && match === log.lastIndex;', replace: "return true;" },
    200,
    "raft-groups",
  ),
  bug(
    "rests-for-the-dead",
    "does not wake a quiet group when its leader's process has failed",
    "../../../foundation/replication/src/core/quiescence.ts",
    {
      find: "} else if (!isAlive && (s.leader === id ||",
      replace: "} else if (isAlive && (s.leader === id ||",
    },
    200,
    "raft-groups",
  ),
  bug(
    "completes-out-of-order",
    "reports a write as durable before an earlier one of the group",
    "../../../foundation/log-engine/src/journal/shared/journal-share.ts",
    {
      find: "if (this.#last === undefined && first.length > 0",
      replace: "if (first.length > 0",
    },
    20,
    "raft-groups",
  ),
  bug(
    "trims-what-others-need",
    "deletes records that another group still needs",
    "../../../foundation/log-engine/src/journal/shared/shared-journal.ts",
    {
      find: "for (const part of this.#parts.values()) oldest = Math.min(oldest, part.oldest);",
      replace: "oldest = Math.max(this.#journal.start, oldest - 2 * this.#options.segmentBytes);",
    },
    600,
    "raft-groups",
  ),
];
