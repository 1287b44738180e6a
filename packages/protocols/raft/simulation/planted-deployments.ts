import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const suite = "raft-deployments";
const digests = "../../../foundation/log-engine/src/node/digests";

/** Bugs that let a mistake in a state machine pass, or that take an allowed change for one. */
export const deployments: readonly PlantedBug[] = [
  bug(
    "changed-replay-served",
    "serves another state than before its restart",
    `${digests}/replay-check.ts`,
    { find: "if (!isAccepted && !mayBeOfQuery) {", replace: "if (false) {" },
    100,
    suite,
  ),
  bug(
    "divergence-served",
    "keeps answering although its state differs from the others'",
    `${digests}/digests.ts`,
    { find: 'if (type === "right" || !acts) {', replace: "if (true) {" },
    100,
    suite,
  ),
  bug(
    "other-digest-compared",
    "compares its replay with the digest of another version",
    `${digests}/replay-check.ts`,
    { find: "found?.replayScheme === expected.replayScheme;", replace: "found !== undefined;" },
    100,
    suite,
  ),
];
