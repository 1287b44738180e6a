import type { PlantedBug } from "@coterie/simulation";

/** Bugs that only simulated worlds find; the others are in test/planted.ts. */
export const planted: readonly PlantedBug[] = [
  {
    name: "missed-votes-stay-missed",
    what: "does not send missing votes to others",
    file: new URL("../src/core/catch-up/status-exchange.ts", import.meta.url),
    find: "for (const body of missing(",
    replace: "for (const body of [] ?? missing(",
    withinSeeds: 40,
    suite: "bft",
  },
  {
    name: "counts-a-voter-twice",
    what: "accepts a commit that repeats one validator's vote",
    file: new URL("../src/core/votes/vote-log.ts", import.meta.url),
    find: " || voters.has(vote.validator)",
    replace: "",
    withinSeeds: 40,
    suite: "bft",
  },
  {
    name: "believes-every-batch",
    what: "does not verify the signatures of batches",
    file: new URL("../src/core/blocks/next-block.ts", import.meta.url),
    find: "return this.#signatures.verify(",
    replace: "return true || this.#signatures.verify(",
    withinSeeds: 40,
    suite: "bft",
  },
];
