import type { PlantedBug } from "@coterie/simulation";

/** A bug that changes one place of a source file when it is loaded, in a process of its own. See `plant`. */
export function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  withinSeeds: number,
  suite = "paxos",
): PlantedBug {
  return { name, what, file: new URL(`../src/${file}`, import.meta.url), ...change, withinSeeds, suite };
}
