import type { PlantedBug } from "../src/index.ts";

function bug(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  const url = new URL(`../../../foundation/host/src/${file}`, import.meta.url);
  return { name, what, file: url, find, replace, withinSeeds: 50, suite: "clusters" };
}

/** Bugs in how a host distinguishes clusters. */
export const clusters: readonly PlantedBug[] = [
  bug(
    "copy-not-noticed",
    "treats a copied folder as the original",
    "folder.ts",
    "return contradicts(disk, found.stamp, birthOf);",
    "return false;",
  ),
  bug(
    "names-are-enough",
    "treats two clusters as one if some of their nodes have the same name",
    "cluster-identity.ts",
    "return some.some((mark) => others.includes(mark));",
    "return some.some((mark) => others.some((other) => nodeOf(other) === nodeOf(mark)));",
  ),
  bug(
    "copy-never-taken-back",
    "rejects a node that has moved with its folder",
    "cluster-identity.ts",
    "return theirs.copied ? same(own)",
    "return false ? same(own)",
  ),
  bug(
    "restart-forgets-cluster",
    "does not store what a node has learned about its cluster",
    "folder.ts",
    "learn: (learned) => update({ lineage: learned }),",
    "learn: async () => {},",
  ),
];
