/** One list for pushers and workers, because programs pass one object to both. */
export const optionNames: readonly string[] = [
  "channel",
  "leaseMs",
  "credit",
  "policy",
  "attemptsMax",
  "queueMax",
];
