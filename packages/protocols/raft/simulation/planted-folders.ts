import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const register = "../../../foundation/node-kit/src/register";

/** A voter is a folder, and an empty folder or a copy draws a new mark. */
const marks: readonly PlantedBug[] = [
  bug(
    "any-mark-counts",
    "counts the acknowledgements of any folder of a voter",
    "../../../foundation/replication/src/core/folders/counting.ts",
    {
      find: "members.counts(voter, folderOf(s, voter), isOutgoing) ? reached(voter) : 0",
      replace: "reached(voter)",
    },
    20,
    "raft-folders",
  ),
  bug(
    "any-mark-votes",
    "counts the vote of any folder of a voter",
    "../../../foundation/replication/src/core/folders/counting.ts",
    { find: "isFor && members.counts(id, folderOf(s, id), isOutgoing)", replace: "isFor" },
    20,
    "raft-folders",
  ),
  bug(
    "copy-keeps-its-mark",
    "votes and counts with a restored folder, as if nothing were missing",
    "../../../foundation/replication/src/core/folders/folder-state.ts",
    {
      find: "if (found.restoredAt === restoredAt) return found;",
      replace: "if (found.restoredAt === restoredAt || !isAdopted) return found;",
    },
    20,
    "raft-folders",
  ),
  bug(
    "one-entry-swaps-a-mark",
    "gives a new folder its vote without a joint configuration",
    "../../../foundation/replication/src/core/folders/renewal.ts",
    { find: "    outgoing,\n    outgoingCommitQuorum,\n", replace: "" },
    20,
    "raft-folders",
  ),
  bug(
    "progress-outlives-a-folder",
    "counts what a former folder has acknowledged for the new one",
    "../../../foundation/replication/src/core/folders/renewal.ts",
    { find: "if (known !== undefined && s.progress.has(from)) resetProgress(s, from);", replace: "" },
    20,
    "raft-folders",
  ),
  bug(
    "ready-before-its-vote",
    "reports an emptied voter as ready before its vote is committed",
    "../../../foundation/replication/src/core/folders/own-folder.ts",
    {
      find: " || commit === 0 || members.index > commit || members.voters.length === 0) return;",
      replace: " || commit === 0) return;",
    },
    60,
    "raft-folders",
  ),
];

/** A history begins unanimously, in two rounds. */
const beginnings: readonly PlantedBug[] = [
  bug(
    "majority-founds",
    "lets a majority of empty folders begin a history",
    "../../../foundation/replication/src/core/folders/founding.ts",
    {
      find: "if (options.needsAllFounders === false) beginWithMajority(",
      replace: "if (true) beginWithMajority(",
    },
    20,
    "raft-histories",
  ),
  bug(
    "no-seal",
    "campaigns before all voters have stored the charter",
    "../../../foundation/replication/src/core/folders/founding.ts",
    { find: "unpromised(s, charter).length > 0 || ", replace: "" },
    100,
    "raft-histories",
  ),
  bug(
    "peers-not-asked",
    "begins a history although a peer has the group",
    "../../../foundation/replication/src/core/folders/founding.ts",
    { find: 'return rollCalls.peers === "agreed";', replace: "return true;" },
    40,
    "raft-histories",
  ),
  bug(
    "any-adopted-log-wins",
    "continues the adopted log of the lowest id instead of the latest one",
    "../../../foundation/replication/src/core/folders/adoption.ts",
    { find: "lead > 0 || (lead === 0 && id < s.id) ?", replace: "id < s.id ?" },
    40,
    "raft-histories",
  ),
  bug(
    "copy-counts-as-adopted",
    "begins a history from copies that the operator has not adopted",
    "../../../foundation/replication/src/core/folders/folder-state.ts",
    { find: "isAdopted: hasEntries && isAdopted }", replace: "isAdopted: hasEntries }" },
    20,
    "raft-histories",
  ),
  bug(
    "adopted-term-repeated",
    "continues with the next term after an adoption",
    "../../../foundation/replication/src/core/folders/adoption.ts",
    { find: "random.between(2 ** 14, 2 ** 15)", replace: "1" },
    20,
    "raft-histories",
  ),
];

/** A founders' record lets a majority begin later groups. */
const records: readonly PlantedBug[] = [
  bug(
    "empty-folder-takes-the-recorded-mark",
    "gives a destroyed group the mark that it had before",
    `${register}/core.ts`,
    { find: "mark: isNew ? stored.mark : undefined", replace: "mark: stored.mark" },
    20,
    "raft-hosts",
  ),
  bug(
    "record-ignores-names",
    "begins a group by a record although another host had its name",
    `${register}/stored.ts`,
    { find: "return isExcluded ? undefined : found.marks;", replace: "return found.marks;" },
    100,
    "raft-hosts",
  ),
  bug(
    "compaction-forgets-exclusions",
    "leaves the excluded names out when it compacts the register",
    `${register}/stored.ts`,
    { find: '...hashChanges("excluded", this.excluded),', replace: "" },
    20,
    "raft-hosts",
  ),
  bug(
    "record-unused",
    "needs all voters for each new group",
    `${register}/stored.ts`,
    { find: "return isExcluded ? undefined : found.marks;", replace: "return undefined;" },
    20,
    "raft-hosts",
  ),
];

/** Bugs of founding, and of emptied, restored and adopted folders. */
export const folders: readonly PlantedBug[] = [...marks, ...beginnings, ...records];
