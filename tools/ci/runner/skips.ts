// What may be missing with `--listed-skips`, which GitHub's workflows pass. Any other skip there means that the installation of a
// program has failed, or that a test is switched off.
const listed: readonly string[] = [
  // Ubuntu has no package firefox-esr.
  "Firefox",
  // The tests do not run as root.
  "network namespaces",
  // These data are not part of the repository.
  "MERKLE_VECTORS",
  "Bitcoin's headers",
  // The target `generated` runs this test.
  "GENERATED=1",
];

/** What a skipped test lacks, if it was declared with `needs`. */
export const needOf = (test: string): string | undefined => /\[needs ([^\]]+)\]$/.exec(test)?.[1];

export const isListedSkip = (test: string): boolean => listed.includes(needOf(test) ?? "");
