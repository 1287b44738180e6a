import type { PlantedBug } from "@coterie/simulation";

function bug(
  name: string,
  what: string,
  file: string,
  find: string,
  replace: string,
  withinSeeds = 400,
): PlantedBug {
  return {
    name,
    what,
    file: new URL(`../src/${file}`, import.meta.url),
    find,
    replace,
    withinSeeds,
    suite: "objects",
  };
}

/** Each bug must be found within the given number of seeds: `npm run simulate -- objects --planted`. */
export const planted: readonly PlantedBug[] = [
  bug(
    "unconditional-write",
    "A commit does not check the record, so a former owner overwrites later changes.",
    "core/draft.ts",
    "{ if: conditions, do: steps }",
    "{ if: [], do: steps }",
  ),
  bug(
    "unconfirmed-read",
    "A call that changes nothing returns without a check of the record.",
    "core/draft.ts",
    "{ if: conditions, do: [] }",
    "{ if: [], do: [] }",
  ),
  bug(
    "retry-applied-twice",
    "An object does not recognize the retry of a call that it has applied.",
    "core/sessions.ts",
    "if (known) return known[1];",
    "",
  ),
  bug(
    "id-forgotten-on-move",
    "A node does not read the stored ids of calls, so a repeated call runs again after a move.",
    "node/activation.ts",
    "ids.addEntry(value);",
    "void value;",
  ),
  bug(
    "result-before-commit",
    "The caller gets the result while the commit is on its way.",
    "node/activation.ts",
    "const again: Job[] = [];",
    'const again: Job[] = []; if (txn.do.length > 0) for (const { job, outcome } of finished) job.respond({ kind: "done", outcome, revision: 0 });',
  ),
  bug(
    "thrown-call-commits",
    "The changes of a method that throws are stored.",
    "node/activation.ts",
    "return [ending.outcome, undefined];",
    "return [ending.outcome, turn.changes()];",
  ),
  bug(
    "timeout-denies-effect",
    "A call that times out says that it had no effect, although a node has it.",
    "node/caller.ts",
    "const mayCommit = isRetry || target !== undefined;",
    "const mayCommit = isRetry;",
  ),
  bug(
    "alarm-lost",
    "An alarm that replaces another alarm is not added to the index.",
    "core/draft.ts",
    "(before !== after || stored.version !== record.version)",
    "before === null",
  ),
  bug(
    "alarm-not-retried",
    "An alarm whose handler throws is dropped.",
    "core/record.ts",
    "{ ...record, retry: [failures,",
    "{ ...record, alarm: null, dropped: [failures,",
  ),
  bug(
    "old-code-on-new-state",
    "A node with version 1 runs an object whose state has version 2.",
    "node/activation.ts",
    "if (record.version > this.#type.version)",
    "if (false)",
  ),
  bug(
    "migration-repeated",
    "A commit does not store the new version, so `migrate` runs again on its own result.",
    "core/draft.ts",
    "{ ...this.record, version, state,",
    "{ ...this.record, version: this.record.version || version, state,",
  ),
  bug(
    "broadcast-skipped",
    "A subscriber takes the next broadcast from the watch, even if it has missed earlier ones.",
    "node/subscriptions.ts",
    "this.#isReading || sequence - 1 !== this.#position ||",
    "",
  ),
  bug(
    "step-result-not-recorded",
    "The history has the end of a step, but not its result.",
    "workflows/advance.ts",
    "const turn = { cause, at: now,",
    "const turn = { cause: { ...cause, value: undefined }, at: now,",
  ),
  bug(
    "step-not-resumed",
    "A run sets no alarm while a step runs, so the step is lost with its node.",
    "workflows/advance.ts",
    "(isBusy && blockedAt === undefined)",
    "false",
  ),
];
