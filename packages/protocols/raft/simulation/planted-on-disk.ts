import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const suite = "raft-on-disk";

/** Bugs of keeping state on disk. */
export const onDisk: readonly PlantedBug[] = [
  bug(
    "sessions-not-stored",
    "stores the state without the sessions",
    "../../../foundation/state-machine/src/replica.ts",
    { find: "const changes = this.#sessions.takeChanges();", replace: "const changes = new Map();" },
    40,
    suite,
  ),
  bug(
    "cut-before-sync",
    "compacts the log before the state machine has synced its state",
    "../../../foundation/log-engine/src/snapshots/policy.ts",
    { find: "!(await replica.trySync())", replace: "false" },
    400,
    suite,
  ),
  bug(
    "applied-again",
    "continues after the last mark in the log, not after the index of the state",
    "../../../foundation/log-engine/src/journal/durable.ts",
    {
      find: "recovered: { ...recovered, applied }",
      replace: "recovered: { ...recovered, applied: recovered.snapshot }",
    },
    40,
    suite,
  ),
];
