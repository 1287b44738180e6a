// In a bundle for browsers, each import of `#node/...` leads to this file.
import { NodeOnlyError } from "@coterie/options";
import { needsLookup } from "./node/seeds/seed-patterns.ts";

export async function addressesOfSeed(seed: string): Promise<readonly string[]> {
  if (!needsLookup(seed)) return [seed];
  throw new NodeOnlyError(`The seed ${seed}`, "In a browser, give the addresses of the seeds themselves.");
}
