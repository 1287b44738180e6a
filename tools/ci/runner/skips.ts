// The tests that may be skipped with `--listed-skips`, which GitHub's workflows pass. Any other skip there means that the
// installation of a program has failed, or that a test is switched off.

/** The titles, by project. */
const listed: Readonly<Record<string, readonly string[]>> = {
  // Ubuntu has no package firefox-esr.
  "apps/notes": ["what is typed in Firefox is kept while the server is down, and through a reload"],
  // The tests do not run as root.
  "packages/foundation/transport": [
    "a call from a network namespace that refuses or drops incoming connections is answered",
  ],
  // The published proofs are not part of the repository.
  "packages/services/ledger": [
    "all 98 published inclusion proofs are verified correctly (MERKLE_VECTORS)",
    "all 98 published consistency proofs are verified correctly (MERKLE_VECTORS)",
  ],
  // Bitcoin's headers are not part of the repository.
  "packages/teaching/blockchain": [
    "every real header is taken in where its place is, and the stale blocks lose",
    "every retarget there ever was, and the work of each period",
    "a light client checks a payment against real headers",
  ],
  // The target `generated` runs this test.
  "tools/plugin": [
    "in a copy of this workspace the package generates, passes lint and layers, typechecks and passes its tests",
  ],
};

/** `test` is `project: title`. AVA may put the file's name before the title. */
export const isListedSkip = (test: string): boolean =>
  listed[test.slice(0, test.indexOf(":"))]?.some((title) => test.endsWith(` ${title}`)) ?? false;
