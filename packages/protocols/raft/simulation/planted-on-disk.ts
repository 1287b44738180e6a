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
    "position-stored-early",
    "stores an index that the state has not reached",
    "../../../foundation/log-engine/src/node/applier.ts",
    {
      find: "storing = replica.store(this.#position);",
      replace: "storing = replica.store({ ...this.#position, index: this.#position.index + 1 });",
    },
    60,
    suite,
  ),
  bug(
    "cut-before-sync",
    "compacts the log before the state machine has synced its state",
    "../../../foundation/log-engine/src/snapshots/policy.ts",
    { find: "!(await replica.trySync())", replace: "false" },
    40,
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
  bug(
    "applied-while-storing",
    "applies entries while earlier changes are being stored",
    "../../../foundation/log-engine/src/node/applier.ts",
    {
      find: "if (storing) this.#await(storing);\n    else this.#sliceDone();",
      replace: "this.#sliceDone();",
    },
    60,
    suite,
  ),
];
