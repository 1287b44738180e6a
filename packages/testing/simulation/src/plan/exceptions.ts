import { WorldOptionsError } from "../errors.ts";

/** Something that a run has tolerated, although a check would otherwise have failed. */
export interface CountedException {
  readonly reason: string;
  readonly times: number;
}

/** The simulator's own exceptions, with their reasons. */
const ownReasons = {
  "first-start": "A log had not begun, so all nodes became healthy instead of a majority.",
  "allowed-stop": "A node stopped with an error that the suite's `mayStop` allows.",
  "disk-error-stop": "A node stopped with the error of an injected disk fault.",
  "late-restart": "A healthy node noticed an earlier disk fault only in the second phase, and was restarted.",
  "lost-disks": "Too few nodes kept their data, so progress was not checked.",
  "no-second-phase": "`livenessMs` is 0, so progress was not checked.",
  "release-too-old": "A node of the first release stopped with `NewerDataError`, and was upgraded.",
};

/** Counts the exceptions of one run. */
export class Exceptions {
  readonly counts: Map<string, CountedException> = new Map();
  readonly #reasons: ReadonlyMap<string, string>;

  constructor(ofSuite: Readonly<Record<string, string>> = {}) {
    this.#reasons = new Map(Object.entries({ ...ownReasons, ...ofSuite }));
  }

  /** Throws `WorldOptionsError` if the exception has no reason. */
  count(name: string): void {
    const reason = this.#reasons.get(name);
    if (!reason)
      throw new WorldOptionsError(
        `The exception "${name}" has no reason. Add one to the suite's exceptions.`,
      );
    this.counts.set(name, { reason, times: (this.counts.get(name)?.times ?? 0) + 1 });
  }
}
