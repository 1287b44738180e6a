import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

/** Bugs of members that come back with an empty disk. */
export const newDisk: readonly PlantedBug[] = [
  bug(
    "votes-without-a-past",
    "votes and counts with an empty disk, as if it remembered",
    "core/lost-disks/disk-identity.ts",
    { find: "isGrown: hasLived", replace: "isGrown: true" },
    60,
    "raft-new-disk",
  ),
];
