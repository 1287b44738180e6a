import type { PlantedBug } from "@coterie/simulation";

/** Each bug changes one place in a source file when it is loaded, in a separate process: see `plant`. */
function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  withinSeeds: number,
): PlantedBug {
  return { name, what, file: new URL(`../src/${file}`, import.meta.url), ...change, withinSeeds };
}

const coordinator = "core/two-phase/coordinator-core.ts";
const store = "participants/key-values/store.ts";
const replicated = "participants/replicated/replicated-key-values.ts";

/** Bugs that this package's simulated worlds must find, each within a number of seeds. */
export const planted: readonly PlantedBug[] = [
  bug(
    "one-vote-is-enough",
    "commits after the first yes vote",
    coordinator,
    {
      find: 'if (branches.some(({ state }) => state !== "prepared" && state !== "read-only")) return;',
      replace: 'if (branches.every(({ state }) => state !== "prepared" && state !== "read-only")) return;',
    },
    40,
  ),
  {
    ...bug(
      "takes-recovery-for-a-vote",
      "counts a recovered transaction as a vote",
      coordinator,
      { find: " && message.recovered)", replace: " && (false as boolean))" },
      150,
    ),
    suite: "commit-replaced",
  },
  bug(
    "presumes-commit",
    "reports unknown transactions as committed",
    coordinator,
    {
      find: "this.#sendDecision(site, id, outcome);",
      replace: "this.#sendDecision(site, id, true);",
    },
    40,
  ),
  bug(
    "reads-without-locks",
    "reads without locks",
    store,
    { find: "await this.#locks.acquire(", replace: 'if (op !== "get") await this.#locks.acquire(' },
    40,
  ),
  bug(
    "wounded-goes-on",
    "lets a transaction continue after it has lost its locks",
    store,
    { find: "    work.wounded = true;\n", replace: "" },
    40,
  ),
  bug(
    "wounded-refuses",
    "reports the error of a function that has lost its locks",
    store,
    { find: "this.#works.get(id)?.wounded === false", replace: "true" },
    40,
  ),
  {
    ...bug(
      "reads-an-old-copy",
      "begins a transaction on a replica that lacks earlier commits",
      replicated,
      { find: '"linearizable" : "stale"', replace: '"stale" : "stale"' },
      40,
    ),
    suite: "commit-shared",
  },
  {
    ...bug(
      "refuses-unvalidated",
      "reports the error of a function whose reads have changed",
      replicated,
      { find: "isCurrent === true && !work.missedKey", replace: "true" },
      40,
    ),
    suite: "commit-shared",
  },
  {
    ...bug(
      "ignores-the-registration",
      "takes over the branches of another deployment",
      "node/log-questions.ts",
      { find: "return commits + aborts > 0;", replace: "return true;" },
      10,
    ),
    suite: "commit-takeover",
  },
  {
    ...bug(
      "takes-nothing-over",
      "leaves a dead node's branches prepared",
      "participants/takeover/takeover.ts",
      { find: "now - at >= adoptAfterMs", replace: "now < at" },
      60,
    ),
    suite: "commit-takeover",
  },
  {
    ...bug(
      "trusts-a-copy",
      "takes a restored folder for the original",
      "node/log-identity.ts",
      { find: "identity?.restoredAt !== restoredAt", replace: "identity === undefined" },
      40,
    ),
    suite: "commit-restored",
  },
  {
    ...bug(
      "trusts-a-restored-log",
      "lets a restored log of decisions abort older transactions",
      "core/replicated/decision-machine.ts",
      { find: "if (listed && startOf(id) < listed.lostUntil) return null;", replace: "" },
      80,
    ),
    suite: "commit-restored",
  },
  {
    ...bug(
      "runs-late-work",
      "carries out an operation that was meant for an earlier process",
      "node/remote-work.ts",
      { find: "if (life !== incarnation || ", replace: "if (" },
      40,
    ),
    suite: "commit-replaced",
  },
];
