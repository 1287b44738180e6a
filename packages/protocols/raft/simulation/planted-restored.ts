import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const suite = "raft-restored";
const restored = "core/lost-disks/restored-folder.ts";

/** Bugs of members whose folder was restored from a backup. */
export const restoredFolder: readonly PlantedBug[] = [
  bug(
    "votes-from-a-backup",
    "votes and counts with a restored folder, as if nothing were missing",
    "core/lost-disks/disk-identity.ts",
    { find: "if (restoredAt > confirmed)", replace: "if (restoredAt < 0)" },
    200,
    suite,
  ),
  bug(
    "confirmed-too-soon",
    "lets a restored member vote before it has all committed entries",
    restored,
    {
      find: "if (known?.at === at) return s.commit >= known.index && progress.match >= known.index;",
      replace: "if (known?.at === at) return true;",
    },
    1_000,
    suite,
  ),
  bug(
    "commits-what-it-held",
    "commits up to the leader's commit index although the restored log lacks entries",
    "core/replication/replication.ts",
    { find: "if (!isUnconfirmed(s)) s.commitTo(", replace: "if (true) s.commitTo(" },
    300,
    suite,
  ),
];
