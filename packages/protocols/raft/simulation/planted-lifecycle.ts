import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const suite = "raft-lifecycle";
const engine = "../../../foundation/log-engine/src";

/** Bugs that let a member take from its own program what it must take from the log. */
export const lifecycle: readonly PlantedBug[] = [
  bug(
    "first-state-ignored",
    "begins with its own initial state instead of the group's",
    `${engine}/journal/first-state.ts`,
    { find: "if (index !== 1 || kind !== EntryKind.NOOP) return false;", replace: "return false;" },
    30,
    suite,
  ),
  bug(
    "version-not-logged",
    "applies a newer command in the way of its own release",
    `${engine}/node/proposals/commands.ts`,
    { find: "raisesTo: version,", replace: "" },
    40,
    suite,
  ),
];
